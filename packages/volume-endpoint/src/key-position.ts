/* A position among keys, as text: "" is the start, and ">" with hexadecimal digits is after that key. Positions sort like their keys. */
import { outOfRange } from "@holdfast/environment/internal";

/** The position after a key. */
export function positionAfter(key: Uint8Array | undefined): string {
  return key === undefined ? "" : `>${key.toHex()}`;
}

/** The key of a position. @throws RangeError */
export function keyBefore(position: string = ""): Uint8Array | undefined {
  if (position === "") return undefined;
  if (!/^>(?:[0-9a-f]{2})*$/.test(position))
    throw outOfRange("position", "one that a volume has given", position);
  return Uint8Array.fromHex(position.slice(1));
}
