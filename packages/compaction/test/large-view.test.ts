import type { SegmentRef } from "@holdfast/segment";
import { FIRST_KEY, LAST_KEY } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { ManifestError, ManifestView, blocksOf, planCompaction } from "../src/internal.ts";
import { letterKey, picture, refOf } from "./picture.ts";

const TEMPLATE = refOf("a-a", 0, 1n);

function segment(level: number, number: number): SegmentRef {
  const key = new Uint8Array(32);
  key.set([number >>> 16, number >>> 8, number]);
  return { ...TEMPLATE, id: BigInt(8 * number + level), level, first: key, last: key };
}

test("a view that follows changes equals one that is made whole, and older views stay as they were", () => {
  const present = new Map<number, SegmentRef>();
  const versions: [ManifestView, SegmentRef[]][] = [];
  let view = ManifestView.EMPTY;

  for (let step = 0; step < 2000; step += 1) {
    const number = (step * step * step) % 401;
    const ref = segment(number % 3, number);
    if (present.delete(number)) view = view.changed({ removed: [ref], added: [] });
    else {
      present.set(number, ref);
      view = view.changed({ removed: [], added: [ref] });
    }
    if (step % 100 === 0) versions.push([view, [...present.values()]]);
  }

  for (const [version, refs] of versions)
    expect([version.levels, version.blocks]).toEqual([ManifestView.of(refs).levels, blocksOf(refs)]);
});

test.each([
  ["overlaps the segment before", [], [refOf("c-d", 1, 9n)]],
  ["overlaps the segment behind", [], [refOf("d-f", 1, 9n)]],
  ["names no level", [], [refOf("d-e", 8, 9n)]],
  ["removes what is not there", [refOf("a-c", 1, 9n)], []],
])("a change that %s is refused", (_, removed, added) => {
  expect(() => picture("", "a-c f-h").view.changed({ removed, added })).toThrow(ManifestError);
});

test("walks give the runs of a range in either direction", () => {
  const { view } = picture("a-z b-c", "a-b c-d e-f x-z", "y-z");
  const range = { start: letterKey("b"), end: letterKey("e") };

  expect(view.walksIn(range, false).map((walk) => Array.from(walk))).toEqual(view.runsIn(range));
  expect(view.walksIn(range, true).map((walk) => Array.from(walk).reverse())).toEqual(view.runsIn(range));
});

test("after a sorted import of 100 GiB, a plan, a version, its sums and the start of a scan look at few segments", () => {
  const seen = new Set<SegmentRef>();
  const watcher: ProxyHandler<SegmentRef> = {
    get: (ref, name) => {
      seen.add(ref);
      return Reflect.get(ref, name);
    },
  };
  const watched = (level: number, from: number, length: number): SegmentRef[] =>
    Array.from({ length }, (_, index) => new Proxy(segment(level, from + index), watcher));
  const deep = ManifestView.of([...watched(4, 15_000, 9000), ...watched(5, 0, 15_000)]);
  const view = deep.changed({ removed: [], added: watched(4, 24_000, 1001) });
  seen.clear();

  const removed = planCompaction(view, new Map(), new Map())?.upper ?? [];
  const next = view.changed({ removed, added: [segment(5, 15_000)] });
  const lasts = next.walksIn({ start: FIRST_KEY, end: LAST_KEY }, true).map(([last]) => last?.level);

  expect(planCompaction(next, new Map(), new Map())).toBeUndefined();
  expect([next.levelLengths, next.blocks, lasts]).toEqual([
    [0, 0, 0, 0, 10_000, 15_001],
    25_001 * 1024,
    [4, 5],
  ]);
  expect(seen.size).toBeLessThan(200);
});
