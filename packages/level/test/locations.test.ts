import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test, vi } from "vitest";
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

test('an existing folder ":memory:" does not lose its entries', async () => {
  await enterNewFolder();
  const old = patientLevel("./:memory:");
  await old.put("a", "1");
  await old.close();
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();

  expect(await closing(patientLevel(":memory:")).get("a")).toBe("1");
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("existing folder"), expect.anything());
});

test("a new folder takes only 16 MiB, and file: URLs name it and its volume", async () => {
  const folder = await newFolder();
  const file = join(folder, "volume.hf");

  await closing(patientLevel(pathToFileURL(folder).href)).put("a", "1");

  expect((await stat(file)).size).toBe(16 * MIB);
  expect(await closing(patientLevel(`file:${file}`)).get("a")).toBe("1");
});
