/*
 * The runs in the tree of the manifest. An acceptance stays in the tree exactly as long as its run has a segment there.
 */
import type { BTree } from "@holdfast/btree";
import type { SegmentRef } from "@holdfast/segment";
import { equalBytes } from "@holdfast/wire-format/stable";
import {
  ACCEPTANCES,
  type AcceptedSortedRun,
  RUN_SEGMENTS,
  entriesOfRecord,
  runKey,
  runRecordsOf,
  type SortedRunRecord,
  stagedSegment,
} from "./run-entries.ts";
import type { SortedRunChange } from "./run-table.ts";

type Tree = Pick<BTree, "get" | "put" | "delete" | "scan">;

/** Reads and changes the entries of runs. */
export class StoredSortedRuns {
  readonly #tree: Tree;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  async apply({ removed, added }: SortedRunChange): Promise<void> {
    for (const { key } of removed.flatMap(entriesOfRecord)) await this.#tree.delete(key);
    for (const { key, value } of added.flatMap(entriesOfRecord)) await this.#tree.put(key, value);
  }

  /** All records. */
  list(): Promise<SortedRunRecord[]> {
    return runRecordsOf(this.#tree.scan(sections(ACCEPTANCES, RUN_SEGMENTS)));
  }

  async accepted(): Promise<AcceptedSortedRun[]> {
    const records = await runRecordsOf(this.#tree.scan(sections(ACCEPTANCES, ACCEPTANCES)));
    return records.filter((record) => "order" in record);
  }

  /** The change that takes this segment of level 0 out of its run; undefined if it belongs to none. */
  async removalOf(ref: SegmentRef): Promise<SortedRunChange | undefined> {
    if (ref.level > 0) return undefined;
    const acceptance = (await this.accepted()).find(({ order }) => order === ref.order);
    if (acceptance === undefined) return undefined;
    const { run } = acceptance;
    const segment = { run, ref: stagedSegment(ref) };
    for (const { key, value } of entriesOfRecord(segment)) {
      const found = await this.#tree.get(key);
      if (found === undefined || !equalBytes(found, value)) return undefined;
    }
    const entries = this.#tree.scan({ from: runKey(RUN_SEGMENTS, run), to: runKey(RUN_SEGMENTS, run + 1n) });
    const isLast = (await runRecordsOf(entries, 2)).length === 1;
    return { removed: isLast ? [acceptance, segment] : [segment], added: [] };
  }
}

function sections(first: number, final: number): { readonly from: Uint8Array; readonly to: Uint8Array } {
  return { from: Uint8Array.of(first), to: Uint8Array.of(final + 1) };
}
