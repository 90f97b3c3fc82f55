import { ManualClock, MemoryDatasetError, MemoryDatasets } from "@holdfast/memory-ports";
import { describe, expect, test } from "vitest";
import {
  replicate,
  type ReplicationEvent,
  type ReplicationOptions,
  type ReplicationReport,
} from "../src/index.ts";

/** A source and a target, and a clock that moves by itself whenever everything waits. */
class World {
  readonly clock: ManualClock = new ManualClock();
  readonly source: MemoryDatasets;
  readonly target: MemoryDatasets;

  constructor({ resumes = false, traits = {} }: { resumes?: boolean; traits?: object } = {}) {
    this.source = new MemoryDatasets({ name: "tank", resumes, traits });
    this.target = new MemoryDatasets({ name: "backup", resumes, traits });
    this.source.create("");
  }

  /** Changes a dataset and makes a snapshot of it. */
  async snap(path: string, name: string): Promise<void> {
    this.source.write(path, `${path} at ${name}`);
    await this.source.createSnapshots([path], name);
  }

  run(options: Partial<ReplicationOptions> = {}): Promise<ReplicationReport> {
    const { source, target, clock } = this;
    return this.finish(replicate({ source, target, clock, job: "test", ...options }).result);
  }

  async finish<T>(work: Promise<T>): Promise<T> {
    const waiting = new Set([work]);
    const done = (): void => waiting.clear();
    work.then(done, done);
    while (waiting.size > 0) await this.clock.advance(1000);
    return work;
  }
}

const states = ({ outcomes }: ReplicationReport): object =>
  Object.fromEntries(outcomes.map(({ path, state }) => [path, state]));

test("everything below the source arrives, and the next run sends only what is new", async () => {
  const world = new World();
  for (const path of ["home", "home/ada", "var"]) world.source.create(path);
  for (const path of ["", "home", "home/ada", "var"]) await world.snap(path, "one");

  const first = await world.run();
  await world.snap("home/ada", "two");
  await world.snap("home/ada", "three");
  const second = await world.run();
  const third = await world.run();

  expect(states(first)).toEqual({
    "": "replicated",
    home: "replicated",
    "home/ada": "replicated",
    var: "replicated",
  });
  expect(second.outcomes.map(({ snapshotsCount }) => snapshotsCount)).toEqual([0, 0, 2, 0]);
  expect(world.target.contentOf("home/ada", "two")).toBe("home/ada at two");
  expect(third.isInSync).toBe(true);
  expect(third.bytes).toBe(0);
  expect(world.source.holdsCount).toBe(0);
});

test("a parent without snapshots does not keep back what is below it", async () => {
  const world = new World();
  world.source.create("home");
  world.source.create("home/ada");
  await world.snap("home/ada", "one");

  const report = await world.run();

  expect(states(report)).toEqual({
    "": "nothing-to-send",
    home: "nothing-to-send",
    "home/ada": "replicated",
  });
  expect(report.isInSync).toBe(true);
  expect(await world.target.dataset("home")).toMatchObject({ isPlaceholder: true });
});

test("a placeholder is replaced when its dataset gets a snapshot", async () => {
  const world = new World();
  world.source.create("home");
  await world.snap("home", "one");
  await world.run();
  await world.snap("", "late");

  const report = await world.run();

  expect(report.isInSync).toBe(true);
  expect(world.target.contentOf("", "late")).toBe(" at late");
  expect(world.target.contentOf("home", "one")).toBe("home at one");
});

test("only chosen datasets go, to the places that they are mapped to", async () => {
  const world = new World();
  for (const path of ["home", "tmp"]) world.source.create(path);
  for (const path of ["", "home", "tmp"]) await world.snap(path, "one");

  const report = await world.run({
    isIncluded: (path) => path === "home",
    targetOf: (path) => `hosts/a/${path}`,
  });

  expect(states(report)).toEqual({ home: "replicated" });
  expect(world.target.contentOf("hosts/a/home", "one")).toBe("home at one");
  expect(await world.target.dataset("tmp")).toBeUndefined();
});

test("two datasets that would go to one place are refused before anything is sent", async () => {
  const world = new World();
  for (const path of ["a", "b"]) world.source.create(path);

  await expect(world.run({ targetOf: () => "same" })).rejects.toThrow(
    "tank and tank/a would both go to backup/same",
  );
  expect(await world.target.dataset("same")).toBeUndefined();
});

