/* Space comes back. */
import { createHash, randomBytes } from "node:crypto";
import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { all, openHere, openPatiently } from "@holdfast/database/test/stage";
import { SeededRandom } from "@holdfast/memory-ports";
import { type Child, start } from "@holdfast/processes";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../run-here.ts";

const SEED = Number(process.env["SEED"] ?? 1);

const COMMAND = new URL("../command/holdfast.cjs", HOLDFAST);
const MIB = 2 ** 20;
const KILLS_COUNT = Number(process.env["SHRINK_KILLS"] ?? 8);

const sizeOf = (folder: string): number => statSync(join(folder, "volume.hf")).size / MIB;
const hashOf = (bytes: string | Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** A folder with some of everything, which has had much more. */
async function bloatedFolder(): Promise<string> {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  await db.batch(Array.from({ length: 500 }, (_, index) => ({ key: `user/${index}`, value: { index } })));
  await db.snapshot("monday");
  await db.batch([
    { key: "user/1" },
    { key: "user/2", value: "changed" },
    { key: "session", value: 1, expiresMs: 3_600_000 },
  ]);
  await db.snapshot("tuesday");
  await db.put("user/3", "latest");
  await db.allocateIds(41);
  await (await db.dataset("shop/cache", { limitBytes: MIB, whenFull: "drop-oldest" })).put("page", "text");
  const [files, mail] = [await db.objects("files", { limitBytes: 200 * MIB }), await db.queue("mail")];
  await files.put("kept", randomBytes(MIB), { contentType: "image/png" });
  await files.put("large", Buffer.alloc(50 * MIB));
  await files.delete("large");
  await Promise.all([mail.add("now"), mail.add("later", { delayMs: 3_600_000 })]);
  await mail.schedule("nightly", { cron: "0 3 1 1 *", data: "report" });
  await db.close();
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const main = await volume.dataset();
  await main.hold("monday", "audit");
  await main.bookmark("tuesday", "sent");
  await volume.createDataset("frozen", { properties: { readOnly: true, user: { owner: "ada" } } });
  await volume.createDataset("empty", { properties: { placeholder: true } });
  return folder;
}

/** All that a program can read, without the numbers that belong to one file. */
async function contentOf(folder: string): Promise<unknown> {
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  try {
    const content: unknown[] = [];
    for (const { id: _id, createdMs: _created, ...info } of await volume.datasetInfos()) {
      const dataset = await volume.dataset(info.name);
      const snapshots = (await dataset.snapshots()).filter(({ isEphemeral }) => isEphemeral !== true);
      content.push(
        info,
        [...snapshots, ...(await dataset.bookmarks())].map((moment) => ({ ...moment, creation: 0 })),
      );
      for (const items of [dataset, ...snapshots.map(({ name }) => dataset.at(name))])
        content.push(
          hashOf(
            JSON.stringify(
              (await all(items.scan())).map(({ key, value, expiresAtMs }) => [
                Buffer.from(key).toString("base64"),
                Buffer.from(value).toString("base64"),
                expiresAtMs,
              ]),
            ),
          ),
        );
    }
    const files = await volume.objects("files");
    content.push(
      await volume.objectStores().then((stores) => stores.map(({ name, limitBytes }) => [name, limitBytes])),
    );
    return [...content, await files.stat("kept"), hashOf((await files.read("kept")) ?? "")];
  } finally {
    await volume.close();
  }
}

test("a shrunk folder has its items, snapshots, objects, queues, ids and settings", async () => {
  const folder = await bloatedFolder();
  chmodSync(join(folder, "volume.hf"), 0o640);
  const [before, formerMib] = [await contentOf(folder), sizeOf(folder)];
  const first = await openPatiently(folder);
  const { token } = await first.lock("a");
  await first.close();

  const { stdout, stderr } = await runHere(["shrink", folder]);

  expect([...stdout.split("\n"), stderr]).toEqual([
    `${folder} has shrunk from ${formerMib} MiB to 16 MiB`,
    expect.stringMatching(/^note: what was deleted after a snapshot stays .*: main@monday, main@tuesday$/),
    "",
    "",
  ]);
  expect(await contentOf(folder)).toEqual(before);
  expect(statSync(join(folder, "volume.hf")).mode & 0o777).toBe(0o640);
  expect((await runHere(["check", folder])).code).toBe(0);
  expect((await runHere(["shrink", folder])).stdout).toContain("its content needs that");
  expect(readdirSync(folder).toSorted()).toEqual([".gitignore", "volume.hf"]);
  const db = await openHere(folder);
  expect([await db.allocateIds(1), (await db.lock("a")).token > token]).toEqual([42n, true]);
  expect(await (await db.queue("mail")).counts()).toMatchObject({ waiting: 1, delayed: 1 });
  await db.put("long", "x".repeat(4 * MIB));
});

test("deleted data leaves the file, also if that does not get smaller", async () => {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  const tickets = await db.collection<{ email: string }>("tickets", {
    indexes: { email: { fields: ["email"] } },
  });
  const [files, mail] = [await db.objects("files"), await db.queue("mail")];
  await tickets.put("erased-record", { email: "erased-field" });
  await tickets.delete("erased-record");
  await db.batch([
    { key: "erased-key", value: "erased-value" },
    { key: "erased-range/1", value: 1 },
    { key: "replaced", value: "erased-version" },
    { key: "stays", value: "kept-value" },
  ]);
  await db.put("erased-session", "erased-by-time", { expiresMs: 100 });
  await db.batch([{ key: "erased-key" }, { key: "replaced", value: "new" }]);
  await db.deleteRange({ prefix: "erased-range/" });
  await files.put("erased-name", "erased-content");
  await files.delete("erased-name");
  await mail.remove((await mail.add("erased-job")).id);
  await expect.poll(() => db.get("erased-session")).toBeUndefined();
  await db.close();
  const content = (): string => readFileSync(join(folder, "volume.hf"), "latin1");
  expect(content().match(/erased-[a-z]+/g)).not.toBeNull();

  const { stdout } = await runHere(["shrink", folder]);

  expect(stdout).toBe(`${folder} was rewritten, and has 16 MiB: its content needs that\n`);
  expect([content().match(/erased-[a-z]+/g), content().includes("kept-value")]).toEqual([null, true]);
});

test("a folder that is full at its limit is rewritten within the limit, or says that it is not", async () => {
  const folder = await newFolder();
  const db = await openPatiently(folder, { maxSizeBytes: 40 * MIB });
  const files = await db.objects("files");
  await db.put("small", "erased-content");
  const fill = async (): Promise<never> => {
    for (let count = 0; ; count += 1) await files.put(`part-${count}`, Buffer.alloc(MIB));
  };
  await expect(fill()).rejects.toThrow(/no room/);
  await db.delete("small");
  await db.close();

  const { code, stderr } = await runHere(["shrink", folder]);

  const isErased = !readFileSync(join(folder, "volume.hf")).includes("erased-content");
  expect([code, isErased, stderr.includes("with its deleted data")]).toBeOneOf([
    [0, true, false],
    [2, false, true],
  ]);
  expect(sizeOf(folder)).toBeLessThanOrEqual(40);
});

test("content that does not fit the first size gets a larger file", async () => {
  const folder = await bloatedFolder();
  const db = await openPatiently(folder);
  for (const name of ["a", "b", "c"]) {
    await db.put("long", randomBytes(3 * MIB));
    await db.snapshot(name);
  }
  await db.close();
  await runHere(["grow", folder, "--size", "256M"]);
  const before = await contentOf(folder);

  expect((await runHere(["shrink", folder])).code).toBe(0);

  expect(await contentOf(folder)).toEqual(before);
  expect(sizeOf(folder)).toBeLessThanOrEqual(64);
});

test("a folder in use, and one whose bookmark would be lost, stay as they are", async () => {
  const folder = await bloatedFolder();
  const formerMib = sizeOf(folder);
  const db = await openPatiently(folder);

  const inUse = await runHere(["shrink", folder]);
  await db.destroySnapshot("tuesday");
  await db.close();
  const marked = await runHere(["shrink", folder]);

  expect([inUse.code, inUse.stderr]).toEqual([1, expect.stringContaining("is in use")]);
  expect([marked.code, marked.stderr]).toEqual([2, expect.stringContaining('"main#sent"')]);
  expect([sizeOf(folder), readdirSync(folder).length]).toEqual([formerMib, 2]);
});

function startShrink(folder: string): Child {
  return start([process.execPath, fileURLToPath(COMMAND), "shrink", folder], { stdio: "ignore" });
}

/** A shrink that has made its copy, and replaces the volume when it gets a line. */
async function shrinkBeforeRename(folder: string): Promise<Program> {
  const before = `const fs = (await import("node:fs")).promises, { rename } = fs;
    fs.rename = async (from, to) => {
      console.log("copied");
      await new Promise((resolve) => process.stdin.once("data", resolve));
      process.stdin.destroy();
      await rename(from, to);
    };
    process.argv = [process.execPath, "holdfast", "shrink", folder];
    process.execArgv = [];`;
  const program = new Program(folder, "", { before, module: COMMAND.href });
  expect(await program.line()).toBe("copied");
  return program;
}

test("a write is not lost when its process opens the folder while shrink is paused", async () => {
  const folder = await bloatedFolder();
  const shrink = await shrinkBeforeRename(folder);

  const db = await openPatiently(folder);
  await db.put("late", true);
  await db.close();
  shrink.child.stdin?.write("\n");

  expect(await shrink.exit()).toBe(1);
  expect(await (await openHere(folder)).get("late")).toBe(true);
});

test("a process that has begun to open the folder during the copy keeps its file", async () => {
  const folder = await bloatedFolder();
  const shrink = await shrinkBeforeRename(folder);
  // It has the file open, and is not a member yet.
  const before = `const { prototype } = (await import("node:net")).Server, { listen } = prototype;
    prototype.listen = function (...args) {
      prototype.listen = listen;
      console.log("opening");
      process.stdin.once("data", () => listen.apply(this, args));
      return this;
    };`;
  const service = new Program(folder, `console.log(await (await open(folder)).increment("starts"));`, {
    before,
  });
  await service.line();

  shrink.child.stdin?.write("\n");
  const ending = await shrink.exit();
  service.child.stdin?.write("\n");

  expect([ending, await service.line()]).toEqual([1, "1"]);
});

test(`shrink survives a kill at any moment (seed ${SEED})`, { timeout: 900_000 }, async () => {
  const random = new SeededRandom(SEED);
  const [original, folder] = [await bloatedFolder(), await newFolder()];
  const before = await contentOf(original);
  const renew = (): void => {
    rmSync(folder, { recursive: true, force: true });
    cpSync(original, folder, { recursive: true });
  };
  renew();
  const beganMs = performance.now();
  await startShrink(folder).ended;
  let wholeMs = performance.now() - beganMs;

  for (let killsCount = 0; killsCount < KILLS_COUNT;) {
    if (sizeOf(folder) === 16) renew();
    const child = startShrink(folder);
    await sleep(wholeMs * (0.2 + 0.8 * (random.u32() / 2 ** 32)));
    if ((await child.stop("SIGKILL")) === "SIGKILL") killsCount += 1;
    // The machine may have been busier during the measurement, and no later kill would then come in time.
    else wholeMs *= 0.8;

    expect(await contentOf(folder)).toEqual(before);
    expect(readdirSync(folder).filter((name) => name.includes("draft"))).toEqual([]);
  }
});

test("a sliding window of 4.8 MiB needs a file of at most 48 MiB", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const numberedKey = (index: number): string => `event/${String(index).padStart(9, "0")}`;

  for (let first = 0; first < 100_000; first += 50) {
    const indexes = Array.from({ length: 50 }, (_, step) => first + step);
    await db.batch(
      indexes.flatMap((index) => [
        { key: numberedKey(index), value: "x".repeat(998) },
        ...(index < 5000 ? [] : [{ key: numberedKey(index - 5000) }]),
      ]),
    );
  }

  expect([await db.count(), sizeOf(folder) <= 48]).toEqual([5000, true]);
});
