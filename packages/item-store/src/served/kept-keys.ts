/*
 * Turns at the server: after a conflict, a transaction's keys are kept for its next run (D19).
 *
 * Every shipped write passes the queues of its keys. A turn is a place that holds its keys for a while. Correctness does not depend
 * on turns, and a turn holds no lock.
 */
import { type Cancel, type Clock, doublingPause } from "@holdfast/environment/internal";
import { type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import { ALL_KEYS, hullOf } from "../keys/key-ranges.ts";
import { type KeyPlace, KeyQueues } from "./key-queues.ts";
import { KEPT_MS_MAX } from "../ports/served-messages.ts";

/** Length of a turn after the first failure: enough for a round trip on a busy machine. It doubles with each further one. */
const KEPT_MS_MIN = 50;

/** Hulls that are remembered. Without its hull, a queue guards its whole lock range. */
const GUARDED_MAX = 1024;

/** The facts about an operation that decide what it waits for. */
export interface Arrival {
  readonly rid: bigint;
  /** True if it may get a turn, and so keep its keys for long. */
  readonly mayKeep: boolean;
  readonly outerTurns: readonly bigint[] | undefined;
}

interface Turn {
  readonly rid: bigint;
  readonly place: KeyPlace;
  readonly cancelEnd: Cancel;
}

/** The queues and turns of one store. */
export class KeptKeys {
  readonly queues: KeyQueues = new KeyQueues();
  readonly #clock: Clock;
  readonly #slowdown: () => number;
  readonly #turns: Map<bigint, Turn> = new Map();
  /** For each queue of writes to a lock range, the hull of the keys that it guards while it has an entry. */
  readonly #guarded: Map<string, KeyRange> = new Map();
  #lastTurn = 0n;

  constructor(clock: Clock, slowdown: () => number = () => 1) {
    this.#slowdown = slowdown;
    this.#clock = clock;
  }

  /** The queue of the writes to a lock range, for a transaction that needs `range` there unchanged. */
  guard(lockName: string, range: KeyRange): string {
    const name = writersOf(lockName);
    if (this.#guarded.size >= GUARDED_MAX) this.#guarded.clear();
    this.#guarded.set(
      name,
      this.queues.has(name) ? hullOf(this.#guarded.get(name) ?? ALL_KEYS, range) : range,
    );
    return name;
  }

  /** That queue, if it has an entry. With a key, only if that lies among the guarded ones. */
  guardOf(lockName: string, key: Key | undefined): string | undefined {
    const name = writersOf(lockName);
    if (!this.queues.has(name)) return undefined;
    return key === undefined || rangeHas(this.#guarded.get(name) ?? ALL_KEYS, key) ? name : undefined;
  }

  /** Queues an operation. One that a body waits for runs within the turn of that body, and passes the operations that wait. */
  enter(names: readonly string[], { rid, mayKeep, outerTurns = [] }: Arrival): KeyPlace {
    const outer: (KeyPlace | undefined)[] = [];
    for (const turn of outerTurns) {
      const kept = this.#turns.get(turn);
      if (kept?.rid === rid) outer.push(kept.place);
    }
    if (outer.length === 0) return this.queues.enter(names, mayKeep ? "in-order" : "passing");
    const others = names.filter((name) => !outer.includes(this.queues.holderOf(name)));
    return this.queues.enter(others, "passing");
  }

  /** Makes a member's turn of a place that holds its keys, and returns its number. */
  keep(place: KeyPlace, rid: bigint, failureCount: number): bigint {
    this.#lastTurn += 1n;
    const turn = this.#lastTurn;
    const endMs =
      this.#clock.now() + this.#slowdown() * doublingPause(failureCount + 1, KEPT_MS_MIN, KEPT_MS_MAX);
    this.#turns.set(turn, { rid, place, cancelEnd: this.#clock.at(endMs, () => this.#end(turn, rid)) });
    return turn;
  }

  /** Takes over the place of a member's turn; undefined if the turn is over. */
  resume(turn: bigint | undefined, rid: bigint): KeyPlace | undefined {
    const kept = turn === undefined ? undefined : this.#turns.get(turn);
    if (turn === undefined || kept?.rid !== rid) return undefined;
    kept.cancelEnd();
    this.#turns.delete(turn);
    return kept.place;
  }

  /** Ends all turns. */
  endAll(): void {
    for (const [turn, { rid }] of this.#turns) this.#end(turn, rid);
  }

  #end(turn: bigint, rid: bigint): void {
    const place = this.resume(turn, rid);
    if (place !== undefined) this.queues.leave(place);
  }
}

function writersOf(lockName: string): string {
  return `${lockName}w`;
}
