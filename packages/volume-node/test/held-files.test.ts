import { closeSync, openSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeProcesses } from "@holdfast/platform-node";
import { expect, onTestFinished, test } from "vitest";
import { holdsFile } from "../src/files/held-files.ts";

/** It reads /proc. */
const testOnLinux = process.platform === "linux" ? test : test.skip;

testOnLinux("a descriptor that has passed to another file does not count for the former one", async () => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-held-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [first, second] = [join(folder, "first"), join(folder, "second")];
  const held = (): Promise<boolean[]> =>
    Promise.all([first, second].map((path) => holdsFile(nodeProcesses.own, path)));
  const descriptor = openSync(first, "w");
  expect(await held()).toEqual([true, false]);

  closeSync(descriptor);
  const next = openSync(second, "w");
  onTestFinished(() => closeSync(next));

  expect(await held()).toEqual([false, true]);
});
