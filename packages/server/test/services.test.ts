import { CompactionRefusedError } from "@holdfast/compaction";
import { MIB } from "@holdfast/environment/internal";
import { DeposedError } from "@holdfast/quorum";
import { CHUNK_BLOCKS, SegmentRef } from "@holdfast/segment/internal";
import { DRAINED, ServerRig, ServerWorld } from "./world/index.ts";
import {
  NotGrantedError,
  NoSpaceError,
  Command,
  ExtentMessage,
  ManifestReply,
  MoveJournalRequest,
  RecordSegmentsRequest,
  Membership,
  MEMBERS_MAX,
  Refusal,
  TakeExtentRequest,
  FORMAT_VERSION,
} from "@holdfast/volume/internal";
import { MessageError } from "@holdfast/wire-format";
import { expect, test, vi } from "vitest";
import { RefusedError, refusalFor } from "../src/internal.ts";

const A = 11n;
const B = 12n;

async function rig(sizeBytes?: number): Promise<ServerRig> {
  return await ServerRig.start(await ServerWorld.format(sizeBytes), 1n);
}

test("a member that joins gets a number of its own and two halves of a journal", async () => {
  const server = await rig();
  const [a, b] = [await server.join(A), await server.join(B)];

  expect([a.number, b.number]).toEqual([1, 2]);
  const starts = [...a.journal, ...b.journal].map(({ start }) => start);
  expect(new Set(starts).size).toBe(4);
  expect(a.journal.map(({ lengthBlocks }) => lengthBlocks)).toEqual([256, 256]);
  expect(await server.missingBlocks()).toBe(1);
});

test("a join that is repeated, here or at the next server, gets the answer it had", async () => {
  const server = await rig();
  const first = await server.join(A);

  expect(await server.join(A)).toEqual(first);
  const next = await ServerRig.start(server.world, 2n);
  expect(await next.join(A)).toEqual(first);

  expect((await next.server.trees.members.list()).size).toBe(1);
  expect(await next.missingBlocks()).toBe(1);
});

test("a member that is being evicted joins no more", async () => {
  const server = await rig();
  await server.join(A);
  await markEvicted(server, A);

  await expect(server.join(A)).rejects.toMatchObject({ facts: { refusal: Refusal.evicted } });
});

test("an eviction that begins while a join waits leaves no unmarked record behind", async () => {
  const server = await rig();

  const joined = server.join(A);
  server.barred.add(A);

  await expect(joined).rejects.toMatchObject({ facts: { refusal: Refusal.evicted } });
  expect((await server.server.trees.members.list()).size).toBe(0);
});

test("a join without space for a journal changes nothing", async () => {
  const server = await rig(16 * MIB);
  let rid = A;
  let refusal: unknown;
  while (refusal === undefined) {
    rid += 1n;
    refusal = await server.join(rid).then(
      () => undefined,
      (error: unknown) => error,
    );
  }

  expect(refusal).toBeInstanceOf(NoSpaceError);
  expect(rid).toBeGreaterThan(A + 1n);
  expect((await server.server.trees.members.list()).size).toBe(Number(rid - A) - 1);
  expect(server.server.trees.state.nextMember).toBe(Number(rid - A));
  expect(await server.missingBlocks()).toBe(1);
});

test("a full volume whose free blocks are in runs shorter than a chunk can still be opened: its server gets a journal", async () => {
  const server = await rig(32 * MIB);
  const { trees, committer } = server.server;
  await committer.mutate(async () => {
    const taken = [];
    while (trees.free.freeBlocks - trees.free.unsettledBlocks > 0)
      taken.push(await trees.take(CHUNK_BLOCKS, "a test"));
    for (const extent of taken) await trees.members.grant(B, extent);
    for (const { start } of taken.slice(0, 6)) {
      await trees.members.revoke(B, { start, lengthBlocks: 40 });
      await trees.free.add({ start, lengthBlocks: 40 });
    }
  });

  const { journal } = await server.join(1n);

  expect(journal.map(({ lengthBlocks }) => lengthBlocks)).toEqual([40, 40]);
  await expect(server.join(A)).resolves.toBeDefined();
});

/** A server whose volume has the most members, A among them. */
async function fullRig(): Promise<ServerRig> {
  const server = await rig();
  await server.join(A);
  const record = await server.server.trees.members.get(A);
  if (record === undefined) throw new Error("it never joined");
  const rids = Array.from({ length: MEMBERS_MAX - 1 }, (_, index) => 1000n + BigInt(index));
  for (let from = 0; from < rids.length; from += 64)
    await server.server.committer.mutate(async (trees) => {
      for (const rid of rids.slice(from, from + 64)) await trees.members.put(rid, record);
    });
  // A server does not expect records that it has not admitted itself.
  return await ServerRig.start(server.world, 2n);
}

