/*
 * A program in a process group of its own. Signals reach its children too, and Ctrl-C reaches only the run, which ends things in order.
 */
import { readFileSync } from "node:fs";
import { type Child, start } from "@holdfast/processes";
import type { Channel } from "./channel.ts";

/** So much of a log explains a failure. */
const LOG_TAIL_CHARACTERS = 2000;

/** A running program. `Lab` starts it. */
export class Daemon {
  readonly #child: Child;
  readonly #logPath: string;

  constructor(
    words: readonly string[],
    { logPath, stdio }: { readonly logPath: string; readonly stdio: "log" | "pipe" },
  ) {
    const log = { path: logPath };
    // It ends even if this process is killed.
    this.#child = start(["setpriv", "--pdeathsig", "KILL", ...words], {
      detached: true,
      stdio: stdio === "pipe" ? ["pipe", "pipe", log] : ["ignore", log, log],
    });
    this.#logPath = logPath;
  }

  /** Its process id, while it runs. */
  get pid(): number | undefined {
    return this.#child.isRunning ? this.#child.process.pid : undefined;
  }

  /** Its standard input and output, if `Lab.startPiped` started it. */
  get channel(): Channel {
    const { stdin, stdout } = this.#child.process;
    if (stdin === null || stdout === null) throw new TypeError("this program was started without pipes");
    return { input: stdin, output: stdout };
  }

  /** @throws Error with the end of its log if it has ended. */
  assertRunning(): void {
    if (this.pid !== undefined) return;
    const tail = readFileSync(this.#logPath, "utf8").slice(-LOG_TAIL_CHARACTERS);
    throw new Error(`a program has ended; the end of ${this.#logPath}:\n${tail}`);
  }

  freeze(): void {
    this.#child.signal("SIGSTOP");
  }

  thaw(): void {
    this.#child.signal("SIGCONT");
  }

  /** Kills it, and resolves when it has ended. */
  async kill(): Promise<void> {
    await this.#child.stop("SIGKILL");
  }
}
