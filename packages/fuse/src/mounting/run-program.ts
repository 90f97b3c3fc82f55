import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";

/** A program with its arguments. */
export type CommandLine = readonly [string, ...string[]];

/** System programs get no secrets, and speak English, since some of their messages are matched. */
export const PROGRAM_ENVIRONMENT: { readonly PATH: string; readonly LC_ALL: string } = {
  // The user's PATH may lead into the mount, which cannot answer before these programs run.
  PATH: `/usr/bin:/bin:${process.env["PATH"] ?? "/usr/local/bin"}`,
  LC_ALL: "C",
};

/** These programs take milliseconds, unless they touch a mount that hangs. */
export const PROGRAM_LIMIT_MS = 10_000;

/** The path of an installed program. */
export function findProgram(name: string): string | undefined {
  return PROGRAM_ENVIRONMENT.PATH.split(":")
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path));
}

/** Runs a program, which gets `descriptors` as 3 and up. Resolves with why it failed, or undefined. */
export function runProgram(
  [program, ...words]: CommandLine,
  descriptors: readonly number[] = [],
): Promise<string | undefined> {
  const child = spawn(program, words, {
    stdio: ["ignore", "ignore", "pipe", ...descriptors],
    env: PROGRAM_ENVIRONMENT,
    detached: true,
  });
  return new Promise((resolve) => {
    // Its end is not awaited: a process that waits for a mount may outlast SIGKILL.
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      resolve(`${program} did not end within ${PROGRAM_LIMIT_MS / 1000} s`);
    }, PROGRAM_LIMIT_MS);
    void endOf(child)
      .then(resolve)
      .finally(() => clearTimeout(timer));
  });
}

/** Resolves with why a child failed, or undefined. */
export function endOf(child: ChildProcess): Promise<string | undefined> {
  let said = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => (said += text));
  return new Promise((resolve) => {
    child.on("error", (error) => resolve(`cannot run ${child.spawnfile}: ${error.message}`));
    child.once("close", (code, signal) =>
      resolve(
        code === 0
          ? undefined
          : said.trim().replaceAll(/\s+/g, " ") || `${child.spawnfile} ended with ${signal ?? code}`,
      ),
    );
  });
}
