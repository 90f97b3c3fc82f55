import { sleep } from "@holdfast/environment";
import { ManualClock, MemoryDatasetError, MemoryDatasets } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { replicate, type ReplicationOptions, type ReplicationReport } from "../src/index.ts";

/** A source and a target that keeps the beginnings of streams, and a clock that moves by itself whenever everything waits. */
class World {
  readonly clock: ManualClock = new ManualClock();
  readonly source: MemoryDatasets = new MemoryDatasets({ name: "tank", resumes: true });
  readonly target: MemoryDatasets = new MemoryDatasets({ name: "backup", resumes: true });
  constructor() {
    this.source.create("");
  }
  async snap(path: string, name: string): Promise<void> {
    this.source.write(path, `${path} at ${name}`);
    await this.source.createSnapshots([path], name);
  }
  async run(options: Partial<ReplicationOptions> = {}): Promise<ReplicationReport> {
    const { source, target, clock } = this;
    const work = replicate({ source, target, clock, job: "test", ...options }).result;
    const waiting = new Set([work]);
    const done = (): void => waiting.clear();
    work.then(done, done);
    while (waiting.size > 0) await clock.advance(1000);
    return work;
  }
}

test("a conflict releases what an earlier run held", async () => {
  const world = new World();
  await world.snap("", "one");
  await world.run();
  await world.snap("", "two");
  world.source.before = (call, _, piece) => {
    if (call === "send" && piece === 1) throw new MemoryDatasetError("reset", true);
  };
  await world.run({ attempts: 1 });
  world.source.before = () => {};
  expect(world.source.holdsCount).toBeGreaterThan(0);
  await world.target.createSnapshots([""], "mine");

  const report = await world.run();

  expect(report.outcomes[0]?.state).toBe("diverged");
  expect(world.source.holdsCount).toBe(0);
});

test("a stalled stream of a side that ignores its signal never ends as if it were whole", async () => {
  const world = new World();
  await world.snap("", "one");
  const endings: unknown[] = [];
  world.source.send = async function* () {
    await sleep(world.clock, 5000);
    yield* [];
  };
  world.target.receive = async (_path, _step, stream) => {
    const next = stream[Symbol.asyncIterator]().next();
    endings.push(await next.catch(({ code }) => code));
  };

  const { outcomes } = await world.run({ stallMs: 1000, attempts: 1 });
  await world.clock.advance(5000);

  expect([outcomes[0]?.state, endings]).toEqual([
    "failed",
    [Reflect.get(Object(outcomes[0]?.error), "code")],
  ]);
});

test("a dataset waits while the placeholder above it is replaced", async () => {
  const world = new World();
  world.source.create("home");
  await world.snap("home", "one");
  await world.run();
  await world.snap("home", "two");
  await world.snap("", "late");
  const calls: string[] = [];
  world.source.before = (call, path) => {
    if (call === "send" || call === "settle") calls.push(`${call} ${path}`);
  };

  await world.run();

  expect(calls.indexOf("send home")).toBeGreaterThan(calls.indexOf("settle "));
});

test("a target's error is told, not what the source says of being cut", async () => {
  const world = new World();
  await world.snap("", "one");
  world.source.send = () =>
    ({
      [Symbol.asyncIterator]: () => ({
        next: () => Promise.resolve({ done: false, value: new Uint8Array(8) }),
        return: () => Promise.reject(new MemoryDatasetError("broken pipe")),
      }),
    }) as never;
  world.target.receive = async (_path, _step, bytes) => {
    for await (const piece of bytes) if (piece.length > 0) throw new MemoryDatasetError("disk is full");
  };

  const report = await world.run();

  expect(report.outcomes[0]?.reason).toBe("disk is full");
});

test("a dataset waits for a parent of which only the beginning is there", async () => {
  const world = new World();
  world.source.create("home");
  await world.snap("home", "one");
  await world.snap("", "one");
  world.source.before = (call, path, piece) => {
    if (call === "send" && path === "" && piece === 1) throw new MemoryDatasetError("reset", true);
  };
  await world.run({ attempts: 1 });
  expect((await world.target.dataset(""))?.partial).toBeDefined();
  const calls: string[] = [];
  world.source.before = (call, path) => {
    if (call === "send" || call === "settle") calls.push(`${call} ${path}`);
  };

  await world.run();

  expect(calls.indexOf("send home")).toBeGreaterThan(calls.indexOf("settle "));
});

