/* Three processes that write to one folder, their notes, and what remains of their writes. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { checkVolume, open } from "holdfast";
import { until } from "../until.ts";
import type { PowerNote, Remains } from "./power-judge.ts";

const PROGRAM = fileURLToPath(new URL("../../dist/power/writer-process.js", import.meta.url));

/** Their keys begin with these names, so each process has a lock and a journal of its own. */
const NAMES = ["A", "M", "Z"];

const SPRINT_CALLS_MIN = 10;

/** What each process does. */
export interface Work {
  /** What it imports for `holdfast`. */
  readonly module: string;
  readonly folder: string;
  /** A later round writes greater values. */
  readonly round: number;
  /** Of its usual puts and transactions. */
  readonly durability: "strict" | "relaxed";
  readonly transactionPauseMs: number;
  /** The mean pause between the calls that wait for the disk in either durability. */
  readonly durablePauseMs: number;
}

/** A value of the main dataset. */
export interface Stored {
  readonly value: number;
  readonly padding?: string;
}

/** The processes of one round. */
export class Writers implements AsyncDisposable {
  readonly #notesPath: string;
  readonly #notes: PowerNote[] = [];
  readonly #children: readonly Child[];

  /** The notes must be on a disk that does not fail. */
  constructor(notesPath: string, work: Work) {
    writeFileSync(notesPath, "");
    this.#notesPath = notesPath;
    this.#children = NAMES.map((name) => startModule(PROGRAM, [name, notesPath, JSON.stringify(work)]));
  }

  /** Begins the load when each has made every kind of durable call. An earlier load would starve those that still start. */
  async begin(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.next()));
    for (const child of this.#children) child.tell("begin");
  }

  /** The complete lines so far. */
  notes(): readonly PowerNote[] {
    const lines = readFileSync(this.#notesPath, "utf8").split("\n").slice(this.#notes.length, -1);
    for (const line of lines) this.#notes.push(JSON.parse(line) as PowerNote);
    return this.#notes;
  }

  /** Resolves when each has got answers to `count` more calls of this kind. */
  async goOn(count: number, kind: "any" | "durable"): Promise<void> {
    const from = this.notes().length;
    await until("each process goes on", () => {
      const calls = this.notes()
        .slice(from)
        .flatMap((note) => (note.type === "ended" && (note.isDurable || kind === "any") ? [note.call] : []));
      return NAMES.every((name) => calls.filter((call) => call.startsWith(name)).length >= count);
    });
  }

  /** From now on they only put, without a pause, so that unflushed entries pile up. */
  async sprint(): Promise<void> {
    for (const child of this.#children) child.tell("sprint");
    await this.goOn(SPRINT_CALLS_MIN, "any");
  }

  /** Kills the one that `number` chooses. */
  async killOne(number: number): Promise<void> {
    await this.#children[number % NAMES.length]?.stop("SIGKILL");
  }

  /** Kills all at once. @throws Error if one has ended by itself. */
  async kill(): Promise<void> {
    await this[Symbol.asyncDispose]();
    for (const { ending } of this.#children)
      if (ending !== "SIGKILL") throw new Error(`a process has ended by itself, with ${ending}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child.stop("SIGKILL")));
  }
}

/** Opens the folder, and reads all that the writers have left. */
export async function remainsIn(folder: string): Promise<Remains> {
  await using db = await open<Stored>(folder, { create: false });
  const [values, links] = [new Map<string, number>(), new Array<number>()];
  for await (const { key, value } of db.scan()) values.set(key, value.value);
  for await (const { value } of (await db.dataset<number>("links")).scan()) links.push(value);
  const { waiting, delayed, active, failed, done } = await (await db.queue("jobs")).counts();
  return { values, links, jobsCount: waiting + delayed + active + failed + done };
}

/** The file of a folder's volume. */
export function volumeIn(folder: string): string {
  return join(folder, "volume.hf");
}

/** The damage that `check` finds, in sentences. */
export async function damageIn(folder: string): Promise<readonly string[]> {
  const { findings, damageCount } = await checkVolume(volumeIn(folder));
  return findings.slice(0, damageCount).map(({ message }) => `check: ${message}`);
}
