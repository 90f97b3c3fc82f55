/*
 * States of a dataset that name themselves. Each write also changes the key `STAMP_KEY`, so its value determines all other items. That
 * makes a whole dataset one register: a mixture of two states shows at once, and the judge of keys decides about their order.
 */
import { padValue } from "../scenario/values.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { type Content, differenceOf } from "./content.ts";

/** Sorts amid the others, so that neither the beginning nor the end of a copy passes for a state. */
export const STAMP_KEY = "m-stamp";

/** In three lock ranges; the long ones share their heads. */
const ITEM_KEYS = ["b", "m", `x${"/".repeat(30)}`].flatMap((stem) =>
  Array.from({ length: 6 }, (_, index) => `${stem}${index}`),
);

/** Every key that a state can have. */
export const STATE_KEYS: readonly string[] = [STAMP_KEY, ...ITEM_KEYS];

const DELETION_PROBABILITY = 0.3;

/** A state fills several small segments. */
const PADDING_BYTES_MAX = 6000;

/** The states of one run. */
export class StampedStates {
  /** An empty dataset has no stamp. */
  readonly #states: Map<string | undefined, Content> = new Map([[undefined, new Map()]]);

  /** Draws the writes that lead from a state to a new one. */
  drawWrites(from: string | undefined, random: RandomStream): Content {
    const stamp = `s${this.#states.size}`;
    const count = from === undefined || random.chance(0.1) ? ITEM_KEYS.length : random.between(1, 4);
    const writes = new Map<string, string | undefined>([[STAMP_KEY, stamp]]);
    for (const key of random.shuffle(ITEM_KEYS).slice(0, count)) {
      const value = padValue(stamp, random.between(0, PADDING_BYTES_MAX));
      writes.set(key, random.chance(DELETION_PROBABILITY) ? undefined : value);
    }
    this.#states.set(stamp, new Map([...(this.#states.get(from) ?? []), ...writes]));
    return writes;
  }

  /** Explains why this is not the state that its stamp names; undefined if it is. */
  judge(found: Content): string | undefined {
    const stamp = found.get(STAMP_KEY);
    const expected = this.#states.get(stamp);
    if (expected === undefined) return `nobody wrote the state ${stamp}`;
    const difference = differenceOf({ found, expected });
    return difference && `in the state ${stamp ?? "without a stamp"}, ${difference}`;
  }
}
