/*
 * The audit of one commit: every block of the extents' area has exactly one owner, and counters and references agree with what they name.
 *
 * A block without an owner is leaked; one with two will be overwritten. Tree nodes own nothing themselves. They stand inside metadata grants,
 * orphans, the quarantine or the blocks of mkfs, because a former server's grants go into quarantine with the nodes in them.
 *
 * It reads nothing: `holdfast check` and the simulator feed it.
 */
import type { QuarantineEntry, QuarantineTotals } from "@holdfast/alloc-extent";
import type { SortedRunRecord } from "@holdfast/compaction";
import { type BlockExtent, hexId } from "@holdfast/environment/internal";
import { MAIN_DATASET } from "@holdfast/item-store/internal";
import type { ObjectTreeEntry } from "@holdfast/object-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import {
  loansOf,
  NO_PARENT,
  type VolumeLayout,
  type VolumeState,
  withoutBlocks,
} from "@holdfast/volume/internal";
import { BlockOwners } from "./block-owners.ts";
import { NumberList } from "./number-list.ts";
import { ObjectAudit } from "./object-audit.ts";
import type { DatasetItem, FreeItem, MemberItem } from "./tree-items.ts";

/** The commit to audit. */
export interface AuditedCommit {
  readonly state: VolumeState;
  readonly layout: Pick<VolumeLayout, "dataBlock" | "dataCount">;
  /** The blocks of the first trees, which belong to no grant. */
  readonly mkfs: BlockExtent;
}

/** A broken rule. */
export interface Complaint {
  readonly kind: "leak" | "overlap" | "mismatch";
  readonly message: string;
  readonly block?: number;
}

/** Overlaps whose owners are looked up, each in all extents. */
const NAMED_OVERLAPS_MAX = 20;

/** Takes the entries of each tree in the order of their keys. */
export class VolumeAudit {
  readonly #state: VolumeState;
  readonly #loans: readonly BlockExtent[];
  readonly #owners: BlockOwners = new BlockOwners();
  readonly #objects: ObjectAudit = new ObjectAudit();
  readonly #nodes: NumberList = new NumberList();
  readonly #metadata = { starts: new NumberList(), ends: new NumberList() };
  readonly #free = { starts: new NumberList(), lengths: new NumberList() };
  readonly #totals = { free: noTotals(), byLength: noTotals(), quarantine: noTotals(), retained: noTotals() };
  #strayFreeBlock: bigint | undefined;
  readonly #runs: Set<bigint> = new Set();
  readonly #runOwners: Map<bigint, number> = new Map();
  readonly #datasets: Set<bigint> = new Set([NO_PARENT, MAIN_DATASET]);
  /** For each dataset that is referred to, one of those that do. */
  readonly #referrers: Map<bigint, string> = new Map();

  constructor({ state, layout: { dataBlock, dataCount }, mkfs }: AuditedCommit) {
    this.#state = state;
    this.#owners.add({ start: 0n, lengthBlocks: Number(dataBlock) }, "the front of the volume");
    const end = dataBlock + dataCount;
    this.#owners.add({ start: end, lengthBlocks: Infinity }, "the end of the volume");
    // A server without a spare borrows blocks that a tree still lists, or that a growth is about to add (S3).
    this.#loans = loansOf(state);
    const isInside = (extent: BlockExtent): boolean => extent.start < end || this.#loans.length === 0;
    this.#addMetadata(mkfs, "mkfs");
    for (const extent of state.metadataGrants.filter(isInside))
      this.#addMetadata(extent, "the server's metadata");
    for (const extent of state.orphans.filter(isInside)) this.#addMetadata(extent, "the orphans");
    for (const extent of state.spares) this.#owners.add(extent, "the spares");
  }

  addNode(block: bigint): void {
    this.#nodes.push(Number(block));
  }

