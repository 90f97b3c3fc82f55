/* Reads the values of several keys at one moment, so that a command never shows half of a batch. */
import { nodeClock } from "@holdfast/platform-node";
import { AskedScans, valuesThrough } from "@holdfast/remote";
import type { CommandAccess } from "@holdfast/volume-node";

type Values = readonly (Uint8Array | undefined)[];

/** Limit on concurrent reads. */
const WIDTH = 32;

/** @param source - A dataset, or a snapshot with its guid. */
export async function valuesAtOnce(
  access: CommandAccess,
  source: string,
  keys: readonly Uint8Array[],
): Promise<Values> {
  const isFixed = (): boolean => keys.length === 1 || source.includes("@") || access.via === "volume at rest";
  if (isFixed()) {
    const values: (Uint8Array | undefined)[] = [];
    for (let start = 0; start < keys.length; start += WIDTH)
      values.push(
        ...(await Promise.all(keys.slice(start, start + WIDTH).map((key) => access.get(source, key)))),
      );
    // A process may have opened the volume meanwhile.
    if (isFixed()) return values;
  }
  return await valuesOfMember(access, source, keys);
}

/** Reads through a member, which this process becomes if the volume is at rest. That pays for thousands of keys. */
export async function valuesOfMember(
  access: CommandAccess,
  source: string,
  keys: readonly Uint8Array[],
): Promise<Values> {
  const read = { dataset: { name: source }, keys };
  return await new AskedScans(nodeClock).values(() => valuesThrough(access, read, undefined), undefined);
}
