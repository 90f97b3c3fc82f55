/* Keys that sort by age. They depend on no stored counter, so they stay distinct after an export, an import or a restore. */
import { randomBytes } from "node:crypto";

const RANDOM_BYTES = 10;

/** 48 bits of time and 80 random bits, in digits of base 32. */
const KEY_LENGTH = 26;

let last = 0n;

/** A key that sorts after all earlier ones of this thread, also within one millisecond or after the clock was set back. */
export function newKey(wallMs: number): string {
  const random = BigInt(`0x${randomBytes(RANDOM_BYTES).toString("hex")}`);
  const fresh = (BigInt(Math.floor(wallMs)) << BigInt(8 * RANDOM_BYTES)) | random;
  last = fresh > last ? fresh : last + 1n + BigInt.asUintN(56, random);
  return last.toString(32).padStart(KEY_LENGTH, "0");
}
