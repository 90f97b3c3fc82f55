import { type Extent, extentBetween, extentEnd } from "./extent.ts";

/**
 * Disjoint extents in order that cover the given ones, which may overlap. Beyond `countMax` extents, the shortest gaps are covered too.
 */
export function coveringExtents(extents: readonly Extent[], countMax: number = Infinity): readonly Extent[] {
  const ordered = extents.toSorted((a, b) => Number(a.start - b.start));
  const joined = joinedWithin(ordered, 0);
  if (joined.length <= countMax) return joined;
  const gaps = joined.slice(1).map(({ start }, index) => Number(start - extentEnd(joined[index] as Extent)));
  return joinedWithin(joined, gaps.sort((a, b) => a - b)[joined.length - countMax - 1] ?? Infinity);
}

function joinedWithin(ordered: readonly Extent[], gapBlocks: number): readonly Extent[] {
  const joined: Extent[] = [];
  for (const extent of ordered) {
    const last = joined.at(-1);
    if (last === undefined || extent.start - extentEnd(last) > gapBlocks) joined.push(extent);
    else if (extentEnd(extent) > extentEnd(last))
      joined[joined.length - 1] = extentBetween(last.start, extentEnd(extent));
  }
  return joined;
}
