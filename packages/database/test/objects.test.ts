/* Objects and backups of a database. */
import { createHash, randomBytes } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { restoreVolume, verifyBackup } from "@holdfast/volume-node";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { all, evictable, openHere, openPatiently } from "./stage.ts";

const MIB = 1024 * 1024;

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

test("objects are written, listed, read and deleted, and unknown options are refused", async () => {
  const files = await (await openHere(":memory:")).objects("files");
  const unknown: object = { colour: "red" };

  const info = await files.put("a/b", "one", { contentType: "text/plain" });
  expect(JSON.parse(JSON.stringify([info, await files.usage()]))).toMatchObject([info, { objectsCount: 1 }]);
  await files.append("a/b", ["t", "wo"]);

  expect(textOf(Buffer.concat(await all(files.stream("a/b", { start: 1 }))))).toBe("netwo");
  expect(await all(files.listFolder(""))).toEqual([{ type: "folder", name: "a/" }]);
  await expect(files.put("c", "", unknown)).rejects.toThrow("colour");
  await expect(all(files.list(unknown))).rejects.toThrow("colour");
  await expect(files.put("c", createReadStream("/nowhere/file"))).rejects.toMatchObject({ code: "ENOENT" });
  expect([await files.delete("a/b"), await files.delete("a/b")]).toEqual([true, false]);
});

test("close waits for a put under way, and later calls are refused", async () => {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  const files = await db.objects("files");
  const bytes = Buffer.from("before");

  const put = files.put("a", bytes);
  bytes.fill(0);
  await db.close();

  expect((await put).size).toBe(6);
  await expect(files.stat("a")).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  expect(textOf(await (await (await openHere(folder)).objects("files")).read("a"))).toBe("before");
});

test.each(["bytes", "stream"])(
  "the volume grows for an object of %s that is larger than itself",
  { tags: "long" },
  async (kind) => {
    const files = await (await openHere(await newFolder())).objects("files");
    const chunks = Array.from({ length: 24 }, () => randomBytes(MIB));

    await files.put("film", kind === "bytes" ? Buffer.concat(chunks) : chunks.values());

    expect(Buffer.concat(chunks).equals(await files.read("film"))).toBe(true);
  },
);

test("calls on objects and a backup keep a process alive, and it exits afterwards", async () => {
  const program = new Program(
    await newFolder(),
    `const db = await open(folder);
     const files = await db.objects("files");
     await files.put("a", ["one"]);
     await (await files.open("a")).close();
     for await (const chunk of files.stream("a")) console.log(chunk.length);
     console.log((await db.backup(folder + ".backup")).objectsCount);`,
  );

  expect([await program.line(), await program.line(), await program.exit()]).toEqual(["3", "1", 0]);
});

test.each(["onProgress", "onCommit"])(
  "an append that meets an eviction at %s happens once",
  { tags: "long" },
  async (moment) => {
    const { db, server, evict } = await evictable();
    const files = await db.objects("files");
    await files.put("log", "one,");
    const { rid = 0n } = (await server.status()).members.find(({ name }) => name === "evictable") ?? {};
    let evicted: Promise<unknown> | undefined;
    const fence = (): void => void (evicted ??= server.fence(rid, { force: true, operator: "test" }));

    const info = await files.append("log", "two,", { [moment]: fence });
    await evicted;
    await evict();
    await files.put("other", "three");

    expect(await files.stat("log")).toEqual(info);
    expect([textOf(await files.read("log")), textOf(await files.read("other"))]).toEqual([
      "one,two,",
      "three",
    ]);
  },
);

test(
  "a stream of text that meets an eviction within a character is written whole",
  { tags: "long" },
  async () => {
    const { db, evict } = await evictable();
    const files = await db.objects("files");
    async function* chunks(): AsyncGenerator<string> {
      yield "first\uD83D";
      await evict();
      yield "\uDE00second";
    }

    await files.put("a", chunks());

    expect(textOf(await files.read("a"))).toBe("first😀second");
  },
);

test("a long stream goes on after each eviction, and leaves no other space", { tags: "long" }, async () => {
  const { db, server, evict } = await evictable();
  const files = await db.objects("files");
  const film = randomBytes(28 * MIB + 5);
  const sha256 = createHash("sha256").update(film).digest("hex");
  const buffer = Buffer.alloc(MIB - 1);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let index = 0; index * buffer.length < film.length; index += 1) {
      if (index === 13 || index === 26) await evict();
      yield buffer.subarray(0, film.copy(buffer, 0, index * buffer.length));
    }
  }
  const progress: number[] = [];

  await files.put("film", chunks(), {
    sha256,
    size: film.length,
    onProgress: ({ doneBytes }) => progress.push(doneBytes),
  });

  expect(film.equals(await files.read("film"))).toBe(true);
  expect(progress).toEqual([...new Set(progress)].toSorted((a, b) => a - b));
  await files.delete("film");
  await expect.poll(async () => (await server.status()).objectBlocks).toBe(0n);
});

test("a backup that meets an eviction begins again, and is whole", { tags: "long" }, async () => {
  const { db, folder, evict } = await evictable();
  const film = randomBytes(2 * MIB);
  await db.put("ada", 1815);
  await (await db.objects("files")).put("film", film);
  const [path, restored] = [`${folder}.backup`, `${folder}.hf`];
  let evicted: Promise<void> | undefined;

  const saved = await db.backup(path, { onProgress: () => void (evicted ??= evict()) });
  await evicted;

  expect(JSON.parse(JSON.stringify(saved))).toMatchObject({
    path,
    sizeBytes: (await stat(path)).size,
    objectsCount: 1,
  });
  await restoreVolume(createReadStream(path), restored);
  const back = await openHere(restored);
  expect([await back.get("ada"), film.equals(await (await back.objects("files")).read("film"))]).toEqual([
    1815,
    true,
  ]);
});

test("a backup replaces a file only by force and when it is whole, and never a volume", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const path = `${folder}.backup`;
  await writeFile(path, "older");
  const stop = new AbortController();

  await expect(db.backup(path)).rejects.toThrow("force: true");
  await expect(db.backup(join(folder, "volume.hf"), { force: true })).rejects.toThrow("it is a volume");
  await expect(db.backup(folder, { force: true })).rejects.toMatchObject({ code: "ERR_HOLDFAST_FILE" });
  await expect(
    db.backup(path, { force: true, signal: stop.signal, onProgress: () => stop.abort() }),
  ).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
  expect([await readFile(path, "utf8"), await readdir(dirname(path))]).toEqual([
    "older",
    ["data", "data.backup"],
  ]);

  await db.backup(path, { force: true });
  expect((await verifyBackup(createReadStream(path))).datasetsCount).toBe(1);
  expect((await stat(path)).mode & 0o077).toBe(0);
});