test("a volume has no more members than one status can name", async () => {
  const server = await fullRig();

  await expect(server.join(B)).rejects.toMatchObject({ facts: { refusal: Refusal.tooManyMembers } });
  await expect(server.join(A)).resolves.toMatchObject({ number: 1 });
});

test("ten times too many joins do not each make the server read all members", async () => {
  const server = await fullRig();
  const list = vi.spyOn(server.server.trees.members, "list");
  const refusalOf = (rid: bigint): Promise<unknown> => server.join(rid).then(() => "joined", refusalFor);
  const refusals = new Set<unknown>();

  for (let rid = 10_000n; rid < 10_000 + 9 * MEMBERS_MAX; rid += 1n) refusals.add(await refusalOf(rid));

  expect([[...refusals], list.mock.calls.length]).toEqual([[Refusal.tooManyMembers], 1]);
  await server.members.farewell(A, DRAINED);
  expect([await refusalOf(B), await refusalOf(B + 1n)]).toEqual(["joined", Refusal.tooManyMembers]);
});

test("numbers of members end before they meet those of compactions", async () => {
  const server = await rig();
  await server.server.committer.mutate(async (trees) => trees.amend({ nextMember: 2 ** 23 }));

  await expect(server.join(A)).rejects.toMatchObject({ facts: { refusal: Refusal.tooManyMembers } });
});

test("blocks are taken and given back to the last one", async () => {
  const server = await rig();
  await server.join(A);
  const before = server.server.trees.free.freeBlocks;
  const extent = await server.take(A, 300);
  // In whole chunks.
  expect(extent.lengthBlocks).toBe(320);
  expect(before - server.server.trees.free.freeBlocks).toBe(320);

  await server.give(A, [
    { start: extent.start + 100n, lengthBlocks: 100 },
    { start: extent.start, lengthBlocks: 100 },
  ]);
  await server.give(A, [{ start: extent.start + 200n, lengthBlocks: 120 }]);

  expect(await server.server.trees.members.grants(A)).toEqual([]);
  expect(server.server.trees.free.freeBlocks).toBe(before);
});

test("what may still be written goes into quarantine and not back to the free blocks", async () => {
  const server = await rig();
  await server.join(A);
  const extent = await server.take(A, 50);
  const { freeBlocks } = server.server.trees.free;
  const { quarantine } = server.server.committer.committed;

  await server.give(A, [extent], true);

  expect(server.server.trees.free.freeBlocks).toBe(freeBlocks);
  expect(server.server.committer.committed.quarantine.blocks).toBe(quarantine.blocks + 64);
  expect(await server.server.trees.members.grants(A)).toEqual([]);
  expect(await server.missingBlocks()).toBe(1);
});

test("nobody gives what is not his, in part or whole, and then nothing is given", async () => {
  const server = await rig();
  await server.join(A);
  await server.join(B);
  const [mine, others] = [await server.take(A, 10), await server.take(B, 10)];

  await expect(server.give(A, [mine, others])).rejects.toBeInstanceOf(NotGrantedError);
  await expect(server.give(A, [{ ...mine, lengthBlocks: mine.lengthBlocks + 1 }])).rejects.toBeInstanceOf(
    NotGrantedError,
  );

  expect(await server.server.trees.members.grants(A)).toEqual([mine]);
  expect(await server.missingBlocks()).toBe(1);
});

test("without space a member is told so, and can ask again under the same number", async () => {
  const server = await rig(16 * MIB);
  await server.join(A);
  const all = await server.take(A, 1_000_000);
  let rest: unknown;
  while (!(rest instanceof Error)) rest = await server.take(A, 1_000_000).catch((error: unknown) => error);
  const body = TakeExtentRequest.encode({
    operation: 100n,
    seen: 0n,
    blocks: 10,
    leastBlocks: 0,
    isOptional: false,
    isWhole: false,
  });
  await expect(server.space.take(A, body)).rejects.toBeInstanceOf(NoSpaceError);

  await server.give(A, [all]);

  const given = ExtentMessage.decode(await server.space.take(A, body));
  expect(given.lengthBlocks).toBe(64);
  expect(rest).toBeInstanceOf(NoSpaceError);
});

