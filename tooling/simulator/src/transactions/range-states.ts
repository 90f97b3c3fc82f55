/*
 * Which lock ranges of the load are served or split, as servers log it. No judge relies on it.
 */
import { isChange, type Step } from "../judge/item-model.ts";

/** The states of the ranges under the newest server. */
export class RangeStates {
  /** The load's number of each dataset, by its id. */
  readonly #datasets: Map<unknown, number> = new Map();
  /** By the beginning of the keys, such as "0/a". */
  readonly #states: Map<string, unknown> = new Map();

  identify(dataset: number, id: bigint): void {
    this.#datasets.set(id, dataset);
  }

  heard(facts: object): void {
    const { event, dataset, firstByte, state } = facts as Readonly<Record<string, unknown>>;
    if (event === "election.won") this.#states.clear();
    if (event !== "range.changed" || !this.#datasets.has(dataset)) return;
    this.#states.set(`${this.#datasets.get(dataset)}/${String.fromCharCode(Number(firstByte))}`, state);
  }

  /** The state of the range of a key. */
  of(key: string): "cached" | "served" | "split" {
    const state = this.#states.get(key.slice(0, 3));
    return state === "served" || state === "split" ? state : "cached";
  }

  /** The points that a transaction has met which has just committed these steps. */
  pointsOf(steps: readonly Step[]): ReadonlySet<string> {
    if (!steps.some(isChange)) return new Set();
    const spans = steps.flatMap((step) => ("span" in step ? [step.span] : []));
    const keys = [
      ...spans.map(({ first }) => first),
      ...steps.flatMap((step) => ("key" in step ? [step.key] : [])),
    ];
    return new Set([
      ...spans.map(({ first }) => `range-read-${this.of(first)}`),
      ...(spans.length > 0 && new Set(keys.map((key) => key[0])).size > 1
        ? ["range-read-across-datasets"]
        : []),
    ]);
  }
}
