/* Which volumes bypass the page cache, as the kernel lists the descriptors of this process. */
import { constants, existsSync, readdirSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { SILENT_LOGGER } from "@holdfast/environment";
import { checkVolume, makeVolume } from "@holdfast/volume-node";
import { keepDefaultTimes, newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { openHere } from "./stage.ts";

/** True if a descriptor of this process can write to the file through the cache. */
function writesCached(file: string): boolean {
  const real = realpathSync(file);
  return readdirSync("/proc/self/fd").some((number) => {
    try {
      if (readlinkSync(`/proc/self/fd/${number}`) !== real) return false;
      const [, octal = ""] = /flags:\s*(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${number}`, "utf8")) ?? [];
      return (Number.parseInt(octal, 8) & (constants.O_RDWR | constants.O_DIRECT)) === constants.O_RDWR;
    } catch (error) {
      // It was closed since the listing.
      if ((error as { code?: string }).code === "ENOENT") return false;
      throw error;
    }
  });
}

describe.runIf(existsSync("/proc/self/fdinfo"))("on Linux", () => {
  test("a folder uses the page cache, and a file of mkfs does not", async () => {
    const folder = await newFolder();
    const files = [join(folder, "volume.hf"), join(folder, "other.hf")] as const;
    await openHere(folder);
    await makeVolume(files[1], { sizeBytes: 16 * 1024 * 1024 });
    await openHere(files[1]);

    expect(files.map(writesCached)).toEqual([true, false]);
  });

  test("a folder of format 4 uses the page cache only once its upgrade has shut earlier releases out", async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    const file = join(folder, "volume.hf");
    const packed = readFileSync(
      new URL("../../../apps/node/test/fixtures/0.3.0-dev+6fe6724d/folder.hf.br", import.meta.url),
    );
    await mkdir(folder, { mode: 0o700 });
    await writeFile(file, brotliDecompressSync(packed), { mode: 0o600 });
    const atUpgrade: boolean[] = [];
    const warn = (facts: object): void => {
      if (Reflect.get(facts, "event") === "volume.upgraded") atUpgrade.push(writesCached(file));
    };

    const db = await openHere(folder, { volume: { log: { ...SILENT_LOGGER, warn } } });
    await db.put("user/grace", 1906);

    expect([...atUpgrade, writesCached(file)]).toEqual([false, true]);
    expect(await db.getMany(["user/ada", "user/grace"])).toEqual([{ born: 1815 }, 1906]);
    await db.close();
    expect(await checkVolume(file)).toMatchObject({ isSound: true, isComplete: true });
  });
});
