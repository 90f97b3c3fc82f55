import { SeededRandom } from "@holdfast/memory-ports";
import type { SegmentRef } from "@holdfast/segment";
import { FIRST_KEY, KEY_BYTES, LAST_KEY } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import {
  type CompactionJob,
  ManifestView,
  planCompaction,
  planSinking,
  spansOf,
  WaitingMemtableFlushes,
} from "../src/internal.ts";
import { letterKey, picture, refOf, words } from "./picture.ts";
import { Store, type Write, textOf } from "./store.ts";

const IDLE = { busy: new Set<bigint>(), spans: [] };

function staged(view: ManifestView, line: string): ManifestView {
  const added = line
    .split(" ")
    .map((word, index) => ({ run: 1n, ref: { ...refOf(word, 0, BigInt(100 + index)), order: 0n } }));
  return view.changed({ removed: [], added: [], runs: { removed: [], added } });
}

/** The picture with a run on top, and newer flushes above that. */
function accepted(levels: readonly string[], line: string, newer: readonly string[] = []): ManifestView {
  return staged(picture(...levels).view, line).changed({
    removed: [],
    added: newer.map((word, index) => refOf(word, 0, BigInt(200 + index))),
    runs: { removed: [], added: [{ run: 1n, order: 50n, cut: 7 }] },
  });
}

function idsOf(refs: Iterable<SegmentRef>): number[] {
  return Array.from(refs, ({ id }) => Number(id));
}

function planned(view: ManifestView): string {
  return words(planCompaction(view, new Set(), new Map()));
}

test("staged segments take space, and no reader sees them", () => {
  const view = staged(ManifestView.EMPTY, "a-c d-f");

  expect(view.sourcesFor(letterKey("b"))).toEqual([]);
  expect(view.stagedBlocks).toBe(2048);
});

test("a run whose segments overlap is damage", () => {
  expect(() => staged(ManifestView.EMPTY, "a-d d-f")).toThrow("overlaps segment 100 of its run");
});

test("a run is one source of level 0, between older and newer flushes (I4)", () => {
  const view = accepted(["a-z"], "b-c e-f h-i", ["a-z"]);

  expect(view.walksIn({ start: FIRST_KEY, end: LAST_KEY }, true).map(idsOf)).toEqual([
    [200],
    [102, 101, 100],
    [1],
  ]);
  expect(view.sourcesFor(letterKey("e"))).toMatchObject([
    { id: 200n },
    { id: 101n, cuts: { max: 7, isFixed: true } },
    { id: 1n },
  ]);
  for (const gap of "adj") expect(idsOf(view.sourcesFor(letterKey(gap)))).toEqual([200, 1]);
});

test("a segment of a run sinks until something is in its range, or a job may put something there (I3)", () => {
  const view = accepted(["a-a", "c-c", "e-e", "z-z"], "a-b c-d e-f g-h i-j k-l~");
  const spans = [{ level: 3, range: { start: letterKey("i"), end: letterKey("i") } }];

  const moves = planSinking(view, { ...IDLE, spans });

  expect(moves.map(({ ref, level }) => `${ref.id} to ${level}`)).toEqual([
    "102 to 1",
    "103 to 3",
    "104 to 2",
  ]);
});

test("a run goes down behind older flushes and before newer ones", () => {
  expect(planned(accepted(["a-z", "a-z"], "b-c e-f"))).toBe("merge 0: a-z with a-z, last");
  expect(planned(accepted(["", "a-z"], "b-c e-f", Array(6).fill("a-z")))).toBe(
    "merge 0: b-c e-f with a-z, last",
  );
});

test("small flushes that wait for a run are joined, and keep their deletions (I4)", () => {
  const view = accepted(["", "a-z"], "b-c e-f", Array(6).fill("a-z.~"));

  const plan = new WaitingMemtableFlushes().plan(view, new Set(), 1024);

  expect(plan).toMatchObject({ isRewrite: true, dropTombstones: false });
  expect(plan?.upper).toHaveLength(6);
});

const SEEDS = Array.from(
  { length: Number(process.env["SEEDS"] ?? 2) },
  (_, index) => Number(process.env["SEED"] ?? 1) + index,
);

test.each(SEEDS)(
  "runs, flushes and jobs in any order keep the newest values, and all runs sink (SEED=%i)",
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (count: number): number => Number(random.u64() % BigInt(count));
    const [store, model, jobs] = [new Store(), new Map<string, string>(), [] as CompactionJob[]];
    const { manifest } = store;
    const itemsIn = (from: number, length: number): Write[] =>
      [...new Set([from, from + below(length), from + length - 1])].map((number) => {
        const key = new Uint8Array(KEY_BYTES).fill(number, 0, 1);
        const value = below(6) === 0 ? undefined : Uint8Array.of(below(256), below(256));
        if (value === undefined) model.delete(key.toHex());
        else model.set(key.toHex(), textOf(value));
        return { key, seq: 0n, value };
      });
    const receive = async (): Promise<void> => {
      const run = store.newId();
      for (let from = below(50), left = 1 + below(6); left > 0; left -= 1, from += 4)
        await manifest.runs.apply({
          removed: [],
          added: [{ run, ref: await store.write(itemsIn(from, 4)) }],
        });
      await manifest.runs.apply({ removed: [], added: [{ run, cut: 0, order: await manifest.nextOrder() }] });
    };
    const plan = async (): Promise<boolean> => {
      const next = await store.plan({
        level0Segments: 2,
        level1Segments: 4,
        fanOut: 2,
        inputsMax: 2 + below(7),
        segmentBlocks: 32,
      });
      if (next !== undefined) jobs.push(store.start(next));
      const moves = planSinking(await manifest.view(), { busy: store.busyIds, spans: jobs.flatMap(spansOf) });
      for (const { ref, level } of moves) {
        await manifest.remove(ref);
        await manifest.add({ ...ref, level, order: 0n });
      }
      return jobs.length + moves.length > 0;
    };
    const rewrite = async (): Promise<void> => {
      const next = await store.planRewrite({ blocksMax: 6 + below(12), leastShare: 0, segmentBlocks: 64 });
      if (next !== undefined) jobs.push(store.start(next));
    };
    const complete = async (): Promise<void> => {
      for (const job of jobs.splice(below(jobs.length || 1), 1)) await store.complete(job);
    };
    const flush = (): Promise<void> => store.record(itemsIn(below(60), 1 + below(20)));
    const steps = [receive, flush, rewrite, plan, plan, plan, complete, complete, complete];

    for (let round = 0; round < 6; round += 1) {
      for (let step = 0; step < 20; step += 1) await steps[below(steps.length)]?.();
      expect(await store.content()).toEqual(model);
    }
    while (await plan()) await complete();

    expect(await store.content()).toEqual(model);
    expect((await manifest.view()).levelZero.runs).toEqual([]);
  },
);
