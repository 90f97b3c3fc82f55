/*
 * The datasets tree (docs/internals/formats/datasets.md). The server changes it, and any process can read it from a root.
 *
 * A dataset exists while it and all its ancestors have records. So renaming or destroying a subtree of any size changes three entries.
 * `main` exists without a record, and a volume that uses nothing else has no such tree.
 */
import type { BTree } from "@holdfast/btree";
import { invariant, utf8 } from "@holdfast/environment";
import { MAIN_DATASET, MAIN_DATASET_NAME, writeBanOf } from "@holdfast/item-store/internal";
import { crc32c } from "@holdfast/wire-format/internal";
import { BackupTable } from "./backup-table.ts";
import { BaseTable } from "./base-table.ts";
import { DatasetLedger, DatasetRecord, NO_PARENT, PLAIN_DATASET } from "./dataset-records.ts";
import { DatasetSection, type SectionKey, TreeSection } from "./tree-section.ts";
import { DatasetMarks } from "./dataset-marks.ts";
import { ReservedIds } from "./reserved-ids.ts";

/** A dataset that exists. */
export interface NamedDataset extends DatasetRecord {
  /** The full name, such as "a/b/c". */
  readonly name: string;
}

/** The position of a dataset in the hierarchy: its parent and the last component of its name. */
export type DatasetPlace = Pick<DatasetRecord, "parent" | "part">;

const MAIN: DatasetRecord = {
  ...PLAIN_DATASET,
  id: MAIN_DATASET,
  parent: NO_PARENT,
  part: MAIN_DATASET_NAME,
};
const FIRST_LEDGER: DatasetLedger = { nextDataset: MAIN_DATASET + 1n, nextCreation: 1, namesVersion: 0 };

/** The datasets of a volume, and the other sections of their tree. */
export class DatasetTree {
  readonly bases: BaseTable;
  readonly backup: BackupTable;
  /** The datasets that accept no writes. */
  readonly bans: DatasetMarks;
  /** The datasets whose writes are logged. */
  readonly watched: DatasetMarks;
  /** The log records of the watched datasets, by dataset. */
  readonly logs: TreeSection;
  /** The user-defined properties, by dataset and name. */
  readonly properties: TreeSection;
  /** While a continuous backup takes a moment, this collects the datasets that are destroyed after its cut, without their descendants. */
  destroyedSinceCut: Set<bigint> | undefined;
  readonly #tree: BTree;
  readonly #ledger: TreeSection;
  readonly #records: TreeSection;
  readonly #children: TreeSection;
  readonly #destroyed: TreeSection;
  readonly #reserved: ReservedIds = new ReservedIds();

  constructor(tree: BTree) {
    this.#tree = tree;
    this.bases = new BaseTable(tree);
    this.backup = new BackupTable(this.section(DatasetSection.backup));
    this.bans = new DatasetMarks(this.section(DatasetSection.unwritable));
    this.watched = new DatasetMarks(this.section(DatasetSection.watched));
    this.logs = this.section(DatasetSection.log);
    this.properties = this.section(DatasetSection.property);
    this.#ledger = this.section(DatasetSection.ledger);
    this.#records = this.section(DatasetSection.dataset);
    this.#children = this.section(DatasetSection.child);
    this.#destroyed = this.section(DatasetSection.destroyed);
  }

