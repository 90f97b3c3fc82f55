import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { packKey } from "@holdfast/wire-format/internal";
import { seededBytes } from "../seeded.ts";

/** Bytes of a value. */
export const VALUE_BYTES = 100;

/** `seq` of every item; no key occurs in two runs. */
export const SEQ = 1n;

/** Sorted items. */
export interface Run {
  /** 32 bytes each, rising. */
  readonly keys: readonly Uint8Array[];
  readonly values: readonly Uint8Array[];
}

/** Makes runs that all span the same range, each key in one of them; the same for the same arguments. */
export function makeRuns(count: number, itemsPerRun: number): readonly Run[] {
  const random = new SeededRandom(itemsPerRun);
  return Array.from({ length: count }, () => {
    const keys = Array.from({ length: itemsPerRun }, () =>
      packKey({
        zone: 2,
        first: 1n,
        type: 1,
        second: (BigInt(random.u32()) << 32n) | BigInt(random.u32()),
        third: BigInt(random.u32()),
        fourth: random.u32(),
      }),
    ).sort((a, b) => Buffer.compare(a, b));
    return { keys, values: keys.map(() => seededBytes(random, VALUE_BYTES)) };
  });
}
