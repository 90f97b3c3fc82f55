/* Foresees whether the system will start a program. */
import { accessSync, closeSync, constants, openSync, readSync, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { codeOf } from "@holdfast/environment/internal";

/** Kernels read no more of a line that names an interpreter. */
const FIRST_LINE_BYTES = 512;

/** True if the program is found, and it and its interpreter may be executed. */
export function isRunnable(program: string, env: NodeJS.ProcessEnv): boolean {
  const path = findProgram(program, env);
  return path !== undefined && badInterpreterOf(path) === undefined;
}

/** Explains `ENOENT` from the start of a program. The system also reports a missing interpreter or loader that way. */
export function explainMissing(program: string, env: NodeJS.ProcessEnv): string {
  const path = findProgram(program, env);
  if (path === undefined) return "there is no such program";
  const interpreter = badInterpreterOf(path);
  if (interpreter === undefined) return "its loader is missing: it may have been built for another system";
  const hint = interpreter.endsWith("\r") ? ": the script has the line ends of Windows" : "";
  return `its interpreter ${JSON.stringify(interpreter)} does not exist${hint}`;
}

function findProgram(program: string, { PATH = "/usr/bin:/bin" }: NodeJS.ProcessEnv): string | undefined {
  const folders = program.includes("/") ? [""] : PATH.split(delimiter);
  return folders.map((folder) => resolve(folder, program)).find(isExecutable);
}

function badInterpreterOf(path: string): string | undefined {
  const interpreter = permits(path, constants.R_OK) ? interpreterOf(path) : undefined;
  return interpreter === undefined || isExecutable(interpreter) ? undefined : interpreter;
}

function isExecutable(path: string): boolean {
  return permits(path, constants.X_OK) && statSync(path).isFile();
}

function permits(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return false;
  }
}

function interpreterOf(path: string): string | undefined {
  const [file, bytes] = [openSync(path, "r"), Buffer.alloc(FIRST_LINE_BYTES)];
  try {
    return /^#![ \t]*([^ \t\n]+)/.exec(bytes.toString("utf8", 0, readSync(file, bytes)))?.[1];
  } finally {
    closeSync(file);
  }
}
