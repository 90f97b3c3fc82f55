/* The tests start the command and the examples as people install them: bundled, and with bytecode. */
import { execFileSync } from "node:child_process";
import { chmod, copyFile, mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installLibraries, writePackageCode } from "@holdfast/dev";
import type { TestProject } from "vitest/node";
import { runFirstProgram } from "./first-program.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** Each becomes `NAME.cjs` in the folder of the command. */
const PROGRAMS = {
  remote: join(ROOT, "apps/node/test/remote-member.mjs"),
  loop: join(ROOT, "apps/node/test/command-loop.mjs"),
};

/** Installs the package before the first test, and gives what removes it after the last one. */
export default async function providePackage(project: TestProject): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-package-"));
  // Some tests run it as another user.
  await chmod(folder, 0o755);
  // `npm run manual` brings an installation.
  const installed = process.env["INSTALLED_PACKAGES"];
  const packages = installed ?? join(folder, "node_modules");
  project.provide("packages", packages);
  project.provide(
    "command",
    installed === undefined ? await install(folder) : join(installed, ".bin/holdfast"),
  );
  return () => rm(folder, { recursive: true });
}

/** Gives the path of the command. */
async function install(folder: string): Promise<string> {
  const target = join(folder, "node_modules/holdfast");
  await mkdir(target, { recursive: true });
  await copyFile(join(ROOT, "package.json"), join(target, "package.json"));
  installLibraries(join(folder, "libraries"));
  // A link keeps copies of the package small. On Windows any other link needs a privilege.
  await symlink(join(folder, "libraries/node_modules"), join(target, "node_modules"), "junction");
  const command = await writePackageCode(join(target, "dist"), PROGRAMS);
  // The first run saves the bytecode.
  execFileSync(process.execPath, [command, "--version"], { env: { ...process.env, NODE_OPTIONS: "" } });
  runFirstProgram(target, join(folder, "first"));
  return command;
}
