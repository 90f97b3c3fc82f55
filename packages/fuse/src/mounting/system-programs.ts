import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { defer, messageOf } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { runProgram } from "@holdfast/host/internal";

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
export async function tryProgram(
  line: CommandLine,
  descriptors: readonly number[] = [],
): Promise<string | undefined> {
  const [program] = line;
  const limit = new AbortController();
  const late = (): void =>
    limit.abort(new Error(`${program} did not end within ${PROGRAM_LIMIT_MS / 1000} s`));
  const timer = setTimeout(late, PROGRAM_LIMIT_MS);
  using _ = defer(() => clearTimeout(timer));
  try {
    const { code, killedBy, errors } = await runProgram(line, {
      signal: limit.signal,
      cannotStart,
      env: PROGRAM_ENVIRONMENT,
      descriptors,
      keepsOutput: false,
    });
    return code === 0 ? undefined : oneLine(errors) || `${program} ended with ${killedBy ?? code}`;
  } catch (error) {
    return messageOf(error);
  }
}

/** Resolves with why a child without a time limit failed, or undefined. */
export function endOf(child: ChildProcess): Promise<string | undefined> {
  let said = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => (said += text));
  return new Promise((resolve) => {
    child.on("error", (error) => resolve(cannotStart(child.spawnfile, error).message));
    child.once("close", (code, signal) =>
      resolve(code === 0 ? undefined : oneLine(said) || `${child.spawnfile} ended with ${signal ?? code}`),
    );
  });
}

function cannotStart(program: string, cause: Error): Error {
  return new Error(`cannot run ${program}: ${cause.message}`, { cause });
}

function oneLine(text: string): string {
  return text.trim().replaceAll(/\s+/g, " ");
}
