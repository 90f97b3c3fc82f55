/* A real process that rests is still found by those that must not disturb it. */
import { copyFile, link, mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { makeVolume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { keepDefaultTimes, newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "./stage.ts";

/** Polls that find the file unchanged, in a row. An awake voter writes between any two of them. */
const QUIET_POLLS = 5;

async function untilQuiet(file: string): Promise<void> {
  const last = { mtimeMs: 0, count: 0 };
  const quietCount = async (): Promise<number> => {
    const { mtimeMs } = await stat(file);
    return Object.assign(last, { mtimeMs, count: mtimeMs === last.mtimeMs ? last.count + 1 : 0 }).count;
  };
  await expect.poll(quietCount, { interval: 200 }).toBeGreaterThanOrEqual(QUIET_POLLS);
}

test("an idle database is not written, and is neither formatted nor read as if it were closed", async () => {
  keepDefaultTimes();
  const folder = await newFolder();
  const file = join(folder, "volume.hf");
  const db = await openHere(folder);
  await db.put("ada", 1815);

  await untilQuiet(file);
  await expect(makeVolume(file, { force: true })).rejects.toThrow(/is open: stop the processes/);
  await untilQuiet(file);
  await expect(openPatientVolume(file, { readOnly: true })).rejects.toMatchObject({ name: "NoRestError" });

  expect(await db.get("ada")).toBe(1815);
});

test("an idle database is seen to be open through a hard link in another folder, and its copy is not", async () => {
  keepDefaultTimes();
  const [folder, other] = [await newFolder(), await newFolder()];
  const [file, linked, copy] = [join(folder, "volume.hf"), join(other, "linked.hf"), join(other, "copy.hf")];
  const db = await openHere(folder);
  await db.put("ada", 1815);
  await mkdir(other);
  await link(file, linked);

  await untilQuiet(file);
  await copyFile(file, copy);
  await makeVolume(copy, { force: true });
  await expect(makeVolume(linked, { force: true })).rejects.toThrow(/is open: stop the processes/);
  await untilQuiet(file);
  await expect(openPatientVolume(linked, { readOnly: true })).rejects.toMatchObject({ name: "NoRestError" });

  expect(await db.get("ada")).toBe(1815);
});
