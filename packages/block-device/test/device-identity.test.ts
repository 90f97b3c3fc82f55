import { copyFile, link, mkdtemp, rename, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createVolumeFile, openBlockDevice, removeMemoryDevice } from "../src/index.ts";

let directory = "";

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-"));
  await createVolumeFile(join(directory, "volume"), 8192n);
});

afterAll(() => rm(directory, { recursive: true }));

async function identityOf(url: string): Promise<string> {
  const device = await openBlockDevice(url, { readOnly: true });
  await device.close();
  return device.identity;
}

test("hard and symbolic links of a file, and its next name, have its identity; a copy has another", async () => {
  const path = join(directory, "volume");
  const identity = await identityOf(path);
  await link(path, join(directory, "hard"));
  await symlink(path, join(directory, "symbolic"));
  await copyFile(path, join(directory, "copy"));

  expect(await identityOf(join(directory, "hard"))).toBe(identity);
  expect(await identityOf(join(directory, "symbolic"))).toBe(identity);
  expect(await identityOf(join(directory, "copy"))).not.toBe(identity);

  await rename(path, join(directory, "moved"));
  expect(await identityOf(join(directory, "moved"))).toBe(identity);
});

test("memory devices are told apart by their name", async () => {
  const first = await identityOf("memory:first?size=8K");

  expect(await identityOf("memory:first")).toBe(first);
  expect(await identityOf("memory:second?size=8K")).not.toBe(first);
  removeMemoryDevice("first");
  removeMemoryDevice("second");
});
