/*
 * A command that runs: its end, what it said to stderr, and how it is ended from outside.
 *
 * The end is the exit of the process together with the end of its stdout. Stderr is not waited for: an ssh that stays behind to share
 * its connection keeps it open for hours.
 */
import { CancelledError } from "@holdfast/environment";
import { messageOf, onAbort, quoteForShell } from "@holdfast/environment/stable";

import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import { EndpointError } from "../endpoint-error.ts";
import { startHere, type StartCommand, type StartedCommand } from "./start-command.ts";

/** How a command is run. */
export interface CommandOptions {
  /** Starts it; on this machine and without a shell unless told otherwise. */
  readonly start?: StartCommand | undefined;
  /** Ends the command when it aborts; the call then fails with a `CancelledError`, after the process is gone. */
  readonly signal?: AbortSignal | undefined;
  /** Told each line that a command wrote to stderr although it succeeded. */
  readonly warn?: ((line: string) => void) | undefined;
  /** Makes text of its whole stdout; the default reads UTF-8. */
  readonly decode?: ((bytes: Buffer) => string) | undefined;
}

/** What a command came to. */
export interface CommandResult {
  readonly stdout: string;
  /** The last 64 KiB of what it said to stderr. */
  readonly stderr: string;
  /** Undefined for one that a signal ended. */
  readonly exitCode: number | undefined;
}

/** A command that ran and did not succeed; `result` has all that it said. */
export class CommandFailedError extends EndpointError {
  static override readonly name: string = "CommandFailedError";

  readonly result: CommandResult;

  constructor(words: readonly string[], result: CommandResult, signalName?: string) {
    const said = result.stderr.trim();
    const end = signalName === undefined ? `exit code ${result.exitCode}` : `ended by ${signalName}`;
    super("ERR_HOLDFAST_ENDPOINT_REFUSED", `${words.slice(0, 2).join(" ")}: ${said === "" ? end : said}`, {
      command: shortened(words),
      end,
    });
    this.result = result;
  }
}

/** Debian's packages of the commands that endpoints use. */
const debianPackages: Readonly<Record<string, string>> = {
  zfs: "zfsutils-linux",
  zpool: "zfsutils-linux",
  btrfs: "btrfs-progs",
  ssh: "openssh-client",
  sudo: "sudo",
};

/** Kept of what a command says to stderr: its last words say why it failed, and a chatty one must not fill the memory. */
const STDERR_BYTES_MAX = 64 * 1024;

/** Longest command in an error's facts; some name thousands of snapshots. */
const COMMAND_LENGTH_MAX = 400;

/** Time for a command to clean up behind itself, in milliseconds, before it is killed. */
const TERMINATE_MS = 5_000;

/** Time for the kernel to let go of a killed process, in milliseconds: one that waits for a stuck pool never ends. */
const KILL_MS = 5_000;

/** Time for the last words on stderr to arrive after the exit, in milliseconds. */
const LAST_WORDS_MS = 200;

interface Exit {
  readonly exitCode: number | undefined;
  readonly signalName: string | undefined;
  readonly error?: unknown;
}

/** One started command. */
export class RunningCommand {
  readonly child: StartedCommand;
  /** Resolves when the process is gone, for whatever reason, or can't be ended. */
  readonly exited: Promise<void>;
  readonly #words: readonly string[];
  readonly #signal: AbortSignal | undefined;
  readonly #warn: CommandOptions["warn"];
  readonly #stderrClosed: Promise<void>;
  #stderr: Buffer = Buffer.alloc(0);
  #exit: Exit | undefined;
  #isEnding = false;

