/* Backups go on without an operator, and the program does not notice them. */
import { randomBytes } from "node:crypto";
import { mkdir, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPatiently } from "@holdfast/database/test/stage";
import { nodeClock } from "@holdfast/platform-node";
import { openLocalSide, runJob } from "@holdfast/replication-jobs";
import { jobOf } from "@holdfast/replication-jobs/test/memory-world";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { afterEach, beforeEach, expect, inject, test, vi } from "vitest";
import { makeVolume, restoreVolume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const MIB = 2 ** 20;
const NIGHTLY = "--snapshot --keep-source last:1 --keep-target last:3 --job nightly --attempts 1".split(" ");
let [folder, data, file, backup] = ["", "", "", ""];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-unattended-"));
  [data, file, backup] = [join(folder, "data"), join(folder, "data/volume.hf"), join(folder, "backup.hf")];
  vi.stubEnv("XDG_STATE_HOME", folder);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

test.each(["file", "folder", "ssh"])("a target grows beyond the size of its source: %s", async (kind) => {
  const source = join(folder, "source.hf");
  const target = kind === "ssh" ? await overSsh(backup) : [kind === "file" ? backup : data];
  await makeVolume(source, { sizeBytes: 32 * MIB });
  await using volume = await openPatientVolume(source);
  const [items, files] = [await volume.dataset(), await volume.objects("files")];

  for (let day = 0; day < 6; day += 1) {
    for (let key = 0; key < 40; key += 1) await items.put(`k${key}`, randomBytes(50_000));
    await files.put(`day${day}`, randomBytes(4 * MIB));
    await must("replicate", source, ...target, "--snapshot", "--keep-source", "last:1", "--attempts", "1");
    await files.delete(`day${day}`);
  }

  expect((await stat(kind === "folder" ? file : backup)).size).toBeGreaterThan(32 * MIB);
  expect((await stat(source)).size).toBe(32 * MIB);
});

test("a small folder grows for one restored dataset with long values", async () => {
  await using db = await openPatiently(data);
  const users = await db.dataset("users");
  for (let key = 0; key < 6; key += 1) await users.put(`k${key}`, "x".repeat(3 * MIB));
  await night();
  const other = join(folder, "other");
  await must("init", other);

  await must("replicate", `${backup}#users`, `${other}#users`, "--initial", "all", "--attempts", "1");

  expect((await stat(join(other, "volume.hf"))).size).toBeGreaterThan(18 * MIB);
});

test("a folder grows for the objects and caches of commands, up to its greatest size", async () => {
  await (await openPatiently(data, { maxSizeBytes: 96 * MIB })).close();
  const origin = join(folder, "origin");
  await mkdir(origin);
  await writeFile(join(origin, "model"), randomBytes(20 * MIB));
  await writeFile(join(origin, "huge"), Buffer.alloc(100 * MIB));

  await must("object", "put", data, "files", "model", join(origin, "model"));
  await must("cache", "create", data, "models", "--origin", origin);
  await must("cache", "warm", data, "models", "model");

  await using volume = await openPatientVolume(file);
  expect((await (await volume.objects("models")).usage()).usedBytes).toBeGreaterThanOrEqual(20 * MIB);
  await must("object", "get", data, "models", "huge", join(folder, "huge"));
  expect((await stat(file)).size).toBe(96 * MIB);
});

test("the snapshots and holds of a job do not keep a program from destroying datasets", async () => {
  await using db = await openPatiently(data);
  await (await db.dataset("limited", { limitBytes: MIB })).put("k", 1);
  await (await db.queue("mail")).add("hello");
  await db.dataset("held");
  await night();
  await using volume = await openPatientVolume(file);
  const held = await volume.dataset("held");
  for (const { name } of await held.snapshots()) await held.hold(name, "holdfast:killed");

  for (const name of ["limited", "queues/mail", "held"]) await db.destroyDataset(name);

  expect(await db.datasets()).toEqual(["main", "queues"]);
  expect((await runHere(["dataset", "destroy", backup, "held", "--yes"])).stderr).toContain("has snapshots");
});

test("a person's snapshots and holds protect a dataset, and the advice works", async () => {
  await using db = await openPatiently(data);
  await db.dataset("users", { limitBytes: MIB });
  await using volume = await openPatientVolume(file);
  const users = await volume.dataset("users");
  await users.snapshot("holdfast_20261220_030000_000");
  await users.hold("holdfast_20261220_030000_000", "audit");
  const advice = (): Promise<string[]> =>
    db.destroyDataset("users").then(
      () => [],
      (error: Error) => /`holdfast (.*)`/.exec(error.message)?.[1]?.split(" ") ?? [],
    );

  expect(await must(...(await advice()))).toContain("audit");
  await users.release("holdfast_20261220_030000_000", "audit");
  await users.snapshot("holdfast_mine");
  expect(await must(...(await advice()))).toContain("destroyed");
});

test("a backup has the dataset that is destroyed under it", async () => {
  await using db = await openPatiently(data);
  const users = await db.dataset("users");
  await users.put("long", "x".repeat(4 * MIB));
  await users.put("ada", 1815);
  await using volume = await openPatientVolume(file);
  async function* disturbed(): AsyncGenerator<Uint8Array> {
    let count = 0;
    for await (const chunk of volume.backup()) {
      if (count++ === 0) await db.destroyDataset("users");
      yield chunk;
    }
  }

  await restoreVolume(disturbed(), backup);

  await using copy = await openPatiently(backup);
  expect(await (await copy.dataset("users")).get("ada")).toBe(1815);
});

test("a recreated queue is backed up over ssh, and a restore has no earlier copy of it", async () => {
  const target = await overSsh(backup);
  await using db = await openPatiently(data);
  await (await db.queue("mail")).add("old");
  await night(target);
  await db.destroyDataset("queues/mail");
  await (await db.queue("mail")).add("new");

  expect(await night(target)).toContain("queues/mail.old-");

  expect(await must("status", data)).toMatch(/backup .* ago/);
  expect(await restored()).toEqual(await db.datasets());
});

test("a run that ends while it replaces a dataset leaves the last moment restorable", async () => {
  await using db = await openPatiently(data);
  await (await db.dataset("users")).put("ada", "old");
  await night();
  await db.destroyDataset("users");
  await (await db.dataset("users")).put("ada", "new");
  const openCut: Parameters<typeof runJob>[1]["open"] = async (side) => {
    if (side.type !== "volume") throw new Error("only volumes are here");
    return { ...(await openLocalSide(side, "owner")), receive: () => Promise.reject(new Error("cut")) };
  };

  await runJob(
    jobOf({ source: data, target: backup, snapshot: true, attempts: 1 }),
    { open: openCut, clock: nodeClock },
    { isDryRun: false, makesSnapshots: true, signal: new AbortController().signal, onEvent: () => {} },
  );

  expect(await restored()).toEqual(["main", "users"]);
  await using copy = await openPatiently(join(folder, "restored"));
  expect(await (await copy.dataset("users")).get("ada")).toBe("old");
  await must("replicate", join(folder, "restored"), backup, ...NIGHTLY);
});

test("the job of a lost database advises a restore, which works", async () => {
  const [restore = [], promote = []] = (await loseDatabase()).filter((words) => words[1] !== "set-aside");

  expect((await runHere(restore)).stdout).toContain("move it away");
  await rm(data, { recursive: true });
  await must(...restore);
  await must(...promote);

  expect(await must(...restore)).not.toContain("lacks");
  expect(await must("get", data, "age")).toContain("old");
  await night();
});

test("a database that is set aside keeps its objects, and both databases can be restored", async () => {
  const commands = await loseDatabase();
  const [snapshot = ""] = /holdfast_[\d_]+/.exec(await must("snapshot", "list", backup, "--json")) ?? [];
  for (const words of commands) if (words[1] === "set-aside") await must(...words);

  for (let day = 0; day < 4; day += 1) expect(await night()).not.toMatch(/is gone|has deleted/);

  expect(await restored()).toEqual(["main", "queues", "queues/mail", "queues/new", "users-new"]);
  const earlier = join(folder, "earlier");
  expect(await must("replicate", backup, earlier, "--snapshots", snapshot)).toContain("not restored");
  await must("promote", earlier);
  await using db = await openPatiently(earlier);
  expect(await db.datasets()).toEqual(["main", "queues", "queues/mail", "queues/old", "users-old"]);
  expect(await db.get("age")).toBe("old");
  await must("object", "get", earlier, "files", "old", join(folder, "object"));
});

test("a restore that selects no snapshot creates no target", async () => {
  await must("init", data);
  await night();

  const result = await runHere(["replicate", backup, join(folder, "r"), "--snapshots", "typo"]);

  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('which has "holdfast_') });
  await expect(stat(join(folder, "r"))).rejects.toThrow("ENOENT");
});

