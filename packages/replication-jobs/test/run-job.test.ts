import type { MemoryDatasets } from "@holdfast/memory-ports";
import { endpointBelow } from "@holdfast/replication";
import { expect, test } from "vitest";
import { runJob } from "../src/jobs/run-job.ts";
import type { SideAddress } from "../src/sides/side-address.ts";
import { jobOf, MemoryWorld } from "./memory-world.ts";

/** What the pool has: `home@1` and the like. */
async function snapshotsOf(pool: MemoryDatasets): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { path, versions } of pool.datasets())
    for (const { kind, name } of versions) if (kind === "snapshot") found.push(`${path}@${name}`);
  return found;
}

async function worldWith(...paths: readonly string[]): Promise<MemoryWorld> {
  const world = new MemoryWorld();
  world.backup.remove("");
  for (const path of paths) world.tank.create(path);
  await world.tank.createSnapshots(["", ...paths], "1");
  return world;
}

test("all datasets below the source arrive, and a second run finds them in sync", async () => {
  const world = await worldWith("home", "home/ada");

  const first = await world.run({});
  const second = await world.run({});

  expect(first.datasets.map(({ source, target, state }) => [source, target, state])).toEqual([
    ["tank", "backup", "replicated"],
    ["tank/home", "backup/home", "replicated"],
    ["tank/home/ada", "backup/home/ada", "replicated"],
  ]);
  expect(second).toMatchObject({ isGood: true, bytes: 0 });
  expect(new Set(second.datasets.map(({ state }) => state))).toEqual(new Set(["in-sync"]));
});

test("rules have whole names of datasets, and one that fits none is told", async () => {
  const world = await worldWith("home", "home/tmp", "var");

  const report = await world.run({
    filter: { "tank/home<": true, "tank/home/tmp": false, "home/old<": "!" },
  });

  expect(report.datasets.map(({ source }) => source)).toEqual(["tank/home"]);
  expect(report.warnings).toEqual([
    'the rule "home/old<" matches no dataset of zfs:tank: is it the whole name?',
  ]);
});

test("a mapping leads to whole names at the target", async () => {
  const world = await worldWith("home", "var");

  const { datasets } = await world.run({
    mapping: { "tank/home<": "backup/people", "tank/var": "backup/x/var" },
  });

  expect(datasets.map(({ source, target }) => [source, target])).toEqual([
    ["tank/home", "backup/people"],
    ["tank/var", "backup/x/var"],
  ]);
  await expect(world.run({ mapping: { "tank/home": "pool/home" } })).rejects.toThrow(
    'the mapping leads to "pool/home", which is not below the target backup: write "backup/pool/home"',
  );
});

test("copies that lie below the source are not copied again, a level deeper with each run", async () => {
  const world = await worldWith("home");
  const open = async (address: SideAddress) =>
    "root" in address && address.root === "tank" ? world.tank : endpointBelow(world.tank, "copies");
  const run = () =>
    runJob(
      jobOf({ target: "zfs:tank/copies", snapshot: true }),
      { clock: world.clock, open },
      {
        isDryRun: false,
        makesSnapshots: true,
        signal: new AbortController().signal,
        onEvent: () => {},
      },
    );

  await run();
  const { datasets } = await run();

  expect(datasets.map(({ source, target }) => [source, target])).toEqual([
    ["tank", "tank/copies"],
    ["tank/home", "tank/copies/home"],
  ]);
});

test("without its children the source goes alone", async () => {
  const world = await worldWith("home");

  const { datasets } = await world.run({ children: false });

  expect(datasets.map(({ source }) => source)).toEqual(["tank"]);
});

test("snapshots are made first, of the chosen datasets alone, and in UTC", async () => {
  const world = await worldWith("home", "var");

  const { snapshot } = await world.run({ snapshot: "auto", filter: { "tank/home": true } });

  expect(snapshot).toMatch(/^auto_\d{8}_\d{6}_\d{3}$/);
  expect(await snapshotsOf(world.tank)).toEqual(["@1", "home@1", `home@${snapshot}`, "var@1"]);
  expect(await snapshotsOf(world.backup)).toEqual([`home@${snapshot}`]);
});

test("a dry run plans with the snapshots that would be made, and changes nothing", async () => {
  const world = await worldWith("home");
  await world.run({});
  const before = [await snapshotsOf(world.tank), await snapshotsOf(world.backup)];

  const { datasets, snapshot } = await world.run({ snapshot: true }, { isDryRun: true });

  expect(datasets.map(({ state, missing }) => [state, missing.map(({ name }) => name)])).toEqual([
    ["planned", [snapshot]],
    ["planned", [snapshot]],
  ]);
  expect([await snapshotsOf(world.tank), await snapshotsOf(world.backup)]).toEqual(before);
});

test("a dry run estimates what would be sent", async () => {
  const world = await worldWith("home");

  const { datasets } = await world.run({}, { isDryRun: true });

  expect(datasets.map(({ expectedBytes = 0 }) => expectedBytes > 0)).toEqual([true, true]);
});

