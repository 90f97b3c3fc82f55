/*
 * Runs a command whose processes must not outlive a lock.
 *
 * The command gets a process group of its own, so that one signal reaches its children too. Node.js can do that only by starting a session,
 * which takes the terminal away. So a command whose input is a terminal stays in this group, if `/proc` can show its children. Without
 * `/proc` only a group reaches them, and the lock matters more than `/dev/tty`.
 */
import { isatty } from "node:tty";
import { codeOf, HoldfastError, onAbort } from "@holdfast/environment/internal";
import { CommandTree } from "./command-tree.ts";
import { hasProcessTable } from "./process-table.ts";
import { explainMissing } from "./runnable.ts";

/** A command, and when to stop it. */
export interface GuardedCommand {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Stops the command and its children by SIGTERM, and by SIGKILL `graceMs` later. */
  readonly signal: AbortSignal;
  readonly graceMs: number;
  /** Children that outlive the command are neither awaited nor stopped. */
  readonly leavesChildren: boolean;
  /** The command gets no SIGHUP, neither from this process nor from a terminal. */
  readonly ignoresHangup: boolean;
  readonly warn: (message: string) => void;
}

/** The command could not be started. `facts.exitCode` is what a shell would give. */
export class CommandStartError extends HoldfastError<
  "ERR_HOLDFAST_COMMAND_START",
  { readonly exitCode: number }
> {
  static override readonly name: string = "CommandStartError";

  constructor(program: string, env: NodeJS.ProcessEnv, cause: unknown) {
    const isMissing = codeOf(cause) === "ENOENT";
    const message = `cannot run ${program}: ${isMissing ? explainMissing(program, env) : `it cannot be executed (${codeOf(cause) ?? String(cause)})`}`;
    super("ERR_HOLDFAST_COMMAND_START", "usage", message, { exitCode: isMissing ? 127 : 126 }, { cause });
  }
}

/** Signals that go to the command instead of ending this process. */
const FORWARDED: readonly NodeJS.Signals[] = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"];

/** A wait for children is explained after this time. */
const NOTICE_MS = 2000;

/** Limit on the processes that the notice names. */
const NAMED_MAX = 10;

/**
 * Resolves when the command and its children have ended: with the command's exit code, or with 128 plus the signal that ended it.
 *
 * @throws {@link CommandStartError}
 */
export async function runGuarded(command: GuardedCommand): Promise<number> {
  const { words, env, signal, graceMs, leavesChildren, ignoresHangup, warn } = command;
  const isDetached = ignoresHangup || !isatty(0) || !hasProcessTable();
  const tree = new CommandTree({ words, env, isDetached, warn });
  const forward = (name: NodeJS.Signals): void => {
    if (name === "SIGTSTP" || (name === "SIGHUP" && ignoresHangup)) return;
    if (name === "SIGUSR1" || name === "SIGUSR2" || name === "SIGWINCH") tree.signalCommand(name);
    // A terminal sends these to the whole group, so the processes in this group have got them already.
    else if (!isDetached && (name === "SIGINT" || name === "SIGQUIT")) tree.signalOtherGroups(name);
    else tree.signalAll(name);
  };
  // Ctrl-Z would stop the renewals of the lease, but not a command in another group. That group does not hear of a resized terminal either.
  const handled: readonly NodeJS.Signals[] = isDetached ? [...FORWARDED, "SIGTSTP", "SIGWINCH"] : FORWARDED;
  for (const name of handled) process.on(name, forward);
  const killed = new AbortController();
  const timers: NodeJS.Timeout[] = [];
  onAbort(killed.signal, () => tree.kill());
  const unwatch = onAbort(signal, () => {
    timers.push(setTimeout(() => killed.abort(), graceMs));
    tree.signalAll("SIGTERM");
  });
  try {
    const code = await tree.run().catch((error: unknown) => {
      throw new CommandStartError(words[0] ?? "", env, error);
    });
    if (leavesChildren && !signal.aborted) return code;
    timers.push(setTimeout(() => warn(noticeOf(tree)), NOTICE_MS));
    await tree.ended(killed.signal);
    return code;
  } finally {
    tree.close();
    unwatch();
    for (const timer of timers) clearTimeout(timer);
    for (const name of handled) process.off(name, forward);
  }
}

function noticeOf(tree: CommandTree): string {
  const pids = tree.processes().map(({ pid }) => pid);
  const list = pids.length === 0 ? "" : ` (process ${pids.slice(0, NAMED_MAX).join(", ")})`;
  return `the command has ended, and the lock stays held until its children have ended${list}; --leave-children would not wait`;
}
