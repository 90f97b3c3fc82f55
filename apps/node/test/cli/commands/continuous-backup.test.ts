import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { rename, rm, truncate, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { answering, backedUp } from "@holdfast/database/test/backup/stage";
import { openHere } from "@holdfast/database/test/stage";
import { SILENT_LOGGER } from "@holdfast/environment";
import { listenHttp } from "@holdfast/http";
import { openPatientPort } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, keepDefaultTimes, MemberProcess, newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { parseTime } from "../../../src/cli/options/parse-time.ts";
import { createStatusHandler } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const WALL_CLOCK = join(import.meta.dirname, "../../fixtures/wall-clock.cjs");
const AN_HOUR_AGO = {
  isNewProcess: true,
  env: { NODE_OPTIONS: `--require ${JSON.stringify(WALL_CLOCK)}`, CLOCK_BEHIND_MS: "3600000" },
} as const;

const place = useWorkplace();

async function json(...args: string[]) {
  const { code, stdout, stderr } = await runHere([...args, "--json"]);
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr}`);
  return JSON.parse(stdout);
}

async function failure(...args: string[]) {
  const result = await runHere([...args, "--json"]);
  return { exit: result.code, ...errorOf(result) };
}

/** The words of each command that an error suggests. */
function commandsIn(message: string): string[][] {
  return Array.from(message.matchAll(/`holdfast ([^`]+)`/g), ([, words = ""]) => words.split(" "));
}

/** The value of "n" after a restore. */
async function restored(address: string, ...flags: string[]) {
  const target = await newFolder();
  await json("restore", address, `${target}/`, ...flags);
  return Number((await runHere(["get", target, "n"])).stdout);
}

/** A backup with a base, and one step for each of n = 1, 2, 3. */
async function threeSteps() {
  const stage = await backedUp();
  for (const n of [1, 2, 3]) {
    await stage.db.put("n", n);
    await stage.db.flushBackup();
  }
  return stage;
}

async function withoutOption(n: number) {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.put("n", n);
  return { db, folder, address: join(dirname(folder), "copies/") };
}

test("each run beside a program adds a moment that a restore finds by its millisecond", async () => {
  const { db, folder, address } = await withoutOption(1);
  expect((await json("backup", folder, address)).bytes).toBeGreaterThan(0);
  await db.put("n", 2);
  await json("backup", folder, address.slice(0, -1));

  const { histories, newestMs } = await json("moments", address);

  expect(histories).toMatchObject([{ role: "main", ranges: [{ momentsCount: 2, lastMs: newestMs }] }]);
  expect(await restored(address)).toBe(2);
  expect(await restored(address, "--at", new Date(newestMs - 1).toISOString())).toBe(1);
  expect(await failure("restore", address, "--dry-run", "--at", "1d")).toMatchObject({ exit: 3 });
  expect(await json("verify", address)).toMatchObject({ isWhole: true, newestMs });
  expect(await db.status()).toMatchObject({ isHealthy: true, backup: { everyMs: 0 } });
});

test("a restore destroys data only when forced and the moment is whole, and its advice works", async () => {
  const { db, folder, address, files, reopen } = await threeSteps();
  await db.close();
  const [, second = ""] = await files("0");
  await truncate(second, 20);

  expect((await failure("restore", address, folder)).message).toContain("has items");
  const { message } = await failure("restore", address, folder, "--force");
  expect((await runHere(["get", folder, "n"])).stdout.trim()).toBe("3");
  const advice = message.slice(message.indexOf("--at "));
  const { code, stdout } = await runHere(["verify", address]);
  expect(code).toBe(6);
  for (const text of [basename(second), advice, "2 moments  cannot be restored"])
    expect(stdout).toContain(text);

  await json("restore", address, folder, "--force", "--take-over", ...advice.split(" "));
  await (await reopen()).flushBackup();
  expect(await restored(address)).toBe(1);
});

test("the advice of verify mends a damaged backup beside a running program", { tags: "long" }, async () => {
  const { db, folder, address, files } = await threeSteps();
  const [base = ""] = await files("base");
  await truncate(base, 20);

  expect((await runHere(["verify", address])).stdout).toContain(
    `holdfast backup DATABASE ${address}/ --take-over`,
  );
  await json("backup", folder, address, "--take-over");
  await db.put("n", 4);
  await db.flushBackup();

  expect(await restored(address)).toBe(4);
  expect((await runHere(["verify", address])).stdout).toContain("delete the folder");
  await rm(base.slice(0, base.lastIndexOf("/base/")), { recursive: true });
  expect(await json("verify", address)).toMatchObject({ isWhole: true });
});

