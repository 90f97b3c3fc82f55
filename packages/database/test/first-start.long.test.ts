/* Processes that call `makeVolume` together. */
import { readFile, stat, writeFile } from "node:fs/promises";
import { makeVolume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

const MIB = 1024 * 1024;

/** A process that has stopped itself in the middle of formatting. */
async function stoppedMaker(path: string, sizeBytes: number): Promise<Program> {
  const maker = new Program(
    path,
    `const { makeVolume } = await import(${JSON.stringify(HOLDFAST)});
    const { readSync, writeSync } = await import("node:fs");
    let callsCount = 0;
    const onProgress = () => {
      if (++callsCount !== 2) return;
      writeSync(1, "formats\\n");
      readSync(0, Buffer.alloc(1));
    };
    await makeVolume(folder, { sizeBytes: ${sizeBytes}, label: "first", onProgress });`,
  );
  expect(await maker.line()).toBe("formats");
  return maker;
}

test("the second maker is told that the volume exists only when it can be opened", async () => {
  const path = await newFolder();
  const first = await stoppedMaker(path, 16 * MIB);

  await expect(
    makeVolume(path, { sizeBytes: 16 * MIB, signal: AbortSignal.timeout(300) }),
  ).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
  const second = makeVolume(path, { sizeBytes: 16 * MIB });
  first.child.stdin?.end("\n");

  await expect(second).rejects.toMatchObject({ code: "ERR_HOLDFAST_VOLUME_EXISTS" });
  await (await openPatientVolume(path)).close();
});

test("a maker that waits takes the place of one that is killed, also with a smaller size", async () => {
  const path = await newFolder();
  const first = await stoppedMaker(path, 32 * MIB);
  const second = makeVolume(path, { sizeBytes: 16 * MIB, label: "second" });

  first.child.kill("SIGKILL");

  expect([(await second).label, (await stat(path)).size]).toEqual(["second", 16 * MIB]);
  await (await openPatientVolume(path)).close();
});

test("a volume whose maker was killed at its last step is kept", async () => {
  const [path, whole] = [await newFolder(), await newFolder()];
  const maker = await stoppedMaker(path, 16 * MIB);
  maker.child.kill("SIGKILL");
  await maker.exit();
  const { fsid } = await makeVolume(whole, { sizeBytes: 16 * MIB });
  await writeFile(whole, (await readFile(path)).subarray(0, 4096), { flag: "r+" });

  await expect(makeVolume(whole, { sizeBytes: 16 * MIB })).rejects.toThrow("holds the Holdfast volume");

  await (await openPatientVolume(whole, { fsid })).close();
});
