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
