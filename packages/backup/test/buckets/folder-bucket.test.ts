import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { closeSync, existsSync, openSync } from "node:fs";
import { chmod, chown, mkdir, readdir, rename, rm, stat, symlink, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";
import { NoRoomError } from "../../src/buckets/bucket.ts";
import { onDisk } from "../../src/buckets/folder-calls.ts";
import { type Bucket, openBucket } from "../../src/index.ts";
import { scratch } from "../address.ts";
import { testContract } from "./contract.ts";
import {
  bucketAt,
  expectAllToFail,
  interrupted,
  keysOf,
  MIB,
  put,
  refused,
  signal,
  textOf,
  unavailable,
} from "./rig.ts";

const largeBytes = 4.5 * MIB;

const newBucket = async (): Promise<Bucket> => await bucketAt(await scratch());
const leftOversOf = async ({ address }: Bucket): Promise<string[]> =>
  (await readdir(address)).filter((name) => name.endsWith(".part")).sort();

testContract({ newBucket, largeBytes, leftOversOf });

test("a folder that vanishes is an outage, and no call makes it again", async () => {
  const bucket = await newBucket();
  const bytes = interrupted(largeBytes, () => rm(bucket.address, { recursive: true }));

  await expect(bucket.put("a/1", bytes, signal)).rejects.toMatchObject(unavailable("mounted"));
  await expectAllToFail(bucket, unavailable("mounted"));
  await expect((await bucketAt(join(bucket.address, "below"))).prepare()).rejects.toMatchObject(
    unavailable("mounted"),
  );

  expect(existsSync(bucket.address)).toBe(false);
});

test("the part of a killed process is removed, but no recent part and no foreign file", async () => {
  const bucket = await newBucket();
  const [old, recent, foreign] = [`.${randomUUID()}.part`, `.${randomUUID()}.part`, ".movie.part"];
  for (const name of [old, recent, foreign]) await writeFile(join(bucket.address, name), "");
  for (const name of [old, foreign]) await utimes(join(bucket.address, name), 0, 0);

  await put(bucket, "a/1");

  expect(await leftOversOf(bucket)).toEqual([recent, foreign]);
});

test("a put whose part was removed fails, and stores no file without its start", async () => {
  const bucket = await newBucket();
  const bytes = interrupted(
    largeBytes,
    async () => await rm(join(bucket.address, ...(await leftOversOf(bucket)))),
  );

  await expect(bucket.put("a/1", bytes, signal)).rejects.toMatchObject(unavailable());

  expect(await readdir(bucket.address)).toEqual([]);
});

test.each([
  ["a folder of its own", [], []],
  ["a folder with other files", ["notes.txt", "objects/mine/a"], ["claims/1"]],
  ["a folder with a .gitignore of the user", [".gitignore"], ["claims/1"]],
])("git stages no data of a backup in %s, and each file of the user", async (_, own, notes) => {
  const bucket = await newBucket();
  const git = (...words: string[]): string =>
    execFileSync("git", words, { cwd: bucket.address, encoding: "utf8", stdio: "pipe" });
  for (const name of own) {
    await mkdir(dirname(join(bucket.address, name)), { recursive: true });
    await writeFile(join(bucket.address, name), "# mine\n");
  }
  const [piece, blob] = ["histories/000001-0-0123456789ab/base/0/1", "objects/0123456789ab/0/1"];

  for (const key of ["claims/1", piece, blob]) await put(bucket, key);

  git("init");
  git("add", ".");
  expect(git("ls-files").split("\n").filter(Boolean)).toEqual([...own, ...notes].sort());
  expect(await keysOf(bucket, "histories/")).toEqual([piece]);
  await bucket.delete(piece, signal);
  expect(await bucket.folders("histories/", signal)).toEqual([]);
});

describe.skipIf(process.platform === "win32")("with links, modes and pipes", () => {
  test("the folder of the database and those within it are refused, under any name", async () => {
    const root = await scratch();
    const data = join(root, "data");
    await symlink(root, join(root, "link"));

    for (const database of [data, join(data, "volume.hf"), pathToFileURL(data).href]) {
      for (const name of ["data", "data/copies/", "link/data/copies"])
        await expect(openBucket(join(root, name), { database })).rejects.toMatchObject(
          refused("would be lost"),
        );
      expect((await openBucket(`${data}-copies`, { database })).address).toBe(`${data}-copies/`);
    }
  });

  test("a file in the place of the folder is refused", async () => {
    const path = join(await scratch(), "file");
    await writeFile(path, "");

    await expectAllToFail(await bucketAt(path), refused("ENOTDIR"));
    expect((await stat(path)).size).toBe(0);
  });

  test("a history behind a link does not look missing", async () => {
    const bucket = await newBucket();
    await put(bucket, "h/1/x");
    await rename(join(bucket.address, "h/1"), join(bucket.address, "moved"));
    await symlink("../moved", join(bucket.address, "h/1"));

    expect([await bucket.folders("h/", signal), await keysOf(bucket, "h/")]).toEqual([["1"], ["h/1/x"]]);
  });

  test.each([
    ["755", 0],
    ["2775", 0o060],
  ])("in a folder of mode %s, files have the rights %i beside their owner's", async (mode, rights) => {
    const bucket = await newBucket();
    await chmod(bucket.address, mode);

    await put(bucket, "a/1");

    const allowedByUmask = (await stat(join(bucket.address, "a"))).mode;
    expect((await stat(join(bucket.address, "a/1"))).mode & 0o077).toBe(rights & allowedByUmask);
  });

  test.skipIf(process.geteuid?.() !== 0)(
    "what root writes into a user's folder belongs to that user",
    async () => {
      const home = join(await scratch(), "home");
      await mkdir(home);
      await chown(home, 1234, 1234);
      const bucket = await bucketAt(join(home, "copies"));

      await bucket.prepare();
      await put(bucket, "a/1");

      for (const name of ["", "a", "a/1"]) expect((await stat(join(bucket.address, name))).uid).toBe(1234);
    },
  );

  test("calls to a hanging disk fail, and leave threads for the files of the database", async () => {
    const folder = await scratch();
    const hasty = await bucketAt(folder, 20);
    // Opening a pipe hangs until it has a writer.
    execFileSync("mkfifo", [join(folder, "pipe")]);

    for (let count = 0; count < 8; count += 1)
      await expect(textOf(hasty, "pipe")).rejects.toMatchObject(unavailable("silent"));
    await writeFile(join(folder, "file"), "text");

    const writer = openSync(join(folder, "pipe"), "r+");
    onTestFinished(() => closeSync(writer));
    expect(await textOf(await bucketAt(folder), "file")).toBe("text");
  });
});

test.each([
  [-122, true],
  [-5, false],
])("a folder whose disk fails with the number %i may be over its quota: %s", async (errno, expected) => {
  // Node.js has no code for EDQUOT.
  const failure = Object.assign(new Error(`Unknown system error ${errno}`), { errno, syscall: "write" });

  const call = onDisk({ address: "copies/", silenceMs: 60_000, signal }, () => Promise.reject(failure));

  expect(await call.catch((error: unknown) => error instanceof NoRoomError)).toBe(expected);
});
