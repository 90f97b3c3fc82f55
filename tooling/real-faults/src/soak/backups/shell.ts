/* The operator's shell. It keeps a transcript, and can kill a command halfway. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "@holdfast/environment/internal";
import { type Child, start, type StartOptions, startModule } from "@holdfast/processes";
import { PATIENCE_MS } from "../../until.ts";
import { today } from "./moved-clock.ts";

export interface CommandCall {
  readonly words: readonly string[];
  readonly day: number;
}

/** The exit code or signal of a command, and all that it has printed. */
export interface Outcome {
  readonly code: number | string;
  readonly text: string;
}

const CLOCK = new URL("moved-clock.js", import.meta.url).href;

/** Stands for the writes of a command that has not run to its end yet. */
const ASSUMED_WRITES_COUNT = 500;

/** The words of a line contain no spaces. */
export class Shell {
  readonly folder: string;
  readonly transcript: string[] = [];
  killsCount = 0;
  readonly #program: readonly string[];
  readonly #reused: Child<CommandCall, Outcome>;
  /** The write calls that each line has made in its last whole run. */
  readonly #writesCounts: Map<string, number> = new Map();

  constructor(folder: string, command: string) {
    this.folder = folder;
    this.#program = [process.execPath, "--import", CLOCK, command];
    this.#reused = startModule(new URL("command-process.js", import.meta.url), [], this.#surroundings);
  }

  note(text: string): void {
    this.transcript.push(`day ${today()}: ${text}`.trimEnd());
  }

  async run(line: string): Promise<Outcome> {
    if (isScript(line)) return this.#noted(line, await this.#runScript(line));
    const before = writesOf(this.#reused);
    const outcome = await this.#reused.ask(
      { words: wordsOf(line), day: today() },
      { patienceMs: 4 * PATIENCE_MS },
    );
    if (outcome.code === 0) this.#writesCounts.set(line, writesOf(this.#reused) - before);
    return this.#noted(line, outcome);
  }

  async succeed(line: string): Promise<Outcome> {
    const outcome = await this.run(line);
    if (outcome.code !== 0) throw new Error(`"${line}" has failed: ${outcome.text}`);
    return outcome;
  }

  /** Kills the command after this share of its usual writes, which depend less on the machine than its time does. It may end sooner. */
  async interrupt(line: string, share: number): Promise<Outcome> {
    // Only Holdfast promises anything after a kill. The shell truncates the last file before a pipeline starts.
    if (isScript(line)) return await this.run(line);
    const writesCount = share * (this.#writesCounts.get(line) ?? ASSUMED_WRITES_COUNT);
    const child = this.#start([...this.#program, ...wordsOf(line)]);
    const printed = child.printed();
    while (child.isRunning && writesOf(child) < writesCount) await sleep(4);
    const code = await child.stop("SIGKILL");
    if (code === "SIGKILL") this.killsCount += 1;
    return this.#noted(line, { code, text: await printed });
  }

  async close(): Promise<void> {
    await this.#reused.stop("SIGKILL");
  }

  get #surroundings(): StartOptions {
    return { cwd: this.folder, env: { ...process.env, XDG_STATE_HOME: join(this.folder, "state") } };
  }

  #start(words: readonly string[]): Child {
    return start(words, { ...this.#surroundings, stdio: ["ignore", "pipe", "pipe"] });
  }

  async #runScript(line: string): Promise<Outcome> {
    const script = `program=("$@"); holdfast() { "\${program[@]}" "$@"; }; ${line}`;
    const child = this.#start(["bash", "-o", "pipefail", "-c", script, "bash", ...this.#program]);
    return { text: await child.printed(), code: await child.ended };
  }

  #noted(line: string, outcome: Outcome): Outcome {
    this.note(`${line} → ${outcome.code}\n${outcome.text.replaceAll(/^/gm, "    ")}`);
    return outcome;
  }
}

function isScript(line: string): boolean {
  return !line.startsWith("holdfast ") || line.includes(" | ");
}

function wordsOf(line: string): readonly string[] {
  return line.replaceAll("'", "").split(" ").slice(1);
}

function writesOf({ process: { pid } }: Pick<Child, "process">): number {
  try {
    return Number(/^syscw: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]);
  } catch (error) {
    // The file of a process that is exiting belongs to root.
    if (hasCode(error, "EACCES", "ESRCH")) return Infinity;
    throw error;
  }
}
