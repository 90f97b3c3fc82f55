import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { all, openHere } from "@holdfast/database/test/stage";
import { SILENT_LOGGER } from "@holdfast/environment";
import { keepDefaultTimes, newFolder, unpackFixture } from "@holdfast/workplace";
import { expect } from "vitest";
import { checkVolume, type Database } from "../../src/index.ts";

/** Opens a folder that a release wrote, after `prepare` has seen its file. The volume must be sound after the work. */
export async function withFixture(
  name: string,
  work: (db: Database) => Promise<void>,
  prepare?: (path: string) => Promise<void>,
): Promise<void> {
  // The opening waits until the times of the killed process have expired.
  keepDefaultTimes();
  const folder = await newFolder();
  const packed = new URL(`../fixtures/${name}.hf.br`, import.meta.url);
  await mkdir(folder, { mode: 0o700 });
  await unpackFixture(packed, join(folder, "volume.hf"));
  await prepare?.(join(folder, "volume.hf"));
  // Nobody confirms the end of the killed process, which ran on another host. That would be a warning.
  const db = await openHere(folder, { create: false, volume: { log: SILENT_LOGGER } });
  expect(await all(db.scan())).toEqual([{ key: "user/ada", value: { born: 1815 } }]);
  await work(db);
  await db.close();
  expect(await checkVolume(join(folder, "volume.hf"))).toMatchObject({ isSound: true, isComplete: true });
}