describe("conflicts", () => {
  test("a snapshot that was made at the target stays, and the way out is told", async () => {
    const world = new World();
    await world.snap("", "one");
    await world.run();
    await world.target.createSnapshots([""], "mine");
    await world.snap("", "two");

    const report = await world.run();

    expect(report.isInSync).toBe(false);
    expect(report.outcomes[0]?.state).toBe("diverged");
    expect(report.outcomes[0]?.reason).toBe(
      'backup has a snapshot ("mine") that tank lacks, made after "one", the newest common one. To destroy them and go on: `memory rollback backup@one`. To keep it and start anew: `memory rename backup backup.old`.',
    );
    expect((await world.target.dataset(""))?.versions).toHaveLength(2);
  });

  test("a target that is ahead of its source raises the question whether they are swapped", async () => {
    const world = new World();
    await world.snap("", "one");
    await world.run();
    await world.target.createSnapshots([""], "mine");

    const [outcome] = (await world.run()).outcomes;

    expect(outcome?.state).toBe("receiver-ahead");
    expect(outcome?.reason).toContain("Are source and target swapped? To destroy them and go on");
  });

  test("a dataset that was made anew under an old name is not mixed with the old one", async () => {
    const world = new World();
    world.source.create("home");
    await world.snap("", "one");
    await world.snap("home", "one");
    await world.run();
    world.source.remove("home");
    world.source.create("home");
    await world.snap("home", "one");

    const report = await world.run();

    expect(states(report)).toEqual({ "": "in-sync", home: "no-common" });
  });

  test("a dataset of the target's own, without snapshots, is not replaced", async () => {
    const world = new World();
    world.target.create("");
    world.target.write("", "precious");
    await world.snap("", "one");

    expect(states(await world.run())).toEqual({ "": "occupied" });
  });
});

describe("bad days", () => {
  test("a stream that breaks is tried again, and the others go on meanwhile", async () => {
    const world = new World();
    for (const path of ["a", "b"]) world.source.create(path);
    for (const path of ["", "a", "b"]) await world.snap(path, "one");
    let failuresCount = 0;
    world.source.before = (call, path, piece) => {
      if (call !== "send" || path !== "a" || piece !== 1 || failuresCount === 3) return;
      failuresCount += 1;
      throw new MemoryDatasetError("connection reset", true);
    };

    const report = await world.run();

    expect(report.isInSync).toBe(true);
    expect(failuresCount).toBe(3);
    expect(world.source.holdsCount).toBe(0);
  });

  test("a cut stream goes on where it broke, where the target keeps its beginning", async () => {
    const world = new World({ resumes: true });
    await world.snap("", "one");
    const sent: number[] = [];
    world.source.before = (call, _, piece) => {
      if (call !== "send") return;
      sent.push(piece);
      if (sent.length === 2) throw new MemoryDatasetError("connection reset", true);
    };

    expect((await world.run()).isInSync).toBe(true);
    expect(sent).toEqual([0, 1, 1, 2]);
  });

  test("who never answers is given up, with the dataset named, and the others arrive", async () => {
    const world = new World();
    for (const path of ["a", "b"]) world.source.create(path);
    for (const path of ["", "a", "b"]) await world.snap(path, "one");
    world.target.before = (call, path) =>
      call === "receive" && path === "a" ? new Promise<void>(() => {}) : undefined;

    const report = await world.run({ attempts: 2 });

    expect(states(report)).toEqual({ "": "replicated", a: "failed", b: "replicated" });
    expect(report.outcomes[1]?.reason).toBe(
      "the stream of tank/a@one was told to stop, but has gone on for 300 s; the target may still be at work, so the source keeps its holds until a later run",
    );
    expect(world.source.holdsCount).toBe(1);
  });

  test("what is below a dataset that failed waits for the next run", async () => {
    const world = new World();
    for (const path of ["a", "a/b", "aa"]) world.source.create(path);
    for (const path of ["", "a", "a/b", "aa"]) await world.snap(path, "one");
    world.target.before = (call, path) => {
      if (call === "receive" && path === "a") throw new MemoryDatasetError("out of space");
    };

    const report = await world.run();

    expect(states(report)).toEqual({ "": "replicated", a: "failed", "a/b": "failed", aa: "replicated" });
    expect(report.outcomes[2]?.reason).toBe("backup/a must exist first, but its replication failed");
  });

  test("the sender's error is told, not what the receiver makes of it", async () => {
    const world = new World();
    await world.snap("", "one");
    world.source.before = (call) => {
      if (call === "send") throw new MemoryDatasetError("the disk is broken");
    };

    expect((await world.run()).outcomes[0]?.reason).toBe("the disk is broken");
  });

  test("a lost answer does no harm: the next run finds the snapshot there and moves the cursor", async () => {
    const world = new World();
    await world.snap("", "one");
    world.source.before = (call) => {
      if (call === "settle") throw new MemoryDatasetError("connection reset");
    };
    await world.run();
    world.source.before = () => {};

    const report = await world.run();

    expect(states(report)).toEqual({ "": "in-sync" });
    expect(world.source.holdsCount).toBe(0);
    expect((await world.source.dataset(""))?.versions.map(({ kind }) => kind)).toEqual([
      "snapshot",
      "bookmark",
    ]);
  });

  test("a run that is ended anywhere leaves both sides fit for the next one", async () => {
    for (let callsMax = 1; callsMax < 40; callsMax += 1) {
      const world = new World({ resumes: callsMax % 2 === 0 });
      world.source.create("a");
      for (const name of ["one", "two"]) for (const path of ["", "a"]) await world.snap(path, name);
      const aborter = new AbortController();
      let callsCount = 0;
      const count = (): void => {
        callsCount += 1;
        if (callsCount === callsMax) aborter.abort();
      };
      world.source.before = count;
      world.target.before = count;

      const report = await world.run({ signal: aborter.signal, initial: "all" }).catch(() => undefined);

      const isOver = report?.isInSync !== false;
      expect(isOver || report.outcomes.some(({ state }) => state === "cancelled")).toBe(true);
      const next = await world.run({ initial: "all" });
      expect(next.isInSync).toBe(true);
      expect(world.target.contentOf("a", "two")).toBe("a at two");
      expect(world.source.holdsCount).toBe(0);
    }
  });

  test("a run that is ended while it waits for the next try holds nothing", async () => {
    const world = new World();
    await world.snap("", "one");
    const aborter = new AbortController();
    world.source.before = (call) => {
      if (call === "send") throw new MemoryDatasetError("connection reset", true);
    };
    const { source, target, clock } = world;
    const run = replicate({ source, target, clock, job: "test", signal: aborter.signal });
    for await (const event of run) {
      if (event.type === "retry") aborter.abort();
    }

    expect(states(await run.result)).toEqual({ "": "cancelled" });
    expect(source.holdsCount).toBe(0);
  });

  test("a snapshot that vanishes between plan and stream is left out by the next plan", async () => {
    const world = new World({ traits: { ranges: false } });
    await world.snap("", "one");
    await world.run();
    await world.snap("", "two");
    await world.snap("", "three");
    let isGone = false;
    world.source.before = async (call) => {
      if (call !== "protect" || isGone) return;
      isGone = true;
      const { versions } = (await world.source.dataset("")) ?? { versions: [] };
      await world.source.destroySnapshots(
        "",
        versions.filter(({ name }) => name === "two"),
      );
    };

    const report = await world.run();

    expect(report.isInSync).toBe(true);
    expect(report.outcomes[0]?.newest?.name).toBe("three");
  });
});

