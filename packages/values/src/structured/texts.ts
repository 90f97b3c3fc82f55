/* Decodes the texts within a value. Most are so short that a call of the runtime's decoder would take several times as long. */
import { utf8 } from "@holdfast/environment/internal";

const LOOP_BYTES_MAX = 48;

/** For each length, an array of so many character codes. */
const CODES: readonly number[][] = Array.from({ length: LOOP_BYTES_MAX + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

const NAMES_COUNT = 1024;

/** Recent names of fields, by their hashes. The runtime finds a field sooner under a string that has named one before. */
const names: string[] = Array.from({ length: NAMES_COUNT }, () => "");

/** The text whose UTF-8 is in this range. */
export function textAt(bytes: Uint8Array, start: number, end: number): string {
  const codes = end - start <= LOOP_BYTES_MAX ? CODES[end - start] : undefined;
  let allBits = 0;
  if (codes !== undefined)
    for (let at = start; at < end; at += 1) allBits |= codes[at - start] = bytes[at] ?? 0;
  return codes !== undefined && allBits < 0x80
    ? Reflect.apply(String.fromCharCode, undefined, codes)
    : utf8.decode(bytes.subarray(start, end));
}

/** Like {@link textAt}, for a text that often comes again, as the name of a field does. */
export function nameAt(bytes: Uint8Array, start: number, end: number): string {
  let hash = 0;
  let allBits = 0;
  for (let at = start; at < end; at += 1) {
    hash = (31 * hash + (bytes[at] ?? 0)) & (NAMES_COUNT - 1);
    allBits |= bytes[at] ?? 0;
  }
  const known = names[hash] ?? "";
  let isSame = allBits < 0x80 && known.length === end - start;
  for (let at = start; isSame && at < end; at += 1) isSame = known.charCodeAt(at - start) === bytes[at];
  return isSame ? known : (names[hash] = textAt(bytes, start, end));
}