test("old snapshots of the job go on both sides, others and the newest common one stay", async () => {
  const world = await worldWith("home");
  for (const name of ["auto_1", "auto_2", "manual", "auto_3"]) {
    world.tank.write("home", name);
    await world.tank.createSnapshots(["home"], name);
  }
  const job = { initial: "all", filter: { "tank/home": true }, snapshots: "^auto_", keep: ["regex:_1$"] };

  const plan = await world.run(job, { isDryRun: true });
  await world.run(job);

  expect(await snapshotsOf(world.tank)).toEqual([
    "@1",
    "home@1",
    "home@auto_1",
    "home@manual",
    "home@auto_3",
  ]);
  expect(await snapshotsOf(world.backup)).toEqual(["home@auto_1", "home@auto_3"]);
  expect(
    plan.datasets[0]?.prunings.map(({ side, decisions }) => [
      side,
      decisions.map(({ snapshot, reason }) => `${snapshot.name}: ${reason}`),
    ]),
  ).toEqual([
    ["source", ["1: foreign", "auto_1: rule", "auto_2: expired", "manual: foreign", "auto_3: protected"]],
    ["target", ["auto_1: rule", "auto_2: expired", "auto_3: protected"]],
  ]);
});

test("a dataset that failed is not pruned, and what its target lacks is told", async () => {
  const world = await worldWith("home");
  await world.run({});
  for (const name of ["auto_1", "auto_2"]) {
    world.tank.write("home", name);
    await world.tank.createSnapshots(["home"], name);
  }
  await world.backup.createSnapshots(["home"], "local");

  const { datasets, isGood } = await world.run({ snapshots: "^auto_", keep: "regex:nothing" });

  expect(isGood).toBe(false);
  expect(datasets[1]).toMatchObject({
    state: "diverged",
    newest: { name: "1" },
    missing: [{ name: "auto_1" }, { name: "auto_2" }],
    reason: expect.stringContaining("memory rollback backup/home@1"),
  });
  expect(await snapshotsOf(world.tank)).toContain("home@auto_1");
});

test("snapshots that can't be destroyed are a failure of their dataset, which has arrived", async () => {
  const world = await worldWith("home");
  world.tank.write("home", "new");
  await world.tank.createSnapshots(["home"], "2");
  world.tank.before = (call) => {
    if (call === "destroy-snapshots") throw new Error("the pool is read-only");
  };

  const { datasets } = await world.run({ snapshots: ".", "keep-source": "last:1" });

  expect(datasets.find(({ source }) => source === "tank/home")).toMatchObject({
    state: "replicated",
    isGood: false,
    reason: "old snapshots could not be destroyed: the pool is read-only",
  });
});

test("a snapshot that stays at the source, as the origin of a clone does, stops no pruning at the target", async () => {
  const world = await worldWith("home");
  await world.run({});
  await world.tank.createSnapshots(["", "home"], "2");
  world.tank.before = (call) => {
    if (call === "destroy-snapshots") throw new Error("snapshot has dependent clones");
  };

  const { datasets } = await world.run({ snapshots: ".", "keep-source": "last:1", "keep-target": "last:1" });

  expect(await snapshotsOf(world.backup)).toEqual(["@2", "home@2"]);
  expect(datasets.at(-1)).toMatchObject({
    isGood: false,
    reason: expect.stringContaining("dependent clones"),
  });
});

test.concurrent.each(["datasets", "create-snapshots", "dataset", "destroy-snapshots"])(
  "a run ends although a side never answers to %s",
  async (silent) => {
    const world = await worldWith("home");
    const job = { snapshot: true, "keep-source": "last:1", stall: "1s" };
    await world.run(job);
    world.tank.before = (call) => (call === silent ? new Promise(() => {}) : undefined);

    const run = world.run(job);

    const text = await run.then(({ datasets }) => datasets.map(({ reason }) => reason).join(), String);
    expect(text).toContain("made no progress for 1 s");
  },
);

test.concurrent("a run ends although a host takes the connection and says nothing", async () => {
  const world = await worldWith();
  world.open = () => new Promise(() => {});

  await expect(world.run({ stall: "1s" })).rejects.toThrow("the answer of zfs:tank made no progress for 1 s");
});

test("a side that can't be opened ends the run, and the other one is closed", async () => {
  const world = await worldWith();
  let closed = 0;
  world.tank.close = async () => {
    closed += 1;
  };

  await expect(world.run({ target: "zfs:missing" })).rejects.toThrow("there is no missing");

  expect(closed).toBe(1);
});

test("a source without any snapshot is no backup", async () => {
  const world = new MemoryWorld();

  const { isGood, datasets } = await world.run({});

  expect({ isGood, datasets }).toMatchObject({
    isGood: false,
    datasets: [{ state: "nothing-to-send", reason: expect.stringContaining("let --snapshot make them") }],
  });
});

test("the advice for the root of a pool names a free target below it, which works", async () => {
  const world = await worldWith();
  for (const path of ["", "copy"]) world.backup.create(path);
  const traits = { ...(await world.backup.traits()), isRootFixed: true };
  world.backup.traits = async () => traits;
  world.open = async (side) => {
    const [pool, path = ""] = String(Reflect.get(side, "root")).split("/");
    return endpointBelow(pool === "tank" ? world.tank : world.backup, path);
  };

  const [root] = (await world.run({})).datasets;
  const [below] = (await world.run({ target: "zfs:backup/copy" })).datasets;

  expect(root?.reason).toMatch(/cannot be renamed[^`]*`zfs:backup\/copy-2`\.$/);
  expect(below?.reason).toContain("memory rename backup/copy");
  expect(await world.run({ target: "zfs:backup/copy-2" })).toMatchObject({ isGood: true });
});
