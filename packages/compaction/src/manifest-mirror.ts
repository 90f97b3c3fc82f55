/* An in-memory view of the stored manifest, updated incrementally from the differences between versions of its tree. */
import { type NodeReader, type TreeEntry, TreeMirror } from "@holdfast/btree";
import type { Clock } from "@holdfast/environment";
import type { BlockRef } from "@holdfast/wire-format";
import { ManifestView } from "./manifest-view.ts";
import { segmentsOf } from "./manifest-entries.ts";
import { isRunEntry, runRecordsOf } from "./sorted-runs/run-entries.ts";

/** The number of entries decoded in one iteration of the event loop, which takes a few milliseconds. */
const ENTRIES_PER_ITERATION = 1024;

/** Follows a manifest from root to root. The first version is read in full; for each later version, only the changes are read. */
export class ManifestMirror {
  readonly #reader: NodeReader;
  readonly #clock: Pick<Clock, "yield"> | undefined;
  #tree: TreeMirror;
  #view: ManifestView = ManifestView.EMPTY;

  /** @param clock - Lets other work run while a large manifest is decoded. */
  constructor(reader: NodeReader, clock?: Pick<Clock, "yield">) {
    this.#reader = reader;
    this.#clock = clock;
    this.#tree = new TreeMirror(reader);
  }

  /**
   * The manifest under `root`. Calls must not overlap.
   *
   * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT`; whatever the reader throws. The call may be repeated with any root.
   */
  async follow(root: BlockRef): Promise<ManifestView> {
    const changes = await this.#tree.follow(root);
    const ofRuns: Record<"removed" | "added", TreeEntry[]> = { removed: [], added: [] };
    try {
      const removed = await segmentsOf(this.#paced(withoutRuns(changes.removed, ofRuns.removed)));
      const added = await segmentsOf(this.#paced(withoutRuns(changes.added, ofRuns.added)));
      const runs = {
        removed: await runRecordsOf(this.#paced(ofRuns.removed)),
        added: await runRecordsOf(this.#paced(ofRuns.added)),
      };
      this.#view = this.#view.changed({ removed, added, runs });
      return this.#view;
    } catch (error) {
      // Starts over. The tree mirror has advanced but the view has not, so the next diff would skip the damaged
      // entries.
      this.#tree = new TreeMirror(this.#reader);
      this.#view = ManifestView.EMPTY;
      throw error;
    }
  }

  async *#paced(entries: Iterable<TreeEntry>): AsyncGenerator<TreeEntry, void, void> {
    let count = 0;
    for (const entry of entries) {
      yield entry;
      count += 1;
      if (count % ENTRIES_PER_ITERATION === 0) await this.#clock?.yield();
    }
  }
}

function* withoutRuns(entries: Iterable<TreeEntry>, ofRuns: TreeEntry[]): Generator<TreeEntry, void, void> {
  for (const entry of entries) {
    if (isRunEntry(entry)) ofRuns.push(entry);
    else yield entry;
  }
}
