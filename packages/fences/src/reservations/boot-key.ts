/* The reservation key of a boot: "HF" in 16 bits, then 48 bits of a hash of the boot id. The mark tells the keys of other software apart. */
import { createHash } from "node:crypto";

const MARK = 0x4846n;
const HASH_BITS = 48n;

/** The key of a boot. It is never 0, which would preempt all hosts. */
export function keyOfBoot(bootId: string): bigint {
  const hash = createHash("sha256").update(bootId).digest().readBigUInt64BE();
  return (MARK << HASH_BITS) | (hash >> (64n - HASH_BITS));
}

/** False for a key of other software. */
export function isBootKey(key: bigint): boolean {
  return key >> HASH_BITS === MARK;
}