  /** @throws {@link EndpointError} `ERR_HOLDFAST_ENDPOINT_COMMAND` when it can't be started at all. */
  constructor(words: readonly string[], { start = startHere, signal, warn }: CommandOptions) {
    const [name = "", ...args] = words;
    if (signal?.aborted === true) throw this.#cancelled(words, signal);
    this.#words = words;
    this.#signal = signal;
    this.#warn = warn;
    try {
      this.child = start(name, args);
    } catch (cause) {
      throw notStarted(words, cause);
    }
    const { child } = this;
    // A command that stops reading says why by its exit; the error of the pipe would hide it.
    child.stdin.on("error", () => undefined);
    child.stdout.on("error", () => undefined);
    child.stderr.on("error", () => undefined);
    child.stderr.on("data", (piece: Buffer) => {
      this.#stderr = Buffer.concat([this.#stderr, piece]).subarray(-STDERR_BYTES_MAX);
    });
    this.#stderrClosed = new Promise((resolve) => {
      child.stderr.once("close", resolve);
    });
    this.exited = new Promise((resolve) => {
      const settle = (exit: Exit): void => {
        this.#exit ??= exit;
        unwatch();
        resolve();
      };
      child.once("exit", (code, signalName) =>
        settle({ exitCode: code ?? undefined, signalName: signalName ?? undefined }),
      );
      child.on("error", (error) => {
        // Also emitted when a signal can't be sent, to a child of another user for example; that one still has its exit to come.
        if (child.pid === undefined) settle({ exitCode: undefined, signalName: undefined, error });
      });
      this.#giveUp = () =>
        settle({
          exitCode: undefined,
          signalName: undefined,
          error: new Error("it did not exit after it was killed"),
        });
    });
    const unwatch = onAbort(signal, () => this.end());
  }

  #giveUp: () => void = () => undefined;

  /** Asks the process to end, and kills it if it does not. Its pipes are closed at once: some daemons read on until then. */
  end(): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    const { child } = this;
    child.stdin.destroy();
    child.stdout.destroy();
    if (this.#exit !== undefined) return;
    child.kill("SIGTERM");
    const killer = setTimeout(() => child.kill("SIGKILL"), TERMINATE_MS);
    const quitter = setTimeout(this.#giveUp, TERMINATE_MS + KILL_MS);
    void this.exited.then(() => {
      clearTimeout(killer);
      clearTimeout(quitter);
    });
  }

  /**
   * Waits for the end and judges it.
   *
   * @throws CancelledError when the signal ended it, {@link CommandFailedError} when it failed by itself, {@link EndpointError}
   * `ERR_HOLDFAST_ENDPOINT_COMMAND` when it never ran.
   */
  async finish(stdout: string = ""): Promise<CommandResult> {
    await this.exited;
    const exit = this.#exit as Exit;
    await this.#lastWords();
    if (this.#signal?.aborted === true) throw this.#cancelled(this.#words, this.#signal);
    if (exit.error !== undefined) throw notStarted(this.#words, exit.error);
    const result = { stdout, stderr: this.#stderr.toString("utf8"), exitCode: exit.exitCode };
    if (exit.exitCode === 0) {
      for (const line of result.stderr.split("\n")) if (line.trim() !== "") this.#warn?.(line.trim());
      return result;
    }
    const failure = new CommandFailedError(this.#words, result, exit.signalName);
    // A shell or sudo in between was started, and did not find the command.
    if (exit.exitCode === 127 || /command not found/.test(result.stderr))
      throw notStarted(this.#words, failure);
    throw failure;
  }

  async #lastWords(): Promise<void> {
    let timer: Timer | undefined;
    const limit = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, LAST_WORDS_MS);
    });
    await Promise.race([this.#stderrClosed, limit]);
    clearTimeout(timer);
    this.child.stderr.destroy();
  }

  #cancelled(words: readonly string[], signal: AbortSignal): CancelledError {
    return new CancelledError(words.slice(0, 2).join(" "), { cause: signal.reason });
  }
}

function notStarted(words: readonly string[], cause: unknown): EndpointError {
  const { code, path } = cause as { readonly code?: unknown; readonly path?: unknown };
  // The starter's own command may be the one that is missing: sudo, ssh.
  const name = code === "ENOENT" && typeof path === "string" ? path : (words[0] ?? "");
  const isMissing = code === "ENOENT" || cause instanceof CommandFailedError;
  const debianPackage = debianPackages[name];
  const remedy = debianPackage === undefined ? "" : `; on Debian: apt install ${debianPackage}`;
  const reason = isMissing
    ? `the command ${name} is not installed, or not in PATH${remedy}`
    : `the command ${name} can't be run: ${messageOf(cause)}`;
  return new EndpointError("ERR_HOLDFAST_ENDPOINT_COMMAND", reason, { command: shortened(words) }, { cause });
}

function shortened(words: readonly string[]): string {
  const text = quoteForShell(words);
  return text.length > COMMAND_LENGTH_MAX ? `${text.slice(0, COMMAND_LENGTH_MAX)}…` : text;
}
