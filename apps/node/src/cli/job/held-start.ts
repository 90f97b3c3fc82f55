/*
 * Holds a command back until its watchdog knows it. Without `/proc` the watchdog has only the process id, and Node.js tells that id when
 * the command already runs. So a shell waits for a line, and then becomes the command. If this process dies first, the command never starts.
 */
import { existsSync, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { PRESENCE_DESCRIPTOR } from "./job-marks.ts";

/** Other shells cannot read high descriptors, and drop variables with names such as `a.b`. */
const SHELL = "/bin/bash";

const SCRIPT = `read -r -u ${PRESENCE_DESCRIPTOR} _ && exec -- "$@"`;

/** Words that run the command after a line on its socket. Undefined without the shell, or if `spawn` is to say why it cannot run. */
export function heldWords(words: readonly string[], env: NodeJS.ProcessEnv): readonly string[] | undefined {
  const [program = ""] = words;
  const folders = program.includes("/") ? [""] : (env["PATH"]?.split(delimiter) ?? []);
  if (!isProgram(SHELL) || !folders.some((folder) => isProgram(resolve(folder, program)))) return undefined;
  // With these options the shell takes no files, functions or options from its environment.
  return [SHELL, "--norc", "-p", "-c", SCRIPT, "holdfast", ...words];
}

function isProgram(path: string): boolean {
  const stats = existsSync(path) ? statSync(path) : undefined;
  return stats?.isFile() === true && (stats.mode & 0o111) !== 0;
}
