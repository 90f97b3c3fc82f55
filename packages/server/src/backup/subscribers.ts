/*
 * Tells the members that run programs what the database's backup asks of them: to end their calls, or to take a turn as the sender.
 *
 * A subscriber answers a notice when it has obeyed it. So a database releases its address only after each subscriber has answered or is removed.
 */
import type { Cancel } from "@holdfast/environment";
import { BackupCommand, BackupNotice } from "@holdfast/volume/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import type { ServiceContext } from "../service.ts";

/** The delay before a notice is repeated to a member whose window was full. */
const TELL_AGAIN_MS = 250;

interface Subscriber {
  /** The last notice that it has, or that is under way. */
  told: Uint8Array;
  /** Present until it has answered that notice. */
  answer?: PromiseWithResolvers<void> | undefined;
  cancelRetry?: Cancel | undefined;
  isLeaving: boolean;
}

/** The subscribers at one server. */
export class Subscribers {
  readonly #context: Pick<ServiceContext, "sessions" | "roster" | "clock">;
  readonly #all: Map<bigint, Subscriber> = new Map();
  #notice: BackupNotice = {};

  constructor(context: Pick<ServiceContext, "sessions" | "roster" | "clock">) {
    this.#context = context;
  }

  /** @param known - The notice that the member has. Another one reaches it before the answer to its request. */
  add(rid: bigint, known: BackupNotice): void {
    const subscriber = this.#all.getOrInsert(rid, { told: new Uint8Array(), isLeaving: false });
    subscriber.told = BackupNotice.encode(known);
    this.#tell(rid, subscriber);
  }

  remove(rid: bigint): void {
    this.#all.get(rid)?.cancelRetry?.();
    this.#all.get(rid)?.answer?.resolve();
    this.#all.delete(rid);
  }

  setLeaving(rid: bigint, isLeaving: boolean): void {
    const subscriber = this.#all.get(rid);
    if (subscriber !== undefined) subscriber.isLeaving = isLeaving;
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
    for (const [rid, subscriber] of this.#all) this.#tell(rid, subscriber);
  }

  /** Resolves when all present subscribers have obeyed. */
  obeyed(): Promise<unknown> {
    return Promise.all([...this.#all.values()].flatMap(({ answer }) => answer?.promise ?? []));
  }

  close(): void {
    for (const { cancelRetry } of this.#all.values()) cancelRetry?.();
    this.#all.clear();
  }

  #tell(rid: bigint, subscriber: Subscriber): void {
    const [{ sessions, roster, clock }, body] = [this.#context, BackupNotice.encode(this.#notice)];
    if (equalBytes(body, subscriber.told)) return;
    subscriber.told = body;
    subscriber.answer ??= Promise.withResolvers();
    subscriber.cancelRetry?.();
    if (this.isAwaited(rid)) roster.want(rid);
    const send = (): void =>
      void sessions.call(rid, BackupCommand.notice, body, (refusal) => {
        if (subscriber.told !== body || this.#all.get(rid) !== subscriber) return;
        if (refusal !== 0) return void (subscriber.cancelRetry = clock.at(clock.now() + TELL_AGAIN_MS, send));
        subscriber.answer?.resolve();
        subscriber.answer = undefined;
      });
    send();
  }
}
