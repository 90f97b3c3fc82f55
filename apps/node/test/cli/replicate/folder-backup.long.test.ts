/* The backup of a database that `open` has made in a folder. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { openPatiently } from "@holdfast/database/test/stage";
import { nodeClock } from "@holdfast/platform-node";
import { openLocalSide, parseSideAddress, parseTargetAddress, runJob } from "@holdfast/replication-jobs";
import { jobOf } from "@holdfast/replication-jobs/test/memory-world";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import type { Result } from "@holdfast/workplace";
import { afterEach, beforeEach, expect, inject, test, vi } from "vitest";
import { makeVolume, restoreVolume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const NIGHTLY = "--snapshot --keep-source last:1 --keep-target last:30 --job nightly".split(" ");
const LONG = "x".repeat(2_000_000);
let [folder, data, disk, backup] = ["", "", "", ""];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-folder-backup-"));
  [data, disk, backup] = [join(folder, "data"), join(folder, "disk"), join(folder, "disk/backup.hf")];
  vi.stubEnv("XDG_STATE_HOME", folder);
  await mkdir(disk);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

test("a backup is restored into a folder, which grows afterwards", async () => {
  await put("ada", "1815");
  await night();
  await rename(data, `${data}.old`);

  expect(await runHere(["replicate", backup, data, "--initial", "all"])).toMatchObject({ code: 0 });
  expect(await runHere(["promote", data])).toMatchObject({ code: 0 });

  await put("long", LONG);
  expect((await runHere(["get", data, "ada"])).stdout).toContain("1815");
});

test("a missing or empty folder is a target of volumes, and not of file systems", () => {
  const volume = parseSideAddress("a.hf");
  for (const text of [data, `${data}/`, disk])
    expect(parseTargetAddress(text, volume)).toMatchObject({ url: join(text, "volume.hf") });
  expect(parseTargetAddress("ssh://host/srv/data/", volume)).toMatchObject({
    side: { url: "/srv/data/volume.hf" },
  });
  expect(() => parseTargetAddress(disk, parseSideAddress("zfs:tank"))).toThrow("is not a side");
});

test.each(["here", "over ssh"])("a backup file grows with its source, %s", async (place) => {
  const ssh = join(folder, "ssh");
  const script = `#!/bin/sh\nfor last; do :; done\nexec "${process.execPath}" "${inject("command")}" \${last#holdfast}\n`;
  await writeFile(ssh, script, { mode: 0o700 });
  const target = place === "here" ? [backup] : [`ssh://127.0.0.1${backup}`, "--ssh", ssh];
  await put("ada", "1815");
  await night(target);
  await put("long", LONG);

  expect(await night(target)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("1 snapshot destroyed at the source"),
  });
  expect((await stat(backup)).size).toBe((await stat(join(data, "volume.hf"))).size);
});

test("a confined client cannot grow its target", async () => {
  await makeVolume(backup, { sizeBytes: 16n << 20n });
  const side = await openLocalSide({ type: "volume", url: backup, root: "" }, "stranger");

  expect(await side.volume?.describe()).toMatchObject({ mayGrow: false });
  expect(side.volume).not.toHaveProperty("grow");
  await side.close();
});

test.each([
  ["a long value", 1, LONG],
  ["many values", 24, LONG.slice(0, 1_000_000)],
])("a target that stays too small for %s names the command that helps", async (_, count, value) => {
  {
    await using db = await openPatiently(data);
    for (let index = 0; index < count; index += 1) await db.put(`key${index}`, value);
  }
  await makeVolume(backup, { sizeBytes: 16n << 20n });

  const report = await runJob(
    jobOf({ source: data, target: backup, snapshot: true, attempts: 1 }),
    {
      open: async (side) => {
        if (side.type !== "volume") throw new Error("only volumes are here");
        return await openLocalSide(side, "stranger");
      },
      clock: nodeClock,
    },
    { isDryRun: false, makesSnapshots: true, signal: new AbortController().signal, onEvent: () => {} },
  );

  const reason = report.datasets[0]?.reason ?? "";
  expect(reason).toContain(`the target ${backup} is `);
  expect(reason).toContain(`holdfast grow ${backup} --size 32M`);
  expect(await night()).toMatchObject({ code: 0 });
});

test("a disk that is missing is not to be made anew", async () => {
  await put("ada", "1815");
  await night();
  await rename(disk, `${disk}A`);

  expect(await night()).toMatchObject({
    code: 4,
    stderr: expect.stringMatching(/a disk is missing.*ERR_HOLDFAST_REPLICATION_TARGET_ABSENT/),
  });
  expect(existsSync(disk)).toBe(false);
});

test("a cut backup leaves no folder", async () => {
  await put("ada", "1815");
  await using volume = await openPatientVolume(join(data, "volume.hf"));
  const cut = (await buffer(volume.backup())).subarray(0, -1);

  await expect(restoreVolume(Readable.from([cut]), `${disk}/a/b/`)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_BACKUP_DAMAGED",
  });
  expect([existsSync(join(disk, "a")), existsSync(disk)]).toEqual([false, true]);
});

async function put(key: string, value: string): Promise<void> {
  await using db = await openPatiently(data);
  await db.put(key, value);
}

function night(target: readonly string[] = [backup]): Promise<Result> {
  return runHere(["replicate", data, ...target, ...NIGHTLY]);
}
