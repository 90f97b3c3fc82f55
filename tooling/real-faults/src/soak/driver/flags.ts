/** The value of a flag that counts something. */
export function countOf(flag: string, text: string): number {
  const count = Number(text);
  if (!Number.isInteger(count) || count < 1) throw new RangeError(`--${flag} must be a whole number above 0`);
  return count;
}

/** The value of a flag that may be a fraction. */
export function amountOf(flag: string, text: string, most: number): number {
  const amount = Number(text);
  if (!(amount > 0 && amount <= most)) throw new RangeError(`--${flag} must be more than 0, at most ${most}`);
  return amount;
}
