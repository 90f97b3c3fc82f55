/* These tests start hundreds of members and commands. Each would spend a second on loading its modules one by one. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "rolldown";
import type { TestProject } from "vitest/node";
import { MEMBER_PROGRAM } from "../src/crew.ts";
import { ownUrls } from "../src/filling/bundle-actor.ts";
import { installPackage } from "../src/install-package.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** Path of the bundled command. */
    readonly command: string;
  }
}

/** Bundles both before the first test, and returns the function that removes them after the last one. */
export default async function bundlePrograms(project: TestProject): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-programs-"));
  project.provide("command", await installPackage(folder));
  const file = join(folder, "member-process.js");
  await build({
    input: MEMBER_PROGRAM,
    platform: "node",
    external: /^@aws-sdk\//,
    plugins: [ownUrls],
    output: { file, comments: false, codeSplitting: false },
  });
  process.env["HOLDFAST_MEMBER_PROGRAM"] = file;
  return () => rm(folder, { recursive: true });
}