test("a member that needs the rests of many chunks on a full volume waits for one round of compaction, and not for each", async () => {
  const server = await rig(16 * MIB);
  await server.join(A);
  const taken: ExtentMessage[] = [];
  const takeAll = async (): Promise<void> => {
    for (;;) taken.push(await server.take(A, CHUNK_BLOCKS));
  };
  await expect(takeAll()).rejects.toBeInstanceOf(NoSpaceError);
  const kept = taken.filter((_, index) => index % 2 === 0).slice(0, 5);
  await server.give(
    A,
    kept.map(({ start }) => ({ start, lengthBlocks: 40 })),
  );
  await server.world.clock.advance(10_000);
  server.workers = [A];

  const rests = [];
  while (rests.length < kept.length) rests.push(await server.take(A, 300));

  expect(rests.map(({ lengthBlocks }) => lengthBlocks)).toEqual([40, 40, 40, 40, 40]);
  expect(server.roundsCount).toBe(1);
  await expect(server.take(A, 300)).rejects.toBeInstanceOf(NoSpaceError);
  expect(server.roundsCount).toBe(2);
  expect(await server.missingBlocks()).toBe(1);
});

test("a volume is not filled so far, through rests of chunks, that deletions make no room", async () => {
  const server = await rig(16 * MIB);
  await server.join(A);
  const { start } = await server.take(A, CHUNK_BLOCKS);
  const takeAll = async (): Promise<void> => {
    for (;;) await server.take(A, CHUNK_BLOCKS);
  };
  await expect(takeAll()).rejects.toBeInstanceOf(NoSpaceError);
  const blocks = 4 * CHUNK_BLOCKS;
  const flush = {
    operation: 10_000n,
    seen: 0n,
    blocks,
    leastBlocks: blocks,
    isOptional: false,
    isWhole: false,
  };
  const reserved = ExtentMessage.decode(await server.space.take(A, TakeExtentRequest.encode(flush)));
  await server.give(A, [{ start, lengthBlocks: 40 }]);

  await expect(server.take(A, 300)).rejects.toBeInstanceOf(NoSpaceError);
  await server.give(A, [reserved]);

  expect(await server.take(A, 300)).toEqual({ start, lengthBlocks: 40 });
});

test("an operation that one server applied and the next one is asked for again happens once", async () => {
  const server = await rig();
  await server.join(A);
  const take = TakeExtentRequest.encode({
    operation: 7n,
    seen: 0n,
    blocks: 40,
    leastBlocks: 0,
    isOptional: false,
    isWhole: false,
  });
  const first = await server.space.take(A, take);
  expect(await server.space.take(A, take)).toEqual(first);

  const next = await ServerRig.start(server.world, 2n);

  expect(await next.space.take(A, take)).toEqual(first);
  expect((await next.server.trees.members.grants(A)).map(({ lengthBlocks }) => lengthBlocks)).toEqual([64]);
  expect(await next.missingBlocks()).toBe(1);
});

test("segments that were recorded at one server are not recorded again at the next", async () => {
  const server = await rig();
  await server.join(A);
  const segment = await server.write(A, ["a", "b"]);
  const replay = recordBody(segment);
  await server.manifest.record(A, replay);
  const next = await ServerRig.start(server.world, 2n);

  await next.manifest.record(A, replay);

  expect((await next.server.trees.manifest.list()).map(({ id }) => id)).toEqual([segment.id]);
  expect(next.server.committer.committed.manifestVersion).toBe(2n);
  expect((await next.server.trees.members.get(A))?.journalEpoch).toBe(3n);
  expect(await next.missingBlocks()).toBe(1);
});

test("results are kept until the member says that it has them", async () => {
  const server = await rig();
  await server.join(A);
  const take = (operation: bigint, seen: bigint): Promise<Uint8Array> =>
    server.space.take(
      A,
      TakeExtentRequest.encode({
        operation,
        seen,
        blocks: 1,
        leastBlocks: 0,
        isOptional: false,
        isWhole: false,
      }),
    );
  for (const operation of [1n, 2n, 3n]) await take(operation, 0n);

  await take(4n, 2n);

  const { members } = server.server.trees;
  const kept = await Promise.all([1n, 2n, 3n, 4n].map((operation) => members.result(A, operation)));
  expect(kept.map((result) => result !== undefined)).toEqual([false, false, true, true]);
});

test.each([
  ["of a deeper level", { level: 1 }],
  ["with an age of its own", { order: 5n }],
  ["under another member's number", { id: (2n << 40n) + 1n }],
  ["that ends before it begins", { last: new Uint8Array(32) }],
  ["whose footer stands elsewhere", { footer: { address: 1n, seq: 1n, hash: new Uint8Array(16) } }],
])("a segment %s does not get into the manifest", async (_, change) => {
  const server = await rig();
  await server.join(A);
  const segment = await server.write(A, ["a", "b"]);

  await expect(server.record(A, [{ ...segment, ...change }])).rejects.toBeInstanceOf(RangeError);

  expect(await server.server.trees.manifest.list()).toEqual([]);
  await expect(server.record(A, [segment])).resolves.toBeDefined();
});

