/*
 * How a command is started. People who need another way (sudo, ssh, a container) hand in their own starter.
 */
import { spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";

/** A started command, such as a child process with pipes or a channel of an ssh library. */
export interface StartedCommand {
  /** Undefined if the command could not be started. The "error" event then gives the reason. */
  readonly pid?: number | undefined;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  kill(signal: "SIGTERM" | "SIGKILL"): unknown;
  once(event: "exit", listener: (exitCode: number | null, signal: string | null) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
}

/**
 * Starts a command with the given arguments, and with all three standard streams as pipes. If the arguments pass through a shell, the function must
 * quote them.
 *
 * @example
 * const asRoot: StartCommand = (name, args) => spawn("sudo", ["-n", name, ...args]);
 */
export type StartCommand = (name: string, args: readonly string[]) => StartedCommand;

/** Folders of commands for administrators; the PATH of a user or of a service often lacks them. */
const ADMINISTRATORS_PATH = "/usr/local/sbin:/usr/sbin:/sbin";

/** Starts a command on this machine, as the user that this process runs as. Its messages are in English. */
export const startHere: StartCommand = (name, args) =>
  spawn(name, args, {
    env: {
      ...process.env,
      LC_ALL: "C",
      PATH: [process.env["PATH"], ADMINISTRATORS_PATH].filter(Boolean).join(":"),
    },
    stdio: "pipe",
  });
