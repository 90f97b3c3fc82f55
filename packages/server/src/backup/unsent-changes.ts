/*
 * The changes that a continuous backup still lacks. Each round sends only these changes, so unchanged datasets and objects cost nothing.
 *
 * The lists are in memory. If a list is lost or too long, everything of its kind counts as changed.
 */
import type { ChangedObject, MetadataChange } from "@holdfast/volume/internal";

/** The most entries of a list. It limits memory during an outage, and the lookups within the commit of a cut. */
const ENTRIES_MAX = 16_384;

/** Changes of datasets, stores and objects. */
export class MetadataChanges {
  readonly datasets: Set<bigint> = new Set();
  readonly stores: Set<number> = new Set();
  /** Each entry has the object as it was before the first change. */
  readonly objects: Map<string, ChangedObject> = new Map();
  isIncomplete = false;

  get isEmpty(): boolean {
    return !this.isIncomplete && this.#count === 0;
  }

  add(change: MetadataChange): void {
    if (this.#count >= ENTRIES_MAX) this.isIncomplete = true;
    else if (change.type === "dataset") this.datasets.add(change.id);
    else if (change.type === "store") this.stores.add(change.id);
    else this.objects.getOrInsert(changeKey(change), change);
  }

  addAll(later: MetadataChanges): void {
    this.isIncomplete ||= later.isIncomplete;
    for (const id of later.datasets) this.add({ type: "dataset", id });
    for (const id of later.stores) this.add({ type: "store", id });
    for (const object of later.objects.values()) this.add({ type: "object", ...object });
  }

  get #count(): number {
    return this.datasets.size + this.stores.size + this.objects.size;
  }
}

/** The unsent changes at one server. */
export class UnsentChanges {
  /** The changes before the cut of the newest moment, and those after it. */
  earlier: MetadataChanges = new MetadataChanges();
  later: MetadataChanges = new MetadataChanges();
  /** For each written dataset, the cut of its newest write. */
  readonly written: Map<bigint, number> = new Map();
  /** The time of the oldest change; undefined if there is none. */
  sinceMs: number | undefined;
  /** Any dataset may have unreported writes up to this cut. */
  #unknownCut: number | undefined;

  /** True if all datasets count as written. */
  get areWritesUnknown(): boolean {
    return this.#unknownCut !== undefined;
  }

  noteWrite(dataset: bigint, cut: number): void {
    this.written.set(dataset, Math.max(cut, this.written.get(dataset) ?? 0));
  }

  noteUnknownWrites(cut: number): void {
    this.#unknownCut = cut;
  }

  /** Call it within the change that raises the cut. */
  beginMoment(): void {
    this.earlier.addAll(this.later);
    this.later = new MetadataChanges();
  }

  /** Forgets the changes of a moment that was sent. */
  sent({ cut, createdMs }: { readonly cut: number; readonly createdMs: number }): void {
    this.earlier = new MetadataChanges();
    for (const [dataset, newest] of this.written) if (newest < cut) this.written.delete(dataset);
    if ((this.#unknownCut ?? 0) < cut) this.#unknownCut = undefined;
    this.sinceMs =
      this.later.isEmpty && this.written.size === 0 && !this.areWritesUnknown ? undefined : createdMs;
  }
}

function changeKey({ store, name }: ChangedObject): string {
  return `${store}/${name}`;
}
