/* Runs a program without a shell, with bounded output, and not longer than its signal allows. */
import { spawn } from "node:child_process";
import { onAbort } from "@holdfast/environment/stable";
import { killGroup } from "./kill-group.ts";

/** The largest output that is read is the OSD map of a Ceph cluster. */
const OUTPUT_BYTES_MAX = 64 << 20;

/** What is kept of the error output: its end, where programs give their reason. */
const ERRORS_LENGTH_MAX = 2048;

/** How to run a program. */
export interface ProgramOptions {
  readonly signal: AbortSignal;
  /** Makes the error for a program that cannot be started. */
  readonly cannotStart: (program: string, cause: Error) => Error;
  /** Default: the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** The program gets them as 3 and up. */
  readonly descriptors?: readonly number[];
  /** Its standard input. Secrets go here: every user of the host can read arguments. */
  readonly input?: string;
  /** The program is ended when it has printed so many bytes, which counts as exit code 0. */
  readonly enoughBytes?: number;
  /** False: the output is dropped, however long it is. Default true. */
  readonly keepsOutput?: boolean;
}

/** How a program has ended. */
export interface ProgramResult {
  /** -1 if a signal has ended it. */
  readonly code: number;
  /** The name of that signal. */
  readonly killedBy?: string | undefined;
  readonly output: Buffer;
  readonly errors: string;
}

/** Resolves with any exit code. @throws the error of `cannotStart`; the signal's reason, without a wait for the end of the killed program. */
export function runProgram(
  [program, ...args]: readonly [string, ...string[]],
  options: ProgramOptions,
): Promise<ProgramResult> {
  const {
    signal,
    cannotStart,
    env,
    descriptors = [],
    input,
    enoughBytes = Infinity,
    keepsOutput = true,
  } = options;
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    // A group of its own, so that what it started ends with it.
    const child = spawn(program, args, {
      stdio: [
        input === undefined ? "ignore" : "pipe",
        keepsOutput ? "pipe" : "ignore",
        "pipe",
        ...descriptors,
      ],
      env,
      detached: true,
    });
    child.on("error", (cause) => reject(cannotStart(program, cause)));
    const { pid } = child;
    if (pid === undefined) return;
    const chunks: Buffer[] = [];
    let outputBytes = 0;
    let errors = "";
    const finish = (code: number, killedBy?: string): void =>
      resolve({ code, killedBy, output: Buffer.concat(chunks), errors: errors.trim() });
    const stop = (): void => {
      child.stdout?.destroy();
      child.stderr?.destroy();
      killGroup(pid);
    };
    const unwatch = onAbort(signal, () => {
      reject(signal.reason);
      stop();
    });
    // A program that does not read its input says by its exit code what is wrong.
    child.stdin?.on("error", () => {}).end(input);
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      errors = (errors + text).slice(-ERRORS_LENGTH_MAX);
    });
    child.stdout?.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      outputBytes += chunk.length;
      if (outputBytes >= enoughBytes) finish(0);
      else if (outputBytes > OUTPUT_BYTES_MAX) reject(new Error(`${program} printed more than 64 MiB`));
      else return;
      stop();
    });
    child.on("close", (code, killedBy) => {
      unwatch();
      finish(code ?? -1, killedBy ?? undefined);
    });
  });
}
