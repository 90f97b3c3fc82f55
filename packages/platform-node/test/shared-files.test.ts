import { mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createNodeTransport, NodeMemberSockets } from "../src/index.ts";
import { NodeSharedFiles } from "../src/shared-files.ts";

let folder = "";

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-"));
});

afterEach(() => rm(folder, { recursive: true }));

function filesOf(bootId: string): NodeSharedFiles {
  return new NodeSharedFiles({ folder, prefix: ".test-", bootId }, SILENT_LOGGER);
}

async function socketsOf(provesEnds: boolean): Promise<NodeMemberSockets | undefined> {
  const file = { path: join(folder, "volume.hf"), identity: "file:1:2:3", isOnLocalDisk: true, provesEnds };
  await writeFile(file.path, "");
  return await NodeMemberSockets.beside(file, createNodeTransport(), SILENT_LOGGER);
}

test("a reader finds each write at once, also when the name is gone, and nothing after the discard", async () => {
  const file = filesOf("boot").create(4096);
  const reader = filesOf("boot").open(file.name);
  const into = new Uint8Array(3);

  file.hide();
  file.write(4093, Uint8Array.of(1, 2, 3));

  expect([reader?.read(4093, into, 3), ...into]).toEqual([true, 1, 2, 3]);
  expect([await readdir(folder), filesOf("boot").open(file.name)]).toEqual([[], undefined]);
  file.discard();
  expect(reader?.read(0, into, 3)).toBe(false);
  reader?.close();
});

test("only the writer's user may read the file, and another kernel does not find it", async () => {
  const file = filesOf("boot").create(4096);
  const [name = ""] = await readdir(folder);

  expect((await stat(join(folder, name))).mode & 0o077).toBe(0);
  expect(filesOf("other boot").open(file.name)).toBeUndefined();
  expect(filesOf("boot").open(`../${file.name}`)).toBeUndefined();
  file.discard();
});

test("a file system that several kernels may mount has no shared files", async () => {
  expect(await socketsOf(false)).toMatchObject({ sharedFiles: undefined });
});

test("the next server removes a file whose writer had no time to hide it", async () => {
  const sockets = await socketsOf(true);
  const file = sockets?.sharedFiles?.create(4096);
  expect(await readdir(folder)).toHaveLength(2);

  await sockets?.tidy(() => true);

  expect(await readdir(folder)).toEqual(["volume.hf"]);
  file?.discard();
});
