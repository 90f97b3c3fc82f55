import { readdir, rm, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
// Without patient times: one test is about the member that handles without options share.
import { open } from "@holdfast/database";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { ClassicLevel } from "classic-level";
import { expect, test } from "vitest";
import { HoldfastLevel } from "../src/index.ts";
import { closing, MIB, newFolder, newVolume, patientLevel, puts } from "./rig.ts";

const sizeBytes = 16 * MIB;

function refusal(text: string): object {
  return { code: "LEVEL_DATABASE_NOT_OPEN", cause: { message: expect.stringContaining(text) } };
}

test("of several openings with errorIfExists, exactly one creates the database", async () => {
  const location = join(await newFolder(), "data", "db");

  const outcomes = await Promise.allSettled(
    [1, 2, 3].map(() => closing(patientLevel(location, { sizeBytes, errorIfExists: true })).open()),
  );

  expect(outcomes.filter(({ status }) => status === "rejected")).toMatchObject([
    { reason: refusal("exists") },
    { reason: refusal("exists") },
  ]);
});

test("a new volume is closed to other users", async () => {
  const folder = await newFolder();

  await closing(patientLevel(folder, { sizeBytes })).open();

  expect((await stat(join(folder, "volume.hf"))).mode & 0o007).toBe(0);
});

test("the half-made volume of a killed process is removed", async () => {
  const folder = await newFolder();
  await writeFile(join(folder, ".holdfast-draft-0"), "half");
  await utimes(join(folder, ".holdfast-draft-0"), 0, 0);

  const db = patientLevel(folder, { sizeBytes });
  await db.put("a", "1");
  await db.close();

  expect(await readdir(folder)).toEqual([".gitignore", "volume.hf"]);
  expect(await closing(patientLevel(join(folder, "volume.hf"))).get("a")).toBe("1");
});

test.each([
  ["many writes", 10, 100, 32],
  ["one large batch", 1, 200, 32],
])(
  "the volume of a folder grows for %s, but not for a value that no volume takes",
  async (_, batchCount, count, sizeMib) => {
    const folder = await newFolder();
    const db = closing(patientLevel(folder, { sizeBytes }));

    for (let batch = 0; batch < batchCount; batch += 1)
      await db.sublevel(`s${batch}`).batch(puts(count, "x".repeat(8000)));
    await expect(db.put("film", "x".repeat(16 * MIB + 1))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_VALUE_TOO_LONG",
    });

    expect(await db.keys({ gt: "!", lt: "#" }).all()).toHaveLength(batchCount * count);
    expect((await stat(join(folder, "volume.hf"))).size).toBe(sizeMib * MIB);
  },
);

test("a folder takes a value of 16 MiB", async () => {
  const db = closing(patientLevel<string, Buffer>(await newFolder(), { valueEncoding: "buffer" }));
  const value = Buffer.alloc(16 * MIB, "a merged document");

  await db.put("document", value);

  expect((await db.values().all()).map((found) => found.equals(value))).toEqual([true]);
});

test("getMany and hasMany are not refused as writes on a volume that is open for reading only", async () => {
  const folder = await newFolder();
  const writer = patientLevel(folder, { sizeBytes });
  await writer.put("a", "1");
  await writer.close();

  const db = closing(patientLevel(folder, { volume: { readOnly: true } }));

  expect(await db.getMany(["a", "b"])).toEqual(["1", undefined]);
  expect(await db.hasMany(["a", "b"])).toEqual([true, false]);
});

test("a refused opening leaves no file behind", async () => {
  const folder = await newFolder();

  await expect(patientLevel(join(folder, "db"), { createIfMissing: false }).open()).rejects.toMatchObject(
    refusal("does not exist"),
  );
  await expect(patientLevel(folder, { sizeBytes: MIB }).open()).rejects.toMatchObject({
    cause: { code: "ERR_HOLDFAST_VOLUME_TOO_SMALL" },
  });

  expect(await readdir(folder)).toEqual([]);
});

test("a LevelDB folder is not taken for an empty database, and is imported byte for byte, also after an interruption", async () => {
  const folder = await newFolder();
  const old = closing(new ClassicLevel(folder));
  const hex = { keyEncoding: "hex", valueEncoding: "hex" };
  await old.batch(puts(4200, "v"));
  await old.sublevel("people").put("ada", "1815");
  for (const key of ["", "00", "fffe"]) await old.put(key, key, hex);
  const db = closing(patientLevel((await newVolume()).volume));
  const stop = new AbortController();

  await expect(patientLevel(folder).open()).rejects.toMatchObject(refusal("db.import()"));
  await expect(db.import(old, { signal: stop.signal, onProgress: () => stop.abort() })).rejects.toMatchObject(
    { code: "LEVEL_ABORTED" },
  );
  expect(await db.import(old)).toEqual({ entryCount: 4204, sizeBytes: 33_621 });

  expect((await db.iterator(hex).all()).join()).toBe((await old.iterator(hex).all()).join());
  await old.put("film", "x".repeat(16 * MIB + 1));
  await expect(db.import(old)).rejects.toThrow('the key that begins with "film"');
});

test("a database shares the membership of open, unless its options differ", async () => {
  const folder = await newFolder();
  const named = closing(patientLevel(folder, { sizeBytes: 64 * MIB, volume: { name: "named" } }));
  await named.open();
  const [level, db] = [closing(new HoldfastLevel(folder)), closing(await open(folder))];
  await level.put("a", "1");
  const observer = closing(await openPatientVolume(join(folder, "volume.hf")));

  expect((await observer.status()).members).toHaveLength(3);
  await level.close();
  expect(await db.get("a")).toBe("1");
});

test("a folder that was deleted under an open database gets a new, empty one", async () => {
  const folder = join(await newFolder(), "db");
  await closing(patientLevel(folder, { sizeBytes })).put("a", "1");

  await rm(folder, { recursive: true });

  expect(await closing(patientLevel(folder, { sizeBytes })).get("a")).toBeUndefined();
});

test("a folder that cannot be made is refused with the error of the file system", async () => {
  const file = join(await newFolder(), "file");
  await writeFile(file, "");

  await expect(patientLevel(join(file, "db")).open()).rejects.toMatchObject({
    cause: { code: "ENOTDIR" },
  });
});

test("two databases of one folder keep one order, also while it grows", async () => {
  const folder = await newFolder();
  const [one, other] = [closing(patientLevel(folder)), closing(patientLevel(folder))];
  await Promise.all([one.open(), other.open()]);

  const [, , read] = await Promise.all([
    one.put("draft", "d".repeat(3 * MIB)),
    other.put("draft", "final"),
    one.get("draft"),
  ]);

  expect([read, await other.get("draft")]).toEqual(["final", "final"]);
});
