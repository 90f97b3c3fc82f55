import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Clock } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { extendFile } from "../../src/growing/extend-file.ts";
import { lockOverNetwork } from "../../src/growing/network-lock.ts";

const REFUSED = { code: "ERR_HOLDFAST_GROW_REFUSED" };

async function newFile(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "volume.hf"), "data");
  return join(folder, "volume.hf");
}

/** Each sleep on it takes a minute, and ends as soon as `meanwhile` has. */
function hastyClock(meanwhile: () => Promise<void> = async () => {}): Clock {
  let nowMs = 0;
  return {
    ...nodeClock,
    now: () => nowMs,
    at(_ms, wake) {
      nowMs += 60_000;
      void meanwhile().then(wake);
      return () => {};
    },
  };
}

test("a host that grows a shared file waits for the lock of another", async () => {
  const path = await newFile();
  const first = await lockOverNetwork(path, nodeClock);
  const clock = hastyClock(() => first.release());

  const second = await lockOverNetwork(path, clock);
  await second.release();

  expect([second.isLocked, clock.now()]).toEqual([true, 60_000]);
});

test("it never goes on without the lock, because the other's zeros may still land", async () => {
  const path = await newFile();
  const first = await lockOverNetwork(path, nodeClock);
  onTestFinished(() => first.release());

  await expect(lockOverNetwork(path, hastyClock())).rejects.toMatchObject({
    ...REFUSED,
    message: expect.stringContaining("for 120 s"),
  });
});

test("without the program flock, a shared file does not grow, and the error names the program", async () => {
  const path = await newFile();
  vi.stubEnv("PATH", "/nonexistent");
  onTestFinished(() => void vi.unstubAllEnvs());

  await expect(lockOverNetwork(path, nodeClock)).rejects.toMatchObject({
    ...REFUSED,
    message: expect.stringContaining("flock"),
  });
});

test("the zeros go behind the data through the locked descriptor, and end with it", async () => {
  const path = await newFile();
  const lock = await lockOverNetwork(path, nodeClock);

  await extendFile({ path, locked: lock.file }, 8, {});
  await lock.release();

  await expect(extendFile({ path, locked: lock.file }, 16, {})).rejects.toMatchObject(REFUSED);
  expect(await readFile(path, "latin1")).toBe("data\0\0\0\0");
});