test("status reports what a killed restore leaves", async () => {
  const side = await openLocalSide({ type: "volume", url: file, root: "" }, "owner");
  await side.volume?.create(32 * MIB, undefined, "", JSON.stringify({ isUnfinished: true, restore: [] }));
  await side.close();
  expect(await must("status", data)).toMatch(/not healthy\n.*unfinished restore/);

  await writeFile(
    file,
    "This file is not a Holdfast volume yet. It is being made by process 1\n".padEnd(MIB, "\0"),
  );
  expect((await runHere(["status", data])).stderr).toContain("run that command again");
});

/** Backs a database up, and replaces it by a new one. Gives the commands that the next run advises. */
async function loseDatabase(): Promise<readonly string[][]> {
  for (const age of ["old", "new"]) {
    await rm(data, { recursive: true, force: true });
    await using db = await openPatiently(data);
    await db.put("age", age);
    await db.dataset(`users-${age}`);
    for (const name of ["mail", age]) await (await db.queue(name)).add(age);
    await using volume = await openPatientVolume(file);
    await (await volume.objects("files")).put(age, age);
    if (age === "old") await night();
  }
  const { stdout } = await runHere(["replicate", data, backup, ...NIGHTLY]);
  return [...stdout.matchAll(/`holdfast (.*?)`/g)].map(([, words = ""]) =>
    words.replaceAll("'", "").split(" "),
  );
}

/** Restores the backup, and gives its datasets. */
async function restored(): Promise<readonly string[]> {
  const path = join(folder, "restored");
  await must("replicate", backup, path, "--initial", "all");
  await must("promote", path);
  return (await must("dataset", "list", path)).trim().split("\n");
}

/** Runs a command that must succeed, and gives all that it has printed. */
async function must(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere([...words]);
  expect(code, `${stdout}${stderr}`).toBe(0);
  return stdout + stderr;
}

function night(target: readonly string[] = [backup]): Promise<string> {
  return must("replicate", data, ...target, ...NIGHTLY);
}

async function overSsh(path: string): Promise<readonly string[]> {
  const ssh = join(folder, "ssh");
  const script = `#!/bin/sh\nfor last; do :; done\nexec "${process.execPath}" "${inject("command")}" \${last#holdfast}\n`;
  await writeFile(ssh, script, { mode: 0o700 });
  return [`ssh://127.0.0.1${path}`, "--ssh", ssh];
}
