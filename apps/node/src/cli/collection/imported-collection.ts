/*
 * The collection that an import fills. It gets the indexes and migrations of an export before the records. So when an
 * interrupted import is repeated, those of the collection already match.
 */
import {
  adoptMigrations,
  compareMigrations,
  declareIndexes,
  type Description,
  descriptionOf,
  infosOf,
  isNameTaken,
  type MigrationsMismatch,
  readIndexes,
  RecordReader,
} from "@holdfast/collection/internal";
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { type ImportedChange, IndexFit, type SourceRecord, type TypedFields } from "@holdfast/records";
import { DESCRIPTION_FIELD } from "@holdfast/records/export-form";
import { UsageError } from "@holdfast/text";
import { type CommandAccess, counted } from "@holdfast/volume-node/light";
import { checkIncluded } from "../input/stored-format.ts";
import { isUnreadable } from "../reach/present-items.ts";
import type { FoundCollection } from "../reach/with-items.ts";
import { type CommandStore, commandStore } from "./command-store.ts";
import { parseRecord, parseRecordKey } from "./record-items.ts";

/** The facts about an import that concern its collection. */
export interface CollectionImport {
  readonly dataset: string;
  readonly keyPrefix: Buffer | undefined;
  readonly isDryRun: boolean;
}

/** The number of records that are sampled at each end of an index to learn its types. An index sorts by type first. */
const SAMPLE_COUNT = 2;

const WAYS_OUT =
  "import into a new collection, or add --records-only to leave out the indexes and migrations";

/** Handles a collection's indexes and its records of migrations during one `holdfast import`. */
export class ImportedCollection {
  /** Remarks that the import prints with its result. */
  readonly notes: string[] = [];
  readonly #warnings: Set<string> = new Set();
  /** Undefined if a dry run has not created the collection. */
  readonly #store: CommandStore | undefined;
  readonly #access: CommandAccess;
  readonly #command: CollectionImport;
  readonly #records: FoundCollection["records"];
  #fit: IndexFit | undefined;
  #hasIndexes = false;

  private constructor({ access, info, records }: FoundCollection, command: CollectionImport) {
    this.#store = info && commandStore(access, info);
    this.#access = access;
    this.#records = records;
    this.#command = command;
  }

  static async open(found: FoundCollection, command: CollectionImport): Promise<ImportedCollection> {
    const collection = new ImportedCollection(found, command);
    await collection.#sampleIndexes();
    return collection;
  }