test("a useless beginning of a parent is replaced, and what is below it arrives", async () => {
  const world = new World();
  world.source.create("home");
  await world.snap("home", "one");
  await world.snap("", "one");
  world.source.before = (call, path, piece) => {
    if (call === "send" && path === "" && piece === 1) throw new MemoryDatasetError("reset", true);
  };
  await world.run({ attempts: 1 });
  world.source.before = () => {};
  await world.source.settle("", undefined, "test");
  await world.source.destroySnapshots("", (await world.source.dataset(""))?.versions ?? []);
  await world.snap("", "two");

  const report = await world.run();

  expect(report.outcomes.map(({ state, reason }) => reason ?? state)).toEqual(["replicated", "replicated"]);
});

test("snapshots that vanish at the source during a run don't fail it", async () => {
  const world = new World();
  await world.snap("", "one");
  await world.run();
  for (const name of ["two", "three", "four"]) await world.snap("", name);
  let isPruned = false;
  world.source.before = async (call) => {
    if (call !== "protect" || isPruned) return;
    isPruned = true;
    const versions = (await world.source.dataset(""))?.versions ?? [];
    await world.source.destroySnapshots(
      "",
      versions.filter(({ name }) => name === "two" || name === "three"),
    );
  };

  const report = await world.run();

  expect(report.outcomes[0]).toMatchObject({ state: "replicated", newest: { name: "four" } });
});

test("a conflict that begins in the middle of a run is no success", async () => {
  const world = new World();
  await world.snap("", "one");
  await world.run();
  for (const name of ["two", "skipped", "three"]) await world.snap("", name);
  let receivesCount = 0;
  world.target.before = async (call) => {
    if (call !== "receive") return;
    receivesCount += 1;
    if (receivesCount === 2) await world.target.createSnapshots([""], "mine");
  };

  const report = await world.run({ isChosen: ({ name }) => name !== "skipped" });

  expect(report.outcomes[0]?.state).toBe("diverged");
  expect(report.isInSync).toBe(false);
});

test("what was held on a dataset is released when its job doesn't mean it any more", async () => {
  const world = new World();
  world.source.create("home");
  await world.snap("", "one");
  await world.snap("home", "one");
  world.source.before = (call, path, piece) => {
    if (call === "send" && path === "home" && piece === 1) throw new MemoryDatasetError("reset", true);
  };
  await world.run({ attempts: 1 });
  world.source.before = () => {};
  expect(world.source.holdsCount).toBe(1);

  const report = await world.run({ isIncluded: (path) => path === "" });

  expect(report.isInSync).toBe(true);
  expect(world.source.holdsCount).toBe(0);
});

test("ending a run of many datasets takes one call for each that was not begun", async () => {
  const world = new World();
  for (let index = 0; index < 50; index += 1) {
    world.source.create(`d${index}`);
    await world.snap(`d${index}`, "one");
  }
  await world.snap("", "one");
  const traits = { ...(await world.target.traits()), verifiesReceive: true };
  world.target.traits = () => Promise.resolve(traits);
  const ender = new AbortController();
  let looksCount = 0;
  world.source.before = (call, path) => {
    if (call === "send" && path === "d5") ender.abort();
  };
  world.target.before = (call) => {
    if (call === "dataset") looksCount += 1;
  };

  const report = await world.run({ signal: ender.signal });

  expect(report.outcomes.some(({ state }) => state === "cancelled")).toBe(true);
  expect(world.source.holdsCount).toBeLessThan(5);
  expect(looksCount).toBeLessThan(5);
});

const withCode = (code: string): Error => Object.assign(new Error(code), { code });

test.each([
  [withCode("ECONNRESET"), "replicated"],
  [new TypeError("fetch failed", { cause: withCode("UND_ERR_SOCKET") }), "replicated"],
  [new DOMException("too slow", "TimeoutError"), "replicated"],
  [withCode("ENOSPC"), "failed"],
  [new TypeError("a bug"), "failed"],
])("after a side's own %s the dataset is %s", async (error, state) => {
  const world = new World();
  await world.snap("", "one");
  let receivesCount = 0;
  world.target.before = (call) => {
    if (call === "receive" && (receivesCount += 1) === 1) throw error;
  };

  expect((await world.run()).outcomes[0]?.state).toBe(state);
});

test("a receive that adds no version fails, and the source keeps its base", async () => {
  const world = new World();
  await world.snap("", "one");
  await world.run();
  await world.snap("", "two");
  world.target.receive = () => Promise.resolve();
  const bases: unknown[] = [];
  world.source.settle = async (_path, to) => void bases.push(to?.name);

  const { isInSync, outcomes } = await world.run();

  expect(outcomes).toMatchObject([{ state: "failed", error: { code: "ERR_HOLDFAST_REPLICATION_PEER" } }]);
  expect(isInSync).toBe(false);
  expect(bases).not.toContain("two");
});

test("a side that is its own target is not reported as in sync", async () => {
  const world = new World();
  await world.snap("", "one");

  await expect(world.run({ target: world.source })).rejects.toThrow("tank would be its own replica");
});
