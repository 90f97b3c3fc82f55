/*
 * The named locks of one term: holders, queues and tokens. It is pure: each change returns the decisions that follow from it.
 *
 * The acquisitions for a name are granted in order, each when it conflicts with no holder (K1). Each grant has a greater token than all before (K2).
 * The table decides nothing before `open`, because locks of earlier terms may still be unreported. Nor does it while it has no token.
 */
import type { TokenRange, WaitStep } from "@holdfast/lock-protocol";
import type { Acquisition, NameEntry } from "./acquisition.ts";
import { Deadlocks } from "./deadlocks.ts";

/** The answer to an acquisition. An acquisition that is not granted has left the table. */
export type Decision<C> =
  | { readonly type: "grant"; readonly acquire: C; readonly token: bigint }
  | { readonly type: "refuse"; readonly acquire: C }
  | { readonly type: "break-cycle"; readonly acquire: C; readonly steps: readonly WaitStep[] };

/** The table of named locks. */
export class NameTable<C extends Acquisition> {
  readonly #entries: Map<string, NameEntry<C>> = new Map();
  readonly #contended: Set<NameEntry<C>> = new Set();
  readonly #deadlocks: Deadlocks = new Deadlocks(this.#entries);
  #isOpen = false;
  #nextToken = 0n;
  #tokensEnd = 0n;

  /** True once all locks of earlier terms are known. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** False while acquisitions have to wait for {@link supply}. */
  get hasTokens(): boolean {
    return this.#nextToken < this.#tokensEnd;
  }

  /** The locks that have waiters. */
  get contended(): ReadonlySet<NameEntry> {
    return this.#contended;
  }

  /** All locks, those with waiters first. */
  *entries(): Generator<NameEntry, void, void> {
    yield* this.#contended;
    for (const entry of this.#entries.values()) if (entry.waiters.size === 0) yield entry;
  }

  /** Takes a lock that an earlier server granted. */
  restore(acquisition: C): void {
    hold(this.#entryOf(acquisition.name), acquisition);
  }

  /** Decides the acquisitions that have arrived so far. */
  open(now: number): readonly Decision<C>[] {
    const waiting = this.#takeWaiters(now);
    this.#isOpen = true;
    return waiting.flatMap((acquisition) => this.add(acquisition, now));
  }

  /** Takes tokens above all earlier ones when it has none, and decides the acquisitions that have waited for them. */
  supply({ first, end }: TokenRange, now: number): readonly Decision<C>[] {
    const waiting = this.#takeWaiters(now);
    [this.#nextToken, this.#tokensEnd] = [first, end];
    return waiting.flatMap((acquisition) => this.add(acquisition, now));
  }

  /** Gives up the tokens that it has not granted. */
  discardTokens(): void {
    this.#nextToken = this.#tokensEnd;
  }

  /** Takes a new acquisition. */
  add(acquisition: C, now: number): readonly Decision<C>[] {
    const entry = this.#entryOf(acquisition.name);
    if (this.#isDeciding) {
      if (entry.waiters.size === 0 && admits(entry, acquisition))
        return [this.#grant(entry, acquisition, now)];
      if (!acquisition.mayWait) return [{ type: "refuse", acquire: acquisition }];
      const steps = this.#deadlocks.closedBy(acquisition);
      if (steps !== undefined) return [{ type: "break-cycle", acquire: acquisition, steps }];
    }
    entry.waiters.add(acquisition);
    this.#contended.add(entry);
    this.#deadlocks.add(acquisition);
    return [];
  }

  /** Ends acquisitions. All leave before anything is granted, so none of them is granted. */
  remove(acquisitions: readonly C[], now: number): readonly Decision<C>[] {
    const entries = acquisitions.map((acquisition) => {
      const entry = this.#entryOf(acquisition.name);
      if (!entry.holders.delete(acquisition)) this.#dequeue(entry, acquisition);
      else if (acquisition.mode === "exclusive") entry.exclusiveCount -= 1;
      return entry;
    });
    const decisions: Decision<C>[] = [];
    for (const entry of entries) {
      for (const next of entry.waiters) {
        if (!this.#isDeciding || !admits(entry, next)) break;
        this.#dequeue(entry, next);
        decisions.push(this.#grant(entry, next, now));
      }
      if (entry.holders.size === 0 && entry.waiters.size === 0) this.#entries.delete(entry.name);
    }
    return decisions;
  }

  get #isDeciding(): boolean {
    return this.#isOpen && this.hasTokens;
  }

  /** Empties the queues of a table that is not deciding. */
  #takeWaiters(now: number): readonly C[] {
    const waiting = [...this.#contended].flatMap(({ waiters }) => [...waiters]);
    this.remove(waiting, now);
    return waiting;
  }

  #entryOf(name: string): NameEntry<C> {
    return this.#entries.getOrInsertComputed(name, () => ({
      name,
      holders: new Set(),
      exclusiveCount: 0,
      waiters: new Set(),
    }));
  }

  #dequeue(entry: NameEntry<C>, acquisition: C): void {
    entry.waiters.delete(acquisition);
    if (entry.waiters.size === 0) this.#contended.delete(entry);
    this.#deadlocks.remove(acquisition);
  }

  #grant(entry: NameEntry<C>, acquisition: C, now: number): Decision<C> {
    const token = this.#nextToken;
    this.#nextToken += 1n;
    acquisition.token = token;
    acquisition.sinceMs = now;
    hold(entry, acquisition);
    return { type: "grant", acquire: acquisition, token };
  }
}

function admits(entry: NameEntry, { mode }: Acquisition): boolean {
  return mode === "shared" ? entry.exclusiveCount === 0 : entry.holders.size === 0;
}

function hold<C extends Acquisition>(entry: NameEntry<C>, acquisition: C): void {
  entry.holders.add(acquisition);
  if (acquisition.mode === "exclusive") entry.exclusiveCount += 1;
}
