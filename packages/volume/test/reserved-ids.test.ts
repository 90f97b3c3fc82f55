import { expect, test } from "vitest";
import { PLAIN_DATASET } from "../src/datasets/dataset-records.ts";
import { IDS_END, ReservedIds } from "../src/datasets/reserved-ids.ts";

const recordAt = (nextId: bigint) => ({ ...PLAIN_DATASET, id: 1n, parent: 0n, part: "main", nextId });

test("a reserve whose change was undone gives no id", () => {
  const reserved = new ReservedIds();
  const before = recordAt(reserved.take(recordAt(1n), 100n));

  const after = recordAt(reserved.take(before, 1n));

  expect([after.nextId, reserved.exact(after).nextId, reserved.exact(before).nextId]).toEqual([
    202n,
    102n,
    101n,
  ]);
});

test("no id is reserved beyond the last one", () => {
  const reserved = new ReservedIds();
  const stored = recordAt(reserved.take(recordAt(1n), IDS_END - 5n));

  expect(reserved.take(stored, 1n)).toBe(IDS_END);
});
