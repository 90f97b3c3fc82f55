/*
 * Judges what the origin has sent.
 *
 * "Once, and once more for each kill" says little after hundreds of kills. Fetchers work one after the other, so two sharper rules hold:
 * a fetcher repeats a range only if a server was killed in its turn, and it fetches nothing that had been read before its turn.
 */
import type { Span } from "./orders.ts";

/** A range is judged by those of its bytes that lie in the middle of such a unit. */
const UNIT_BYTES = 64 * 1024;

/** Bytes that the origin sent, and to which process if that is known. */
export interface Fetch extends Span {
  readonly pid: number | undefined;
}

/** Takes the events of a run in their order. */
export class FetchJudge {
  /** For each unit, the turn in which it was first read. */
  readonly #readInTurn: Float64Array;
  readonly #turns: { readonly pid: number; serverKills: number }[] = [];

  constructor(sizeBytes: number) {
    this.#readInTurn = new Float64Array(Math.ceil(sizeBytes / UNIT_BYTES)).fill(Infinity);
  }

  turnBegan(pid: number): void {
    this.#turns.push({ pid, serverKills: 0 });
  }

  serverKilled(): void {
    const turn = this.#turns.at(-1);
    if (turn !== undefined) turn.serverKills += 1;
  }

  wasRead(span: Span): void {
    for (const unit of unitsOf(span))
      this.#readInTurn[unit] = Math.min(this.#readInTurn[unit] ?? Infinity, this.#turns.length - 1);
  }

  /** The first breach of a rule by each fetch. */
  faultsIn(fetches: readonly Fetch[]): readonly string[] {
    const turnOf = new Map<number | undefined, number>(this.#turns.map(({ pid }, index) => [pid, index]));
    const kills = this.#turns.reduce((sum, { serverKills }) => sum + serverKills + 1, -1);
    const fetchers = Array.from(this.#readInTurn, (): (number | undefined)[] => []);
    const breachAt = (unit: number, pid: number | undefined): string | undefined => {
      const earlier = fetchers[unit] ?? [];
      if (earlier.length > kills) return "more often than the kills explain";
      if (pid === undefined) return undefined;
      const turn = turnOf.get(pid);
      if (turn === undefined) return "by a spare";
      if (turn > (this.#readInTurn[unit] ?? Infinity)) return "after they had been read";
      const repeats = earlier.filter((other) => other === pid).length;
      return repeats > (this.#turns[turn]?.serverKills ?? 0) ? "twice by one process" : undefined;
    };
    return fetches.flatMap(({ start, end, pid }) => {
      let breach: string | undefined;
      for (const unit of unitsOf({ start, end })) {
        breach ??= breachAt(unit, pid);
        fetchers[unit]?.push(pid);
      }
      return breach === undefined ? [] : [`bytes of ${start} to ${end} were fetched ${breach}`];
    });
  }
}

function* unitsOf({ start, end }: Span): Iterable<number> {
  for (
    let unit = Math.max(0, Math.ceil(start / UNIT_BYTES - 0.5));
    (unit + 0.5) * UNIT_BYTES < end;
    unit += 1
  )
    yield unit;
}
