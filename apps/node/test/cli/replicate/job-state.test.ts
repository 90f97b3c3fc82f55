import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  recordRun,
  type ReplicationJobReport,
  ReplicationJobStates,
  stateFolder,
} from "@holdfast/replication-jobs";
import { jobOf, MemoryWorld } from "@holdfast/replication-jobs/test/memory-world";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type ReplicationStatus, replicationStatus } from "../../../src/cli/replicate/replicate-status.ts";
import { runHere } from "../../run-here.ts";

let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-states-"));
});
afterAll(() => rm(folder, { recursive: true }));

const HOUR_MS = 3_600_000;

/** A world whose runs are written down in a folder of its own. */
async function recorded(name: string) {
  const [world, warnings] = [new MemoryWorld(), [] as string[]];
  world.backup.remove("");
  world.tank.create("home");
  await world.tank.createSnapshots(["", "home"], "1");
  const home = join(folder, name);
  const states = new ReplicationJobStates(stateFolder({ XDG_STATE_HOME: home }));
  const run = (job: string, values: object = {}): Promise<ReplicationJobReport> =>
    recordRun(jobOf(values, job), world, {
      states,
      isDryRun: false,
      makesSnapshots: true,
      signal: new AbortController().signal,
      onEvent: () => {},
      warn: (message) => warnings.push(message),
    });
  const status = (
    names: readonly string[] = [],
    { maxAgeMs, laterMs = 0 }: { readonly maxAgeMs?: number; readonly laterMs?: number } = {},
  ): Promise<ReplicationStatus> => replicationStatus({ names, maxAgeMs }, states, Date.now() + laterMs);
  return { world, warnings, run, status, home };
}

test("status knows nothing before a first run, and says so by its exit code", async () => {
  const { status, run } = await recorded("nothing");

  expect(await status()).toMatchObject({ code: 3, lines: ["no job has run yet"] });
  await run("a");
  expect(await status(["a", "b"])).toMatchObject({
    code: 3,
    lines: expect.arrayContaining(["b: it has never run"]),
  });
});

test("status is fine after a run, until that was too long ago", async () => {
  const { status, run } = await recorded("fine");
  await run("a");

  const answers = await Promise.all([
    status([], { maxAgeMs: HOUR_MS }),
    status([], { laterMs: 2 * HOUR_MS }),
    status([], { maxAgeMs: HOUR_MS, laterMs: 2 * HOUR_MS }),
  ]);

  expect(answers.map(({ code, lines }) => [code, lines[0]?.replace(/\d s ago/g, "now")])).toEqual([
    [0, "a: fine; last run now (ended), all in sync now"],
    [0, "a: fine; last run 2 h ago (ended), all in sync 2 h ago"],
    [1, "a: too old; last run 2 h ago (ended), all in sync 2 h ago"],
  ]);
});

test("a dataset that failed keeps its last success, and tells what its target lacks", async () => {
  const { world, status, run } = await recorded("failed");
  await run("a");
  await world.backup.createSnapshots(["home"], "local");
  await world.tank.createSnapshots(["home"], "2");
  await run("a");

  const { code, document } = await status();

  expect(code).toBe(1);
  expect(document).toMatchObject({
    jobs: [
      {
        job: "a",
        health: "failed",
        datasets: [
          { source: "tank", health: "fine" },
          {
            source: "tank/home",
            health: "failed",
            state: "diverged",
            succeededMs: expect.any(Number),
            missing: { count: 1, oldest: { name: "2" }, newest: { name: "2" } },
          },
        ],
      },
    ],
  });
});

test("a run that could not begin is told with its reason, and what was known stays", async () => {
  const { world, status, run } = await recorded("closed");
  await run("a");
  world.tank.before = () => {
    throw new Error("the pool is suspended");
  };
  await expect(run("a")).rejects.toThrow("suspended");

  expect(await status()).toMatchObject({
    code: 1,
    lines: expect.arrayContaining([
      expect.stringMatching(/^a: failed; .*the pool is suspended/),
      expect.stringMatching(/tank\/home +\d+ s ago +none +replicated/),
    ]),
  });
});

