import { type LockMode, LockRange } from "@holdfast/lock-protocol";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { LockServer, type LockServerEvent } from "../src/index.ts";

/** Locks 1 to 9 are neighbours. 10 times a first one plus a last one is their span, and 100 plus a lock is a part of it. */
function lockOf(number: number): LockRange {
  const key = new Uint8Array(KEY_BYTES).fill(number);
  return new LockRange({ start: key, end: key });
}

class Table {
  readonly server = new LockServer({
    term: 2n,
    locksMax: 10,
    partOf: ({ start: [number = 0] }) =>
      number > 100 ? { whole: lockOf(number % 10), split: 1n } : undefined,
    placeOf: ({ start: [number = 0] }) => {
      const [isSpan, last] = [number > 10 && number < 100, number % 10];
      return { row: "", first: isSpan ? Math.floor(number / 10) : last, last, isSpan };
    },
  });

  constructor(members: readonly bigint[] = []) {
    this.tell({ type: "begin-recovery", members });
  }

  tell(event: LockServerEvent): string[] {
    return this.server.handle(event).map((effect) => {
      if ("range" in effect) return `${effect.type} ${effect.range.start[0]} of ${effect.rid}`;
      return "obstacles" in effect ? `refuse for ${effect.obstacles?.join()}` : effect.type;
    });
  }

  ask(rid: bigint, lock: number, mode: LockMode = "read"): string[] {
    return this.tell({ type: "request", rid, request: lock, range: lockOf(lock), mode });
  }

  giveUp(rid: bigint, lock: number): string[] {
    return this.tell({ type: "invalidated", rid, range: lockOf(lock), mode: "null" });
  }
}

test("a span is granted beside readers, other spans, its member's own WRITE, and writers outside it (W17)", () => {
  const table = new Table();
  table.ask(1n, 3, "write");
  table.ask(2n, 4);
  table.ask(2n, 49);
  table.ask(2n, 1, "write");

  expect(table.ask(1n, 28)).toEqual(["grant 28 of 1"]);
  expect(table.ask(1n, 2, "write")).toEqual(["grant 2 of 1"]);
});

test("a span takes no lock from a writer: it is refused with all the places in its way (W17)", () => {
  const table = new Table();
  table.ask(1n, 2, "write");
  table.ask(1n, 108, "write");

  expect(table.ask(2n, 28)).toEqual(["refuse for 2,8"]);
  expect(table.server.counts().lockCount).toBe(2);
});

test.each([5, 105])("WRITE on lock %i waits for all spans of other members over it (W17)", (lock) => {
  const table = new Table();
  table.ask(1n, 15);
  table.ask(2n, 59);
  table.ask(2n, 69);
  table.ask(3n, 59);

  expect(table.ask(3n, lock, "write")).toEqual(["invalidate 15 of 1", "invalidate 59 of 2"]);
  expect(table.giveUp(2n, 59)).toEqual([]);
  expect(table.giveUp(1n, 15)).toEqual([`grant ${lock} of 3`]);
});

test("two writers under a span share one revocation, and the removal of its holder serves both (W17)", () => {
  const table = new Table();
  table.ask(1n, 19);

  expect([table.ask(2n, 2, "write"), table.ask(3n, 3, "write")]).toEqual([["invalidate 19 of 1"], []]);
  expect(table.tell({ type: "remove", rid: 1n })).toEqual(["grant 2 of 2", "grant 3 of 3"]);
  expect(table.server.counts().lockCount).toBe(2);
});

test("a span neither overtakes a waiting writer nor waits for a silent holder (W18)", () => {
  const table = new Table();
  table.ask(1n, 19);
  table.ask(2n, 5, "write");

  expect([table.ask(3n, 19), table.ask(3n, 14)]).toEqual([["refuse for 5"], ["grant 14 of 3"]]);
});

test("a span that is given back during its revocation leaves the table after the answer", () => {
  const table = new Table();
  table.ask(1n, 19);
  table.ask(2n, 5, "write");

  expect(table.ask(1n, 19, "null")).toEqual([]);
  expect(table.giveUp(1n, 19)).toEqual(["grant 19 of 1", "grant 5 of 2"]);
  expect(table.server.counts().lockCount).toBe(1);
});

test("a new server keeps reported spans from writers, and reported writers from spans (W17)", () => {
  const table = new Table([1n]);
  expect([table.ask(2n, 2, "write"), table.ask(3n, 69)]).toEqual([[], []]);
  const reportedLocks = [
    { range: lockOf(14), mode: "read", writeSeq: 0n },
    { range: lockOf(7), mode: "write", writeSeq: 1n },
  ] as const;
  table.tell({ type: "reclaim", rid: 1n, locks: reportedLocks });

  expect(table.tell({ type: "reclaimed", rid: 1n })).toEqual([
    "finish-recovery",
    "invalidate 14 of 1",
    "refuse for 7",
  ]);
});

test("a member that wants or reports a span for writing is rejected", () => {
  const table = new Table([1n]);
  const reportedLocks = [{ range: lockOf(14), mode: "write", writeSeq: 1n }] as const;

  expect(table.ask(2n, 19, "write")).toEqual(["refuse", "reject-peer"]);
  expect(table.server.counts().lockCount).toBe(0);
  expect(table.tell({ type: "reclaim", rid: 1n, locks: reportedLocks })).toEqual(["reject-peer"]);
});
