/*
 * Lets the processes of a database get the address of its backup, and give it up, one after another.
 *
 * A turn ends with its member. A named lock would outlast the member by its lease, which is 30 s after all hosts have lost power.
 */
import type { ServiceContext } from "../service.ts";

/** The turns at one server. */
export class Turns {
  readonly #roster: Pick<ServiceContext["roster"], "want">;
  readonly #holders: Set<bigint> = new Set();
  readonly #waiters: Map<bigint, PromiseWithResolvers<void>> = new Map();
  #isOpen = false;

  constructor(roster: Pick<ServiceContext["roster"], "want">) {
    this.#roster = roster;
  }

  /**
   * Resolves when the member has the turn, or no longer wants it.
   *
   * @param known - Resolves when each member has said whether it has the turn of an earlier server.
   */
  async take(rid: bigint, known: Promise<void>): Promise<void> {
    const { promise } = this.#waiters.getOrInsertComputed(rid, () => Promise.withResolvers());
    await known;
    this.#isOpen = true;
    this.#grant();
    await promise;
  }

  keep(rid: bigint): void {
    this.#holders.add(rid);
  }

  /** Ends the member's turn, or its wait. */
  end(rid: bigint): void {
    this.#holders.delete(rid);
    this.#waiters.get(rid)?.resolve();
    this.#waiters.delete(rid);
    this.#grant();
  }

  isAwaited(rid: bigint): boolean {
    return this.#holders.has(rid) && this.#waiters.size > 0;
  }

  #grant(): void {
    const [next] = this.#waiters;
    if (next === undefined || !this.#isOpen) return;
    if (this.#holders.size > 0) return this.#holders.forEach((rid) => this.#roster.want(rid));
    const [rid, { resolve }] = next;
    this.#waiters.delete(rid);
    this.#holders.add(rid);
    resolve();
  }
}
