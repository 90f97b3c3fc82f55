import { LOCK_REFUSALS, type LockMode, LockRange } from "@holdfast/lock-protocol/internal";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { LockServer, type LockServerEvent } from "../src/index.ts";

/** Lock 0 is the whole. 10 and 11 are parts of one split, 20 is a part of another. */
function lockOf(number: number): LockRange {
  const key = new Uint8Array(KEY_BYTES).fill(number);
  return new LockRange({ start: key, end: key });
}

class Table {
  readonly server = new LockServer({
    term: 2n,
    locksMax: 10,
    partOf: ({ start: [number = 0] }) =>
      number === 0 ? undefined : { whole: lockOf(0), split: BigInt(number) / 10n },
  });

  constructor(members: readonly bigint[] = []) {
    this.tell({ type: "begin-recovery", members });
  }

  tell(event: LockServerEvent): string[] {
    return this.server
      .handle(event)
      .map((effect) =>
        "range" in effect ? `${effect.type} ${effect.range.start[0]} of ${effect.rid}` : effect.type,
      );
  }

  ask(rid: bigint, lock: number, mode: LockMode = "write"): string[] {
    return this.tell({ type: "request", rid, request: lock, range: lockOf(lock), mode });
  }

  giveUp(rid: bigint, lock: number): string[] {
    return this.tell({ type: "invalidated", rid, range: lockOf(lock), mode: "null" });
  }
}

test("the parts of one split are granted together once the whole is given up, even by one of their members (D22)", () => {
  const table = new Table();
  table.ask(1n, 0, "read");

  expect([table.ask(1n, 10), table.ask(2n, 11)]).toEqual([["invalidate 0 of 1"], []]);
  expect(table.giveUp(1n, 0)).toEqual(["grant 10 of 1", "grant 11 of 2"]);
});

test.each([0, 20])(
  "lock %i waits for all parts, and a later request for a part does not overtake it (D22)",
  (lock) => {
    const table = new Table();
    table.ask(1n, 10);
    table.ask(2n, 11);

    expect(table.ask(3n, lock)).toEqual(["invalidate 10 of 1", "invalidate 11 of 2"]);
    expect([table.giveUp(1n, 10), table.ask(1n, 10)]).toEqual([[], []]);
    expect(table.giveUp(2n, 11)).toEqual([`grant ${lock} of 3`, `invalidate ${lock} of 3`]);
  },
);

test("a reported part keeps the whole from others (D22)", () => {
  const table = new Table([1n]);
  table.ask(2n, 0, "read");
  table.tell({ type: "reclaim", rid: 1n, locks: [{ range: lockOf(10), mode: "write", writeSeq: 1n }] });

  expect(table.tell({ type: "reclaimed", rid: 1n })).toEqual(["finish-recovery", "invalidate 10 of 1"]);
});

test("a removed member is not granted the whole that waited for its own part, and leaves nothing", () => {
  const table = new Table();
  table.ask(1n, 10);
  table.ask(1n, 0);

  expect(table.tell({ type: "remove", rid: 1n })).toEqual(["refuse"]);
  expect([table.server.counts().lockCount, table.server.splitLocks]).toEqual([0, []]);
});

test("a dismissed request makes way for the next one", () => {
  const table = new Table();
  for (const rid of [1n, 2n, 3n]) table.ask(rid, 0);

  expect(table.tell({ type: "dismiss", rid: 2n, range: lockOf(0), refusal: LOCK_REFUSALS.served })).toEqual([
    "refuse",
  ]);
  expect(table.giveUp(1n, 0)).toEqual(["grant 0 of 3"]);
});
