/*
 * A sum that is rounded only once, at its end. So it does not depend on the order in which an index gives the values.
 *
 * Each addition keeps its rounding error as a further part, by Shewchuk's method.
 */

/** The sum of numbers and bigints. */
export class ExactSum {
  /** The sum of the whole numbers, as long as that is exact. Most sums need nothing else. */
  #whole = 0;
  /** Parts that share no binary digit, from the smallest on. */
  readonly #parts: number[] = [];
  #ofBigints: bigint | undefined;
  #hasFractions = false;

  add(value: number): void {
    const whole = this.#whole + value;
    const isWhole = Number.isInteger(value);
    if (isWhole && Number.isSafeInteger(whole)) this.#whole = whole;
    else this.#addPart(value);
    if (!isWhole) this.#hasFractions = true;
  }

  addBigint(value: bigint): void {
    this.#ofBigints = (this.#ofBigints ?? 0n) + value;
  }

  /** The sum. If there is none that is right, it is the reason as a text. It must be called only once. */
  result(): number | bigint | string {
    this.#addPart(this.#whole);
    const parts = this.#parts;
    if (!parts.every(Number.isFinite)) return "is too large for a number";
    if (this.#ofBigints !== undefined)
      return this.#hasFractions
        ? "has both bigints and fractions: store one kind"
        : parts.reduce((sum, part) => sum + BigInt(part), this.#ofBigints);
    const sum = rounded(parts);
    return this.#hasFractions || Number.isSafeInteger(sum)
      ? sum
      : "is too large for a number to be exact: store bigints";
  }

  #addPart(value: number): void {
    const parts = this.#parts;
    let sum = value;
    let count = 0;
    for (const part of parts) {
      const next = sum + part;
      const error = Math.abs(sum) < Math.abs(part) ? sum - (next - part) : part - (next - sum);
      if (error !== 0 && Number.isFinite(next)) parts[count++] = error;
      sum = next;
    }
    parts.length = count;
    parts.push(sum);
  }
}

/** The number that is nearest to the sum of the parts. It uses them up. */
function rounded(parts: number[]): number {
  let [sum, error] = [0, 0];
  while (error === 0 && parts.length > 0) {
    const [before, part] = [sum, parts.pop() ?? 0];
    sum = before + part;
    error = part - (sum - before);
  }
  // An error of exactly half a digit was rounded to the even side, but the smaller parts may decide for the other.
  const isBeyondHalf =
    Math.sign(parts.at(-1) ?? 0) === Math.sign(error) && sum + 2 * error - sum === 2 * error;
  return isBeyondHalf ? sum + 2 * error : sum;
}
