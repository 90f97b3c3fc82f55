/*
 * The items of the large suite, which are made one batch at a time, and the orders that its processes take.
 */

export interface Item {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** A prime above every count of items: multiplying by it shuffles the numbers below the count. */
const SHUFFLING_PRIME = 2_654_435_761n;

/** What a member process is told. Each order is answered with figures. */
export type Order =
  | { readonly type: "open"; readonly url: string }
  | { readonly type: "import"; readonly count: number; readonly isShuffled: boolean }
  | { readonly type: "get"; readonly count: number; readonly gets: number; readonly outstanding: number }
  | {
      readonly type: "churn";
      readonly prefix: string;
      readonly batchItems: number;
      /** As fast as possible if absent. */
      readonly itemsPerSecond?: number;
      readonly durationMs: number;
    }
  | { readonly type: "compute"; readonly durationMs: number }
  | { readonly type: "memory" };

/** The key of item `number`: 16 bytes, in the order of the numbers. */
export function numberedKey(number: number, prefix = "item/"): Buffer {
  return Buffer.from(prefix + String(number).padStart(11, "0"), "latin1");
}

/** Item `number`, whose value of 100 bytes begins with that number. */
export function itemOf(number: number, prefix?: string): Item {
  const value = Buffer.allocUnsafe(100).fill(number);
  value.writeUInt32LE(number);
  return { key: numberedKey(number, prefix), value };
}

/** The number at a position of the shuffled numbers 0 … count − 1. */
export function shuffledAt(position: number, count: number): number {
  return Number((BigInt(position) * SHUFFLING_PRIME) % BigInt(count));
}
