import { SparseDevice } from "@holdfast/memory-ports";
import { compareBytes, rangeHas } from "@holdfast/wire-format/internal";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type ItemCursor, KeyProbe, SegmentReader, SegmentRef, mergeCursors } from "../src/index.ts";
import { FSID, type Item, collect, linesOf, longKey, numberedKey, writeSegment, writerOn } from "./items.ts";

/** Keys that start each other, end in zeros, and differ late. */
const anyKey = fc.oneof(
  fc.nat(2).map(numberedKey),
  ...[0, 1000].map((shared) =>
    fc
      .tuple(fc.array(fc.constantFrom("\0", "a", "\xff"), { maxLength: 3 }), fc.nat(1))
      .map(([end, head]) => longKey("a".repeat(shared) + end.join(""), head)),
  ),
);

const anyItems = fc
  .uniqueArray(fc.tuple(anyKey, fc.option(fc.nat(4000))), {
    selector: ([key]) => key.join(),
    minLength: 1,
    maxLength: 25,
    size: "max",
  })
  .map((pairs) =>
    sorted(
      pairs.map(([key, length]) => ({
        key,
        seq: 1n,
        value: length === null ? undefined : new Uint8Array(length).fill(length),
      })),
    ),
  );

function sorted(items: readonly Item[]): Item[] {
  return items.toSorted((a, b) => compareBytes(a.key, b.key));
}

function withoutPosition(cursor: ItemCursor): ItemCursor {
  return {
    next: () => cursor.next(),
    get key() {
      return cursor.key;
    },
    get seq() {
      return cursor.seq;
    },
    get value() {
      return cursor.value;
    },
  };
}

test("long and short keys are found, walked between any bounds in both directions, and merged", async () => {
  await fc.assert(
    fc.property(
      anyItems,
      anyItems,
      fc.record({ start: anyKey, end: anyKey }),
      async (newer, older, range) => {
        const open = async (items: readonly Item[]): Promise<SegmentReader> => {
          const device = new SparseDevice(64);
          const ref = await writeSegment(device, items, { start: 0n, lengthBlocks: 64 });
          return SegmentReader.open(device, FSID, SegmentRef.decode(SegmentRef.encode(ref)));
        };
        const [upper, lower] = [await open(newer), await open(older)];
        const merged = (isReverse: boolean): Promise<string[]> =>
          collect(
            mergeCursors([upper.cursor(range, isReverse), withoutPosition(lower.cursor(range, isReverse))], {
              dropTombstones: false,
              isReverse,
            }),
          );

        const all = sorted([
          ...new Map([...older, ...newer].map((item) => [item.key.toHex(), item])).values(),
        ]);
        const expected = linesOf(all.filter(({ key }) => rangeHas(range, key)));
        expect(await merged(false)).toEqual(expected);
        expect(await merged(true)).toEqual(expected.toReversed());
        for (const item of all) {
          const found = await upper.get(item.key);
          expect(found && [found.value?.length]).toEqual(
            newer.includes(item) ? [item.value?.length] : undefined,
          );
        }
      },
    ),
    { numRuns: 40 },
  );
});

test("keys that share 200 bytes fill their extent, have a small index, and the filter tells them apart", async () => {
  const urlOf = (number: number): Uint8Array => longKey(`${"/path".repeat(40)}/${100_000 + number}`);
  const device = new SparseDevice(200);
  const writer = writerOn(device, { start: 0n, lengthBlocks: 200 });
  let count = 0;
  while (writer.add(urlOf(2 * count), 1n, undefined)) count += 1;

  const reader = await SegmentReader.open(device, FSID, await writer.finish());

  const probe = new KeyProbe();
  const absent = Array.from({ length: count }, (_, number) =>
    reader.tryGet(probe.set(urlOf(2 * number + 1))),
  );
  expect(absent.filter((answer) => answer === "unread").length).toBeLessThan(count / 40);
  expect(reader.ref.extent.lengthBlocks).toBeGreaterThanOrEqual(199);
  expect(reader.residentBytes).toBeLessThan(4 * count);
});

test("keys whose tails do not rise are refused", () => {
  const writer = writerOn(new SparseDevice(64));
  writer.add(longKey("ab"), 1n, undefined);

  for (const tail of ["ab", "aa", "a", ""])
    expect(() => writer.add(longKey(tail), 1n, undefined)).toThrow("rise strictly");
});
