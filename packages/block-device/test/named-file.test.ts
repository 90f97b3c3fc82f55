import fs from "node:fs";
import { link, mkdtemp, open, rename, rm, symlink, truncate, unlink } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Logger, SILENT_LOGGER } from "@holdfast/environment";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { deviceNumberOf } from "../src/device-identity.ts";
import { createVolumeFile, openBlockDevice, type OpenedBlockDevice } from "../src/index.ts";
import { NamedFile } from "../src/named-file.ts";

const REPLACED = { code: "ERR_HOLDFAST_DEVICE_REPLACED" };
let directory = "";
let count = 0;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-"));
});

afterAll(() => rm(directory, { recursive: true }));

async function opened(log: Logger = SILENT_LOGGER): Promise<readonly [string, OpenedBlockDevice]> {
  count += 1;
  const path = join(directory, `volume-${count}`);
  await createVolumeFile(path, 8192n);
  return [path, await openBlockDevice(path, { log })];
}

test("a file that keeps its name is in its place, also under another one beside it", async () => {
  const [path, device] = await opened();
  await device.checkName?.();
  await link(path, `${path}-hard`);

  await expect(device.checkName?.()).resolves.toBeUndefined();
  await device.close();
});

test.each([
  ["0", () => 0n],
  ["64 bits", (dev: bigint) => dev | (0x5eedn << 32n)],
])("writes are not refused where stat gives a device number of %s, as on Windows 11", async (_, changed) => {
  const { statSync } = fs;
  const factsAt = (path: fs.PathLike): fs.BigIntStats => {
    const facts = statSync(path, { bigint: true });
    return String(path).startsWith(directory) ? Object.assign(facts, { dev: changed(facts.dev) }) : facts;
  };
  const [path, device] = await opened();
  const [newer, other] = await opened();
  const spies = [
    vi.spyOn(fs, "statSync").mockImplementation(factsAt),
    vi.spyOn(fs.promises, "stat").mockImplementation(async (given) => factsAt(given)),
  ];
  syncBuiltinESMExports();
  onTestFinished(async () => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
    await Promise.all([device.close(), other.close()]);
  });

  await expect(device.checkName?.()).resolves.toBeUndefined();
  expect(await deviceNumberOf(directory)).toBe(statSync(directory, { bigint: true }).dev);
  await rename(newer, path);
  await expect(device.checkName?.()).rejects.toMatchObject(REPLACED);
});

test("a file that another one was moved over is replaced, and so is one that was deleted", async () => {
  const [path, device] = await opened();
  const [other, deleted] = await opened();
  await unlink(other);
  await expect(deleted.checkName?.()).rejects.toMatchObject(REPLACED);

  const [newer, third] = await opened();
  await rename(newer, path);

  await expect(device.checkName?.()).rejects.toMatchObject(REPLACED);
  await Promise.all([device, deleted, third].map((each) => each.close()));
});

test("right after a look that found a file in its place, the next one finds that it is gone", async () => {
  const [path, replaced] = await opened();
  const [gone, deleted] = await opened();
  const [newer, other] = await opened();
  await Promise.all([replaced.checkName?.(), deleted.checkName?.()]);
  await rename(newer, path);
  await unlink(gone);

  await expect(replaced.checkName?.()).rejects.toMatchObject(REPLACED);
  await expect(deleted.checkName?.()).rejects.toMatchObject(REPLACED);
  await Promise.all([replaced, deleted, other].map((each) => each.close()));
});

test("a symbolic link that leads to another file now replaces the one that was opened", async () => {
  const [path, first] = await opened();
  const [newer, second] = await opened();
  const name = join(directory, "current");
  await symlink(path, name);
  const device = await openBlockDevice(name);
  await device.checkName?.();
  await symlink(newer, `${name}-next`);
  await rename(`${name}-next`, name);

  await expect(device.checkName?.()).rejects.toMatchObject(REPLACED);
  await Promise.all([device, first, second].map((each) => each.close()));
});

test("a file that was cut off is noticed, under whatever name, though a write behind its end made it longer again", async () => {
  const [path, device] = await opened();
  const [moved, renamed] = await opened();
  await truncate(path, 0);
  await device.write(0n, new Uint8Array(4096), { isDurable: true });
  await rename(moved, `${moved}-moved`);
  await truncate(`${moved}-moved`, 4096);

  await expect(device.checkName?.()).rejects.toMatchObject({
    ...REPLACED,
    message: expect.stringContaining("cut off while it was open: it has 4096 bytes, and had 8192"),
  });
  await expect(renamed.checkName?.()).rejects.toMatchObject(REPLACED);
  await Promise.all([device, renamed].map((each) => each.close()));
});

test("a file that was renamed goes on, with one warning that names its new path", async () => {
  const warnings: object[] = [];
  const [path, device] = await opened({ ...SILENT_LOGGER, warn: (facts) => void warnings.push(facts) });
  await rename(path, `${path}-moved`);

  await device.checkName?.();
  await device.checkName?.();

  expect(warnings).toEqual([{ event: "device.renamed", device: path, path: `${path}-moved` }]);
  const [newer, other] = await opened();
  await rename(newer, path);
  await expect(device.checkName?.()).rejects.toMatchObject(REPLACED);
  await Promise.all([device, other].map((each) => each.close()));
});

// `npm run soak -- nfs-files` tries the caches of a real client.
test("a file that a host of NFS has deleted while it was open there does not pass for renamed", async () => {
  const path = join(directory, "shared");
  const file = await open(path, "w");
  const options = { url: path, path, descriptor: file.fd, log: SILENT_LOGGER };
  const name = await NamedFile.of({ ...options, isLocal: false, isOnNfs: true });
  await name.check();

  await rename(path, join(directory, ".nfs0000000000ea200600000001"));

  await expect(name.check()).rejects.toMatchObject(REPLACED);
  await file.close();
});
