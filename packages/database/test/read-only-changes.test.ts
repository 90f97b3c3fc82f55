/* A handle that only reads, while its folder changes. */
import {
  createReadStream,
  existsSync,
  readdirSync,
  readlinkSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { cp, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { restoreVolume } from "@holdfast/volume-node";
import { digestOf, newFolder, Program, unpackFixture } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { all, openHere, openPatiently } from "./stage.ts";

/** Several pages. */
const COUNT = 3000;

const KEYS = Array.from({ length: COUNT }, (_, index) => `user/${String(index).padStart(4, "0")}`);

const CHANGE = `const db = await open(folder); await db.deleteRange({ from: "user/1500" }); await db.put("user/2000", "new");`;

async function filled(): Promise<string> {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  await db.batch(KEYS.map((key) => ({ key, value: "old" })));
  await db.snapshot("monday");
  await db.close();
  return folder;
}

function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.catch((error) => error.code);
}

test.each<[string, (folder: string) => Promise<unknown>]>([
  ["has come and gone", (folder) => new Program(folder, CHANGE).exit()],
  ["has come", (folder) => new Program(folder, `${CHANGE} console.log(); process.stdin.resume();`).line()],
  [
    "has opened it in this thread",
    async (folder) => (await openHere(folder)).deleteRange({ from: "user/1500" }),
  ],
])("a scan that began at rest gives all items of its moment after a writer %s", async (_name, write) => {
  const folder = await filled();
  const db = await openHere(folder, { readOnly: true });
  const scans = [db.scan(), db.at("monday").scan()];
  for (const scan of scans) await scan.next();

  await write(folder);
  expect(await db.get("user/1500")).toBeUndefined();

  for (const scan of scans)
    expect(await all(scan)).toEqual(KEYS.slice(1).map((key) => ({ key, value: "old" })));
});

test("a count that began at rest counts all items although the handle joins", async () => {
  const db = await openHere(await filled(), { readOnly: true });
  const counts = [db.count()];

  // Each further count is one page behind.
  for (let turn = 0; turn < 4; turn += 1) counts.push(db.get("user/0000").then(() => db.count()));
  await db.get("user/0000");
  await db.watch().ready;

  expect(await Promise.all(counts)).toEqual(counts.map(() => COUNT));
});

test.runIf(existsSync("/proc/self/fd"))(
  "a scan that is left unfinished keeps no file open after close",
  async () => {
    const folder = await filled();
    const db = await openPatiently(folder, { readOnly: true });
    const scan = db.scan();
    await scan.next();
    await db.watch().ready;

    await db.close();

    const links = readdirSync("/proc/self/fd").map((name) => join("/proc/self/fd", name));
    expect(links.filter((link) => existsSync(link) && readlinkSync(link).startsWith(folder))).toEqual([]);
    await expect(all(scan)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  },
);

test.skipIf(process.platform === "win32").for([
  ["at rest", "deleted"],
  ["at rest", "replaced by a copy"],
  ["that has joined", "deleted"],
  ["that may write", "replaced by a copy"],
] as const)("a reader %s stops serving a folder that was %s", async ([reader, change]) => {
  const folder = await filled();
  await cp(folder, `${folder}.new`, { recursive: true });
  const db = await openHere(folder, {
    readOnly: reader !== "that may write",
    volume: { log: SILENT_LOGGER },
  });
  if (reader === "that has joined") await db.backup(`${folder}.backup`);
  const reads: ((db: Database) => Promise<unknown>)[] = [
    (own) => own.get("user/0001"),
    (own) => own.count(),
    (own) => own.at("monday").get("user/0001"),
  ];
  expect(await Promise.all(reads.map((read) => read(db)))).toEqual(["old", COUNT, "old"]);

  await rm(folder, { recursive: true });
  if (change !== "deleted") await rename(`${folder}.new`, folder);

  for (const read of reads) await expect.poll(() => outcomeOf(read(db))).toBe("ERR_HOLDFAST_LOCATION");
});

test.skipIf(process.platform === "win32")(
  "a handle does not go on with a copy that has got the inode of its deleted file",
  async () => {
    const folder = await filled();
    const [path, copy] = [join(folder, "volume.hf"), `${folder}.copy`];
    await cp(path, copy);
    const { ino } = statSync(path);
    const db = await openHere(folder, { volume: { log: SILENT_LOGGER } });
    await db.put("user/0001", "new");
    await rm(path);
    await expect.poll(() => outcomeOf(db.get("user/0001"))).toBe("ERR_HOLDFAST_LOCATION");

    // Many file systems give the lowest free inode to the next file.
    let count = 0;
    do writeFileSync(`${path}.${(count += 1)}`, "");
    while (count < 20 && statSync(`${path}.${count}`).ino !== ino);
    await writeFile(`${path}.${count}`, await readFile(copy));
    await rename(`${path}.${count}`, path);

    expect(await outcomeOf(db.get("user/0001"))).toBe("ERR_HOLDFAST_LOCATION");
  },
);

test("a reader stops serving a volume that a restore has overwritten, and a new handle reads the new one", async () => {
  const [folder, backup] = [await filled(), `${await newFolder()}.backup`];
  const writer = await openPatiently(folder);
  await writer.backup(backup);
  await writer.put("user/0001", "after the backup");
  await writer.close();
  const db = await openHere(folder, { readOnly: true });

  await restoreVolume(createReadStream(backup), join(folder, "volume.hf"), { force: true });

  expect(await (await openHere(folder, { readOnly: true })).get("user/0001")).toBe("old");
  expect(await outcomeOf(db.get("user/0001"))).toBe("ERR_HOLDFAST_LOCATION");
});

test(
  "a reader leaves an earlier format as it is, and can watch once a writer has upgraded it",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const [path, fixture] = [
      join(folder, "volume.hf"),
      new URL("../../../apps/node/test/fixtures/0.3.0-dev/folder.hf.br", import.meta.url),
    ];
    await mkdir(folder, { mode: 0o700 });
    await unpackFixture(fixture, path);
    const before = await digestOf(path);
    const db = await openHere(folder, { readOnly: true, volume: { log: SILENT_LOGGER } });

    await expect(db.watch().ready).rejects.toThrow("open it once without readOnly");
    expect((await db.backup(`${folder}.backup`)).datasetsCount).toBeGreaterThan(1);
    expect(await db.get("user/ada")).toEqual({ born: 1815 });
    expect(await digestOf(path)).toBe(before);

    await new Program(
      folder,
      `await open(folder, { volume: { log: { debug() {}, info() {}, warn() {}, error() {} } } });`,
    ).exit();
    await expect(db.watch().ready).resolves.toBeTypeOf("string");
  },
);

test("the size that a reader names does not limit the writers of its thread", async () => {
  const folder = await filled();
  const db = await openHere<Uint8Array>(folder);
  await openHere(folder, { readOnly: true, maxSizeBytes: 16 * 2 ** 20 });

  await db.put("large", new Uint8Array(12 * 2 ** 20));

  expect((await db.get("large"))?.length).toBe(12 * 2 ** 20);
});

test.skipIf(process.platform === "win32")(
  "a file that is replaced while it is being opened is opened anew",
  async () => {
    const folder = await filled();
    const [path, copy] = [join(folder, "volume.hf"), `${folder}.copy`];
    await cp(path, copy);
    const replace = (): void => void (existsSync(copy) && renameSync(copy, path));

    const db = await openHere(folder, { volume: { log: { ...SILENT_LOGGER, info: replace } } });

    expect(existsSync(copy)).toBe(false);
    expect(await db.increment("count")).toBe(1);
  },
);