test("a restore that meets a damaged object leaves no folder", async () => {
  const { db, address, files } = await backedUp();
  await (await db.objects("files")).put("film", randomBytes(100_000));
  await db.flushBackup();
  for (const blob of await files("objects")) await rm(blob);
  const target = await newFolder();

  expect(await failure("restore", address, `${target}/`)).toMatchObject({
    exit: 1,
    code: "ERR_HOLDFAST_BACKUP_DAMAGED",
  });
  expect(existsSync(target)).toBe(false);
});

test("another database gets the address only by the command that the refusal prints", async () => {
  const { db, address } = await threeSteps();
  await db.close();
  const { folder } = await withoutOption(7);

  const { message } = await failure("backup", folder, address);
  await json(...commandsIn(message).flat());

  expect(await restored(address)).toBe(7);
  expect(await restored(address, "--history", (await json("moments", address)).histories[0].id)).toBe(3);
});

test("restore --take-over makes a moment or a history the one that the next start gets", async () => {
  const { db, address, reopen } = await threeSteps();
  await db.close();
  const [{ id, ranges }] = (await json("moments", address)).histories;
  const justBefore = new Date(ranges.at(-1).lastMs - 1).toISOString();

  for (const [flags, n] of [
    [["--at", justBefore], 2],
    [[], 2],
    [["--history", id], 3],
  ] as const) {
    const report = await json("restore", address, `${await newFolder()}/`, ...flags, "--take-over");
    expect([flags, report.isTakenOver, await restored(address)]).toEqual([flags, true, n]);
  }

  const next = await reopen(await newFolder());
  expect(await next.increment("n")).toBe(4);
  await next.flushBackup();
});

