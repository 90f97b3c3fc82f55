/*
 * Runs a command that must not outlive a lock.
 *
 * The command gets a process group of its own, so that its children are stopped with it. Node.js can do that only by starting a session,
 * which takes the terminal away. So a command whose input is a terminal stays in this group, and is signalled alone.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import type { Writable } from "node:stream";
import { isatty } from "node:tty";
import { HoldfastError, onAbort } from "@holdfast/environment";

/** A command, and when to stop it. */
export interface GuardedCommand {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Stops the command by SIGTERM, and by SIGKILL `graceMs` later. */
  readonly signal: AbortSignal;
  readonly graceMs: number;
  readonly warn: (message: string) => void;
}

/** The command could not be started. `facts.exitCode` is what a shell would give. */
export class CommandStartError extends HoldfastError<
  "ERR_HOLDFAST_COMMAND_START",
  { readonly exitCode: number }
> {
  constructor(program: string, cause: unknown) {
    const isMissing = codeOf(cause) === "ENOENT";
    const message = `cannot run ${program}: ${isMissing ? "there is no such program" : `it cannot be executed (${codeOf(cause)})`}`;
    super("ERR_HOLDFAST_COMMAND_START", "usage", message, { exitCode: isMissing ? 127 : 126 }, { cause });
  }
}

/** Signals that go to the command instead of ending this process. */
const FORWARDED: readonly NodeJS.Signals[] = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"];

/** A terminal sends these to the whole group, so a command in this group has got them already. */
const FROM_TERMINAL: ReadonlySet<NodeJS.Signals> = new Set(["SIGINT", "SIGQUIT"]);

/** Kills the target on its first line if its input ends without a second line: this process was killed then, and its lock is free. */
const WATCHDOG = 'read -r target && { read -r ended || kill -s KILL -- "$target"; }';

/** Resolves with the command's exit code, or with 128 plus the signal that ended it. @throws {@link CommandStartError} */
export async function runGuarded(command: GuardedCommand): Promise<number> {
  const { words, env, signal, graceMs, warn } = command;
  const [program = "", ...args] = words;
  const hasOwnGroup = !isatty(0);
  const watchdog = startWatchdog(warn);
  let target: number | undefined;
  let killTimer: NodeJS.Timeout | undefined;
  const send = (name: NodeJS.Signals): void => {
    try {
      if (target !== undefined) process.kill(target, name);
    } catch (error) {
      if (codeOf(error) !== "ESRCH") warn(`cannot send ${name} to ${program}: ${codeOf(error)}`);
    }
  };
  const forward = (name: NodeJS.Signals): void => {
    if (hasOwnGroup ? name !== "SIGTSTP" : !FROM_TERMINAL.has(name)) send(name);
  };
  // Ctrl-Z would stop the renewals of the lease, but not a command in another group.
  const handled: readonly NodeJS.Signals[] = hasOwnGroup ? [...FORWARDED, "SIGTSTP"] : FORWARDED;
  for (const name of handled) process.on(name, forward);
  const unwatch = onAbort(signal, () => {
    send("SIGTERM");
    killTimer = setTimeout(send, graceMs, "SIGKILL");
  });
  try {
    const child = spawn(program, args, { env, stdio: "inherit", detached: hasOwnGroup });
    if (child.pid !== undefined) {
      target = hasOwnGroup ? -child.pid : child.pid;
      watchdog.write(`${target}\n`);
    }
    await once(child, "exit");
    if (signal.aborted && hasOwnGroup) send("SIGKILL");
    return child.exitCode ?? 128 + constants.signals[child.signalCode ?? "SIGKILL"];
  } catch (error) {
    throw new CommandStartError(program, error);
  } finally {
    watchdog.end(target === undefined ? "" : "ended\n");
    unwatch();
    clearTimeout(killTimer);
    for (const name of handled) process.off(name, forward);
  }
}

function startWatchdog(warn: GuardedCommand["warn"]): Writable {
  const watchdog = spawn("/bin/sh", ["-c", WATCHDOG], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  watchdog.on("error", (error) => warn(`the command will go on if this process is killed: ${error.message}`));
  // A service manager may end the watchdog together with the command. Nothing is left to guard then.
  return watchdog.stdin.on("error", () => {});
}

function codeOf(error: unknown): string {
  return String(error instanceof Error && "code" in error ? error.code : error);
}
