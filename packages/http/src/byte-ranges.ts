/* Byte ranges as RFC 9110, section 14 writes them. */

/** Bytes from `start` up to `end`, which is excluded. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** A range before the size is known. */
export type RangeSpec = ByteRange | { readonly suffixBytes: number };

/** Each range costs a read of the device. A request with more gets the whole object. */
const RANGES_MAX = 64;

/** Parses `FIRST-LAST`, `FIRST-` or `-COUNT`; undefined for anything else. */
export function parseRangeSpec(text: string): RangeSpec | undefined {
  const [, first = "", last = ""] = /^(\d*)-(\d*)$/.exec(text) ?? [];
  if (first === "") return last === "" ? undefined : { suffixBytes: Number(last) };
  if (last === "") return { start: Number(first), end: Infinity };
  return Number(last) < Number(first) ? undefined : { start: Number(first), end: Number(last) + 1 };
}

/** The part of an object that `spec` selects; undefined if it selects no byte. */
export function rangeWithin(spec: RangeSpec, size: number): ByteRange | undefined {
  const range =
    "suffixBytes" in spec
      ? { start: Math.max(0, size - spec.suffixBytes), end: size }
      : { start: spec.start, end: Math.min(spec.end, size) };
  return range.start < range.end ? range : undefined;
}

/** The satisfiable ranges of a `Range` header, in its order; undefined if the header is to be ignored. */
export function requestedRanges(header: string | undefined, size: number): readonly ByteRange[] | undefined {
  if (header === undefined || size === 0 || !/^bytes=/i.test(header)) return undefined;
  const words = header
    .slice("bytes=".length)
    .split(",")
    .map((word) => word.trim());
  const specs = words.filter((word) => word !== "").map(parseRangeSpec);
  if (specs.length === 0 || specs.length > RANGES_MAX) return undefined;
  if (!specs.every((spec) => spec !== undefined)) return undefined;
  const ranges = specs.flatMap((spec) => rangeWithin(spec, size) ?? []);
  // Overlapping ranges must not multiply the object.
  return ranges.reduce((sum, { start, end }) => sum + end - start, 0) > size ? undefined : ranges;
}
