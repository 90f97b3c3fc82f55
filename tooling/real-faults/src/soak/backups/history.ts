/* The model: all states that a service has had. A restore must equal one of them. */
import { today } from "./moved-clock.ts";

/** One item, job or named object. */
export interface Fact {
  readonly value: string;
  /** The first day on which it has expired. */
  readonly endDay?: number;
}

/** Facts by `DATASET KEY`. */
export type State = ReadonlyMap<string, Fact>;

/** The states in their order. The number of a state is its moment. */
export class History {
  readonly #states: State[] = [new Map()];

  get moment(): number {
    return this.#states.length - 1;
  }

  get state(): State {
    return this.#states.at(-1) ?? new Map();
  }

  /** Adds the state after one atomic change. */
  record(change: (state: Map<string, Fact>) => unknown): void {
    const state = new Map(this.state);
    change(state);
    this.#states.push(state);
  }

  /** The service goes on from an earlier moment. */
  returnTo(moment: number): void {
    this.#states.push(this.#states[moment] ?? new Map());
  }

  /**
   * The last moment within `bounds` that has exactly the facts `found`, as far as `counts` chooses them.
   *
   * @throws Error with the differences from the nearest moment, if there is none.
   */
  momentOf(found: State, { first, last = this.moment, counts = () => true }: Bounds): number {
    const differences = this.#states.map((state) => differencesOf(state, found).filter(counts));
    const moment = differences.findLastIndex(({ length }, at) => length === 0 && at <= last);
    if (moment >= first) return moment;
    const [nearest = []] = differences.toSorted((a, b) => a.length - b.length);
    throw new Error(
      `the restore is none of the moments ${first} to ${last}: it differs from ${differences.indexOf(nearest)} in [${nearest.slice(0, 8).join(", ")}]`,
    );
  }
}

/** The moments that a restore may give, and the facts that it must have. */
export interface Bounds {
  readonly first: number;
  readonly last?: number;
  readonly counts?: (name: string) => boolean;
}

function differencesOf(state: State, found: State): readonly string[] {
  return [...new Set([...state.keys(), ...found.keys()])].filter((name) => {
    const { value, endDay = Infinity } = state.get(name) ?? {};
    return (today() < endDay ? value : undefined) !== found.get(name)?.value;
  });
}
