/*
 * Keeps terms from running out while this server serves.
 *
 * A long-lived server prepares term slots in the background. Short-lived servers, such as commands that make one write, skip this work
 * until half of the bank is used. From then on, each prepares one batch before it leaves.
 */
import type { Cancel } from "@holdfast/environment";
import { isRunningShort, type QuorumRegion, TermKeeper } from "@holdfast/quorum/internal";
import { NoSpaceError } from "@holdfast/volume";
import { possibleWriters } from "../membership/unconfirmed.ts";
import { termSpace } from "./term-space.ts";
import type { CoreContext } from "../core-context.ts";

/** Options of {@link TermSupply}. */
export interface TermSupplyOptions extends Pick<
  CoreContext,
  "leadership" | "committer" | "device" | "clock" | "onFatal" | "log"
> {
  readonly region: QuorumRegion;
  /** The member that serves. */
  readonly rid: bigint;
}

/** A server starts the work in the background after this many milliseconds. */
const BACKGROUND_AFTER_MS = 1000;

/** Milliseconds until the next attempt when no bank can be prepared. */
const LOOK_AGAIN_MS = 10_000;

/** Prepares the slots of future terms at one server. */
export class TermSupply {
  readonly #options: TermSupplyOptions;
  readonly #keeper: TermKeeper;
  #cancelTimer: Cancel = () => {};
  #running: Promise<void> = Promise.resolve();
  /** True once the reign is over. */
  #isStopped = false;
  #isLeaving = false;

  constructor(options: TermSupplyOptions) {
    const { region, rid, leadership, committer, device, clock } = options;
    this.#options = options;
    this.#keeper = new TermKeeper(
      {
        region,
        rid,
        leadership,
        space: termSpace(options),
        beforeWrite: () => {
          if (this.#isStopped) throw new Error("this server no longer serves");
        },
        commit: () => committer.mutate(() => Promise.resolve()),
        endsOf: async (winners) => {
          const alive = await committer.read((trees) => possibleWriters(trees));
          // An earlier reign of this process may still have a write under way.
          const over = winners.filter(({ writer }) => writer !== rid && !alive.has(writer));
          return new Set(over.map(({ term }) => term));
        },
      },
      { device, clock },
    );
  }

  /** The opening is recorded. */
  open(): void {
    this.#arm(this.#isRunningShort() ? 0 : BACKGROUND_AFTER_MS);
  }

  /**
   * The server is about to leave in order. Resolves when nothing is being written to slots any more.
   *
   * @throws the error that stopped the work. In that case this server must not sign out.
   */
  async finish(): Promise<void> {
    this.#isLeaving = true;
    this.#cancelTimer();
    await this.#running;
    if (this.#isRunningShort() && !this.#isStopped) {
      this.#running = this.#guard(() => this.#doShare());
      await this.#running;
    }
    if (this.#isStopped || this.#keeper.mayStillLand) throw new Error("slots may still be written to");
  }

  /** The reign is over: begins no write any more. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
  }

  /** Resolves when nothing is being written to slots: with false if such a write has failed, and may still land. */
  async quiet(): Promise<boolean> {
    await this.#running;
    return !this.#keeper.mayStillLand;
  }

  #arm(waitMs: number): void {
    const { clock } = this.#options;
    this.#cancelTimer = clock.at(clock.now() + waitMs, () => {
      this.#running = this.#guard(() => this.#work());
    });
  }

  async #work(): Promise<void> {
    while (!this.#isStopped && !this.#isLeaving) {
      const state = await this.#keeper.step();
      if (state === "done") return;
      if (state === "waits") return this.#lookAgain();
    }
  }

  #lookAgain(): void {
    if (!this.#isStopped && !this.#isLeaving) this.#arm(LOOK_AGAIN_MS);
  }

  /** Runs `work`, and retries later if the volume has no room for a commit. Any other error ends the reign, unless it has already ended. */
  async #guard(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (error instanceof NoSpaceError) this.#lookAgain();
      else if (!this.#isStopped) this.#options.onFatal(error);
    }
  }

  #isRunningShort(): boolean {
    const { region, leadership } = this.#options;
    const { term, terms } = leadership;
    return terms !== undefined && isRunningShort(region, term, terms);
  }

  /** Prepares one batch of slots, with the commits that it needs. */
  async #doShare(): Promise<void> {
    const before = this.#options.leadership.terms?.prepared;
    for (;;) {
      const hasPrepared = this.#options.leadership.terms?.prepared !== before;
      if (hasPrepared && this.#keeper.isPreparing) return;
      if ((await this.#keeper.step()) !== "more") return;
    }
  }
}
