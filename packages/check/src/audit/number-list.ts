/* Numbers at eight bytes each, outside the heap: an audit keeps a few for each object of a volume. */
import { partitionPoint } from "@holdfast/environment/internal";

/** A list that only grows. */
export class NumberList {
  #numbers: Float64Array = new Float64Array(8);
  #length = 0;

  get numbers(): Float64Array {
    return this.#numbers.subarray(0, this.#length);
  }

  push(number: number): void {
    if (this.#length === this.#numbers.length) {
      const longer = new Float64Array(Math.ceil(1.5 * this.#length));
      longer.set(this.#numbers);
      this.#numbers = longer;
    }
    this.#numbers[this.#length] = number;
    this.#length += 1;
  }

  /** Infinity behind the end. */
  at(index: number): number {
    return index < this.#length ? (this.#numbers[index] ?? Infinity) : Infinity;
  }

  sort(): void {
    this.numbers.sort();
  }

  /** In a sorted list, how many are below `number`. */
  countBelow(number: number): number {
    return partitionPoint(this.#length, (index) => this.at(index) < number);
  }

  /** For a sorted list. */
  has(number: number): boolean {
    return this.at(this.countBelow(number)) === number;
  }
}
