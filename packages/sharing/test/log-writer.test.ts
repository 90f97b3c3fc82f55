import { expect, test } from "vitest";
import { LockRanges, logKey, LogWriter, overtakers, type WatchPorts } from "@holdfast/item-store/internal";
import { DATASET, key, Server, text } from "./world.ts";
import { NotingLocks } from "./span-rig.ts";

test("a round that logs its changes does not pass a write to the same log that waits for space (J3)", () => {
  const ranges = new LockRanges(() => 0);
  const watch = { watched: (): ReadonlySet<bigint> => new Set([DATASET]) } as WatchPorts;
  const logs = new LogWriter({ locks: new NotingLocks(new Server(), 11n), watch }, ranges, {
    itemsBytesMax: () => 1000,
    takesLongValues: () => false,
  });
  const held = new Map([[ranges.of(logKey(DATASET, 0n)), { writeSeq: 1n, release: () => {} }]]);
  const operations = [{ key: key("a"), value: text("1") }];

  const round = logs.withRows(
    { operations, seqs: [1n], itemsBytes: 100, held: new Map(), borrowed: [held] },
    [{ held }],
  );

  const queue = [[held], round.borrowed ?? [round.held]].map((locks) => ({ submission: { locks } }));
  expect([round.operations.length, overtakers(queue, () => true)]).toEqual([2, []]);
});