test("restore --take-over that is interrupted after the restore names the command that finishes it", async () => {
  const { db, address } = await threeSteps();
  await db.close();
  const [folder, { newestMs }] = [await newFolder(), await json("moments", address)];
  const env = {
    NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, "../../fixtures/end-once-restored.cjs"))}`,
    RESTORED_FILE: join(folder, "volume.hf"),
  };
  const flags = ["--at", new Date(newestMs - 1).toISOString(), "--take-over", "--json"];

  const result = await place.run(["restore", address, `${folder}/`, ...flags], { isNewProcess: true, env });

  const { code, message } = errorOf(result);
  expect([result.code, code]).toEqual([143, "ERR_HOLDFAST_INTERRUPTED"]);
  await json(...message.slice(message.lastIndexOf("holdfast backup ")).split(" ").slice(1));
  expect(await restored(address)).toBe(2);
});

/** The backup has n = 4, and a stale folder n = 9. `commands` are those of the error that has refused its start. */
async function stale() {
  const stage = await threeSteps();
  await stage.db.close();
  const heir = await stage.reopen(await newFolder());
  await heir.put("n", 4);
  await heir.close();
  await json("put", stage.folder, "n", "9");

  const message = await stage.reopen().then(() => "", String);
  const commands = commandsIn(message);
  expect(commands).toHaveLength(2);
  return { ...stage, commands };
}

test.each([
  ["the backup", 0, 5],
  ["the folder", 1, 10],
])("the error of a stale folder has a command that keeps the state of %s", async (_, index, n) => {
  const { address, commands, reopen } = await stale();

  await json(...(commands[index] ?? []));

  const db = await reopen();
  expect(await db.increment("n")).toBe(n);
  await db.close();
  expect(await restored(address)).toBe(n);
  expect(await (await reopen(await newFolder())).get("n")).toBe(n);
});

test("the command does not send a stale folder", async () => {
  const { folder, address, files } = await stale();
  const before = await files();

  expect(await failure("backup", folder, address)).toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });

  expect(await files()).toEqual(before);
});

test.each(["--take-over", "--forget"])(
  "a database that has handed over takes writes again after %s",
  async (flag) => {
    const { db, folder, address, reopen } = await answering();
    const fresh = await reopen(await newFolder(), { handOver: true });
    await Promise.all([db.close(), fresh.put("n", 1)]);
    await fresh.close();
    expect((await failure("put", folder, "n", "2")).message).toContain(flag);

    await json("backup", folder, ...(flag === "--forget" ? [] : [address]), flag);

    await json("put", folder, "n", "2");
  },
);

test("restore --take-over beside the old machine lacks no write that it has flushed", async () => {
  const { db, address } = await threeSteps();
  const takenOver = json("restore", address, `${await newFolder()}/`, "--take-over");
  let flushed = 3;

  for (
    ;
    await db
      .put("n", flushed + 1)
      .then(() => db.flushBackup())
      .then(
        () => true,
        () => false,
      );
  )
    flushed += 1;
  await takenOver;

  expect(await restored(address)).toBeGreaterThanOrEqual(flushed);
});

test("a take-over of a time that the backup lacks does not disturb the owner", async () => {
  const { db, address } = await threeSteps();

  const { code } = await failure("restore", address, `${await newFolder()}/`, "--at", "1d", "--take-over");

  expect(code).toBe("ERR_HOLDFAST_BACKUP_MISSING");
  await db.put("n", 4);
  await db.flushBackup();
});

test("a service on disposable disks moves to another address by the commands of the guide", async () => {
  const { db, address } = await threeSteps();
  await db.close();
  const [scratch, other] = [`${await newFolder()}/`, `${address}-new/`];

  await json("restore", address, scratch);
  await json("backup", scratch, other);

  const next = await openHere(await newFolder(), { backup: other, volume: { log: SILENT_LOGGER } });
  expect(await next.increment("n")).toBe(4);
  await next.flushBackup();
});

test("a time before a take-over does not give the database that was discarded", async () => {
  const { db, folder, address, seized } = await threeSteps();
  const failed = await seized();
  await failed.put("n", 0);
  await failed.close();
  await db.put("n", 4);
  await expect(db.flushBackup()).rejects.toThrow("--history");
  const time = new Date().toISOString();
  expect((await runHere(["restore", address, "--dry-run"])).stderr).toMatch(/--history .*[\da-f]{12}_1/);

  await json("backup", folder, address, "--take-over");

  expect(await restored(address, "--at", time)).toBe(4);
  const others = (await json("moments", address)).histories.filter(
    ({ role }: { role: string }) => role === "other",
  );
  expect(
    await Promise.all(others.map(({ id }: { id: string }) => restored(address, "--history", id))),
  ).toEqual([0]);
});

test("a time before the take-over of a database without data does not give the one that was discarded", async () => {
  const { db, address, seized } = await threeSteps();
  const folder = await newFolder();
  const kept = await seized(folder);
  await kept.close();
  await db.put("n", 4);
  await expect(db.flushBackup()).rejects.toThrow("another database");
  const time = new Date().toISOString();

  await json("backup", folder, address, "--take-over");

  expect(await restored(address, "--at", time)).toBe(3);
});

test.each(["--at", "--history"])(
  "a folder from %s is a copy: it is refused with the option, and sends nothing without, until the command in its error is run",
  async (flag) => {
    const { db, address, reopen, files } = await threeSteps();
    const [folder, before, [{ id, ranges }]] = [
      await newFolder(),
      await files(),
      (await json("moments", address)).histories,
    ];
    const choice = flag === "--at" ? new Date(ranges.at(-1).lastMs - 1).toISOString() : id;
    await json("restore", address, `${folder}/`, flag, choice);

    const refusal = await reopen(folder).then(String, String);
    expect(refusal).toContain("this database is a copy");
    const laptop = await openHere(folder, { volume: { log: SILENT_LOGGER } });
    await laptop.put("n", 9);
    expect([await files(), await files("talks")]).toEqual([before, []]);
    await db.put("n", 4);
    await db.close();
    expect(await restored(address)).toBe(4);

    await json(...commandsIn(refusal).flat());
    await (await reopen(folder)).flushBackup();
    expect(await restored(address)).toBe(9);
  },
);

test("beside a program that sends, the command flushes, and cannot redirect or end the backup", async () => {
  const { db, folder, address } = await backedUp();
  for (const args of [[`${address}2/`], [`${address}2/`, "--take-over"], ["--forget"]])
    expect(await failure("backup", folder, ...args)).toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  await db.put("n", 5);

  await json("backup", folder, address);

  expect(await restored(address)).toBe(5);
});

test("a backup without a sender is a problem until it is forgotten, and its lag shows at rest", async () => {
  const { db, folder, address } = await backedUp();
  await db.close();
  expect(await json("status", folder)).toMatchObject({ isHealthy: true, backup: { lagMs: 0 } });
  const plain = await openHere(folder, { backup: { address, restoreOnly: true } });
  await plain.put("n", 1);
  expect((await plain.status()).problems).toEqual([expect.stringContaining(`${folder} --forget`)]);
  await plain.close();
  expect((await json("status", folder)).backup.lagMs).toBeGreaterThan(0);
  expect((await runHere(["status", folder])).stdout).toMatch(/^backup .*; continuous.*no sender$/m);

  expect(await json("backup", folder, "--forget")).toMatchObject({ isForgotten: true });

  expect(await (await openHere(folder)).status()).not.toHaveProperty("backup");
});

test("the status shows the address: with a sender, at rest and without a sender", async () => {
  const { db, folder, address } = await backedUp();
  expect((await db.status()).backup?.address).toContain(address);
  await db.close();

  expect((await runHere(["status", folder])).stdout).toContain(`\n  to ${address}`);
  expect((await (await openHere(folder)).status()).backup?.address).toContain(address);
});

test("the advice for a blank disk brings the data back, and its backup goes on without a full copy", async () => {
  const { db, folder, address, files, reopen } = await threeSteps();
  await db.close();
  await rm(folder, { recursive: true });
  const disk = join(dirname(folder), "blank.img");
  await writeFile(disk, Buffer.alloc(16 << 20));

  const message = await reopen(disk).then(() => "", String);
  const [, command = ""] = /`holdfast (restore .*)`/.exec(message) ?? [];
  await json(...command.split(" "));

  const heir = await reopen(disk);
  await heir.increment("n");
  await heir.flushBackup();
  expect(await restored(address)).toBe(4);
  expect(await files("base")).toHaveLength(1);
});

test("an outage shows in the status, and without its address on the page and in the metrics", async () => {
  const { db, folder, address } = await backedUp();
  const site = await listenHttp({ host: "127.0.0.1", port: 0 }, createStatusHandler(db), SILENT_LOGGER);
  onTestFinished(() => site.close(0));
  await rename(address, `${address}.away`);
  await db.put("n", 1);

  expect(await failure("backup", folder, `${address}/`)).toMatchObject({ exit: 4 });

  expect((await db.status()).problems).toEqual([expect.stringContaining(address)]);
  const textOf = async (path: string) => await (await fetch(new URL(path, site.url))).text();
  // The handler made an overview before the outage, and shows it for a quarter of a second.
  await expect.poll(() => textOf("/")).toContain("ERR_HOLDFAST_BACKUP_UNAVAILABLE");
  const texts = await Promise.all(["/", "/status.json", "/metrics"].map(textOf));
  expect(texts[2]).toMatch(/^holdfast_backup_failing\S* 1$/m);
  expect(texts[2]).toMatch(/^holdfast_backup_timestamp_seconds[^]*^holdfast_backup_lag_seconds/m);
  expect(texts.join()).not.toContain(address);
});

test("a write that has been unsent for an hour is a problem also at rest", { tags: "long" }, async () => {
  const { db, folder } = await backedUp({ everyMs: 1000 });
  await db.close();

  await place.succeed(["put", folder, "n", "1"], AN_HOUR_AGO);

  expect(await json("status", folder)).toMatchObject({ isHealthy: false, backup: { isLate: true } });
});

test(
  "a run ends only after it has deleted the moments that are older than --keep",
  { tags: "long" },
  async () => {
    const { db, folder, address } = await withoutOption(1);
    await db.close();
    await place.succeed(["backup", folder, address], AN_HOUR_AGO);
    await json("put", folder, "n", "2");
    await place.succeed(["backup", folder, address, "--keep", "10m"], {
      ...AN_HOUR_AGO,
      env: { ...AN_HOUR_AGO.env, CLOCK_BEHIND_MS: "1800000" },
    });
    await json("put", folder, "n", "3");

    await json("backup", folder, address, "--keep", "10m");

    expect(await restored(address, "--at", "10m")).toBe(2);
    expect(await failure("restore", address, "--dry-run", "--at", "45m")).toMatchObject({ exit: 3 });
  },
);

test("--every sends the rest at a signal", async () => {
  const { db, folder, address } = await withoutOption(1);
  const sender = new MemberProcess(place.spawn(["backup", folder, address, "--every", "1h", "--json"]));
  await sender.started;
  await db.put("n", 2);

  expect(await sender.end("SIGTERM")).toMatchObject({ code: 0 });
  expect(await restored(address)).toBe(2);
});

test("--every outlasts an eviction and an outage", { tags: "long" }, async () => {
  keepDefaultTimes();
  const [folder, address] = [await newFolder(), place.path("copies")];
  await json("init", folder);
  const sender = new MemberProcess(place.spawn(["backup", folder, `${address}/`, "--every", "1s", "--json"]));
  await sender.started;
  sender.child.kill("SIGSTOP");
  await rename(address, `${address}.away`);
  const db = await openHere(folder);
  await db.put("n", 2);
  await expect.poll(async () => (await db.status()).processes).toHaveLength(1);

  sender.child.kill("SIGCONT");
  await sender.logged("backup.failed");
  await rename(`${address}.away`, address);
  await sender.logged("backup.resumed");

  expect(await restored(address)).toBe(2);
});

test("mistakes are refused before anything is written", async () => {
  const { folder, address } = await withoutOption(1);
  const file = address.slice(0, -1);
  for (const args of [
    ["backup", folder],
    ["backup", folder, folder],
    ["backup", folder, file, "--every", "1s"],
    ["backup", folder, address, "--skip-damage"],
    ["backup", folder, address, "--keep", "soon"],
    ["backup", folder, address, "--forget"],
    ["restore", folder, address],
    ["restore", address, address],
    ["restore", file, "--dry-run", "--at", "10m"],
    ["restore", file, `${file}-restored/`, "--take-over"],
    ["restore", address, "--dry-run", "--take-over"],
    ["verify", file],
  ])
    expect([args, (await failure(...args)).exit]).toEqual([args, 2]);
  expect((await failure("backup", folder, `${folder}/copies/`)).message).toContain("would be lost with");
  expect((await failure("restore", `${folder}/copies/`, folder, "--take-over")).message).toContain(
    "would be lost with",
  );
  expect(existsSync(address)).toBe(false);
  expect(await failure("moments", address)).toMatchObject({ exit: 4 });
  expect(await failure("verify", dirname(folder))).toMatchObject({ exit: 3 });
});

test("a time has a zone, or is an age", () => {
  const noonMs = Date.UTC(2027, 2, 1, 12);
  for (const text of ["2027-03-01T12:00Z", "2027-03-01 13:00:00+01", "2027-03-01T06:30:00,000-0530", "10m"])
    expect(parseTime(text, noonMs + 600_000)).toBe(noonMs);
  for (const text of ["2027-03-01T12:00", "2027-03-01", "2027-02-30T12:00Z", "2027-03-01T25:00Z", "10", ""])
    expect(() => parseTime(text, noonMs)).toThrow("neither a time with its zone nor an age");
});

test.each(["alone", "beside a sender"])(
  "a run %s does not say of an emptied address that it has all writes",
  async (how) => {
    const { db, folder, address } = await threeSteps();
    if (how === "alone") await db.close();

    await rm(join(address, "histories"), { recursive: true });
    await json("backup", folder, address);
    expect(await restored(address)).toBe(3);

    await rm(address, { recursive: true });
    expect(await failure("backup", folder, `${address}/`)).toMatchObject({
      code: "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
    });
  },
);

test("a run that finds a damaged base does not report success before it has replaced that base", async () => {
  const { db, folder, address, files } = await backedUp({ keepMs: 0 });
  await db.close();
  for (const base of await files("base")) await truncate(base, 20);
  await runHere(["put", folder, "n", "4"]);

  await json("backup", folder, address);

  expect(await restored(address)).toBe(4);
});

test("--keep is not lost when another process sends, or after --take-over", async () => {
  const { db, folder, address } = await backedUp({ closeTimeoutMs: Infinity });
  await json("backup", folder, address, "--keep", "90d");
  await db.close();

  await json("backup", folder, address, "--take-over");

  const volume = await openPatientPort(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  const record = await (await volume.joined().backupParts()).continuous.record(undefined);
  expect(JSON.parse(record?.state ?? "")).toMatchObject({ keepMs: 90 * 86_400_000 });
});
