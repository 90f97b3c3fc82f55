/*
 * A command and its descendants. A process belongs to the command tree if it
 *
 *   - has the descriptors that the command was given, as with flock(1), or
 *   - is in the command's own process group, or
 *   - is in the command's session, and has the variable that the command was given.
 *
 * So a daemon leaves the command tree by closing its descriptors and starting a session.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import { constants } from "node:os";
import { Readable, Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { codeOf } from "@holdfast/environment/internal";
import { isGivenDescriptor } from "./given-descriptors.ts";
import { heldStart, HOLD_DESCRIPTOR } from "./held-start.ts";
import {
  type CommandTreeMarks,
  makeMarks,
  MARK_DESCRIPTOR,
  MARK_VARIABLE,
  PRESENCE_DESCRIPTOR,
} from "./marks.ts";
import {
  fileOf,
  hasProcessTable,
  hasVariable,
  type LiveProcess,
  liveProcess,
  liveProcesses,
} from "./process-table.ts";
import { spawnMarked } from "./spawn-marked.ts";
import { CommandTreeWatchdog } from "./watchdog.ts";

/** What to start. */
export interface CommandTreeOptions {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The command gets a session and a process group of its own, and so has no controlling terminal. */
  readonly isDetached: boolean;
  readonly warn: (message: string) => void;
}

/** Only a parent is notified when a process ends, so the other processes are polled at least this often. */
const POLL_MS = 50;

/** A process may fork before the signal reaches it. */
const KILL_ROUNDS_MAX = 10;

/** One command tree. */
export class CommandTree {
  readonly #options: CommandTreeOptions;
  readonly #marks: CommandTreeMarks;
  readonly #watchdog: CommandTreeWatchdog;
  readonly #hasTable: boolean = hasProcessTable();
  #child: ChildProcess | undefined;
  #presence: Readable | undefined;
  /** The command's own group, until it is found empty. */
  #group: number | undefined;
  #session: number | undefined;

  constructor(options: CommandTreeOptions) {
    this.#options = options;
    this.#marks = makeMarks(options.warn);
    this.#watchdog = new CommandTreeWatchdog(this.#marks, options.warn);
  }