  /** The warnings to print about the import into the collection. */
  get warnings(): readonly string[] {
    const isUnchecked = this.#command.isDryRun && this.#hasIndexes;
    return [
      ...this.#warnings,
      ...(this.#fit?.warnings ?? []),
      ...(isUnchecked ? ["a dry run does not check whether the records are unique, and can be indexed"] : []),
    ];
  }

  /**
   * Checks that an imported record is one, and that the collection's indexes will find it.
   *
   * @param typed - Undefined for the line of an export.
   * @throws {@link UsageError} naming the record.
   */
  lookAt({ key, value }: ImportedChange, record: SourceRecord, typed: TypedFields | undefined): void {
    if (this.#fit === undefined && !this.#command.isDryRun) return;
    let parsed: unknown;
    try {
      parseRecordKey(key);
      parsed = parseRecord(value).value;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // A dry run reports an invalid record here. A real import reports it later, when it writes the record.
      if (this.#command.isDryRun) throw new UsageError(`${record.where}: ${error.message}`, { cause: error });
      return;
    }
    this.#fit?.lookAt(parsed, record, typed);
  }

  /** For the lines of an export that does not say which migrations they have passed. @throws {@link UsageError} if that matters. */
  async checkUndescribed({ where }: SourceRecord): Promise<void> {
    const [name] = (await this.#store?.read((items) => compareMigrations(items, new Map())))?.surplus ?? [];
    if (name !== undefined)
      throw new UsageError(
        `${where}: the export does not say whether its records have passed the migration "${name}" of "${this.#command.dataset}": keep its first line first, or add --records-only if they have`,
      );
  }

  /** Applies the indexes and migrations that a line of an export describes. A dry run only checks them. @throws {@link UsageError} */
  async restore(json: string, { where }: SourceRecord, signal: AbortSignal): Promise<void> {
    const [store, { dataset, isDryRun }] = [this.#store, this.#command];
    const description = this.#parse(json, where);
    const { migrations } = description;
    let { indexes } = description;
    await checkIncluded(this.#access, indexes);
    this.#fit?.trust(indexes.flatMap(({ fields, where = {} }) => [...fields, ...Object.keys(where)]));
    if (store !== undefined) {
      const mismatch = await (isDryRun
        ? store.read((items) => compareMigrations(items, migrations))
        : store.transact((items) => adoptMigrations(items, migrations)));
      this.#judge(mismatch, where);
      if (this.#records !== undefined) this.#records.isRestoring = !mismatch.hasRecords;
      const own = await store.read(readIndexes);
      const taken = indexes.filter((index) => isNameTaken(store, own, index));
      for (const { name } of taken)
        this.#warnings.add(`"${dataset}" keeps its index "${name}", which differs from that of the export`);
      indexes = indexes.filter((index) => !taken.includes(index));
      if (!isDryRun) await this.#build(store, indexes, signal);
    }
    if (indexes.length + migrations.size === 0) return;
    const count = `${indexes.length} ${indexes.length === 1 ? "index" : "indexes"}`;
    this.notes.push(
      `${isDryRun ? "would restore" : "restored"} ${count} and ${counted(migrations.size, "migration")}`,
    );
  }

  #parse(json: string, where: string): Description {
    const { keyPrefix } = this.#command;
    try {
      // The cast is safe: `descriptionOf` refuses other values.
      return descriptionOf(JSON.parse(json) as object, keyPrefix?.length ? parseRecordKey(keyPrefix) : "");
    } catch (cause) {
      if (!(cause instanceof TypeError || cause instanceof RangeError || cause instanceof HoldfastError))
        throw cause;
      throw new UsageError(
        `${where} has a "${DESCRIPTION_FIELD}" that this release cannot restore: ${cause.message}; --records-only leaves it out`,
        { cause },
      );
    }
  }

  #judge({ hasRecords, differing, surplus }: MigrationsMismatch, where: string): void {
    const { dataset } = this.#command;
    const [name] = differing;
    if (hasRecords && name !== undefined)
      throw new UsageError(
        `${where}: "${dataset}" has records, and the migration "${name}" has not come equally far there and in the export, so some records would pass it twice or never: let it finish in both, ${WAYS_OUT}`,
      );
    if (hasRecords && surplus.length > 0)
      throw new UsageError(
        `${where}: the export is from before the migration "${surplus[0]}", which has run in "${dataset}" and would not return to its records: import it into a new collection, let your program migrate that, and export it from there; --records-only imports records that need no migration`,
      );
    for (const other of surplus)
      this.#warnings.add(
        `the imported records have not passed the migration "${other}", so it runs again: restart the programs that use "${dataset}"`,
      );
  }

  async #build(store: CommandStore, indexes: Description["indexes"], signal: AbortSignal): Promise<void> {
    try {
      if (indexes.length > 0) await declareIndexes(store, indexes, { signal });
    } catch (cause) {
      const isMisfit = hasCode(cause, "ERR_HOLDFAST_NOT_UNIQUE", "ERR_HOLDFAST_NOT_INDEXABLE");
      if (!(cause instanceof RangeError || (cause instanceof HoldfastError && isMisfit))) throw cause;
      throw new UsageError(`the indexes of the export cannot be added: ${cause.message}; ${WAYS_OUT}`, {
        cause,
      });
    }
  }

  async #sampleIndexes(): Promise<void> {
    const store = this.#store;
    if (store === undefined) return;
    const reader = new RecordReader(store, []);
    const sampleOf = async (name: string): Promise<readonly unknown[]> => {
      try {
        const ends = [false, true].map((reverse) => reader.by(name).page({ limit: SAMPLE_COUNT, reverse }));
        return (await Promise.all(ends)).flatMap(({ items }) => items.map(({ value }) => value));
      } catch (error) {
        // An index that is damaged or still being built gives an empty sample of records. That must not fail the
        // import, which may be what repairs the damage.
        if (isUnreadable(error) || hasCode(error, "ERR_HOLDFAST_INDEX_UNKNOWN")) return [];
        throw error;
      }
    };
    const indexes = [];
    for (const { name, fields, fieldOptions, mixedTypes, where = {} } of infosOf(
      await store.read(readIndexes),
    )) {
      const conditions = Object.entries(where).map(([path, wanted]) => ({ path, condition: { wanted } }));
      const paths = [
        ...fields.map((path, at) => ({ path, mixedTypes, ...fieldOptions?.[at] })),
        ...conditions,
      ];
      indexes.push({ name, paths, sample: await sampleOf(name) });
    }
    this.#hasIndexes = indexes.length > 0;
    if (this.#hasIndexes) this.#fit = new IndexFit(indexes);
  }
}