  /** @param section - One of {@link DatasetSection}. */
  section(section: number): TreeSection {
    return new TreeSection(this.#tree, section);
  }

  async ledger(): Promise<DatasetLedger> {
    const value = await this.#ledger.get([]);
    return value === undefined ? FIRST_LEDGER : DatasetLedger.decode(value);
  }

  async amendLedger(change: Partial<DatasetLedger>): Promise<void> {
    await this.#ledger.put([], DatasetLedger.encode({ ...(await this.ledger()), ...change }));
  }

  /** Allocates a creation number that is greater than all earlier ones of the volume. */
  async takeCreation(): Promise<number> {
    const { nextCreation } = await this.ledger();
    await this.amendLedger({ nextCreation: nextCreation + 1 });
    return nextCreation;
  }

  /** The dataset with this number; undefined if it was destroyed, or never existed. */
  async get(id: bigint): Promise<NamedDataset | undefined> {
    const record = await this.#record(id);
    return record && (await this.#named(record));
  }

  /** The dataset with this full name; undefined if there is none. */
  async find(name: string): Promise<NamedDataset | undefined> {
    let record: DatasetRecord | undefined;
    for (const part of name.split("/")) {
      record = await this.at({ parent: record?.id ?? NO_PARENT, part });
      if (record === undefined) return undefined;
    }
    return record && { ...record, name };
  }

  async at({ parent, part }: DatasetPlace): Promise<DatasetRecord | undefined> {
    if (parent === NO_PARENT && part === MAIN_DATASET_NAME) return await this.#record(MAIN_DATASET);
    for await (const entry of this.#children.scan(placeKey({ parent, part }))) {
      const record = await this.#record(entry.word(2));
      if (record?.part === part) return record;
    }
    return undefined;
  }

  /** All datasets with numbers above `after`, in the order of their numbers. */
  async *all(after = 0n): AsyncGenerator<NamedDataset, void, void> {
    if (after < MAIN_DATASET && (await this.#records.get([MAIN_DATASET])) === undefined)
      yield { ...MAIN, name: MAIN_DATASET_NAME };
    for await (const { value } of this.#records.scan([], [after + 1n])) {
      const dataset = await this.#named(this.#reserved.exact(DatasetRecord.decode(value)));
      if (dataset !== undefined) yield dataset;
    }
  }

  /** A dataset and all its descendants, parents first. */
  async *subtree(top: NamedDataset): AsyncGenerator<NamedDataset, void, void> {
    yield top;
    for await (const entry of this.#children.scan([top.id])) {
      const child = await this.#record(entry.word(2));
      if (child !== undefined) yield* this.subtree({ ...child, name: `${top.name}/${child.part}` });
    }
  }

  /** Adds a dataset at a free place, with a new number. */
  async create(fields: DatasetPlace & Partial<Omit<DatasetRecord, "id">>): Promise<DatasetRecord> {
    const { nextDataset } = await this.ledger();
    await this.amendLedger({ nextDataset: nextDataset + 1n });
    const record = { ...PLAIN_DATASET, ...fields, id: nextDataset };
    await this.enter(record);
    return record;
  }

  /** Adds a dataset that already has a number. */
  async enter(record: DatasetRecord): Promise<void> {
    await this.#children.put([...placeKey(record), record.id]);
    await this.put(record);
  }

  /** Changes the properties of a dataset. A change that bans writes is made while the dataset is barred (X7). */
  async put(record: DatasetRecord): Promise<void> {
    await this.backup.note({ type: "dataset", id: record.id });
    await this.#putExact(record);
    if (writeBanOf(record) === undefined) await this.bans.delete(record.id);
    else await this.bans.add(record.id);
  }

  /** Uses up the next ids of a dataset that has so many. The tree changes only if they were not reserved yet. */
  async takeIds(id: bigint, count: bigint): Promise<void> {
    const stored = await this.#stored(id);
    invariant(stored !== undefined, "ids are taken from a dataset that exists");
    const nextId = this.#reserved.take(stored, count);
    if (nextId === stored.nextId) return;
    await this.backup.note({ type: "dataset", id });
    await this.#records.put([id], DatasetRecord.encode({ ...stored, nextId }));
  }

  /** The datasets that have reserved ids. */
  get reserving(): readonly bigint[] {
    return this.#reserved.datasets;
  }

  /** Leaves the reserved ids of a dataset to the next server. A backup need not learn of that. */
  async returnIds(id: bigint): Promise<void> {
    const exact = await this.#record(id);
    if (exact !== undefined) await this.#putExact(exact);
  }

  /** Moves a dataset and its descendants to a free place outside its subtree. */
  async move(record: DatasetRecord, { parent, part }: DatasetPlace): Promise<void> {
    await this.#unlink(record);
    await this.enter({ ...record, parent, part });
  }

  /** Destroys a dataset and its descendants. Their gates are closed during the change (X1). */
  async destroy(record: DatasetRecord): Promise<void> {
    await this.#unlink(record);
    await this.backup.note({ type: "dataset", id: record.id });
    await this.#records.delete([record.id]);
    await this.#destroyed.put([record.id]);
    this.destroyedSinceCut?.add(record.id);
  }

  /** True if the dataset has ended with one of {@link destroyedSinceCut}. */
  async isDestroyedSinceCut(id: bigint): Promise<boolean> {
    if (this.destroyedSinceCut === undefined || id === NO_PARENT) return false;
    const record = await this.#record(id);
    return record === undefined
      ? this.destroyedSinceCut.has(id)
      : await this.isDestroyedSinceCut(record.parent);
  }

  /** The destroyed datasets that are not forgotten yet, children first. The list of a subtree ends before a spared one. */
  async *destroyed(isSpared?: (id: bigint) => Promise<boolean>): AsyncGenerator<bigint, void, void> {
    for await (const entry of this.#destroyed.scan())
      for await (const id of this.#upwards(entry.word(0))) {
        if ((await isSpared?.(id)) === true) break;
        yield id;
      }
  }

  /** Removes the last entries of a destroyed dataset whose children are forgotten. */
  async forget(id: bigint): Promise<void> {
    const record = await this.#record(id);
    if (record !== undefined) await this.#children.delete([...placeKey(record), id]);
    this.#reserved.forget(id);
    await this.#records.delete([id]);
    await this.#destroyed.delete([id]);
  }

  async *#upwards(id: bigint): AsyncGenerator<bigint, void, void> {
    for await (const entry of this.#children.scan([id])) yield* this.#upwards(entry.word(2));
    yield id;
  }

  async #unlink(record: DatasetRecord): Promise<void> {
    await this.#children.delete([...placeKey(record), record.id]);
    await this.amendLedger({ namesVersion: (await this.ledger()).namesVersion + 1 });
  }

  async #putExact(record: DatasetRecord): Promise<void> {
    this.#reserved.forget(record.id);
    await this.#records.put([record.id], DatasetRecord.encode(record));
  }

  async #record(id: bigint): Promise<DatasetRecord | undefined> {
    const stored = await this.#stored(id);
    return stored && this.#reserved.exact(stored);
  }

  async #stored(id: bigint): Promise<DatasetRecord | undefined> {
    const value = await this.#records.get([id]);
    if (value !== undefined) return DatasetRecord.decode(value);
    return id === MAIN_DATASET ? MAIN : undefined;
  }

  async #named(record: DatasetRecord): Promise<NamedDataset | undefined> {
    if (record.parent === NO_PARENT) return { ...record, name: record.part };
    const parent = await this.get(record.parent);
    return parent && { ...record, name: `${parent.name}/${record.part}` };
  }
}

/** A part can be longer than a key of the tree, so the key has its checksum. */
function placeKey({ parent, part }: DatasetPlace): SectionKey {
  return [parent, crc32c(utf8.encode(part))];
}