test("a segment in blocks of another member, or an epoch that falls, is refused and changes nothing", async () => {
  const server = await rig();
  await server.join(A);
  await server.join(B);
  const [mine, others] = [await server.write(A, ["a"]), await server.write(B, ["b"])];
  await server.record(A, [], 5n);

  await expect(server.record(A, [mine, { ...others, id: mine.id + 1n }], 5n)).rejects.toBeInstanceOf(
    NotGrantedError,
  );
  await expect(server.record(A, [mine], 4n)).rejects.toBeInstanceOf(RangeError);

  expect(await server.server.trees.manifest.list()).toEqual([]);
  expect((await server.server.trees.members.get(A))?.journalEpoch).toBe(5n);
});

test("requests of a peer that is no member, or is being evicted, are refused", async () => {
  const server = await rig();
  await server.join(A);
  const extent = await server.take(A, 10);
  await markEvicted(server, A);
  const evicted = { facts: { refusal: Refusal.evicted } };

  await expect(server.take(A, 1)).rejects.toMatchObject(evicted);
  await expect(server.give(A, [extent])).rejects.toMatchObject(evicted);
  await expect(server.members.confirm(A)).rejects.toMatchObject(evicted);
  await expect(server.members.farewell(A, DRAINED)).rejects.toMatchObject(evicted);
  await expect(server.members.confirm(B)).rejects.toMatchObject(evicted);

  expect(await server.server.trees.members.grants(A)).toEqual([extent]);
});

test("a member is confirmed with the number of evictions so far", async () => {
  const server = await rig();
  await server.join(A);
  await server.join(B);
  await markEvicted(server, B);

  expect(Membership.decode(await server.members.confirm(A))).toEqual({
    cut: 0,
    evictGeneration: 1n,
    votes: 1,
    formatVersion: FORMAT_VERSION,
  });
});

test("a member with more extents than one commit should touch leaves, and is evicted, in several", async () => {
  const server = await rig(64 * MIB);
  await server.join(A);
  await server.join(B);
  const { freeBlocks } = server.server.trees.free;
  const kept = [];
  for (let index = 0; index < 70; index += 1) {
    await server.take(A, 1);
    kept.push(await server.take(B, 1));
  }
  await server.members.farewell(A, DRAINED);
  expect(freeBlocks + 512 - server.server.trees.free.freeBlocks).toBe(70 * 64);

  await server.give(B, kept.slice(0, 32));

  expect((await server.server.trees.members.grants(B)).length).toBe(38);
  expect(server.server.fatal).toEqual([]);
  expect(await server.missingBlocks()).toBe(1);
});

test("a farewell frees everything of a member, and is one however often it is said, wherever", async () => {
  const server = await rig();
  const { freeBlocks } = server.server.trees.free;
  await server.join(A);
  await server.take(A, 100);
  await server.members.farewell(A, DRAINED);
  expect(server.server.trees.free.freeBlocks).toBe(freeBlocks);
  expect((await server.server.trees.members.list()).size).toBe(0);

  await server.members.farewell(A, DRAINED);
  const next = await ServerRig.start(server.world, 2n);
  await next.members.farewell(A, DRAINED);

  expect(server.events.filter((event) => event === "member.left")).toHaveLength(1);
  expect(next.events).not.toContain("member.left");
  expect(await next.missingBlocks()).toBe(1);
});

test("the manifest that is told is the committed one, by a server that is not superseded", async () => {
  const server = await rig();
  await server.join(A);
  await server.record(A, [await server.write(A, ["a"])]);
  const { version } = ManifestReply.decode(await server.manifest.root());
  expect(version).toBe(2n);

  await server.world.elect(2n);

  await expect(server.manifest.root()).rejects.toBeInstanceOf(DeposedError);
  await expect(server.members.renew(A)).rejects.toBeInstanceOf(DeposedError);
  await expect(server.members.confirm(A)).rejects.toBeInstanceOf(DeposedError);
});

