/*
 * A child process, as its parent sees it.
 *
 * A signal goes only to a process that was started here and has not ended, so a reused process id is never hit. A wait for an answer
 * ends when the child does.
 */
import {
  type ChildProcess,
  type IOType,
  type Serializable,
  spawn,
  type SpawnOptions,
} from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { basename } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

/** The exit code, the name of the fatal signal, or the error of a program that could not be started. */
export type Ending = number | string;

/** How to start a child. With `detached` it leads a process group, and signals reach the whole group. */
export interface StartOptions extends Omit<SpawnOptions, "stdio"> {
  /** Names the child in errors; by default the name of its program. */
  readonly name?: string;
  /** By default it has no input and shares the parent's output. A `path` is a file to append to. */
  readonly stdio?: IOType | readonly (IOType | "ipc" | number | { readonly path: string })[];
}

/** How to wait for an answer. */
export interface AskOptions<Answer> {
  /** The wait fails after this time; by default it has no limit. */
  readonly patienceMs?: number;
  /** Recognises the answer. By default it is the next message that no earlier question takes. */
  readonly isAnswer?: (message: Answer) => boolean;
}

interface Wait<Answer> extends AskOptions<Answer> {
  resolve(answer: Answer): void;
  reject(error: Error): void;
}

/** Starts the program that the first word names. */
export function start<Question extends Serializable = Serializable, Answer = unknown>(
  words: readonly string[],
  options: StartOptions = {},
): Child<Question, Answer> {
  return new Child(words, options);
}

/** Starts a module of Node.js with a channel for messages. `flags` are options of Node.js; those of the parent are not passed on. */
export function startModule<Question extends Serializable = Serializable, Answer = unknown>(
  module: string | URL,
  words: readonly string[] = [],
  { flags = [], ...options }: StartOptions & { readonly flags?: readonly string[] } = {},
): Child<Question, Answer> {
  const path = typeof module === "string" ? module : fileURLToPath(module);
  return new Child([process.execPath, ...flags, path, ...words], {
    name: basename(path),
    stdio: ["ignore", "inherit", "inherit", "ipc"],
    ...options,
  });
}

/** A started process. The types of its messages are not checked: both ends belong to the caller. */
export class Child<Question extends Serializable = Serializable, Answer = unknown> {
  /** For its streams, and for messages that answer no question. */
  readonly process: ChildProcess;
  /** Resolves when it has ended, and never rejects. The last of its output may come later. */
  readonly ended: Promise<Ending>;
  readonly #name: string;
  readonly #isGroup: boolean;
  readonly #waits: Set<Wait<Answer>> = new Set();
  #ending: Ending | undefined;

  constructor([program = "", ...words]: readonly string[], options: StartOptions) {
    const { name = basename(program), stdio = ["ignore", "inherit", "inherit"], ...others } = options;
    const entries = typeof stdio === "string" ? [stdio, stdio, stdio] : stdio;
    const opened = entries.map((entry) => (typeof entry === "object" ? openSync(entry.path, "a") : entry));
    this.process = spawn(program, words, { ...others, stdio: opened });
    for (const [index, entry] of entries.entries())
      if (typeof entry === "object") closeSync(Number(opened[index]));
    this.#name = name;
    this.#isGroup = options.detached === true;
    // A child that ends without reading its input breaks the pipe; its ending tells the rest.
    this.process.stdin?.on("error", () => {});
    this.process.on("message", (message) => this.#hear(message as Answer));
    this.process.once("disconnect", () => this.#failWaits());
    this.ended = new Promise((resolve) => {
      const end = (ending: Ending): void => {
        this.#ending = ending;
        resolve(ending);
        this.#failWaits();
      };
      this.process.once("exit", (code, signal) => end(code ?? String(signal)));
      if (this.process.pid === undefined) this.process.once("error", ({ message }) => end(message));
    });
  }

  /** How it has ended; undefined while it runs. */
  get ending(): Ending | undefined {
    return this.#ending;
  }

  /** True until it has ended, also while it is stopped by a signal. */
  get isRunning(): boolean {
    return this.#ending === undefined;
  }

  /** Its standard output. @throws Error unless that is a pipe. */
  get stdout(): Readable {
    return this.#piped("stdout");
  }

  /** Its standard error. @throws Error unless that is a pipe. */
  get stderr(): Readable {
    return this.#piped("stderr");
  }

  /** All of its standard output, followed by all of its standard error. Call it right after the start. */
  async printed(): Promise<string> {
    return (await Promise.all([text(this.stdout), text(this.stderr)])).join("");
  }

  /** Sends a message. A child that has ended does not get it. */
  tell(message: Question): void {
    this.process.send(message, () => {});
  }

  /** Sends a message and resolves with its answer. @throws Error if the child ends first, or `patienceMs` passes. */
  ask(question: Question, options?: AskOptions<Answer>): Promise<Answer> {
    const answer = this.next(options);
    this.tell(question);
    return answer;
  }

  /** Like {@link ask}, for a message that comes unasked. Earlier messages are not kept, so call it right after the start for a greeting. */
  next(options: AskOptions<Answer> = {}): Promise<Answer> {
    const { patienceMs } = options;
    return new Promise((resolve, reject) => {
      const giveUp = (): void =>
        wait.reject(new Error(`${this.#name} did not answer within ${patienceMs} ms`));
      const timer = patienceMs === undefined ? undefined : setTimeout(giveUp, patienceMs);
      const settling =
        <T>(settle: (outcome: T) => void) =>
        (outcome: T): void => {
          clearTimeout(timer);
          this.#waits.delete(wait);
          settle(outcome);
        };
      const wait: Wait<Answer> = { ...options, resolve: settling(resolve), reject: settling(reject) };
      this.#waits.add(wait);
      this.#failWaits();
    });
  }

  /** Sends a signal, unless it has ended. */
  signal(name: NodeJS.Signals): void {
    const { pid } = this.process;
    if (pid === undefined || !this.isRunning) return;
    if (this.#isGroup) process.kill(-pid, name);
    else this.process.kill(name);
  }

  /** Sends a signal or closes the channel, and resolves when it has ended. */
  stop(how: NodeJS.Signals | "disconnect"): Promise<Ending> {
    if (how !== "disconnect") this.signal(how);
    else if (this.process.connected) this.process.disconnect();
    return this.ended;
  }

  #piped(name: "stdout" | "stderr"): Readable {
    const stream = this.process[name];
    if (stream === null) throw new Error(`the ${name} of ${this.#name} is not a pipe`);
    return stream;
  }

  #hear(message: Answer): void {
    for (const wait of this.#waits) if (wait.isAnswer?.(message) ?? true) return wait.resolve(message);
  }

  /** The last message can arrive after the exit, so the channel must have closed too. */
  #failWaits(): void {
    if (this.isRunning || (this.process.connected && this.process.pid !== undefined)) return;
    for (const wait of this.#waits) wait.reject(new Error(`${this.#name} has ended with ${this.#ending}`));
  }
}
