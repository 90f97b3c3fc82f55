/*
 * Judges what a folder holds after a loss of power, by the promise of durability.
 *
 * All processes append their notes to one file, so the order of the notes is that of time. The values of a key only grow, so
 * a write has survived if its key has that value or a greater one.
 */

/** Each transaction counts this key up, writes the new count as a link in another dataset, and adds a job. */
export const CHAIN_KEY = "chain";

/** Links overwrite each other in a ring of this size. */
export const LINKS_COUNT = 256;

/** One line of the notes. A call is durable if it is a strict write, a flush or a close. */
export type PowerNote =
  | { readonly type: "began"; readonly call: string }
  /** A transaction notes this at each attempt. */
  | { readonly type: "writes"; readonly call: string; readonly key: string; readonly value: number }
  | { readonly type: "ended"; readonly call: string; readonly isDurable: boolean; readonly atMs: number }
  | { readonly type: "failed"; readonly call: string; readonly code: string }
  /** A lock token or an id. */
  | { readonly type: "got"; readonly name: string };

/** What a folder holds. */
export interface Remains {
  readonly values: ReadonlyMap<string, number>;
  readonly links: readonly number[];
  /** In all states, done ones included. */
  readonly jobsCount: number;
}

/** Totals of all judgements. */
export interface PowerCounts {
  strict: number;
  relaxed: number;
  /** Acknowledged relaxed writes that were lost, as the promise allows. */
  lost: number;
  /** The longest time from such an acknowledgement to the loss of power. */
  oldestLostMs: number;
  tokensAndIds: number;
}

interface Write {
  readonly key: string;
  readonly value: number;
}

interface Acknowledged extends Write {
  readonly atMs: number;
  readonly isStrict: boolean;
  /** A durable call began after it, and was acknowledged. */
  readonly isFlushed: boolean;
}

/** The judge of one folder, from one loss of power to the next. */
export class PowerJudge {
  readonly counts: PowerCounts = { strict: 0, relaxed: 0, lost: 0, oldestLostMs: 0, tokensAndIds: 0 };
  readonly #lossMsMax: number;
  readonly #given: Set<string> = new Set();
  #before: Remains["values"] = new Map();

  /** A relaxed write must survive if it is older than `lossMsMax`. */
  constructor(lossMsMax: number = Number.POSITIVE_INFINITY) {
    this.#lossMsMax = lossMsMax;
  }

  /** Sentences about what is wrong, given the notes since the last judgement. */
  judge(notes: readonly PowerNote[], remains: Remains, lossAtMs: number): readonly string[] {
    const { values } = remains;
    const faults = [
      ...acknowledgedIn(notes).flatMap((write) => this.#lossOf(write, values.get(write.key) ?? 0, lossAtMs)),
      ...this.#unexplained(notes, values),
      ...brokenTransactions(remains),
      ...this.#repeated(notes),
    ];
    this.#before = values;
    return faults;
  }

  #lossOf(
    { key, value, atMs, isStrict, isFlushed }: Acknowledged,
    found: number,
    lossAtMs: number,
  ): string[] {
    this.counts[isStrict ? "strict" : "relaxed"] += 1;
    if (found >= value) return [];
    if (isStrict || isFlushed)
      return [`the ${isStrict ? "strict" : "flushed"} write ${key} = ${value} is lost`];
    const ageMs = Math.round(lossAtMs - atMs);
    if (ageMs > this.#lossMsMax) return [`the write ${key} = ${value} is lost after ${ageMs} ms`];
    this.counts.lost += 1;
    this.counts.oldestLostMs = Math.max(this.counts.oldestLostMs, ageMs);
    return [];
  }

  /** Finds old data that has gone, and lost writes that have come back. */
  #unexplained(notes: readonly PowerNote[], values: Remains["values"]): string[] {
    const explained = new Set(
      notes.flatMap((note) =>
        note.type === "writes" && values.get(note.key) === note.value ? [note.key] : [],
      ),
    );
    return [...new Set([...this.#before.keys(), ...values.keys()])]
      .filter((key) => values.get(key) !== this.#before.get(key) && !explained.has(key))
      .map((key) => `${key} changed from ${this.#before.get(key)} to ${values.get(key)} without a write`);
  }

  #repeated(notes: readonly PowerNote[]): string[] {
    const faults: string[] = [];
    for (const note of notes) {
      if (note.type !== "got") continue;
      if (this.#given.has(note.name)) faults.push(`${note.name} was given twice`);
      this.#given.add(note.name);
      this.counts.tokensAndIds += 1;
    }
    return faults;
  }
}

function acknowledgedIn(notes: readonly PowerNote[]): Acknowledged[] {
  const [beginnings, writes] = [new Map<string, number>(), new Map<string, Write>()];
  let flushedBefore = 0;
  for (const [line, note] of notes.entries()) {
    if (note.type === "began") beginnings.set(note.call, line);
    if (note.type === "writes") writes.set(note.call, note);
    if (note.type === "ended" && note.isDurable)
      flushedBefore = Math.max(flushedBefore, beginnings.get(note.call) ?? 0);
  }
  return notes.flatMap((note, line) => {
    if (note.type !== "ended") return [];
    const write = writes.get(note.call);
    return write === undefined
      ? []
      : [{ ...write, atMs: note.atMs, isStrict: note.isDurable, isFlushed: line < flushedBefore }];
  });
}

/** Each transaction has read the one before it, so the links must be the last numbers up to the count. */
function brokenTransactions({ values, links, jobsCount }: Remains): string[] {
  const count = values.get(CHAIN_KEY) ?? 0;
  const isWhole =
    links.length === Math.min(count, LINKS_COUNT) &&
    links.every((link) => link <= count && link > count - LINKS_COUNT);
  return [
    ...(isWhole ? [] : [`${count} transactions have left the links ${links.join(" ")}`]),
    ...(jobsCount === count ? [] : [`${count} transactions have left ${jobsCount} jobs`]),
  ];
}
