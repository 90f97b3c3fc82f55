import {
  BOOKMARKS_MAX,
  HOLDS_MAX,
  lockRangeOf,
  MAIN_DATASET,
  SNAPSHOTS_MAX,
  TEMPORARY_SNAPSHOTS_MAX,
  temporarySnapshotName,
  userKey,
} from "@holdfast/item-store/internal";
import { Operations, SnapshotService } from "../src/internal.ts";
import {
  BASE_NAME_LENGTH_MAX,
  BaseAddress,
  type BaseRecord,
  DestroyBaseRequest,
  EMPTY_BODY,
  LabelBaseRequest,
  ListBasesRequest,
  Refusal,
  SnapshotCommand,
  SnapshotRefusal,
  SnapshotReply,
  TakeSnapshotRequest,
} from "@holdfast/volume/internal";
import { FRAME_BODY_BYTES_MAX } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { listBases } from "../src/snapshots/bases.ts";
import { ServerRig, ServerWorld } from "./world/index.ts";

const [CALLER, WRITER] = [5n, 6n];
const BASE: BaseAddress = { dataset: MAIN_DATASET, isBookmark: false, name: "s", guid: undefined };

/** More than one commit takes. */
const CHILD_COUNT = 260;

/** The snapshot service of a new server. The test plays the members. */
async function serve(given?: ServerWorld) {
  const world = given ?? (await ServerWorld.format(16 * 1024 * 1024));
  const rig = await ServerRig.start(world, world.random.u64());
  await rig.join(CALLER);
  const { committer, leadership, trees, fatal } = rig.server;
  const { compactor, log } = rig;
  const writer = {
    isWriting: false,
    isBarred: false,
    passCount: 0,
    answers: [] as ((error: number) => void)[],
  };
  const service = new SnapshotService({
    committer,
    compactor,
    log,
    fsid: world.fsid,
    clock: world.clock,
    operations: new Operations({ committer, leadership, log }),
    onFatal: (error) => fatal.push(error),
    roster: { want: () => {}, requestWaits: () => {}, isBarred: () => writer.isBarred },
    locks: {
      *writeLocks() {
        writer.passCount += 1;
        if (writer.isWriting)
          yield { rid: WRITER, range: lockRangeOf(userKey(MAIN_DATASET, Uint8Array.of(1))) };
      },
    },
    sessions: {
      call: (_rid, _command, _body, done) => {
        writer.answers.push((error) => done(error, EMPTY_BODY));
        return () => {};
      },
    },
  });
  service.opened([CALLER]);
  service.memberEntered(CALLER);
  const ask = async (command: number, body: Uint8Array): Promise<SnapshotReply> =>
    SnapshotReply.decode((await service.commands.get(command)?.(CALLER, body)) ?? EMPTY_BODY);
  return {
    world,
    rig,
    service,
    committer,
    writer,
    ask,
    take: (datasets = [MAIN_DATASET], name = "s") =>
      ask(
        SnapshotCommand.take,
        TakeSnapshotRequest.encode({ ...rig.nextOperation(), datasets, name, isRecursive: true }),
      ),
    destroy: () =>
      ask(
        SnapshotCommand.destroy,
        DestroyBaseRequest.encode({ ...rig.nextOperation(), base: BASE, isRecursive: true }),
      ),
    label: (command: number, label: string, base = BASE) =>
      ask(command, LabelBaseRequest.encode({ ...rig.nextOperation(), base, label })),
    addChildren: (count: number, isReceiving = false) =>
      committer.mutate(async ({ datasets }) => {
        for (let index = 0; index < count; index += 1)
          await datasets.create({ parent: MAIN_DATASET, part: `c${index}`, isReceiving });
      }),
    records: async (): Promise<BaseRecord[]> => {
      await ask(SnapshotCommand.list, ListBasesRequest.encode({ dataset: MAIN_DATASET }));
      const found: BaseRecord[] = [];
      for await (const base of trees.datasets.bases.between()) found.push(base);
      return found;
    },
    /** Resolves when so many more records are written. The server then stands still. */
    stopAfter: (count: number) =>
      new Promise<void>((resolve) => {
        const commit = leadership.commit.bind(leadership);
        let leftCount = count;
        leadership.commit = async (...record) => {
          const seq = await commit(...record);
          leftCount -= 1;
          return leftCount > 0 ? seq : await new Promise(() => resolve());
        };
      }),
  };
}

