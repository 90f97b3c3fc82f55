/*
 * Random writes, cuts, bookmarks, destroys, merges that end late, rewrites and upkeep, with reads that are compared to a history.
 */
import { ok } from "node:assert";
import { utf8 } from "@holdfast/environment";
import { userKey } from "@holdfast/item-store";
import { SeededRandom } from "@holdfast/memory-ports";
import { type Key, toHex } from "@holdfast/wire-format";
import { History } from "./history.ts";
import { type Row, VersionedStore } from "./versioned-store.ts";

/** Steps of one seed. */
export const RUN_STEPS = 1000;

/** The run of one seed. */
export class ModelRun {
  readonly #random: SeededRandom;
  readonly #store: VersionedStore = new VersionedStore();
  readonly #histories: readonly History[];
  readonly #keyCount: number;
  readonly #valueBytesMax: number;
  readonly #table: Map<string, Row> = new Map();
  #cut = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#histories = [1n, 2n, 1n << 40n]
      .slice(this.#below(3))
      .map((dataset) => new History(dataset, this.#store));
    this.#keyCount = this.#oneOf([4, 12, 40]);
    this.#valueBytesMax = this.#oneOf([20, 20, 3000, 50_000]);
    this.#store.pilesMax = this.#oneOf([1, 3, 384, 384]);
  }

  /** Rejects at the first difference. */
  async run(): Promise<void> {
    const store = this.#store;
    for (let step = 1; step <= RUN_STEPS; step += 1) {
      await this.#step(this.#oneOf(this.#histories));
      if (step % 250 > 0) continue;
      await store.settle();
      for (const history of this.#histories) await history.checkGroups();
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
    else if (choice < 94) await store.finish(this.#below(Math.max(1, store.running.length)));
    else await this.#read(history);
  }

  #write(history: History): void {
    const value = this.#below(3) === 0 ? undefined : new Uint8Array(this.#below(this.#valueBytesMax));
    value?.set(this.#random.bytes(Math.min(4, value.length)));
    const row = { key: this.#keyOf(history), value };
    this.#table.set(toHex(row.key), row);
    history.wrote(row, this.#cut);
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
    await history.checkItems(to, { key: this.#keyOf(history), isReverse: this.#below(2) === 0 });
    for (const from of history.bases) if (from.cut < to.cut) await history.checkChanges(from, to);
  }

  #keyOf({ dataset }: History): Key {
    const number = this.#below(this.#keyCount);
    return userKey(
      dataset,
      utf8.encode(String(number).padStart(number % 5 === 0 ? 30 + 25 * number : 0, "2")),
    );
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
