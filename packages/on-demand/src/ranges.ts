/* Arithmetic on ranges of bytes. */

/** The bytes from `start` up to `end`, which is exclusive. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** The parts of `ranges` outside `cut`, in the same order. */
export function rangesWithout(ranges: readonly ByteRange[], cut: ByteRange): readonly ByteRange[] {
  return ranges
    .flatMap(({ start, end }) => [
      { start, end: Math.min(end, cut.start) },
      { start: Math.max(start, cut.end), end },
    ])
    .filter(({ start, end }) => start < end);
}

/** True if the byte at `offset` lies in the range. */
export function holdsByte({ start, end }: ByteRange, offset: number): boolean {
  return start <= offset && offset < end;
}

/** The greatest multiple of `unit` up to `value`. */
export function roundDown(value: number, unit: number): number {
  return value - (value % unit);
}

/** The least multiple of `unit` from `value` on. */
export function roundUp(value: number, unit: number): number {
  return Math.ceil(value / unit) * unit;
}
