/*
 * Tells the members that run programs what the database's backup asks of them: to end their calls, or to take a turn as the sender.
 *
 * A follower answers a notice when it has obeyed it. So a database releases its address only after each follower has answered or is removed.
 */
import type { Cancel } from "@holdfast/environment";
import { BackupCommand, BackupNotice } from "@holdfast/volume/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import type { ServiceContext } from "../service.ts";

/** The delay before a notice is repeated to a member whose window was full. */
const TELL_AGAIN_MS = 250;

interface Follower {
  /** The last notice that it has, or that is under way. */
  told: Uint8Array;
  /** Present until it has answered that notice. */
  answer?: PromiseWithResolvers<void> | undefined;
  cancelRetry?: Cancel | undefined;
  isLeaving: boolean;
}

/** The followers at one server. */
export class Followers {
  readonly #context: Pick<ServiceContext, "sessions" | "roster" | "clock">;
  readonly #all: Map<bigint, Follower> = new Map();
  #notice: BackupNotice = {};

  constructor(context: Pick<ServiceContext, "sessions" | "roster" | "clock">) {
    this.#context = context;
  }

  /** @param known - The notice that the member has. Another one reaches it before the answer to its request. */
  add(rid: bigint, known: BackupNotice): void {
    const follower = this.#all.getOrInsert(rid, { told: new Uint8Array(), isLeaving: false });
    follower.told = BackupNotice.encode(known);
    this.#tell(rid, follower);
  }

  remove(rid: bigint): void {
    this.#all.get(rid)?.cancelRetry?.();
    this.#all.get(rid)?.answer?.resolve();
    this.#all.delete(rid);
  }

  setLeaving(rid: bigint, isLeaving: boolean): void {
    const follower = this.#all.get(rid);
    if (follower !== undefined) follower.isLeaving = isLeaving;
  }

  /** True while a program may still write. */
  get isAnyStaying(): boolean {
    return this.#all.values().some(({ isLeaving }) => !isLeaving);
  }

  /** Only a stop is worth the eviction of a silent member. */
  isAwaited(rid: bigint): boolean {
    return this.#notice.stop !== undefined && this.#all.get(rid)?.answer !== undefined;
  }

  announce(change: BackupNotice): void {
    this.#notice = { ...this.#notice, ...change };
    for (const [rid, follower] of this.#all) this.#tell(rid, follower);
  }

  /** Resolves when all present followers have obeyed. */
  obeyed(): Promise<unknown> {
    return Promise.all([...this.#all.values()].flatMap(({ answer }) => answer?.promise ?? []));
  }

  close(): void {
    for (const { cancelRetry } of this.#all.values()) cancelRetry?.();
    this.#all.clear();
  }

  #tell(rid: bigint, follower: Follower): void {
    const [{ sessions, roster, clock }, body] = [this.#context, BackupNotice.encode(this.#notice)];
    if (equalBytes(body, follower.told)) return;
    follower.told = body;
    follower.answer ??= Promise.withResolvers();
    follower.cancelRetry?.();
    if (this.isAwaited(rid)) roster.want(rid);
    const send = (): void =>
      void sessions.call(rid, BackupCommand.notice, body, (refusal) => {
        if (follower.told !== body || this.#all.get(rid) !== follower) return;
        if (refusal !== 0) return void (follower.cancelRetry = clock.at(clock.now() + TELL_AGAIN_MS, send));
        follower.answer?.resolve();
        follower.answer = undefined;
      });
    send();
  }
}
