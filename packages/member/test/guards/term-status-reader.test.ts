import { recordBlock } from "@holdfast/quorum/internal";
import { ServerWorld, type TestServer } from "../server-world.ts";
import { expect, test } from "vitest";
import { TermStatusReader } from "../../src/guards/term-status-reader.ts";

async function fixture(): Promise<{
  world: ServerWorld;
  server: TestServer;
  look: TermStatusReader;
  reads: bigint[];
}> {
  const world = await ServerWorld.format();
  const server = await world.serve(1n);
  const reads: bigint[] = [];
  world.device.onRead = (block) => void reads.push(block);
  return { world, server, look: new TermStatusReader(world.region, world), reads };
}

const commit = ({ committer }: TestServer): Promise<void> =>
  committer.mutate((trees) => Promise.resolve(trees.amend({})));

test("each look reads the device, though it shows the same", async () => {
  const { server, look, reads } = await fixture();
  const { term } = server.leadership;
  const first = await look.read(term);
  const firstReads = reads.splice(0);

  expect(await look.read(term)).toEqual(first);
  expect(reads).toEqual(firstReads);
  expect(reads).toHaveLength(3);
});

test("a look shows what was committed or announced since the one before", async () => {
  const { world, server, look } = await fixture();
  const { term } = server.leadership;
  for (const seq of [1n, 2n, 3n]) {
    expect(await look.read(term)).toMatchObject({ isSuperseded: false, record: { seq } });
    await commit(server);
  }
  await look.read(term);
  const next = await world.serve(2n);

  expect(await look.read(term)).toMatchObject({ isSuperseded: true });
  expect(await look.read(next.leadership.term)).toMatchObject({ isSuperseded: false, record: { seq: 1n } });
});

test("two looks at once have memory of their own", async () => {
  const { server, look } = await fixture();
  const { term } = server.leadership;
  const known = await look.read(term);

  expect(await Promise.all([look.read(term), look.read(term)])).toEqual([known, known]);
});

test("a copy that could not be read is asked for again by the next look", async () => {
  const { world, server, look } = await fixture();
  const { term } = server.leadership;
  const bad = recordBlock(world.region, term, 1);
  world.device.onRead = (block, count) => {
    if (block <= bad && bad < block + BigInt(count)) throw new Error("bad sector");
  };
  const first = look.read(term);
  await world.clock.advance(1000);
  expect(await first).toMatchObject({ isDamaged: false });
  const reads: bigint[] = [];
  world.device.onRead = (block) => void reads.push(block);

  await look.read(term);

  expect(reads).toContain(bad);
});

test("the server's own member reads the records only if its server has begun another one, and always sees a later term (W1)", async () => {
  const { world, server, look, reads } = await fixture();
  const { leadership } = server;
  const check = async (): Promise<unknown> => {
    reads.length = 0;
    const { isSuperseded, record } = await look.read(leadership.term, leadership.settledSeq);
    return { isSuperseded, seq: record?.seq, hasReadRecords: reads.length > 1 };
  };
  await check();
  expect(await check()).toEqual({ isSuperseded: false, seq: 1n, hasReadRecords: false });

  const committed = leadership.commit(leadership.adopted.payload, "memory:1");
  expect(await check()).toMatchObject({ hasReadRecords: true });
  await committed;
  expect(await check()).toMatchObject({ seq: 2n });
  expect(await check()).toEqual({ isSuperseded: false, seq: 2n, hasReadRecords: false });

  await world.serve(2n);
  expect(await check()).toMatchObject({ isSuperseded: true });
});

test.each([
  { isExact: true, cachedCount: 3 },
  { isExact: false, cachedCount: 0 },
])(
  "a look reads $cachedCount times from a page cache with isExact: $isExact",
  async ({ isExact, cachedCount }) => {
    const { world, server } = await fixture();
    const { term } = server.leadership;
    let count = 0;
    const tryRead = (offsetBytes: bigint, into: Uint8Array): boolean => {
      count += 1;
      into.set(world.device.bytes.subarray(Number(offsetBytes), Number(offsetBytes) + into.length));
      return true;
    };
    const read = world.device.read.bind(world.device);
    const device = { read, pageCache: { isExact, tryRead, read, forget: () => {} } };
    const look = new TermStatusReader(world.region, { device, clock: world.clock });
    await look.read(term);

    await world.serve(2n);

    expect(await look.read(term)).toMatchObject({ isSuperseded: true });
    expect(count).toBe(cachedCount);
  },
);
