/*
 * Installs Holdfast in every way that the README names, each time on a new machine, and does there what users do first.
 *
 *     npm run installs
 *     npm run installs -- registry      only the ways with one of these words in their names; a whole name chooses one way
 *     npm run installs -- --list        prints the names
 *
 * Git URLs are tried with the files as they are here, committed or not. Ends with `N passed, N failed`; status 1 if any failed.
 */
import { ok } from "node:assert";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { commitSources, type Sources } from "./committed-sources.ts";
import { TRIALS, tryFramework } from "./frameworks/trials.ts";
import { typeInstallLine } from "./install-lines.ts";
import { checkInstalledPages } from "./installed-pages.ts";
import { CommandError, NewMachine } from "./new-machine.ts";
import { tryRelease } from "./release/try-release.ts";
import { tryReadmes } from "./try-readmes.ts";
import { useHoldfast } from "./use-holdfast.ts";
import { useKeyv6 } from "./use-keyv-6.ts";
import { useLevel } from "./use-level.ts";
import { readManifest, ROOT, tarballOf, workspacePackages } from "./workspace.ts";

/** More do not help on two cores. */
const AT_A_TIME = 2;

const scratch = mkdtempSync(join(tmpdir(), "holdfast-installs-"));
const pnpm = [join(scratch, "bin")];
mkdirSync(join(scratch, "bin"));
symlinkSync(join(ROOT, "node_modules/pnpm/bin/pnpm.cjs"), join(scratch, "bin/pnpm"));

const root = readManifest(".");
let committed: Sources | undefined;
const sources = (): Sources => (committed ??= commitSources(join(scratch, "sources")));

/** What is tried; the slowest first. */
const ATTEMPTS: { readonly name: string; readonly tools?: readonly string[]; readonly attempt: Attempt }[] = [
  { name: "npm, from a registry after a release", attempt: tryRelease },
  {
    name: "pnpm, from a git URL",
    tools: pnpm,
    attempt: async (machine) => {
      await typeInstallLine(machine, "pnpm add --allow-build", sources());
      await useHoldfast(machine, "pnpm");
    },
  },
  {
    name: "npm, from a git URL",
    attempt: async (machine) => {
      await typeInstallLine(machine, "npm install", sources());
      await useHoldfast(machine, "npm");
    },
  },
  {
    name: "npm, from a git URL whose sources do not compile",
    attempt: async (machine) => {
      const broken = commitSources(join(scratch, "broken"), (folder) =>
        appendFileSync(join(folder, "packages/wire-format/src/index.ts"), "export x y;\n"),
      );
      const error: unknown = await typeInstallLine(machine, "npm install", broken).catch(
        (reason: unknown) => reason,
      );
      if (!(error instanceof CommandError) || !error.message.includes("holdfast could not be built"))
        throw new Error(`the failure was not told: ${String(error)}`);
    },
  },
  {
    name: "npm, single packages from their tarballs",
    attempt: async (machine) => {
      const packages = [...workspacePackages().values()]
        .map(readManifest)
        .filter((one) => one.private !== true);
      const types = `@types/node@${root.devDependencies?.["@types/node"] ?? ""}`;
      await machine.run("npm", "install", types, ...[root, ...packages].map(tarballOf));
      for (const { name } of packages) checkInstalledPages(join(machine.project, "node_modules", name));
      await useLevel(machine, "@holdfast/level");
      await tryReadmes(machine);
    },
  },
  {
    name: "npm, into a build of Nitro",
    attempt: async (machine) => {
      const trial = TRIALS.get("nitro");
      ok(trial, "there is no trial of Nitro");
      await tryFramework(machine, trial);
    },
  },
  {
    name: "npm, from the tarball",
    attempt: async (machine) => {
      await machine.run("npm", "install", tarballOf(root));
      await useHoldfast(machine, "npm");
    },
  },
  {
    name: "npm, beside Keyv 6",
    attempt: async (machine) => {
      await machine.run("npm", "install", tarballOf(root));
      await useKeyv6(machine);
    },
  },
  {
    name: "pnpm, from the tarball",
    tools: pnpm,
    attempt: async (machine) => {
      await machine.run("pnpm", "add", tarballOf(root));
      await useHoldfast(machine, "pnpm");
    },
  },
];

type Attempt = (machine: NewMachine) => Promise<void>;

const words = process.argv.slice(2);
const names = ATTEMPTS.map(({ name }) => name);
const attempts = ATTEMPTS.filter(
  ({ name }) =>
    words.length === 0 || words.some((word) => (names.includes(word) ? name === word : name.includes(word))),
);
const count = { passed: 0, failed: 0 };
if (words.includes("--list")) {
  console.log(names.join("\n"));
} else {
  await Promise.all(Array.from({ length: AT_A_TIME }, runQueue));
  console.log(`${count.passed} passed, ${count.failed} failed`);
  process.exitCode = count.failed === 0 && count.passed > 0 ? 0 : 1;
}
rmSync(scratch, { recursive: true });

async function runQueue(): Promise<void> {
  for (let next = attempts.shift(); next !== undefined; next = attempts.shift()) {
    const started = performance.now();
    const machine = new NewMachine(next.tools);
    const failure = await next.attempt(machine).then(
      () => undefined,
      (error: unknown) =>
        error instanceof Error ? error.message : "something else than an error was thrown",
    );
    machine.remove();
    const seconds = Math.round((performance.now() - started) / 1000);
    count[failure === undefined ? "passed" : "failed"] += 1;
    if (failure === undefined) console.log(`passed in ${seconds} s: ${next.name}`);
    else console.error(`FAILED after ${seconds} s: ${next.name}\n${failure}`);
  }
}
