/*
 * Random writes, cuts, bookmarks, destroys, merges that end late, rewrites and upkeep, with reads that are compared to a history.
 */
import { ok } from "node:assert";
import { utf8 } from "@holdfast/environment";
import { userKey } from "@holdfast/item-store";
import { SeededRandom } from "@holdfast/memory-ports";
import type { Key } from "@holdfast/wire-format";
import { History, nameOf } from "./history.ts";
import { type Row, VersionedStore } from "./versioned-store.ts";

/** Random choices of one seed. */
const TURNS = 1000;

/** Few keys meet each rare order of events. Many keys, written in bursts, give segments of many data blocks with mixed cuts. */
const SHAPES = [
  { keyCount: 4, burstMax: 1, valueBytes: [20, 20, 3000, 50_000] },
  { keyCount: 12, burstMax: 1, valueBytes: [20, 20, 3000, 50_000] },
  { keyCount: 40, burstMax: 1, valueBytes: [20, 20, 3000, 50_000] },
  { keyCount: 600, burstMax: 48, valueBytes: [20, 200] },
] as const;

/** Values are pieces of the same noise, which begin at so many places. */
const VALUE_STARTS = 65_536;
const NOISE = new SeededRandom(1).bytes(2 * VALUE_STARTS);

/** What runs have done. A step is one write, or one turn of another kind. */
export type Counts = Record<"steps" | "writes" | "cuts" | "jobs" | "comparisons", number>;

interface NamedKey {
  readonly key: Key;
  readonly name: string;
}

/** The counts before the first run. */
export function noCounts(): Counts {
  return { steps: 0, writes: 0, cuts: 0, jobs: 0, comparisons: 0 };
}

/** The run of one seed. */
export class ModelRun {
  readonly #random: SeededRandom;
  readonly #store: VersionedStore = new VersionedStore();
  readonly #histories: readonly History[];
  readonly #shape: (typeof SHAPES)[number];
  readonly #keys: ReadonlyMap<bigint, readonly NamedKey[]>;
  readonly #counts: Counts;
  readonly #valueBytesMax: number;
  readonly #table: Map<string, Row> = new Map();
  #cut = 0;

  /** @param counts - The run adds to them. */
  constructor(seed: number, counts: Counts = noCounts()) {
    this.#counts = counts;
    this.#random = new SeededRandom(seed);
    this.#histories = [1n, 2n, 1n << 40n]
      .slice(this.#below(3))
      .map((dataset) => new History(dataset, this.#store));
    this.#shape = SHAPES[seed % SHAPES.length] ?? SHAPES[0];
    this.#keys = new Map(
      this.#histories.map(({ dataset }) => [dataset, keysOf(dataset, this.#shape.keyCount)]),
    );
    this.#valueBytesMax = this.#oneOf<number>(this.#shape.valueBytes);
    this.#store.pilesMax = this.#oneOf([1, 3, 384, 384]);
  }

  /** Rejects at the first difference. */
  async run(): Promise<void> {
    const store = this.#store;
    for (let turn = 1; turn <= TURNS; turn += 1) {
      await this.#step(this.#oneOf(this.#histories));
      if (turn % 250 > 0) continue;
      await store.settle();
      for (const history of this.#histories) {
        await history.checkGroups();
        await history.checkDeletions();
      }
    }
    for (const history of this.#histories) history.bases = [];
    await store.settle();
    ok(
      store.device.allocatedBlocks === store.view.blocks,
      "without snapshots only live segments have blocks",
    );
    ok(
      store.view.levels.flat().every(({ keptDeletions }) => keptDeletions === undefined),
      "without bases no deletion is kept",
    );
  }

  async #step(history: History): Promise<void> {
    const store = this.#store;
    const choice = this.#below(100);
    this.#counts.steps += 1;
    if (choice < 52) this.#write(history);
    else if (choice < 58) await this.#flush();
    else if (choice < 63) await this.#takeSnapshots();
    else if (choice < 69) this.#changeBases(history);
    else if (choice < 77)
      store.startMerge({
        inputsMax: this.#oneOf([2, 8, 16]),
        level1Segments: this.#below(12) === 0 ? 0.4 : 1,
      });
    else if (choice < 79) store.startRewrite();
    else if (choice < 82) await store.keepUp();
    else if (choice < 94) await this.#finishJob();
    else await this.#read(history);
  }

  #write(history: History): void {
    const count = 1 + this.#below(this.#shape.burstMax);
    this.#counts.steps += count - 1;
    this.#counts.writes += count;
    for (let index = 0; index < count; index += 1) {
      const start = this.#below(VALUE_STARTS);
      const end = start + this.#below(this.#valueBytesMax);
      const { key, name } = this.#drawKey(history);
      const row = { key, value: this.#below(3) === 0 ? undefined : NOISE.subarray(start, end) };
      this.#table.set(name, row);
      history.wrote(name, row, this.#cut);
    }
  }

  async #finishJob(): Promise<void> {
    const { length } = this.#store.running;
    if (length === 0) return;
    await this.#store.finish(this.#below(length));
    this.#counts.jobs += 1;
  }

  async #flush(): Promise<void> {
    await this.#store.write([...this.#table.values()], {
      cut: this.#cut,
      isFixed: this.#cut === 0 || this.#below(5) === 0,
    });
    this.#table.clear();
  }

  async #takeSnapshots(): Promise<void> {
    await this.#flush();
    this.#cut += 1;
    this.#counts.cuts += 1;
    for (const history of this.#histories)
      if (this.#below(this.#histories.length + 1) < 1)
        history.bases = [...history.bases, history.snapshot(this.#cut)];
  }

  /** Destroys a base, or leaves a bookmark in its place. */
  #changeBases(history: History): void {
    if (history.bases.length <= this.#below(8)) return;
    const base = this.#oneOf(history.bases);
    const others = history.bases.filter((other) => other !== base);
    history.bases = this.#below(3) === 0 ? [...others, { ...base, isSnapshot: false }] : others;
  }

  async #read(history: History): Promise<void> {
    const to = this.#oneOf([
      ...history.bases.filter(({ isSnapshot }) => isSnapshot),
      history.snapshot(Infinity),
    ]);
    if (to.cut === Infinity) await this.#flush();
    await history.checkItems(to, { key: this.#drawKey(history).key, isReverse: this.#below(2) === 0 });
    const earlier = history.bases.filter(({ cut }) => cut < to.cut);
    for (const from of earlier) await history.checkChanges(from, to);
    this.#counts.comparisons += 1 + earlier.length;
  }

  #drawKey({ dataset }: History): NamedKey {
    return this.#oneOf(this.#keys.get(dataset) ?? []);
  }

  #below(limit: number): number {
    return this.#random.u32() % limit;
  }

  #oneOf<T>(choices: readonly T[]): T {
    const choice = choices[this.#below(choices.length)];
    ok(choice !== undefined);
    return choice;
  }
}

/** Some keys are long, and differ only in their tails. */
function keysOf(dataset: bigint, count: number): NamedKey[] {
  return Array.from({ length: count }, (_, number) => {
    const length = number % 5 === 0 && number < 40 ? 30 + 25 * number : 0;
    const key = userKey(dataset, utf8.encode(String(number).padStart(length, "2")));
    return { key, name: nameOf(key) };
  });
}