  /** Resolves with the command's exit code, or with 128 plus the signal that ended it. Rejects if it cannot be started. */
  async run(): Promise<number> {
    const { words, env, isDetached } = this.#options;
    const { id, file } = this.#marks;
    const start = { words, env: { ...env, [MARK_VARIABLE]: id } };
    const held = this.#hasTable ? undefined : heldStart(start);
    const [program = "", ...args] = (held ?? start).words;
    if (this.#hasTable) this.#session = liveProcess(process.pid)?.session;
    // The marks are enough for the watchdog if this process is killed before it sends the process ids.
    if (this.#hasTable) this.#watchdog.guard({ target: undefined, session: "any" });
    const child = spawnMarked(program, args, {
      env: (held ?? start).env,
      stdio: Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, descriptor) => {
        if (descriptor <= 2) return "inherit";
        if (descriptor === HOLD_DESCRIPTOR && held !== undefined) return "pipe";
        if (descriptor === PRESENCE_DESCRIPTOR) return "pipe";
        if (descriptor === MARK_DESCRIPTOR) return file ?? "ignore";
        return isGivenDescriptor(descriptor) ? descriptor : "ignore";
      }),
      detached: isDetached,
    });
    this.#child = child;
    if (isDetached) this.#group = child.pid;
    if (isDetached && this.#hasTable) this.#session = child.pid;
    this.#instructWatchdog();
    const presence = child.stdio?.at(PRESENCE_DESCRIPTOR);
    // An error closes the socket like its end.
    if (presence instanceof Readable) this.#presence = presence.on("error", () => {}).resume();
    const hold = child.stdio?.at(HOLD_DESCRIPTOR);
    // If a signal has ended the shell, its exit says so.
    if (hold instanceof Writable) hold.on("error", () => {}).end("\n");
    await once(child, "exit");
    this.#instructWatchdog();
    return child.exitCode ?? 128 + constants.signals[child.signalCode ?? "SIGKILL"];
  }

  /** The processes that can be seen now. */
  processes(): readonly LiveProcess[] {
    return this.#hasTable ? liveProcesses().filter((each) => this.#includes(each)) : [];
  }

  /** After the command's exit: resolves when no process is left, or when `signal` aborts. */
  async ended(signal: AbortSignal): Promise<void> {
    let known: readonly LiveProcess[] = [];
    for (let pauseMs = 1; !signal.aborted; pauseMs = Math.min(2 * pauseMs, POLL_MS)) {
      this.#forgetEmptyGroup();
      // Reading the whole table again and again would cost much on a large host.
      if (!this.#hasUnseen && !known.some(({ pid }) => this.#includes(liveProcess(pid)))) {
        known = this.processes();
        // One reading misses a process whose parent forks and exits meanwhile.
        if (known.length === 0) known = this.processes();
        if (known.length === 0) return;
      }
      await sleep(pauseMs);
    }
  }

  /** Signals the command's own group, or else its first process. */
  signalCommand(name: NodeJS.Signals): void {
    if (this.#target !== undefined) this.#send(this.#target, name);
  }

  /** Signals each process once. */
  signalAll(name: NodeJS.Signals): void {
    const target = this.#target;
    this.signalCommand(name);
    for (const { pid, group } of this.processes())
      if (pid !== target && group !== this.#group) this.#send(pid, name);
  }

  /** Signals the processes that are not in the group of this process. */
  signalOtherGroups(name: NodeJS.Signals): void {
    const processes = this.processes();
    const own = liveProcess(process.pid)?.group;
    for (const { pid, group } of processes) if (group !== own) this.#send(pid, name);
  }

  /** Kills all processes. */
  kill(): void {
    this.signalCommand("SIGKILL");
    const killed = new Set<number>();
    for (let round = 0; round < KILL_ROUNDS_MAX; round += 1) {
      const found = this.processes().filter(({ pid }) => !killed.has(pid));
      if (found.length === 0) return;
      for (const { pid } of found) {
        killed.add(pid);
        this.#send(pid, "SIGKILL");
      }
    }
  }

  /** Leaves the remaining processes alone. */
  close(): void {
    this.#watchdog.dismiss();
    this.#presence?.destroy();
    if (this.#marks.file !== undefined) closeSync(this.#marks.file);
  }

  get #target(): number | undefined {
    if (this.#group !== undefined) return -this.#group;
    const child = this.#child;
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined;
  }

  #includes(candidate: LiveProcess | undefined): boolean {
    if (candidate === undefined || candidate.pid === process.pid) return false;
    const { pid, group, session } = candidate;
    if (pid === this.#watchdog.pid) return false;
    const { id } = this.#marks;
    return (
      group === this.#group ||
      fileOf(pid, MARK_DESCRIPTOR)?.includes(id) === true ||
      (session === this.#session && hasVariable(pid, `${MARK_VARIABLE}=${id}`))
    );
  }

  /** True if a process is left that the table may not show. */
  get #hasUnseen(): boolean {
    return this.#presence?.closed === false || (!this.#hasTable && this.#group !== undefined);
  }

  /** The id of an empty group may be reused. */
  #forgetEmptyGroup(): void {
    if (this.#group === undefined || this.#send(-this.#group, 0)) return;
    this.#group = undefined;
    this.#instructWatchdog();
  }

  #instructWatchdog(): void {
    this.#watchdog.guard({ target: this.#target, session: this.#session });
  }

  /** False if there is no such process or group. */
  #send(target: number, name: NodeJS.Signals | 0): boolean {
    try {
      process.kill(target, name);
    } catch (error) {
      if (codeOf(error) === "ESRCH") return false;
      if (name !== 0)
        this.#options.warn(
          `cannot send ${name} to process ${Math.abs(target)}: ${codeOf(error) ?? String(error)}`,
        );
    }
    return true;
  }
}
