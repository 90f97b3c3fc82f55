/* What a follower has received and its loop has not yet read, and how that loop ends. */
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
  /** The oldest is last. `shift` would copy a long array each time. */
  #older: Entry[] = [];
  #newer: Entry[] = [];
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;
  /** True while the loop works on an entry that it has got from a closing handle. With an earlier one it may be waiting for `close`. */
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

  /** Begins to heed the signal. `unsubscribe` is called at the end. */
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

  /** The loop gets the error after the entries. */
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

  /** Undefined once it is closed. */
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

  /** For a closing handle: resolves when the loop has worked off its entries. */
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
