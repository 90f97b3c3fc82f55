/* The tests start the command as people install it: bundled, and compiled to bytecode. */
import { chmod, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bundleCommand } from "@holdfast/dev";
import type { TestProject } from "vitest/node";

declare module "vitest" {
  interface ProvidedContext {
    /** Path of the command. */
    readonly command: string;
  }
}

/** Each becomes `NAME.cjs` in the folder of the command. */
const PROGRAMS = {
  remote: fileURLToPath(new URL("remote-member.mjs", import.meta.url)),
  loop: fileURLToPath(new URL("command-loop.mjs", import.meta.url)),
};

/** Bundles the command before the first test, and gives what removes the bundle after the last one. */
export default async function provideCommand(project: TestProject): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-command-"));
  // Some tests run it as another user.
  await chmod(folder, 0o755);
  // `npm run manual` brings an installation.
  const installed = process.env["INSTALLED_PACKAGES"];
  project.provide(
    "command",
    installed === undefined
      ? await bundleCommand({ target: folder, programs: PROGRAMS })
      : join(installed, ".bin/holdfast"),
  );
  return () => rm(folder, { recursive: true });
}
