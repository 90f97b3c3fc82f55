/*
 * The snapshots and bookmarks of datasets, and the holds on snapshots. The table stores them; its callers enforce the rules.
 */
import type { BTree } from "@holdfast/btree";
import { isBackupBase } from "./backup-table.ts";
import { BaseRecord } from "./dataset-records.ts";
import { DatasetSection, type SectionKey, TreeSection } from "./tree-section.ts";

/** The fields that identify a base (a snapshot or a bookmark). */
export type BaseName = Pick<BaseRecord, "dataset" | "kind" | "name">;

/** What identifies the snapshot of a hold. */
type Held = Pick<BaseRecord, "dataset" | "creation">;

/** Reads and writes bases and holds. */
export class BaseTable {
  /** The creation numbers whose snapshots count although their records still say "cutting" (U10). */
  readonly #decided: TreeSection;
  readonly #bases: TreeSection;
  readonly #cutting: TreeSection;
  readonly #holds: TreeSection;
  readonly #owners: TreeSection;
  readonly #changed: Set<bigint> = new Set();

  constructor(tree: BTree) {
    this.#decided = new TreeSection(tree, DatasetSection.decided);
    this.#bases = new TreeSection(tree, DatasetSection.base);
    this.#cutting = new TreeSection(tree, DatasetSection.cutting);
    this.#holds = new TreeSection(tree, DatasetSection.hold);
    this.#owners = new TreeSection(tree, DatasetSection.owner);
  }

  async get(name: BaseName): Promise<BaseRecord | undefined> {
    const value = await this.#bases.get(baseKey(name));
    return value && BaseRecord.decode(value);
  }

  /** The bases of a dataset in every state, oldest first. */
  async of(dataset: bigint): Promise<readonly BaseRecord[]> {
    const bases = await Array.fromAsync(this.between(dataset, dataset));
    return bases.sort((a, b) => a.cut - b.cut || a.creation - b.creation);
  }

  /** The bases of the datasets from `first` to `last`, or of all, by dataset, kind and name. */
  async *between(first = 0n, last?: bigint): AsyncGenerator<BaseRecord, void, void> {
    for await (const entry of this.#bases.scan([], [first])) {
      if (last !== undefined && entry.word(0) > last) return;
      yield BaseRecord.decode(entry.value);
    }
  }

  /** The snapshots in the state "cutting". No other snapshot is read. */
  async *cutting(): AsyncGenerator<BaseRecord, void, void> {
    for await (const entry of this.#cutting.scan()) {
      const base = await this.get({ dataset: entry.word(0), kind: "snapshot", name: entry.text(2) });
      if (base !== undefined) yield base;
    }
  }

  /** Like {@link of}, without the snapshots that are not decided, and the bases of a continuous backup. */
  async decidedOf(dataset: bigint): Promise<readonly BaseRecord[]> {
    const bases: BaseRecord[] = [];
    for (const base of await this.of(dataset))
      if (!isBackupBase(base) && (await this.#isDecided(base))) bases.push(base);
    return bases;
  }

  /** The decided base with this name. If `guid` is given, the base must have that GUID. */
  async find(name: BaseName, guid: string | undefined): Promise<BaseRecord | undefined> {
    const base = await this.get(name);
    if (base === undefined || (guid !== undefined && base.guid !== guid)) return undefined;
    return (await this.#isDecided(base)) ? base : undefined;
  }

  /** Adds a base, or replaces the base of the same kind and name. */
  async put(base: BaseRecord): Promise<void> {
    this.#changed.add(base.dataset);
    await this.#bases.put(baseKey(base), BaseRecord.encode(base));
    if (base.state === "cutting") await this.#cutting.put(baseKey(base));
    else await this.#cutting.delete(baseKey(base));
  }

  /** Removes a base that has no holds. False if there was none. */
  async remove(name: BaseName): Promise<boolean> {
    this.#changed.add(name.dataset);
    await this.#cutting.delete(baseKey(name));
    await this.#owners.delete(baseKey(name));
    return await this.#bases.delete(baseKey(name));
  }

  /** Makes a snapshot ephemeral: the snapshot ends with the member `rid`. */
  setOwner(name: BaseName, rid: bigint): Promise<void> {
    const value = new Uint8Array(8);
    new DataView(value.buffer).setBigUint64(0, rid);
    return this.#owners.put(baseKey(name), value);
  }

  async isEphemeral(name: BaseName): Promise<boolean> {
    return (await this.#owners.get(baseKey(name))) !== undefined;
  }

  /** The ephemeral snapshots with the members that own them. No other snapshot is read. */
  async *ephemeral(): AsyncGenerator<{ readonly base: BaseRecord; readonly owner: bigint }, void, void> {
    for await (const entry of this.#owners.scan()) {
      const { buffer, byteOffset, length } = entry.value;
      const owner = new DataView(buffer, byteOffset, length).getBigUint64(0);
      const base = await this.get({ dataset: entry.word(0), kind: "snapshot", name: entry.text(2) });
      if (base !== undefined) yield { base, owner };
    }
  }

  /** The datasets whose bases may have changed since the last call. Only the compactor calls it. */
  takeChanged(): readonly bigint[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  /** The tags of a snapshot's holds, in order. */
  async holds({ dataset, creation }: Held): Promise<readonly string[]> {
    return await Array.fromAsync(this.#holds.scan([dataset, creation]), (entry) => entry.text(2));
  }

  hold({ dataset, creation }: Held, tag: string): Promise<void> {
    return this.#holds.put([dataset, creation, tag]);
  }

  /** Removes a hold. Resolves with false if there was no such hold. */
  release({ dataset, creation }: Held, tag: string): Promise<boolean> {
    return this.#holds.delete([dataset, creation, tag]);
  }

  /** True if one of the datasets has a base, in any state. Those of a continuous backup do not count: they keep no value for long. */
  async hasAny(datasets: readonly bigint[]): Promise<boolean> {
    for (const dataset of datasets)
      for await (const base of this.between(dataset, dataset)) if (!isBackupBase(base)) return true;
    return false;
  }

  /** True if a snapshot of the dataset has a hold whose tag counts. */
  async hasHolds(dataset: bigint, counts: (tag: string) => boolean = () => true): Promise<boolean> {
    for await (const entry of this.#holds.scan([dataset])) if (counts(entry.text(2))) return true;
    return false;
  }

  /** False for a snapshot that may still turn out void. Users do not see such a one. */
  async #isDecided({ state, creation }: BaseRecord): Promise<boolean> {
    return state !== "cutting" || (await this.#decided.get([creation])) !== undefined;
  }
}

function baseKey({ dataset, kind, name }: BaseName): SectionKey {
  return [dataset, kind === "snapshot" ? 0 : 1, name];
}
