/* Buffers the events of a follower until its consumer reads them, and ends the consumer's loop. */
import { type Cancel, CancelledError, checkLive, onAbort } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Scope } from "../handle/scope.ts";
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
  /** When the consumer received the entry that it is processing; undefined if it has none. */
  #busySince: "before closing" | "closing" | undefined;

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
      if (entry !== undefined) {
        this.#busySince = this.#scope.isClosing ? "closing" : "before closing";
        return entry;
      }
      this.#busySince = undefined;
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

  /** A consumer with an entry from before `close` may itself be awaiting `close`. It is awaited only if further entries would be lost. */
  get #isAwaited(): boolean {
    return this.#busySince === "closing" || (this.#busySince === "before closing" && this.count > 0);
  }

  #end(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#arrived.ring();
    this.#idled.ring();
  }
}
