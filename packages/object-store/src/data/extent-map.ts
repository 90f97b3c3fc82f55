/*
 * The extents of one object that a member knows. They may be out of date: a reader notices that by the checksums, and locates again.
 */
import { partitionPoint } from "@holdfast/environment/internal";
import type { LocatedExtents } from "../protocol/read-messages.ts";
import type { ObjectExtent } from "../protocol/records.ts";

/** Extents in memory for one object: 512 GiB of full extents. The map starts anew beyond this number. */
const KNOWN_EXTENTS_MAX = 8192;

/** Asks the server for the extents that overlap a range. */
export type Locate = (start: number, end: number) => Promise<LocatedExtents>;

/** Finds extents by offset. An extent that is located again keeps its object identity. */
export class ExtentMap {
  readonly #locate: Locate;
  readonly #locating: Map<number, Promise<ObjectExtent | undefined>> = new Map();
  #extents: ObjectExtent[] = [];

  constructor(locate: Locate) {
    this.#locate = locate;
  }

  /** The known extent that holds a byte. */
  find(offset: number): ObjectExtent | undefined {
    const extent = this.#extents[this.#firstEndingAfter(offset)];
    return extent !== undefined && extent.offset <= offset ? extent : undefined;
  }

  /** Asks the server for the extent that holds a byte; undefined for a hole. Callers with the same offset share a request. */
  locate(offset: number): Promise<ObjectExtent | undefined> {
    const shared = this.#locating.get(offset);
    if (shared !== undefined) return shared;
    const next = this.#extents[this.#firstEndingAfter(offset)];
    const end = Math.max(offset + 1, next?.offset ?? Number.MAX_SAFE_INTEGER);
    const locating = this.#locate(offset, end)
      .then((located) => {
        this.learn(offset, located);
        return this.find(offset);
      })
      .finally(() => this.#locating.delete(offset));
    this.#locating.set(offset, locating);
    return locating;
  }

  /** Replaces what is known from `start` up to the end of an answer. */
  learn(start: number, { extents, end }: LocatedExtents): void {
    const learned = extents.map((extent) => {
      const known = this.find(extent.offset);
      return known !== undefined && isSameExtent(known, extent) ? known : extent;
    });
    if (this.#extents.length + learned.length > KNOWN_EXTENTS_MAX) this.#extents = [];
    const final = learned.at(-1);
    const coveredEnd = Math.max(end, final === undefined ? 0 : final.offset + final.bytes);
    const from = this.#firstEndingAfter(Math.min(start, learned[0]?.offset ?? start));
    let to = from;
    while ((this.#extents[to]?.offset ?? Infinity) < coveredEnd) to += 1;
    this.#extents.splice(from, to - from, ...learned);
  }

  #firstEndingAfter(offset: number): number {
    return partitionPoint(this.#extents.length, (at) => {
      const extent = this.#extents[at];
      return extent !== undefined && extent.offset + extent.bytes <= offset;
    });
  }
}

/** True for the same bytes in the same blocks. */
export function isSameExtent(a: ObjectExtent, b: ObjectExtent): boolean {
  const isSamePlace = a.offset === b.offset && a.bytes === b.bytes && a.start === b.start;
  return isSamePlace && a.seal.every((byte, index) => byte === b.seal[index]);
}
