import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@holdfast/memory-ports";
import { ReplicationJobStates, withHooks } from "@holdfast/replication-jobs";
import { jobOf, MemoryWorld } from "@holdfast/replication-jobs/test/memory-world";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { runJobs } from "../../../src/cli/replicate/replicate.ts";
import { captureOutput } from "../../run-here.ts";

let [folder, log] = ["", ""];
let world: MemoryWorld;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-hooks-"));
  log = join(folder, "log");
  world = new MemoryWorld();
  world.backup.remove("");
});
afterEach(() => rm(folder, { recursive: true }));

function hooks(before: string = "true", after: string = "true"): object {
  return {
    snapshot: true,
    "before-snapshot": `echo "before $HOLDFAST_SNAPSHOT" >>'${log}'; ${before}`,
    "after-snapshot": `echo "after $HOLDFAST_SNAPSHOT_MADE" >>'${log}'; ${after}`,
  };
}

async function logged(): Promise<readonly string[]> {
  return (await readFile(log, "utf8")).trimEnd().split("\n");
}

test("the snapshot is made between the hooks, and sent after them", async () => {
  const seen: Record<string, readonly string[]> = {};
  world.tank.before = async (call) => {
    if (call === "create-snapshots" || call === "send") seen[call] = await logged();
  };

  const { snapshot } = await world.run(hooks());

  expect(seen).toEqual({
    "create-snapshots": [`before ${snapshot}`],
    send: [`before ${snapshot}`, "after yes"],
  });
});

test("after a failure of the first hook there is no snapshot, and the second one runs", async () => {
  await expect(world.run(hooks("echo no database >&2; exit 3"))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_REPLICATION_HOOK",
    message: "no snapshot was made, because the before-snapshot hook ended with exit code 3: no database",
  });

  expect((await world.tank.dataset(""))?.versions).toEqual([]);
  expect((await logged()).at(-1)).toBe("after no");
});

test("the second hook runs when the snapshot fails", async () => {
  world.tank.before = (call) => {
    if (call === "create-snapshots") throw new Error("the pool is full");
  };

  await expect(world.run(hooks())).rejects.toThrow("the pool is full");

  expect((await logged()).at(-1)).toBe("after no");
});

test("a signal ends the first hook, and the second one runs", async () => {
  const aborter = new AbortController();
  const running = world.run(hooks("sleep 1000"), { signal: aborter.signal });
  await vi.waitFor(logged);

  aborter.abort(new Error("ended"));

  await expect(running).rejects.toThrow("ended");
  expect((await logged()).at(-1)).toBe("after no");
});

test("a hook that hangs is ended after its time", async () => {
  const clock = new ManualClock();
  const job = jobOf({ snapshot: true, "before-snapshot": "sleep 1000", "hook-timeout": "5s" });
  let failure: unknown;

  withHooks(
    { job, snapshot: "a", clock, signal: new AbortController().signal, warn: () => {} },
    async () => {},
  ).catch((error: unknown) => (failure = error));

  await vi.waitFor(async () => {
    await clock.advance(5000);
    expect(String(failure)).toContain("did not end within 5 s");
  });
});

test("a process that the first hook leaves behind lives until the second one ends it", async () => {
  const pid = join(folder, "pid");

  const report = await world.run(hooks(`sleep 1000 & echo $! >'${pid}'`, `kill $(cat '${pid}')`));

  expect(report.isGood).toBe(true);
});

test("a failure of the second hook fails the run and its status, and the snapshot is sent", async () => {
  const states = new ReplicationJobStates(folder);

  const { result, stdout } = await captureOutput(() =>
    runJobs(
      [jobOf(hooks("true", "exit 1"), "a")],
      { isDryRun: false, isJson: false, isQuiet: true },
      { open: world.open, clock: world.clock, states },
    ),
  );

  const failure = "the after-snapshot hook ended with exit code 1";
  expect({ result, stdout }).toEqual({ result: 1, stdout: expect.stringContaining(failure) });
  expect(await states.read("a")).toMatchObject({ failure, datasets: [{ state: "replicated" }] });
});

test("a run that makes no snapshot runs no hook", async () => {
  await world.run(hooks(), { isDryRun: true });
  await world.run(hooks(), { makesSnapshots: false });

  expect(existsSync(log)).toBe(false);
  expect(() => jobOf({ "before-snapshot": "true" })).toThrow("it would never run");
});
