/* Datasets that go, refuse or are renamed, on a system that takes all snapshots of a call or none. */
import { EndpointError } from "@holdfast/dataset-endpoints";
import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { type ReplicationJobReport, runJob } from "../src/jobs/run-job.ts";
import { jobOf, MemoryWorld } from "./memory-world.ts";

const JOB = { snapshot: true };

function worldWith(...paths: readonly string[]): MemoryWorld {
  const world = new MemoryWorld();
  world.backup.remove("");
  for (const path of paths) world.tank.create(path);
  return world;
}

/** Returns the paths of the calls that succeed. */
function refusing(world: MemoryWorld, path: string, error: Error): (readonly string[])[] {
  const calls: (readonly string[])[] = [];
  const create = world.tank.createSnapshots.bind(world.tank);
  world.tank.createSnapshots = async (paths, name) => {
    if (paths.includes(path)) throw error;
    await create(paths, name);
    calls.push(paths);
  };
  return calls;
}

const statesOf = ({ datasets }: ReplicationJobReport): object =>
  Object.fromEntries(datasets.map(({ source, state }) => [source, state]));

test("a dataset that is destroyed just before the snapshots does not stop the others", async () => {
  const world = worldWith("build", "home");
  world.tank.before = (call) => void (call === "create-snapshots" && world.tank.remove("build"));

  const report = await world.run(JOB);

  expect(statesOf(report)).toEqual({ tank: "replicated", "tank/home": "replicated" });
  expect(report).toMatchObject({ isGood: true, warnings: [] });
});

test.each(["ERR_HOLDFAST_ENDPOINT_NAME", "ERR_HOLDFAST_ENDPOINT_FULL"] as const)(
  "a dataset that refuses its snapshot with %s fails alone, and the others stay one moment",
  async (code) => {
    const world = worldWith("bad", "home");
    const calls = refusing(world, "bad", new EndpointError(code, "refused", { dataset: "tank/bad" }));

    const report = await world.run(JOB);

    expect(calls).toEqual([["", "home"]]);
    expect(statesOf(report)).toEqual({ tank: "replicated", "tank/bad": "failed", "tank/home": "replicated" });
    expect(report.datasets[1]?.reason).toBe("no snapshot was made: refused");
    expect(report).toMatchObject({ isGood: false, warnings: [] });
  },
);

test("a refusal that names no dataset stops no other one, and the run says that the moment is lost", async () => {
  const world = worldWith("bad", "home");
  refusing(world, "bad", new Error("refused"));

  const report = await world.run(JOB);

  expect(statesOf(report)).toEqual({ tank: "replicated", "tank/bad": "failed", "tank/home": "replicated" });
  expect(report.warnings).toEqual([expect.stringContaining("are not of one moment")]);
});

test("a run fails as a whole if no dataset gets its snapshot", async () => {
  const world = worldWith("home");
  world.tank.before = (call) => (call === "create-snapshots" ? Promise.reject(new Error("full")) : undefined);

  await expect(world.run(JOB)).rejects.toThrow("full");
});

test("a dataset that is destroyed during a dry run does not stop it", async () => {
  const world = worldWith("build", "home");
  await world.tank.createSnapshots(["build", "home"], "one");
  world.tank.before = (call) => void (call === "estimate" && world.tank.remove("build"));

  const report = await world.run({}, { isDryRun: true });

  expect(report.datasets[2]).toMatchObject({ source: "tank/home", expectedBytes: expect.any(Number) });
  expect(report.warnings).toEqual([expect.stringContaining("tank/build has no estimate")]);
});

test("a renamed dataset is not sent again without a word, and its children need none", async () => {
  const world = worldWith("ada", "ada/mail");
  await world.tank.createSnapshots(["", "ada", "ada/mail"], "one");
  await world.run({});
  world.tank.rename("ada", "eve");

  const report = await world.run({});

  expect(report.isGood).toBe(true);
  expect(report.warnings).toEqual([
    expect.stringContaining("tank/eve has a copy under another name, backup/ada,"),
  ]);
  expect((await world.run({})).warnings).toEqual([]);
});

test("a copy that was set aside is not taken for that of a renamed dataset", async () => {
  const world = worldWith("ada");
  await world.tank.createSnapshots(["", "ada"], "one");
  await world.run({});
  world.backup.rename("ada", "ada.set-aside");

  expect((await world.run({})).warnings).toEqual([]);
});

test("a job's next run does not send again while the last run's receive is at work", async () => {
  const world = worldWith();
  await world.tank.createSnapshots([""], "one");
  let receivesCount = 0;
  world.backup.before = (call) =>
    call === "receive" && (receivesCount += 1) ? Promise.withResolvers<void>().promise : undefined;
  const job = jobOf({ stall: "1s", attempts: 1 });
  const clock = new ManualClock();
  const options = {
    isDryRun: false,
    makesSnapshots: false,
    signal: new AbortController().signal,
    onEvent: () => {},
  };
  const run = async (): Promise<ReplicationJobReport> => {
    const running = new Set([runJob(job, { open: world.open, clock }, options)]);
    const result = Promise.race(running).finally(() => running.clear());
    while (running.size > 0) await clock.advance(500);
    return result;
  };
  await run();

  const { datasets } = await run();

  expect(datasets[0]?.reason).toContain("was told to stop, but has gone on");
  expect(receivesCount).toBe(1);
});
