/* Finds the blocks that have no owner, and those that have several. */
import type { BlockExtent } from "@holdfast/environment";
import { NumberList } from "./number-list.ts";

/** Blocks from `start` to before `end`, with too many owners or too few. */
export interface Misowned {
  readonly start: number;
  readonly end: number;
  readonly isLeak: boolean;
}

/** The extents of all owners. */
export class BlockOwners {
  readonly #starts: NumberList = new NumberList();
  readonly #ends: NumberList = new NumberList();
  /** The id of an object, or minus the place of a name, from 1. */
  readonly #owners: NumberList = new NumberList();
  readonly #names: string[] = [];

  /** @param owner - A name, or the id of an object. */
  add({ start, lengthBlocks }: BlockExtent, owner: string | number): void {
    if (lengthBlocks === 0) return;
    if (typeof owner === "string" && this.#names.at(-1) !== owner) this.#names.push(owner);
    this.#starts.push(Number(start));
    this.#ends.push(Number(start) + lengthBlocks);
    this.#owners.push(typeof owner === "string" ? -this.#names.length : owner);
  }

  /** The owners of a block. It looks at all extents. */
  of(block: number): readonly string[] {
    const names: string[] = [];
    this.#owners.numbers.forEach((owner, index) => {
      if (this.#starts.at(index) <= block && block < this.#ends.at(index))
        names.push(this.#names[-owner - 1] ?? `object ${owner}`);
    });
    return names;
  }

  /** All exceptions to "one owner for each block", in order. The last owner must reach to infinity. */
  *misowned(): Generator<Misowned, void, void> {
    const [starts, ends] = [this.#starts.numbers.toSorted(), this.#ends.numbers.toSorted()];
    // Extents tile the volume exactly if, both sorted, each start is the end before it.
    for (let index = 1; index < starts.length; index += 1) {
      const [start, end] = [starts[index] ?? 0, ends[index - 1] ?? 0];
      if (start !== end)
        yield { start: Math.min(start, end), end: Math.max(start, end), isLeak: start > end };
    }
  }
}