test("a dry run tells what would be sent, and changes nothing", async () => {
  const world = new World();
  await world.snap("", "one");
  await world.snap("", "two");

  const report = await world.run({ dryRun: true, initial: "all" });

  expect(report.outcomes[0]).toMatchObject({ state: "planned", snapshotsCount: 2 });
  expect(report.isInSync).toBe(false);
  expect(await world.target.dataset("")).toBeUndefined();
  expect(world.source.holdsCount).toBe(0);
});

test("the oldest snapshots of all datasets go first, so that a large dataset does not keep the others back", async () => {
  const world = new World({ traits: { ranges: false } });
  for (const path of ["a", "b"]) world.source.create(path);
  for (const name of ["one", "two"]) for (const path of ["", "a", "b"]) await world.snap(path, name);
  const order: string[] = [];
  world.target.before = (call, path) => {
    if (call === "receive") order.push(path);
  };

  await world.run({ initial: "all", concurrency: 1 });

  expect(order).toEqual(["", "", "a", "b", "a", "b"]);
});

test("a limit on bytes a second is kept", async () => {
  const world = new World();
  world.source.write("", "x".repeat(100_000));
  await world.source.createSnapshots([""], "one");

  const report = await world.run({ bytesPerSecond: 10_000 });

  expect(report.durationMs).toBeGreaterThan(9_500);
  expect(report.durationMs).toBeLessThan(12_500);
});

test("events tell each dataset's way; an error of the whole run ends them", async () => {
  const world = new World();
  await world.snap("", "one");
  const { source, target, clock } = world;
  const run = replicate({ source, target, clock, job: "test" });
  const events: ReplicationEvent[] = [];
  for await (const event of run) events.push(event);

  expect(events.map(({ type }) => type)).toEqual(["planned", "step", "finished"]);

  const absent = replicate({ source: target, target: source, clock, job: "test", isIncluded: () => false });
  await expect(absent[Symbol.asyncIterator]().next()).rejects.toThrow("none of the 1 datasets");
});

test.each([
  [{ job: "a b" }, 'job must be letters, digits, dots, dashes and underscores, not "a b"'],
  [{ job: undefined }, "job must be a string, not undefined"],
  [{ initial: "latest" }, 'initial must be "newest" or "all" or "none", not "latest"'],
  [{ concurrency: 0 }, "concurrency must be a whole number from 1 to 64, not 0"],
  [{ source: {} }, "source.datasets must be a function, not undefined"],
  [{ dryrun: true }, 'options has no "dryrun": did you mean "dryRun"?'],
])("options that can't be are refused at the call: %o", (wrong, message) => {
  const { source, target, clock } = new World();

  expect(() =>
    replicate({ source, target, clock, job: "test", ...wrong } as unknown as ReplicationOptions),
  ).toThrow(message);
});
