import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { cutsOf, SegmentReader } from "@holdfast/segment";
import { FIRST_KEY, LAST_KEY } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { fromText, FSID, key, openMember, Server, text } from "./world.ts";

const HALF_BLOCKS = 64;

function rig() {
  const server = new Server(8 * MIB);
  const known = { cut: 0 };
  const member = openMember(server, 11n, { halfBlocks: HALF_BLOCKS, ports: { cut: () => known.cut } });
  const put = (name: string, value?: string): Promise<void> =>
    member.store.transact([{ key: key(name), value: value === undefined ? undefined : text(value) }]);
  const meetInCheck = (cut: number): void => {
    member.checkCommitted = async () => void (known.cut = cut);
  };
  /** Holds flushes back until the returned function is called. */
  const holdFlushes = (): (() => void) => {
    const released = Promise.withResolvers<void>();
    member.beforeRecord = () => released.promise;
    return () => released.resolve();
  };
  const isWaiting = async (work: Promise<void>): Promise<boolean> => {
    for (let turn = 0; turn < 20; turn += 1) await server.clock.yield();
    return await Promise.race([work.then(() => false), server.clock.yield().then(() => true)]);
  };
  const replay = (): Promise<void> => server.bury(member.rid, member.journal);
  return { server, member, store: member.store, known, put, meetInCheck, holdFlushes, isWaiting, replay };
}

/** The rows of each segment as "value@cut", oldest segment first. */
async function segmentsOf({ device, manifest }: Server): Promise<string[][]> {
  const segments: string[][] = [];
  for (const ref of manifest.refs) {
    const cursor = (await SegmentReader.open(device, FSID, ref)).cursor({ start: FIRST_KEY, end: LAST_KEY });
    const rows: string[] = [];
    while (await cursor.next())
      rows.push(`${fromText(cursor.value)?.trim() ?? "deleted"}@${cutsOf(ref, cursor.seq).cut}`);
    segments.push(rows);
  }
  return segments;
}

test("a write takes the cut that its check has found (U1)", async () => {
  const { server, store, put, meetInCheck } = rig();
  await put("a", "before");
  meetInCheck(1);

  await put("b", "after");

  await store.flush();
  expect(await segmentsOf(server)).toEqual([["before@0", "after@1"]]);
});

test("once a member has entered a cut, a replay keeps the write that met the cut behind it (U2)", async () => {
  const { server, member, store, put, meetInCheck, replay } = rig();
  await put("a", "before");
  meetInCheck(1);
  await put("b", "after");

  await store.enterCut();

  await replay();
  expect(await segmentsOf(server)).toEqual([["before@0", "after@1"]]);
  expect(member.recordCount).toBe(0);
});

test("the first entry of an epoch tells the cut of the last entry of the epoch before (U2)", async () => {
  const { server, store, put, meetInCheck, holdFlushes, replay } = rig();
  holdFlushes();
  meetInCheck(1);
  await put("a", "fills".padEnd((HALF_BLOCKS - 1) * BLOCK_BYTES));
  await put("b", "next");

  await store.enterCut();

  await replay();
  expect(await segmentsOf(server)).toEqual([["fills@1", "next@1"]]);
});

test("a member whose last entry has filled its half enters the cut when that epoch is recorded (U2)", async () => {
  const { server, store, put, meetInCheck, holdFlushes, isWaiting } = rig();
  const release = holdFlushes();
  meetInCheck(1);
  await put("a", "fills".padEnd((HALF_BLOCKS - 1) * BLOCK_BYTES));

  const entered = store.enterCut();

  expect(await isWaiting(entered)).toBe(true);
  release();
  await entered;
  expect(await segmentsOf(server)).toEqual([["fills@1"]]);
});

test("a member does not enter a cut behind a write whose check has failed (U2)", async () => {
  const { member, store, put } = rig();
  const [checking, check] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  member.checkCommitted = () => {
    checking.resolve();
    return check.promise;
  };
  const written = put("a", "1");
  await checking.promise;

  const entered = store.enterCut();
  check.reject(new Error("evicted"));

  expect(await Promise.allSettled([written, entered])).toMatchObject([
    { status: "rejected" },
    { status: "rejected" },
  ]);
});

test.each(["flush", "replay"])(
  "a %s keeps the last version of a key in each cut, older ones in older segments (U6)",
  async (way) => {
    const { server, store, known, put, replay } = rig();
    const long = "b".repeat(100);
    await put("a", "lost");
    await put("a", "a");
    known.cut = 1;
    await put(long, "b");
    await put("a", "lost");
    await put("a");
    known.cut = 5;
    for (const name of ["c", long, "a"]) await put(name, name.charAt(0));

    await (way === "flush" ? store.flush() : replay());

    expect(await segmentsOf(server)).toEqual([["a@0", "b@1"], ["deleted@1"], ["a@5", "b@5", "c@5"]]);
  },
);

test("the layers of a small table share one extent, and no block is lost (U6)", async () => {
  const { server, store, known, put } = rig();
  const { takeCount, freeBlocks } = server;
  for (; known.cut < 3; known.cut += 1) await put("a", "1");

  await store.flush();

  const usedBlocks = server.manifest.refs.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
  expect([server.takeCount - takeCount, freeBlocks - server.freeBlocks]).toEqual([1, usedBlocks]);
});

test("cuts write no segments while each key stays within one cut (U7)", async () => {
  const { server, store, known, put } = rig();

  for (; known.cut < 40; known.cut += 1) {
    await store.enterCut();
    await put(`key ${known.cut}`, "1");
  }

  expect(server.manifest.refs).toEqual([]);
  await store.flush();
  expect(server.manifest.refs).toHaveLength(1);
});

test("behind a slow flush cuts wait first, and writers only at sixteen versions of a key", async () => {
  const { server, store, known, put, holdFlushes, isWaiting } = rig();
  const release = holdFlushes();
  for (; known.cut < 8; known.cut += 1) await put("a", "1");
  const entered = store.enterCut();
  expect(await isWaiting(entered)).toBe(true);

  for (; known.cut < 20; known.cut += 1) await put("a", "1");
  const last = put("a", "1");

  expect(await isWaiting(last)).toBe(true);
  release();
  await Promise.all([entered, last]);
  await store.flush();
  expect(await segmentsOf(server)).toEqual(Array.from({ length: 21 }, (_, cut) => [`1@${cut}`]));
});

test("a member flushes for a snapshot only if it has items from before the cut (U9)", async () => {
  const { member, store, known, put } = rig();
  known.cut = 3;
  await put("a", "1");

  await store.flushBefore(3);
  expect(member.recordCount).toBe(0);
  await store.flushBefore(4);
  expect(member.recordCount).toBe(1);
});