test("a job runs once at a time, and another one beside it", async () => {
  const { world, run } = await recorded("busy");
  let outcome: unknown;
  world.tank.before = async (call) => {
    if (call !== "traits" || outcome !== undefined) return;
    outcome = "under way";
    outcome = await run("a").catch((error: unknown) => error);
  };

  await run("a");

  expect(outcome).toMatchObject({ code: "ERR_HOLDFAST_REPLICATION_BUSY" });
  await expect(run("b")).resolves.toMatchObject({ isGood: true });
});

test("what another job is built on is not destroyed", async () => {
  const { world, run } = await recorded("two");
  await run("usb", { target: "zfs:backup" });
  world.tank.write("home", "new");
  await world.tank.createSnapshots(["home"], "2");
  await world.tank.createSnapshots(["home"], "3");

  await run("nightly", { snapshots: ".", "keep-source": "last:1" });

  const versions = (await world.tank.dataset("home"))?.versions ?? [];
  expect(versions.filter(({ kind }) => kind === "snapshot").map(({ name }) => name)).toEqual(["1", "3"]);
});

test("what has just arrived in a long run of another job is not destroyed", async () => {
  const { world, run } = await recorded("long");
  world.tank.create("large");
  await world.tank.createSnapshots(["large"], "1");
  let isDone = false;
  world.tank.before = async (call, path) => {
    if (call !== "send" || path !== "large" || isDone) return;
    isDone = true;
    await vi.waitFor(async () => expect((await world.backup.dataset("home"))?.versions).toHaveLength(1));
    world.tank.write("home", "new");
    await world.tank.createSnapshots(["home"], "2");
    await run("nightly", { target: "zfs:other", snapshots: ".", "keep-source": "last:1" });
  };

  await run("usb");

  const versions = (await world.tank.dataset("home"))?.versions ?? [];
  expect(versions.filter(({ kind }) => kind === "snapshot").map(({ name }) => name)).toEqual(["1", "2"]);
});

test("data is replicated although nothing can be written down", async () => {
  const { run, warnings, home } = await recorded("full");
  await writeFile(home, "a file where a folder belongs");

  const report = await run("a");

  expect(report.isGood).toBe(true);
  expect(warnings).toEqual([expect.stringMatching(/^"holdfast replicate status" won't know of this run: /)]);
});

test("a damaged state is told, and the next run writes it anew", async () => {
  const { run, warnings, status, home } = await recorded("damaged");
  const place = `${home}/holdfast/replication`;
  await mkdir(place, { recursive: true });
  await writeFile(`${place}/a.json`, "{");

  await expect(status()).rejects.toMatchObject({ code: "ERR_HOLDFAST_FILE" });
  await run("a");

  expect(warnings).toEqual([expect.stringContaining("a.json")]);
  expect(await status()).toMatchObject({ code: 0 });
  expect((await readdir(place)).toSorted()).toEqual(["a.json", "a.lock"]);
});

test("a success that a clock a year ahead has noted is not fine for a year", async () => {
  const { status, run } = await recorded("ahead");
  await run("a");

  expect(await status([], { maxAgeMs: HOUR_MS, laterMs: -8760 * HOUR_MS })).toMatchObject({ code: 1 });
});

test("metrics count the runs of a job, and tell which dataset is behind", async () => {
  const { world, run, home } = await recorded("metrics");
  const { bytes } = await run("a");
  await world.backup.createSnapshots(["home"], "local");
  await world.tank.createSnapshots(["home"], "2");
  await run("a");
  vi.stubEnv("XDG_STATE_HOME", home);
  onTestFinished(() => void vi.unstubAllEnvs());

  const { code, stdout } = await runHere(["replicate", "status", "a", "never", "--prometheus"]);

  expect(code).toBe(0);
  expect(stdout.split("\n")).toEqual(
    expect.arrayContaining([
      'holdfast_job_fine{replication="a"} 0',
      'holdfast_job_fine{replication="never"} 0',
      "# TYPE holdfast_job_runs_total counter",
      'holdfast_job_runs_total{replication="a"} 2',
      'holdfast_job_failures_total{replication="a"} 1',
      `holdfast_job_sent_bytes_total{replication="a"} ${bytes}`,
      'holdfast_job_dataset_in_sync{replication="a",dataset="tank"} 1',
      'holdfast_job_dataset_pending_snapshots{replication="a",dataset="tank/home"} 1',
      expect.stringMatching(/^holdfast_job_success_timestamp_seconds\{replication="a"\} \d{10}/),
    ]),
  );
});
