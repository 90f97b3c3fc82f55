import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { closing, MIB, newFolder, patientLevel } from "./rig.ts";

async function enterNewFolder(): Promise<void> {
  const former = process.cwd();
  process.chdir(await newFolder());
  onTestFinished(() => process.chdir(former));
}

test('":memory:" makes no folder, and shares no entries', async () => {
  await enterNewFolder();
  const [first, second] = [closing(patientLevel(":memory:")), closing(patientLevel(":memory:"))];

  await first.put("a", "1");

  expect([await first.get("a"), await second.get("a")]).toEqual(["1", undefined]);
  expect(await readdir(".")).toEqual([]);
});

test('a folder ":memory:" opens by its path, and is not taken for an empty database', async () => {
  await enterNewFolder();
  const old = patientLevel("./:memory:");
  await old.put("a", "1");
  await old.close();

  await expect(patientLevel(":memory:").open()).rejects.toMatchObject({
    cause: { code: "ERR_HOLDFAST_LOCATION" },
  });
  expect(await closing(patientLevel("./:memory:")).get("a")).toBe("1");
});

test("a new folder takes only 16 MiB, and file: URLs name it and its volume", async () => {
  const folder = await newFolder();
  const file = join(folder, "volume.hf");

  await closing(patientLevel(pathToFileURL(folder).href)).put("a", "1");

  expect((await stat(file)).size).toBe(16 * MIB);
  expect(await closing(patientLevel(`file:${file}`)).get("a")).toBe("1");
});
