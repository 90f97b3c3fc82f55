/*
 * The datasets that accept no writes, in memory: the lock table cannot wait for the tree. A change counts once it is committed.
 */
import type { TreeSection } from "./tree-section.ts";

/** The marks of unwritable datasets. */
export class WriteBans {
  readonly #marks: TreeSection;
  readonly #committed: Set<bigint> = new Set();
  /** Marks that may have changed since the last commit. The change may also have been undone. */
  readonly #touched: Map<bigint, boolean> = new Map();

  constructor(marks: TreeSection) {
    this.#marks = marks;
  }

  /** Reads the marks, before the first change. */
  async load(): Promise<void> {
    for await (const entry of this.#marks.scan()) this.#committed.add(entry.word(0));
  }

  /** True if the last commit bans writes to the dataset. */
  has(dataset: bigint): boolean {
    return this.#committed.has(dataset);
  }

  async add(dataset: bigint): Promise<void> {
    this.#touched.set(dataset, true);
    await this.#marks.put([dataset]);
  }

  async delete(dataset: bigint): Promise<void> {
    if (await this.#marks.delete([dataset])) this.#touched.set(dataset, false);
  }

  /** No change follows before {@link commitDone}. */
  async commitStarted(): Promise<void> {
    for (const dataset of this.#touched.keys())
      this.#touched.set(dataset, (await this.#marks.get([dataset])) !== undefined);
  }

  commitDone(): void {
    for (const [dataset, isBanned] of this.#touched) {
      if (isBanned) this.#committed.add(dataset);
      else this.#committed.delete(dataset);
    }
    this.#touched.clear();
  }
}
