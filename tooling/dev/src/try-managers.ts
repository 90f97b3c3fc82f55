/*
 * Types the manual's lines for installing into each package manager, on a new machine, and uses what they have installed.
 *
 *     npm run soak -- managers [NAME…]
 *
 * Ends with `N passed, N failed`; status 1 if any failed.
 */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { commitSources } from "./committed-sources.ts";
import { typeInstallLine } from "./install-lines.ts";
import { NewMachine } from "./new-machine.ts";
import { firstProgram, runHoldfast } from "./use-holdfast.ts";
import { readManifest } from "./workspace.ts";

interface Manager {
  /** The package that has it. A range finds the release that newcomers get today. */
  readonly spec: string;
  readonly command: string;
  readonly attempt: (machine: NewMachine) => Promise<void>;
}

const MANAGERS: Readonly<Record<string, Manager>> = {
  npm10: { spec: "npm@10", command: "npm", attempt: installFromGit },
  npm11: { spec: "npm@11", command: "npm", attempt: installFromGit },
  npm: { spec: "npm@latest", command: "npm", attempt: installFromGit },
  pnpm: { spec: "pnpm@latest", command: "pnpm", attempt: addsTarball("pnpm", ["init"]) },
  yarn1: { spec: "yarn@1", command: "yarn", attempt: addsTarball("yarn", ["init", "--yes"]) },
  yarn: { spec: "@yarnpkg/cli-dist@latest", command: "yarn", attempt: addForPlugAndPlay },
  bun: { spec: "bun@latest", command: "bun", attempt: addsTarball("bun") },
};

const { version } = readManifest(".");
const scratch = mkdtempSync(join(tmpdir(), "holdfast-managers-"));
const sources = commitSources(join(scratch, "sources"));
const tarballName = `holdfast-${version}.tgz`;
let isPacked = false;

const count = { passed: 0, failed: 0 };
for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(MANAGERS)) {
  const shop = new NewMachine();
  const machine = new NewMachine([join(shop.project, "node_modules/.bin")]);
  try {
    const manager = MANAGERS[name];
    if (manager === undefined) throw new Error(`the managers are ${Object.keys(MANAGERS).join(", ")}`);
    // Bun and pnpm put their programs in place by a script.
    const allowScripts = { bun: true, pnpm: true };
    shop.write("package.json", JSON.stringify({ private: true, allowScripts }));
    await shop.run("npm", "install", manager.spec);
    const release = (await machine.run(manager.command, "--version")).trim();
    await manager.attempt(machine);
    console.log(`passed: ${manager.command} ${release}`);
    count.passed += 1;
  } catch (error) {
    console.error(`FAILED: ${name}\n${error instanceof Error ? error.message : String(error)}`);
    count.failed += 1;
  } finally {
    machine.remove();
    shop.remove();
  }
}
rmSync(scratch, { recursive: true });
console.log(`${count.passed} passed, ${count.failed} failed`);
process.exitCode = count.failed === 0 ? 0 : 1;

async function installFromGit(machine: NewMachine): Promise<void> {
  machine.write("package.json", '{ "private": true }');
  await typeInstallLine(machine, "npm install", sources);
  await runHoldfast(machine, version);
}

/** `init` makes the project as the manager's users have it. */
function addsTarball(command: string, init?: readonly string[]): Manager["attempt"] {
  return async (machine) => {
    if (init === undefined) machine.write("package.json", '{ "private": true }');
    else await machine.run(command, ...init);
    await pack(machine);
    await typeInstallLine(machine, `${command} add ./holdfast-*.tgz`, sources);
    // The checks call npx, which refuses a project that names another manager.
    machine.write("package.json", '{ "private": true }');
    await runHoldfast(machine, version);
  };
}

/** Such a project has no `node_modules`: Yarn starts its programs, and they load the package from an archive. */
async function addForPlugAndPlay(machine: NewMachine): Promise<void> {
  machine.write("package.json", '{ "private": true }');
  await pack(machine);
  await typeInstallLine(machine, "yarn add ./holdfast-*.tgz", sources);
  machine.write("first.mjs", firstProgram());
  await machine.run("yarn", "node", "first.mjs");
  const visits = await machine.run("yarn", "holdfast", "get", "./data", "visits");
  if (visits.trim() !== "1") throw new Error(`the first program has counted ${visits} visits`);
}

/** The build is slow, so only the first machine makes it. */
async function pack(machine: NewMachine): Promise<void> {
  const [own, kept] = [join(machine.project, tarballName), join(scratch, tarballName)];
  if (isPacked) return cpSync(kept, own);
  await typeInstallLine(machine, "npm pack", sources);
  cpSync(own, kept);
  isPacked = true;
}