test.each([
  [1, 0],
  [3, 0],
  [4, CHILD_COUNT + 1],
])(
  "after a crash behind commit %i a large subtree has %i snapshots, and the repeated request succeeds (U10)",
  async (commitCount, count) => {
    const first = await serve();
    await first.addChildren(CHILD_COUNT);
    await Promise.race([first.stopAfter(commitCount), first.take()]);
    // A volume at rest is read so, without a server that concludes the records.
    const { bases } = first.rig.server.trees.datasets;
    for (const dataset of [MAIN_DATASET, MAIN_DATASET + BigInt(CHILD_COUNT)]) {
      const found = await bases.find({ dataset, kind: "snapshot", name: "s" }, undefined);
      expect([found !== undefined, (await bases.decidedOf(dataset)).length > 0]).toEqual([
        count > 0,
        count > 0,
      ]);
    }

    const next = await serve(first.world);

    expect((await next.records()).map(({ state }) => state)).toEqual(
      Array.from({ length: count }, () => "taken"),
    );
    const { datasets } = await next.take();
    expect(datasets).toHaveLength(CHILD_COUNT + 1);
    expect(new Set(datasets.map(({ bases }) => bases[0]?.guid))).toEqual(
      new Set((await next.records()).map(({ guid }) => guid)),
    );
  },
);

test("the next server completes the destruction of a large subtree's snapshot", async () => {
  const first = await serve();
  await first.addChildren(CHILD_COUNT);
  await first.take();
  await Promise.race([first.stopAfter(1), first.destroy()]);
  const next = await serve(first.world);
  expect((await next.records())[0]?.dataset).toBe(MAIN_DATASET);
  next.rig.nextOperation();

  expect([(await next.destroy()).problem, await next.records()]).toEqual([undefined, []]);
});

test("one taken name, or one hold, in a large subtree refuses the whole call and names its dataset", async () => {
  const { addChildren, take, label, destroy, records } = await serve();
  await addChildren(CHILD_COUNT);
  const dataset = MAIN_DATASET + 1n;
  await take([dataset]);

  expect((await take()).problem).toMatchObject({ refusal: SnapshotRefusal.exists, dataset: "main/c0" });
  expect(await records()).toHaveLength(1);

  await destroy();
  await take();
  await label(SnapshotCommand.hold, "job", { ...BASE, dataset });
  expect((await destroy()).problem).toEqual({
    refusal: SnapshotRefusal.held,
    dataset: "main/c0",
    detail: "job",
  });
  expect(await records()).toHaveLength(CHILD_COUNT + 1);
});

test("a receiving dataset refuses a snapshot, and is left out of its parent's", async () => {
  const { addChildren, take } = await serve();
  await addChildren(1, true);

  expect((await take([MAIN_DATASET + 1n])).problem?.refusal).toBe(SnapshotRefusal.receiving);
  expect((await take()).datasets.map(({ name }) => name)).toEqual(["main"]);
});

test("a snapshot gets a number of its own while acceptances raise the cut with every commit (I5)", async () => {
  const { committer, take } = await serve();
  const [accepted, replies]: [number[], SnapshotReply[]] = [[], []];

  void take().then((reply) => replies.push(reply));
  while (replies.length === 0 && accepted.length < 100)
    await committer.mutate(async (trees) => {
      trees.amend({ cut: trees.state.cut + 1 });
      accepted.push(trees.state.cut);
    });

  const cuts = [...accepted, replies[0]?.datasets[0]?.bases[0]?.cut];
  expect(cuts).not.toContain(undefined);
  expect(new Set(cuts).size).toBe(cuts.length);
});

test("the answer of a member under eviction does not count (U4)", async () => {
  const { world, service, writer, take, records } = await serve();
  writer.isWriting = true;
  const taken = take();
  await world.clock.advance(1);

  writer.isBarred = true;
  writer.answers[0]?.(0);
  await world.clock.advance(1);

  expect(await records()).toMatchObject([{ state: "cutting", cut: 1 }]);
  writer.isWriting = false;
  service.memberRemoved(WRITER, "evicted");
  await taken;
  expect(await records()).toMatchObject([{ state: "taken", cut: 2 }]);
});

test("a busy writer is asked again, and one without room fails the snapshot and frees its name", async () => {
  const { world, writer, take, records } = await serve();
  writer.isWriting = true;
  const taken = take();
  await world.clock.advance(1);

  writer.answers[0]?.(Refusal.busy);
  await world.clock.advance(1000);
  writer.answers[1]?.(Refusal.noSpace);

  await expect(taken).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  expect(await records()).toEqual([]);
});

test("first readers share one flush, and do not revive a snapshot that is destroyed meanwhile (U9)", async () => {
  const { world, writer, take, destroy, ask, records } = await serve();
  await take();
  writer.isWriting = true;
  const opened = Promise.all([1, 2].map(() => ask(SnapshotCommand.open, BaseAddress.encode(BASE))));
  await world.clock.advance(1);

  await destroy();
  writer.answers.pop()?.(0);

  expect((await opened).map(({ problem }) => problem?.refusal)).toEqual([
    SnapshotRefusal.unknown,
    SnapshotRefusal.unknown,
  ]);
  expect([writer.answers, await records()]).toEqual([[], []]);
});

