import fs from "node:fs";
import { tmpdir } from "node:os";
import { keepFileCallsInPool } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { freeSpaceOf } from "../src/index.ts";

const MIB = 2 ** 20;

test("free space is not counted in the size of a transfer", async () => {
  keepFileCallsInPool();
  const [folder, { statfs }] = [tmpdir(), fs.promises];
  const spy = vi
    .spyOn(fs.promises, "statfs")
    .mockImplementation(async (path) =>
      Object.assign(await statfs(path), path === folder && { bavail: 100, bsize: MIB, frsize: 4096 }),
    );
  onTestFinished(() => spy.mockRestore());

  expect(await freeSpaceOf(folder)).toMatchObject({ freeBytes: 100 * 4096 });
});
