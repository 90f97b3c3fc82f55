/*
 * A set of datasets in the tree, with a copy in memory: the lock table cannot wait for the tree. A change counts once it is committed.
 */
import type { TreeSection } from "./tree-section.ts";

/** A set of marked datasets, stored in the tree and copied in memory. A change takes effect when it is committed. */
export class DatasetMarks {
  readonly #marks: TreeSection;
  readonly #committed: Set<bigint> = new Set();
  /** Marks that may have changed since the last commit. The change may also have been undone. */
  readonly #touched: Map<bigint, boolean> = new Map();

  constructor(marks: TreeSection) {
    this.#marks = marks;
  }

  /** Reads the marks. Call it before the first change. */
  async load(): Promise<void> {
    for await (const entry of this.#marks.scan()) this.#committed.add(entry.word(0));
  }

  /** The datasets that are marked as of the last commit. */
  get committed(): ReadonlySet<bigint> {
    return this.#committed;
  }

  /** The number of marks, committed or not. */
  async count(): Promise<number> {
    let count = 0;
    for await (const _ of this.#marks.scan()) count += 1;
    return count;
  }

  async add(dataset: bigint): Promise<void> {
    this.#touched.set(dataset, true);
    await this.#marks.put([dataset]);
  }

  /** Removes the mark of a dataset. Resolves with false if the dataset had no mark. */
  async delete(dataset: bigint): Promise<boolean> {
    const wasMarked = await this.#marks.delete([dataset]);
    if (wasMarked) this.#touched.set(dataset, false);
    return wasMarked;
  }

  /** Notes the marks that the starting commit will record. No change may follow before {@link commitDone}. */
  async commitStarted(): Promise<void> {
    for (const dataset of this.#touched.keys())
      this.#touched.set(dataset, (await this.#marks.get([dataset])) !== undefined);
  }

  commitDone(): void {
    for (const [dataset, isMarked] of this.#touched) {
      if (isMarked) this.#committed.add(dataset);
      else this.#committed.delete(dataset);
    }
    this.#touched.clear();
  }
}