  addFree(item: FreeItem): void {
    const { starts, lengths } = this.#free;
    const start = Number(item.start);
    if (item.order === "start") {
      count(this.#totals.free, item);
      starts.push(start);
      lengths.push(item.lengthBlocks);
      for (const part of this.#notLent(item)) this.#owners.add(part, "free space");
      return;
    }
    count(this.#totals.byLength, item);
    if (!starts.has(start) || lengths.at(starts.countBelow(start)) !== item.lengthBlocks)
      this.#strayFreeBlock ??= item.start;
  }

  addMember(item: MemberItem): void {
    const member = `member ${hexId(item.rid)}`;
    if ("grant" in item) return this.#owners.add(item.grant, item.rid === 0n ? "term slots" : member);
    const { first, second } = item.record.journal;
    for (const half of [first, second]) this.#owners.add(half, `the journal of ${member}`);
  }

  addQuarantined({ owner, extent }: Pick<QuarantineEntry, "owner" | "extent">): void {
    count(owner === 0n ? this.#totals.retained : this.#totals.quarantine, extent);
    for (const part of this.#notLent(extent)) this.#addMetadata(part, `the quarantine of ${hexId(owner)}`);
  }

  /** A segment of a level, a group or a run. */
  addSegment({ id, extent }: SegmentRef): void {
    this.#owners.add(extent, `segment ${id}`);
  }

  addRun(record: SortedRunRecord): void {
    this.#runs.add(record.run);
    if (!("ref" in record)) this.#ownRun(record.run);
  }

  addObjectEntry(entry: ObjectTreeEntry): void {
    this.#objects.add(entry);
    if (entry.type === "extent") this.#owners.add(entry.extent, entry.object);
  }

  addDatasetItem(item: DatasetItem): void {
    switch (item.type) {
      case "dataset":
        this.#referrers.set(item.parent, `dataset ${item.part}`);
        return void this.#datasets.add(item.id);
      case "destroyed":
        return void this.#datasets.add(item.id);
      case "base":
        return void this.#referrers.set(item.dataset, `${item.kind} ${item.name}`);
      case "receive":
        return this.#ownRun(item.run);
      case "discarded":
        return this.#ownRun(item.id);
    }
  }

  /** All that is wrong. An `undefined` between them is a place to pause. */
  *complaints(): Generator<Complaint | undefined, void, void> {
    yield* this.#checkOwners();
    yield* this.#checkNodes();
    for (const messages of [this.#checkTotals(), this.#objects.complaints(), this.#checkDatasets()])
      for (const message of messages) yield message === undefined ? undefined : { kind: "mismatch", message };
  }

  #notLent(extent: BlockExtent): readonly BlockExtent[] {
    return this.#loans.length === 0 ? [extent] : withoutBlocks([extent], this.#loans);
  }

  #addMetadata(extent: BlockExtent, owner: string): void {
    this.#owners.add(extent, owner);
    this.#metadata.starts.push(Number(extent.start));
    this.#metadata.ends.push(Number(extent.start) + extent.lengthBlocks);
  }

  #ownRun(run: bigint): void {
    this.#runOwners.set(run, (this.#runOwners.get(run) ?? 0) + 1);
  }

  *#checkOwners(): Generator<Complaint, void, void> {
    let overlapCount = 0;
    for (const { start, end, isLeak } of this.#owners.misowned()) {
      if (isLeak) {
        yield {
          kind: "leak",
          block: start,
          message: `${end - start} blocks are leaked: ${start} to ${end - 1} have no owner`,
        };
        continue;
      }
      overlapCount += 1;
      const owners =
        overlapCount > NAMED_OVERLAPS_MAX ? "several owners" : this.#owners.of(start).join(" and to ");
      yield {
        kind: "overlap",
        block: start,
        message: `block ${start} belongs to ${owners}; the overlap ends with block ${end - 1}`,
      };
    }
  }

  *#checkNodes(): Generator<Complaint, void, void> {
    const { starts, ends } = this.#metadata;
    starts.sort();
    ends.sort();
    for (const block of this.#nodes.numbers)
      if (starts.countBelow(block + 1) === ends.countBelow(block + 1))
        yield {
          kind: "overlap",
          block,
          message: `the tree node in block ${block} is outside the metadata regions`,
        };
  }

  *#checkTotals(): Generator<string, void, void> {
    const { free, quarantine, retained } = this.#state;
    const freeTotals = { blocks: free.freeBlocks, extentCount: free.extentCount };
    if (this.#strayFreeBlock !== undefined)
      yield `the free extent at ${this.#strayFreeBlock} is only in the order of lengths`;
    for (const [where, found, counted] of [
      ["free", this.#totals.free, freeTotals],
      ["free in the order of lengths", this.#totals.byLength, freeTotals],
      ["in quarantine", this.#totals.quarantine, quarantine],
      ["retained", this.#totals.retained, retained],
    ] as const)
      if (found.blocks !== counted.blocks || found.extentCount !== counted.extentCount)
        yield `${found.blocks} blocks in ${found.extentCount} extents are ${where}, but ${counted.blocks} in ${counted.extentCount} are counted`;
  }

  /** Each run is being received, accepted or discarded, and only one of these. */
  *#checkDatasets(): Generator<string, void, void> {
    for (const run of this.#runs)
      if (this.#runOwners.get(run) !== 1) yield `run ${run} has ${this.#runOwners.get(run) ?? 0} owners`;
    for (const [dataset, referrer] of this.#referrers)
      if (!this.#datasets.has(dataset)) yield `${referrer} refers to dataset ${dataset}, which has no record`;
  }
}

type Totals = Record<keyof QuarantineTotals, number>;

function noTotals(): Totals {
  return { blocks: 0, extentCount: 0 };
}

function count(totals: Totals, { lengthBlocks }: BlockExtent): void {
  totals.blocks += lengthBlocks;
  totals.extentCount += 1;
}
