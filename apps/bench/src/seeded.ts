/*
 * Numbers that look random and are the same in every run, so that all sides get the same work.
 */
import type { Random } from "@holdfast/environment";

/** Like `random.bytes`, as a Buffer. */
export function seededBytes(random: Random, count: number): Buffer {
  const bytes = Buffer.allocUnsafe(count);
  for (let index = 0; index < count; index += 1) bytes[index] = random.u32() >>> 24;
  return bytes;
}

/** The numbers 0 … count − 1 in a shuffled order (Fisher and Yates). */
export function shuffled(random: Random, count: number): Uint32Array {
  const order = Uint32Array.from({ length: count }, (_, index) => index);
  for (let index = count - 1; index > 0; index -= 1) {
    const other = random.u32() % (index + 1);
    const [a, b] = [order[index] ?? 0, order[other] ?? 0];
    order[index] = b;
    order[other] = a;
  }
  return order;
}