test("the first reads of a subtree's snapshot do not each walk all locks", async () => {
  const { addChildren, take, ask, writer } = await serve();
  await addChildren(3);
  await take();
  writer.passCount = 0;

  for (const child of [1n, 2n, 3n])
    await ask(SnapshotCommand.open, BaseAddress.encode({ ...BASE, dataset: MAIN_DATASET + child }));

  expect(writer.passCount).toBe(1);
});

test("a slow answer to a reader names no manifest from after the snapshot's destruction", async () => {
  const { world, rig, committer, take, destroy, ask } = await serve();
  await take();
  const open = (): Promise<SnapshotReply> => ask(SnapshotCommand.open, BaseAddress.encode(BASE));
  const { manifestVersion } = await open();
  const checked = Promise.withResolvers<void>();
  rig.server.leadership.check = () => checked.promise;
  const opened = open();
  await world.clock.advance(1);

  await Promise.all([
    destroy(),
    committer.mutate(async (trees) => trees.amend({ manifestVersion: manifestVersion + 1n })),
  ]);
  checked.resolve();

  expect(await opened).toMatchObject({ problem: undefined, manifestVersion });
});

test("snapshots, bookmarks and holds are refused beyond their limits (V8)", async () => {
  const { committer, take, label } = await serve();
  const record = { dataset: MAIN_DATASET, guid: "", cut: 0, createdMs: 0, state: "whole" } as const;
  for (const [kind, count] of [
    ["snapshot", SNAPSHOTS_MAX],
    ["bookmark", BOOKMARKS_MAX],
  ] as const)
    await committer.mutate(async ({ datasets }) => {
      for (let creation = 0; creation < count; creation += 1)
        await datasets.bases.put({ ...record, kind, name: String(creation), creation });
    });
  const base = { ...BASE, name: "0" };
  for (let index = 0; index < HOLDS_MAX; index += 1) await label(SnapshotCommand.hold, String(index), base);

  const replies = [
    await take(),
    await label(SnapshotCommand.bookmark, "new", base),
    await label(SnapshotCommand.hold, "new", base),
  ];

  expect(replies.map(({ problem }) => problem?.refusal)).toEqual(replies.map(() => SnapshotRefusal.limit));
  expect((await label(SnapshotCommand.hold, "0", base)).problem).toBeUndefined();
  // A backup still gets its snapshot, and the list still fits its answer.
  expect((await take([MAIN_DATASET], temporarySnapshotName("backup", CALLER, 1))).problem).toBeUndefined();
  const { bases } = await committer.read(({ datasets }) => listBases(datasets, MAIN_DATASET));
  expect(bases).toHaveLength(SNAPSHOTS_MAX + BOOKMARKS_MAX);
});

test("a subtree whose names fit no answer is refused before any change", async () => {
  const { committer, take, records } = await serve();
  await committer.mutate(async ({ datasets }) => {
    let parent = MAIN_DATASET;
    for (let depth = 0; depth < 4; depth += 1)
      parent = (await datasets.create({ parent, part: "n".repeat(250) })).id;
    for (let index = 0; index < 1000; index += 1) await datasets.create({ parent, part: String(index) });
  });

  expect([(await take()).problem?.refusal, await records()]).toEqual([SnapshotRefusal.limit, []]);
});

test("the longest list of bases fits one message", () => {
  const name = "n".repeat(BASE_NAME_LENGTH_MAX);
  const entry = {
    name,
    guid: "0".repeat(32),
    cut: 2 ** 32 - 1,
    creation: 2 ** 50,
    createdMs: 2 ** 50,
    isBookmark: false,
  };
  const holds = Array.from({ length: HOLDS_MAX }, () => name);
  const bases = Array.from({ length: SNAPSHOTS_MAX + BOOKMARKS_MAX }, (_, index) => ({
    ...entry,
    holds: index < SNAPSHOTS_MAX + TEMPORARY_SNAPSHOTS_MAX ? holds : [],
  }));

  const body = SnapshotReply.encode({ problem: undefined, datasets: [{ name, bases }], manifestVersion: 1n });

  expect(body.length).toBeLessThan(FRAME_BODY_BYTES_MAX);
});

test.each(["snapshot", "bookmark", "hold"])(
  "a %s on a full volume is not refused while its room is on the way back",
  async (what) => {
    const { world, rig, committer, take, label } = await serve();
    if (what !== "snapshot") await take();
    const lent = await committer.mutate(async (trees) =>
      trees.take(await trees.roomFor("accepted"), "the test"),
    );
    rig.workers = [CALLER];
    rig.onRound = async () => {
      await committer.mutate((trees) => trees.free.add(lent));
      rig.compactor.freed();
    };

    const reply =
      what === "snapshot"
        ? take()
        : label(what === "hold" ? SnapshotCommand.hold : SnapshotCommand.bookmark, "x");
    await world.clock.advance(100);

    expect([(await reply).problem, rig.roundsCount]).toEqual([undefined, 1]);
  },
);
