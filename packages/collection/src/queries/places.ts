/*
 * The first matches in the order of a query. Only their places are kept: the values that they sort by, and their keys.
 *
 * The matches may come in any order. Once there are enough, the last of them is a bound, and a sorted range ends where it passes that.
 */
import { Cell, compareCells, compareTexts } from "../cell.ts";
import { type Match, orderedCellOf, type Sink } from "./matches.ts";
import type { ServedOrder } from "./planner.ts";
import type { Ordering, Place, Term } from "./query.ts";

/** Which places are wanted. */
export interface Stretch {
  /** They follow this place. */
  readonly start?: Place | undefined;
  /** So many are passed first. */
  readonly offset?: number | undefined;
  readonly count: number;
}

/** Keeps the places of a stretch. It holds at most twice `offset + count` of them. */
export class Places implements Sink {
  readonly start: Place | undefined;
  readonly likelyCount: number;
  readonly #order: Ordering;
  readonly #served: ServedOrder;
  /** True if the entries of a range come in some part of the order. */
  readonly #isSorted: boolean;
  readonly #count: number;
  #offset: number;
  readonly #places: Place[] = [];
  /** The latest of the places. */
  #last: Place | undefined;
  /** The first value of the last place, once there are enough places. */
  #bound: Cell | undefined;

  constructor(order: Ordering, served: ServedOrder, { start, offset = 0, count }: Stretch) {
    [this.#order, this.#served, this.start, this.#offset, this.#count] = [
      order,
      served,
      start,
      offset,
      count,
    ];
    this.likelyCount = offset + count;
    this.#isSorted = served.isExact || served.terms.length > 0;
  }

  isPast(entry: Match): boolean {
    const last = this.#last;
    if (!this.#isSorted || last === undefined || this.#places.length < this.#offset + this.#count)
      return false;
    return this.#compare(entry, last, this.#served.terms.length, this.#served.isExact) > 0;
  }

  /** Most matches of a sort fail at their first value. That test stands apart, so that the compiler has little to optimise. */
  take(match: Match): boolean {
    const { terms } = this.#order;
    let isBeyond = false;
    for (let at = 0; at < terms.length; at += 1) {
      const term = terms[at] as Term;
      const cell = orderedCellOf(match, term, "orderBy");
      if (at === 0 && this.#bound !== undefined) isBeyond = term.sign * compareCells(cell, this.#bound) > 0;
    }
    return isBeyond || this.#keep(match);
  }

  /** The places of the stretch, in their order. */
  result(): Place[] {
    return this.#sorted().slice(this.#offset);
  }

  #keep(match: Match): boolean {
    const { terms } = this.#order;
    if (this.start !== undefined && this.#compare(match, this.start, terms.length, true) <= 0) return true;
    if (match.isInOrder && this.#offset > 0) {
      this.#offset -= 1;
      return true;
    }
    const places = this.#places;
    const wantedCount = this.#offset + this.#count;
    const isLast = this.#last === undefined || this.#compare(match, this.#last, terms.length, true) > 0;
    if (isLast && places.length >= wantedCount) return true;
    const place = {
      cells: terms.map(({ slot }) => new Cell().take(match.cells[slot] as Cell)),
      key: match.key(),
      mayExpire: match.mayExpire,
    };
    if (isLast) this.#last = place;
    if (places.push(place) >= 2 * wantedCount) this.#last = this.#sorted().at(-1);
    if (places.length >= wantedCount) this.#bound = this.#last?.cells[0];
    return !match.isInOrder || places.length < wantedCount;
  }

  #sorted(): Place[] {
    const { terms, keySign } = this.#order;
    this.#places.sort((one, other) => {
      for (let at = 0; at < terms.length; at += 1) {
        const order = compareCells(one.cells[at] as Cell, other.cells[at] as Cell);
        if (order !== 0) return order * (terms[at]?.sign ?? 1);
      }
      return keySign * compareTexts(one.key, other.key);
    });
    this.#places.splice(this.#offset + this.#count);
    return this.#places;
  }

  /** Positive if the match comes after the place, by the first terms, and then perhaps by key. */
  #compare(match: Match, place: Place, termsCount: number, byKey: boolean): number {
    const { terms, keySign } = this.#order;
    for (let at = 0; at < termsCount; at += 1) {
      const { slot, sign } = terms[at] as Term;
      const order = compareCells(match.cells[slot] as Cell, place.cells[at] as Cell);
      if (order !== 0) return order * sign;
    }
    return byKey ? keySign * compareTexts(match.key(), place.key) : 0;
  }
}
