/* One job whose address leads to several targets: disks in turn, a disk that is missing, the disks of two hosts. */
import { existsSync } from "node:fs";
import { copyFile, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryDatasets } from "@holdfast/memory-ports";
import { nodeClock } from "@holdfast/platform-node";
import {
  recordRun,
  type ReplicationJobReport,
  ReplicationJobStates,
  targetMount,
} from "@holdfast/replication-jobs";
import { jobOf } from "@holdfast/replication-jobs/test/memory-world";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import type { Result } from "@holdfast/workplace";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { makeVolume, type Volume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

let folder = "";
const at = (name: string): string => join(folder, name);

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-targets-"));
  vi.stubEnv("XDG_STATE_HOME", folder);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

describe("between volumes", () => {
  let live: Volume;
  beforeEach(async () => {
    await makeVolume(at("data.hf"), { sizeBytes: 16 << 20 });
    live = await openPatientVolume(at("data.hf"));
  });
  afterEach(() => live.close());

  /** Runs the job while this disk is plugged in. */
  async function night(disk: string): Promise<Result> {
    if (existsSync(at(disk))) await rename(at(disk), at("usb.hf"));
    const options = ["--snapshot", "--keep-source", "last:1", "--job", "nightly", "--quiet"];
    const result = await runHere(["replicate", at("data.hf"), at("usb.hf"), ...options]);
    await rename(at("usb.hf"), at(disk));
    return result;
  }

  const status = (): Promise<Result> => runHere(["replicate", "status", "nightly"]);
  const QUIET = { code: 0, stdout: "", stderr: "" };

  test("a backup that starts anew is told until it is accepted, and two disks in turn keep their bases", async () => {
    expect(await night("red")).toMatchObject(QUIET);
    const anew = await night("blue");
    expect(anew).toMatchObject({ code: 0, stderr: expect.stringContaining("has started a new copy") });
    expect(await status()).toMatchObject({ code: 1, stdout: expect.stringContaining("nightly: new target") });
    expect(await night("red")).toMatchObject(QUIET);
    expect(await status()).toMatchObject({ code: 0 });
    expect(await night("blue")).toMatchObject({ code: 0, stderr: anew.stderr });

    await runHere(anew.stderr.split("`")[1]?.split(" ").slice(1) ?? []);

    expect(await status()).toMatchObject({ code: 0 });
    expect(await night("blue")).toMatchObject(QUIET);
    expect(await (await live.dataset()).snapshots()).toHaveLength(1);
    const mark = { job: "nightly", target: expect.stringMatching(/^[0-9a-f]{8}$/) };
    await vi.waitFor(async () => expect((await live.overview()).holdings?.marks).toMatchObject([mark, mark]));
  });

  test("a disk that was filled with cp keeps a base of its own", async () => {
    const main = await live.dataset();
    await night("red");
    await main.hold((await main.snapshots())[0]?.name ?? "", "until blue has had a run");
    await copyFile(at("red"), at("blue"));
    await night("red");

    expect(await night("blue")).toMatchObject({ code: 0, stderr: expect.stringContaining("another disk") });
    await main.release((await main.snapshots())[0]?.name ?? "", "until blue has had a run");

    for (const disk of ["blue", "red", "blue"]) expect(await night(disk)).toMatchObject(QUIET);
    expect(await main.bookmarks()).toHaveLength(2);
  });

  test("a copy whose base is gone fails, and leaves that of its original", async () => {
    await night("red");
    await copyFile(at("red"), at("blue"));
    await night("red");

    expect(await night("blue")).toMatchObject({ code: 1, stderr: expect.stringContaining("another disk") });
    expect(await night("red")).toMatchObject(QUIET);
  });

  test("a dry run counts the objects that it would send", async () => {
    const files = await live.objects("files");
    const plan = async (): Promise<string> =>
      (await runHere(["replicate", at("data.hf"), at("usb.hf"), "--snapshot", "--dry-run"])).stdout;
    for (const name of ["a", "b"]) await files.put(name, name);
    expect(await plan()).toContain("2 objects would be sent");
    await night("usb.hf");
    for (const name of ["b", "c", "d"]) await files.put(name, "new");

    expect(await plan()).toContain("3 objects would be sent");
  });

  test("two hosts with one command keep their bases", async () => {
    for (const host of ["alpha", "beta", "alpha", "beta"]) {
      vi.stubEnv("XDG_STATE_HOME", at(`state-${host}`));

      expect(await night(host)).toMatchObject(QUIET);
    }

    expect(await (await live.dataset()).bookmarks()).toHaveLength(2);
  });

  test("the bookmark of a forgotten target goes with the next run", async () => {
    await night("broken");
    const { stdout } = await runHere(["replicate", "targets", "nightly", "--json"]);
    const [{ id }] = JSON.parse(stdout).targets;

    expect(await runHere(["replicate", "targets", "nightly", "--forget", "typo"])).toMatchObject({ code: 3 });
    await runHere(["replicate", "targets", "nightly", "--forget", id]);

    expect(await night("replacement")).toMatchObject(QUIET);
    expect(await (await live.dataset()).bookmarks()).toHaveLength(1);
    expect((await runHere(["replicate", "targets", "nightly"])).stdout).not.toContain(id);
  });
});

describe("from a file system without bookmarks", () => {
  function diskOf(id: string): MemoryDatasets {
    return Object.assign(new MemoryDatasets({ name: "backup" }), { storageId: async () => id });
  }

  function host() {
    const tank = new MemoryDatasets({ name: "tank", traits: { bookmarks: false } });
    tank.create("");
    Object.assign(tank, { protect: async () => {}, settle: async () => {} });
    const [states, warnings] = [new ReplicationJobStates(at("holdfast/replication")), [] as string[]];
    let count = 0;
    const run = async (disk: MemoryDatasets, point = "/mnt/usb"): Promise<ReplicationJobReport> => {
      count += 1;
      await tank.createSnapshots([""], `auto_${count}`);
      return await recordRun(
        jobOf({ snapshots: "^auto_", "keep-source": "last:1" }, "nightly"),
        {
          open: async (side) => ("root" in side && side.root === "tank" ? tank : disk),
          clock: nodeClock,
          mountOf: async () => ({ path: "/mnt/usb/backup", point }),
        },
        {
          states,
          isDryRun: false,
          makesSnapshots: true,
          signal: new AbortController().signal,
          onEvent: () => {},
          warn: (message) => warnings.push(message),
        },
      );
    };
    const names = async (): Promise<unknown> => (await tank.dataset(""))?.versions.map(({ name }) => name);
    return { run, names, warnings, tank };
  }

  test("the base of the disk that is away is not pruned", async () => {
    const [{ run, names }, red, blue] = [host(), diskOf("red"), diskOf("blue")];
    for (const disk of [red, blue, blue, blue]) await run(disk);

    expect(await names()).toEqual(["auto_1", "auto_4"]);
    expect(await run(red)).toMatchObject({ isGood: true });
    expect(await names()).toEqual(["auto_4", "auto_5"]);
  });

  test("nothing is written into the mount point of a disk that is not mounted", async () => {
    const [{ run }, usb, system] = [host(), diskOf("usb"), diskOf("system")];
    await run(usb);

    await expect(run(system, "/")).rejects.toMatchObject({
      code: "ERR_HOLDFAST_REPLICATION_TARGET_ABSENT",
      message: expect.stringContaining("nothing is mounted at /mnt/usb"),
    });

    expect(await system.dataset("")).toBeUndefined();
    expect(await run(usb)).toMatchObject({ isGood: true, warnings: [] });
  });

  test("a copy that has vanished from its disk is told", async () => {
    const [{ run }, usb] = [host(), diskOf("usb")];
    await run(usb);
    usb.remove("");

    expect((await run(usb)).warnings).toEqual([
      expect.stringContaining("the earlier copy in backup is gone"),
    ]);
  });

  test("the status repeats the warnings of commands, until a run has none", async () => {
    const [{ run }, usb] = [host(), diskOf("usb")];
    const said = ["zfs: cannot receive readonly property"];
    await run(Object.assign(usb, { takeWarnings: async () => said.splice(0) }));
    expect((await runHere(["replicate", "status"])).stdout).toContain("  warning: zfs: cannot receive");
    await run(usb);

    expect((await runHere(["replicate", "status"])).stdout).not.toContain("warning");
  });

  test("a base that another host has noted at the source is not pruned", async () => {
    const [{ run, names, tank }, usb] = [host(), diskOf("usb")];
    await run(usb);
    const guids = (await tank.dataset(""))?.versions.map(({ guid }) => guid);
    Object.assign(tank, { bases: async () => guids });
    for (const disk of [usb, usb]) await run(disk);

    expect(await names()).toEqual(["auto_1", "auto_3"]);
  });

  test("a job keeps the bases of its last 32 targets", async () => {
    const { run, names } = host();

    for (let index = 0; index < 35; index += 1) await run(diskOf(String(index)));

    expect(await names()).toHaveLength(32);
  });
});

test.runIf(process.platform === "linux")(
  "a target that is missing has the mount of the folder above it",
  async () => {
    expect(await targetMount({ type: "volume", url: "/proc/missing/backup.hf", root: "" })).toEqual({
      path: "/proc/missing/backup.hf",
      point: "/proc",
    });
  },
);
