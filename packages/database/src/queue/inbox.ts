/* Buffers the events of a follower until its consumer reads them, and ends the consumer's loop. */
import { type Cancel, CancelledError, checkLive, onAbort } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Scope } from "../scope.ts";
import { Alarm } from "./alarm.ts";

/** The inbox of one follower. */
export class Inbox<Entry> {
  readonly #scope: Pick<Scope, "isClosing">;
  readonly #signal: AbortSignal | undefined;
  readonly #what: string;
  readonly #arrived: Alarm = new Alarm();
  readonly #idled: Alarm = new Alarm();
  readonly #cancels: Cancel[] = [];
  /** A FIFO queue made of two stacks, because `shift` would copy a long array each time. The oldest entry is last in `#older`. */
  #older: Entry[] = [];
  #newer: Entry[] = [];
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;
  /**
   * True while the consumer processes an entry that it received after `close` was called. `close` does not wait for an
   * earlier entry, whose consumer may itself be awaiting `close`.
   */
  #isAwaited = false;

  constructor(scope: Pick<Scope, "isClosing">, signal: AbortSignal | undefined, what: string) {
    this.#scope = scope;
    this.#signal = signal;
    this.#what = what;
  }

  get count(): number {
    return this.#older.length + this.#newer.length;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Starts listening to the abort signal. `unsubscribe` is called when the inbox ends. */
  open(unsubscribe: Cancel): void {
    const signal = this.#signal;
    this.#cancels.push(
      unsubscribe,
      onAbort(signal, () => this.fail(new CancelledError(this.#what, { cause: signal?.reason }))),
    );
  }

  onEnd(cancel: Cancel): void {
    this.#cancels.push(cancel);
  }

  push(entry: Entry): void {
    this.#newer.push(entry);
    this.#arrived.ring();
  }

  clear(): void {
    [this.#older, this.#newer] = [[], []];
  }

  /** Ends the inbox with an error, which the consumer gets after the buffered entries. */
  fail(error: unknown): void {
    this.#failure ??= { error };
    this.#end();
  }

  /** Ends the loop at once, without an error. */
  close(): void {
    this.#isClosed = true;
    this.clear();
    this.#end();
  }

  /** Waits for the next entry. Returns undefined once the inbox is closed. */
  async next(): Promise<Entry | undefined> {
    while (!this.#isClosed) {
      checkLive(this.#signal, this.#what);
      if (this.#older.length === 0) [this.#older, this.#newer] = [this.#newer.toReversed(), []];
      const entry = this.#older.pop();
      this.#isAwaited = entry !== undefined && this.#scope.isClosing;
      if (entry !== undefined) return entry;
      if (this.#failure !== undefined) throw this.#failure.error;
      this.#idled.ring();
      await this.#arrived.next();
    }
    return undefined;
  }

  /** For a closing handle: resolves when the consumer has processed all entries. */
  async drained(): Promise<void> {
    await nodeClock.yield();
    while (this.#isAwaited && !this.#isClosed) await this.#idled.next();
  }

  #end(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#arrived.ring();
    this.#idled.ring();
  }
}
