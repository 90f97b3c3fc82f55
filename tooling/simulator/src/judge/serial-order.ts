/*
 * Strict serializability: is there one order of all calls, each placed between its call and its answer, in which each finds what it says?
 *
 * The search is Wing and Gong's with a memory of dead ends, as in linearizability.ts, but over whole calls and all keys. Two rules keep it
 * short, and neither loses an order:
 *
 *   1. A call that only reads is placed as soon as it fits.
 *   2. No value is removed while a call that has seen it is still to be placed. This needs each value to be put at most once.
 */
import { applySteps, isChange, type ItemState, NO_ITEMS, type Step, valuesSeenBy } from "./item-model.ts";

/** A call, or the end of a lifetime. */
export interface SerialCall {
  /** For people. */
  readonly title: string;
  readonly steps: readonly Step[];
  /** Positions among all events of the history. */
  readonly calledAt: number;
  /** Infinity: it may have taken effect at any later moment, or never. */
  readonly answeredAt: number;
}

/** What the search came to. */
export type SerialVerdict =
  | { readonly type: "serial" }
  | { readonly type: "unknown"; readonly triedCount: number }
  /** At the furthest point that any order reaches: the items, and the calls of which none can come next. */
  | { readonly type: "violation"; readonly state: ItemState; readonly stuck: readonly SerialCall[] };

/** Some seconds of work. The history of a run without violations needs a few thousand. */
const TRIED_COUNT_MAX = 200_000;

/** A point of the search. */
interface Point {
  readonly state: ItemState;
  /** The calls from this index on cannot come next: each began after the answer of an open one. */
  readonly nextIndex: number;
  /** The calls before that index that are not placed, the most urgent first. */
  readonly open: readonly Indexed[];
}

interface Indexed extends SerialCall {
  readonly index: number;
  readonly isReadOnly: boolean;
}

/** Searches for a serial order. */
export function findSerialOrder(calls: readonly SerialCall[]): SerialVerdict {
  return new Search(calls).run();
}

class Search {
  readonly #calls: readonly Indexed[];
  /** For each value that was put, the answered calls that have seen it, in the order of their calls. */
  readonly #witnesses: Map<string, Indexed[]> = new Map();

  constructor(calls: readonly SerialCall[]) {
    this.#calls = withAnswersOfWitnesses(calls)
      .toSorted((a, b) => a.calledAt - b.calledAt)
      .map((call, index) => ({ ...call, index, isReadOnly: !call.steps.some(isChange) }));
    for (const value of calls.flatMap(valuesPutBy)) this.#witnesses.set(value, []);
    for (const call of this.#calls.filter(isAnswered))
      for (const value of call.steps.flatMap(valuesSeenBy)) this.#witnesses.get(value)?.push(call);
  }

  run(): SerialVerdict {
    let furthest = this.#admit({ state: NO_ITEMS, nextIndex: 0, open: [] });
    const path = [[furthest].values() as Iterator<Point, undefined>];
    const tried = new Set<string>();
    for (let choices = path.at(-1); choices !== undefined; choices = path.at(-1)) {
      const { value: point } = choices.next();
      if (point === undefined) path.pop();
      else if (!point.open.some(isAnswered)) return { type: "serial" };
      else if (tried.size < tried.add(nameOf(point)).size) {
        if (tried.size > TRIED_COUNT_MAX) return { type: "unknown", triedCount: TRIED_COUNT_MAX };
        if (placedCountOf(point) > placedCountOf(furthest)) furthest = point;
        path.push(this.#successors(point));
      }
    }
    const stuck = furthest.open.filter(isAnswered);
    const late = stuck.flatMap((call) => {
      const state = applySteps(furthest.state, call.steps);
      return state === undefined ? [] : (this.#lateWitness(furthest, call, state) ?? []);
    });
    return { type: "violation", state: furthest.state, stuck: [...new Set([...stuck, ...late])] };
  }

  *#successors(point: Point): Generator<Point, undefined> {
    const fits = ({ steps }: Indexed): boolean => applySteps(point.state, steps) !== undefined;
    const reader = point.open.find((call) => call.isReadOnly && isAnswered(call) && fits(call));
    for (const call of reader === undefined ? point.open : [reader]) {
      const state = applySteps(point.state, call.steps);
      if (state === undefined || this.#lateWitness(point, call, state) !== undefined) continue;
      // A call without an answer can wait until it changes an item.
      if (!isAnswered(call) && state.items === point.state.items) continue;
      yield this.#admit({ ...point, state, open: point.open.filter((other) => other !== call) });
    }
  }

  /** A call that is not placed yet, and has seen a value that `call` removes. */
  #lateWitness({ state, nextIndex, open }: Point, call: Indexed, after: ItemState): Indexed | undefined {
    if (after.items === state.items) return undefined;
    const isLate = (witness: Indexed): boolean =>
      witness !== call && (witness.index >= nextIndex || open.includes(witness));
    for (const [key, { value }] of state.items) {
      const late =
        after.items.get(key)?.value === value ? undefined : this.#witnesses.get(value)?.findLast(isLate);
      if (late !== undefined) return late;
    }
    return undefined;
  }

  /** Opens the calls that began before the first answer of an open one. */
  #admit(point: Point): Point {
    const open = [...point.open];
    let { nextIndex } = point;
    let deadline = open[0]?.answeredAt ?? Infinity;
    for (
      let call = this.#calls[nextIndex];
      call !== undefined && call.calledAt <= deadline;
      call = this.#calls[nextIndex]
    ) {
      open.push(call);
      deadline = Math.min(deadline, call.answeredAt);
      nextIndex += 1;
    }
    open.sort((a, b) => (a.answeredAt === b.answeredAt ? a.index - b.index : a.answeredAt - b.answeredAt));
    return { state: point.state, nextIndex, open };
  }
}

/** A call without an answer took effect before the answer of any call that has seen one of its values. */
function withAnswersOfWitnesses(calls: readonly SerialCall[]): readonly SerialCall[] {
  const seenAt = new Map<string, number>();
  for (const { steps, answeredAt } of calls)
    for (const value of steps.flatMap(valuesSeenBy))
      seenAt.set(value, Math.min(answeredAt, seenAt.get(value) ?? Infinity));
  return calls.map((call) => {
    if (isAnswered(call)) return call;
    const answeredAt = Math.min(...valuesPutBy(call).map((value) => seenAt.get(value) ?? Infinity));
    return { ...call, answeredAt: Math.max(answeredAt, call.calledAt) };
  });
}

function valuesPutBy({ steps }: SerialCall): readonly string[] {
  return steps.flatMap((step) => (step.type === "put" ? [step.value] : []));
}

function isAnswered({ answeredAt }: SerialCall): boolean {
  return answeredAt < Infinity;
}

function placedCountOf({ nextIndex, open }: Point): number {
  return nextIndex - open.filter(isAnswered).length;
}

/** The time and the ended owners follow from the placed calls. */
function nameOf({ state, nextIndex, open }: Point): string {
  const items = Array.from(
    state.items,
    ([key, { value, endMs, owner }]) => `${key}=${value},${endMs},${owner}`,
  );
  return `${nextIndex} ${open.map(({ index }) => index).join(",")} ${items.sort().join(" ")}`;
}
