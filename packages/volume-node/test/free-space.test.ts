import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { keepFileCallsInPool } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { freeSpaceOf } from "../src/light.ts";

const MIB = 2 ** 20;
const [FUSE, NFS] = [0x65735546, 0x6969];

test.skipIf(process.platform !== "linux").for([
  ["Node.js gives frsize", { type: FUSE, bsize: MIB, frsize: 4096 }, undefined, [4096, 4096]],
  ["stat gives it", { type: FUSE, bsize: 2 * MIB }, "echo 4096", [4096, 4096]],
  ["stat fails", { type: FUSE, bsize: 4 * MIB }, "exit 1", [512, 4 * MIB]],
  ["there is no stat", { type: FUSE, bsize: 8 * MIB }, undefined, [512, 8 * MIB]],
  ["the blocks of NFS are large", { type: NFS, bsize: MIB }, undefined, [MIB, MIB]],
  ["blocks are small", { type: FUSE, bsize: 4096 }, undefined, [4096, 4096]],
] as const)("free space is not counted in the size of a transfer if %s", async ([, facts, stat, sizes]) => {
  const folder = fs.mkdtempSync(join(tmpdir(), "hf-free-"));
  if (stat !== undefined) fs.writeFileSync(join(folder, "stat"), `#!/bin/sh\n${stat}\n`, { mode: 0o755 });
  keepFileCallsInPool();
  const { statfs } = fs.promises;
  const spy = vi
    .spyOn(fs.promises, "statfs")
    .mockImplementation(async (path) =>
      Object.assign(await statfs(path), path === folder && { frsize: undefined, bavail: 100, ...facts }),
    );
  vi.stubEnv("PATH", folder);
  onTestFinished(() => {
    spy.mockRestore();
    vi.unstubAllEnvs();
    fs.rmSync(folder, { recursive: true });
  });

  expect(await freeSpaceOf(folder)).toMatchObject({ leastBytes: 100 * sizes[0], mostBytes: 100 * sizes[1] });
});