test("half a journal moves to blocks that its member holds, which gets the old place for them", async () => {
  const server = await rig();
  const { journal } = await server.join(A);
  const to = await server.take(A, 300);
  const from = journal[1] ?? to;
  const move = (extent: ExtentMessage): Promise<Uint8Array> => {
    const request = { ...server.nextOperation(), from: from.start, to: extent };
    return server.services.handle(A, Command.moveJournal, MoveJournalRequest.encode(request));
  };

  const refused = await Promise.allSettled([
    move({ start: to.start, lengthBlocks: 15 }),
    move({ start: to.start + 1000n, lengthBlocks: 300 }),
  ]);
  await move(to);

  expect(refused.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  const [record, grants] = await Promise.all([
    server.server.trees.members.get(A),
    server.server.trees.members.grants(A),
  ]);
  expect(record?.journal).toEqual({ first: journal[0], second: to });
  expect(grants).toContainEqual(from);
  expect(grants).not.toContainEqual(to);
});

test("half a journal becomes shorter where it is, and its member gets the rest", async () => {
  const server = await rig();
  const { journal } = await server.join(A);
  const [first, second] = journal;
  if (first === undefined) throw new Error("a journal has two halves");
  const to = { start: first.start, lengthBlocks: 64 };
  const request = { ...server.nextOperation(), from: first.start, to };

  await server.services.handle(A, Command.moveJournal, MoveJournalRequest.encode(request));

  const { members } = server.server.trees;
  expect((await members.get(A))?.journal).toEqual({ first: to, second });
  expect(await members.grants(A)).toEqual([{ start: first.start + 64n, lengthBlocks: 192 }]);
  expect(await server.missingBlocks()).toBe(1);
});

test("blocks that a member can do without are refused where they are scarce, and nobody is asked to free some", async () => {
  const server = await rig();
  await server.join(A);
  const take = async (blocks: number): Promise<ExtentMessage> => {
    const wanted = { blocks, leastBlocks: 0, isOptional: true, isWhole: false };
    const body = TakeExtentRequest.encode({ ...server.nextOperation(), ...wanted });
    return ExtentMessage.decode(await server.space.take(A, body));
  };

  const takeAll = async (): Promise<void> => {
    for (;;) expect((await take(512)).lengthBlocks).toBe(512);
  };

  await expect(takeAll()).rejects.toBeInstanceOf(NoSpaceError);

  expect((await server.take(A, 512)).lengthBlocks).toBeGreaterThan(0);
  expect(await server.missingBlocks()).toBe(1);
});

test("a command that does not exist is refused as that", async () => {
  const server = await rig();
  const error = await server.services.handle(A, 999, new Uint8Array(0)).catch((reason: unknown) => reason);

  expect(refusalFor(error)).toBe(Refusal.unknownCommand);
});

test.each([
  Command.takeExtent,
  Command.giveExtents,
  Command.moveJournal,
  Command.recordSegments,
  Command.compacted,
])("garbage under command %d is refused as malformed", async (command) => {
  const server = await rig();
  await server.join(A);
  for (const garbage of [new Uint8Array(0), new Uint8Array([0xc1]), new TextEncoder().encode("hello")]) {
    const error = await server.services.handle(A, command, garbage).catch((reason: unknown) => reason);
    expect(refusalFor(error)).toBe(Refusal.malformed);
  }
  await expect(server.members.join(B, new Uint8Array([0x90]))).rejects.toBeInstanceOf(MessageError);
});

test("each error travels as its own number, and a surprise as an internal one", () => {
  const numbers = [
    new RefusedError(Refusal.busy, "later"),
    new NoSpaceError(1, "a test"),
    new NotGrantedError(1n, { start: 1n, lengthBlocks: 1 }),
    new CompactionRefusedError(1n, "no"),
    new MessageError("ERR_HOLDFAST_MESSAGE_SHAPE", "no", "X"),
    new RangeError("no"),
    new TypeError("a bug"),
    undefined,
  ].map((error) => refusalFor(error));

  expect(numbers).toEqual([
    Refusal.busy,
    Refusal.noSpace,
    Refusal.notYours,
    Refusal.resultRefused,
    Refusal.malformed,
    Refusal.malformed,
    Refusal.internal,
    Refusal.internal,
  ]);
});

function markEvicted({ server }: ServerRig, rid: bigint): Promise<void> {
  return server.committer.mutate(async (trees) => {
    const record = await trees.members.get(rid);
    if (record === undefined) throw new Error("it never joined");
    await trees.members.put(rid, { ...record, isEvicted: true });
    trees.amend({ evictGeneration: trees.state.evictGeneration + 1n });
  });
}

function recordBody(segment: SegmentRef): Uint8Array {
  return RecordSegmentsRequest.encode({
    operation: 500n,
    seen: 0n,
    segments: [SegmentRef.encode(segment)],
    journalEpoch: 3n,
  });
}
