/* Where a database is, how it comes to be, and when its process ends. */
import { mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { openHere, openPatiently } from "./stage.ts";

const MIB = 1024 * 1024;

test("four processes that start at once without a folder all come up, and exit without closing", async () => {
  const folder = await newFolder();

  const workers = [1, 2, 3, 4].map(
    () => new Program(folder, `const db = await open(folder); await db.increment("starts");`),
  );

  expect(await Promise.all(workers.map((worker) => worker.exit()))).toEqual([0, 0, 0, 0]);
  expect(await (await openHere(folder)).get("starts")).toBe(4);
});

test("what a creator left when it was killed blocks nobody, and is removed", async () => {
  const folder = await newFolder();
  await mkdir(folder);
  await writeFile(join(folder, ".holdfast-draft-1-killed"), "half a volume");

  await (await openPatiently(pathToFileURL(folder))).close();

  expect((await readdir(folder)).filter((name) => name.includes("draft"))).toEqual([]);
});

test("a new database is small, and grows before a write is refused", { tags: "long" }, async () => {
  const folder = await newFolder();
  const db = await openHere<string>(folder);
  const sizeBytes = async (): Promise<number> => (await stat(join(folder, "volume.hf"))).size;
  expect(await sizeBytes()).toBeLessThanOrEqual(16 * MIB);

  for (let index = 0; index < 40; index += 1) await db.put(`${index}`, "x".repeat(MIB / 2));

  expect([await db.count(), (await sizeBytes()) > 20 * MIB]).toEqual([40, true]);
});

describe("a process stays alive", () => {
  test.each([
    ["for a watch", `for await (const { value } of db.watch()) if (value === 1) break;`],
    ["for a lock that it waits for", `await db.lock("held");`],
  ])("%s, and exits afterwards", async (_, wait) => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const lock = await db.lock("held");
    const program = new Program(
      folder,
      `const db = await open(folder); setTimeout(() => console.log("waits"), 500).unref(); ${wait} console.log("done");`,
    );
    expect(await program.line()).toBe("waits");

    const writer = setInterval(() => void db.put("a", 1), 50);
    await lock.release();

    expect(await program.line().finally(() => clearInterval(writer))).toBe("done");
    expect(await program.exit()).toBe(0);
  });
});

describe("is refused with the cause", () => {
  test("a file that is no volume, which stays as it is", async () => {
    const path = await newFolder();
    const text = "my notes\n".repeat(100_000);
    await writeFile(path, text);

    await expect(openPatiently(path)).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_A_VOLUME" });

    expect((await readFile(path, "utf8")) === text).toBe(true);
  });

  test("a folder that cannot be made", async () => {
    const path = await newFolder();
    await writeFile(path, "");

    await expect(openPatiently(join(path, "below"))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_LOCATION",
      message: expect.stringContaining("ENOTDIR"),
    });
  });

  test("a missing folder, if it is not to be made", async () => {
    await expect(openPatiently(await newFolder(), { create: false })).rejects.toThrow("does not exist");
  });
});
