/** Divides a whole number in proportion to the weights, into whole numbers with exactly that sum. Some weight must be positive. */
export function apportion<K>(total: number, weights: ReadonlyMap<K, number>): ReadonlyMap<K, number> {
  const sum = sumOf([...weights.values()], (weight) => weight);
  const parts = new Map<K, number>();
  let [passed, given] = [0, 0];
  for (const [key, weight] of weights) {
    passed += weight;
    const due = Math.round(total * (passed / sum));
    parts.set(key, due - given);
    given = due;
  }
  return parts;
}

/** Adds to the amount of a key. */
export function addTo<K>(amounts: Map<K, number>, key: K, amount: number): void {
  amounts.set(key, (amounts.get(key) ?? 0) + amount);
}

/** The sum of one figure of each item. */
export function sumOf<T>(items: readonly T[], figure: (item: T) => number): number {
  return items.reduce((sum, item) => sum + figure(item), 0);
}
