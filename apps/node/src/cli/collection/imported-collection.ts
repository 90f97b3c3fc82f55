/*
 * The collection that an import fills. It gets the indexes and migrations of an export before the records. So when an
 * interrupted import is repeated, those of the collection already match.
 *
 * A record must pass each migration once. So a line of an export is taken only if it agrees with what the import knows of the source's
 * migrations: from the last description, or from `--migrated`.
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
  recordKeyOf,
  RecordReader,
} from "@holdfast/collection";
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { counted } from "@holdfast/monitoring";
import {
  DESCRIPTION_FIELD,
  type ImportedChange,
  IndexFit,
  type Migrated,
  type SourceRecord,
  type TypedFields,
} from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import type { CommandAccess } from "@holdfast/volume-node";
import { checkIncluded } from "../input/stored-format.ts";
import { isUnreadable } from "../reach/present-items.ts";
import type { FoundCollection } from "../reach/with-items.ts";
import { type CommandStore, commandStore } from "./command-store.ts";
import { PassedMigrations } from "./passed-migrations.ts";
import { parseRecord, parseRecordKey } from "./record-items.ts";

/** The facts about an import that concern its collection. */
export interface CollectionImport {
  readonly dataset: string;
  readonly keyPrefix: Buffer | undefined;
  readonly isDryRun: boolean;
  readonly isRecordsOnly: boolean;
  /** The migrations that the user says all records have passed. */
  readonly migrated: readonly string[] | undefined;
}

/** What a line in the form of an export says about its record. */
export interface ExportLine {
  readonly where: string;
  readonly key: Uint8Array;
  readonly migrated: Migrated | undefined;
  /** True if the line has the description too. */
  readonly isFirst: boolean;
}

/** The number of records that are sampled at each end of an index to learn its types. An index sorts by type first. */
const SAMPLE_COUNT = 2;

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
  /** The migrations of `--migrated`. */
  readonly #stated: Description["migrations"] | undefined;
  /** The migrations of the source, once they are known. */
  #passed: PassedMigrations | undefined;
  /** True if the export that is being read names the migrations in each line. Those of 0.7 and earlier do not. */
  #isEachNamed = false;
  /** True once the collection has the migrations of `--migrated`. */
  #hasStated = false;
  /** True once an import of only the records has compared their migrations with those of the collection. */
  #isCompared = false;

  private constructor({ access, info, records }: FoundCollection, command: CollectionImport) {
    this.#store = info && commandStore(access, info);
    this.#access = access;
    this.#records = records;
    this.#command = command;
    this.#stated = command.migrated && statedIn(command.migrated);
    this.#passed = this.#stated && new PassedMigrations(this.#stated);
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

  /** Checks that the collection will know which migrations the record of this line has passed. @throws {@link UsageError} */
  checkLine({ where, key, migrated, isFirst }: ExportLine): Promise<void> | undefined {
    if (this.#command.isRecordsOnly) return this.#isCompared ? undefined : this.#warnOfLacking(migrated);
    if (isFirst) this.#isEachNamed = migrated !== undefined && this.#stated === undefined;
    if (this.#passed === undefined)
      throw new UsageError(
        migrated !== undefined && migrated[0] > 0
          ? `${where}: the record has passed ${passedText(migrated)}, but the first line of its export is missing, which lists the migrations: keep that line first, or add ${flagFor(migrated)}`
          : `${where}: the source does not say which migrations its records have passed, so they could pass one twice or never: keep the first line of a collection's export first, or name them in --migrated. Add --records-only if they have passed exactly those of "${this.#command.dataset}", which are none in a new collection`,
      );
    if (migrated === undefined ? !this.#isEachNamed : this.#passed.agrees(key, migrated)) return undefined;
    const own = migrated ? `has passed ${passedText(migrated)}` : "names no migration that it has passed";
    const [source, remedy] =
      this.#stated === undefined
        ? [
            "the export before it",
            "import it with the first line of its own export, or with --migrated NAMES",
          ]
        : ["--migrated", "correct that option, or replace it by the first line of the record's export"];
    throw new UsageError(
      `${where}: the record ${own}, but ${source} says ${passedText(this.#passed.of(key))}: ${remedy}. Records that have passed different migrations need collections of their own`,
    );
  }

  /** Gives the collection the migrations of `--migrated`. Call it before each record, so that a source without any changes nothing. */
  applyStated(): Promise<unknown> | undefined {
    if (this.#stated === undefined || this.#hasStated) return undefined;
    this.#hasStated = true;
    return this.#adopt(this.#stated, "--migrated");
  }

  /** Applies the indexes and migrations that a line of an export describes. A dry run only checks them. @throws {@link UsageError} */
  async restore(json: string, { where }: SourceRecord, signal: AbortSignal): Promise<void> {
    const [store, { dataset, isDryRun }] = [this.#store, this.#command];
    const description = this.#parse(json, where);
    const { migrations } = description;
    let { indexes } = description;
    if (this.#stated !== undefined && !isAsStated(migrations, this.#stated))
      throw new UsageError(
        `${where} lists other migrations than --migrated: leave that option out, or add --records-only if it is right`,
      );
    await checkIncluded(this.#access, indexes);
    this.#fit?.trust(indexes.flatMap(({ fields, where = {} }) => [...fields, ...Object.keys(where)]));
    const hadRecords = await this.#adopt(migrations, where);
    this.#passed = new PassedMigrations(
      Array.from(migrations, ([name, own]) => [name, { ...own, after: own.after && recordKeyOf(own.after) }]),
    );
    [this.#isEachNamed, this.#hasStated] = [false, true];
    if (store !== undefined) {
      if (this.#records !== undefined) this.#records.isRestoring = !hadRecords;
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

  async #warnOfLacking([, last]: Migrated = [0]): Promise<void> {
    this.#isCompared = true;
    if (last === undefined || this.#stated !== undefined) return;
    const own = await this.#store?.read((items) => compareMigrations(items, new Map()));
    if (own?.surplus.includes(last) === true) return;
    this.#warnings.add(
      `the records have passed the migration "${last}", but "${this.#command.dataset}" has not, so a program that lists it runs it again: to avoid that, import them into a new collection, and add --migrated NAMES`,
    );
  }

  /** Resolves with true if the collection has records, and so keeps its own migrations. */
  async #adopt(migrations: Description["migrations"], where: string): Promise<boolean> {
    if (this.#store === undefined) return false;
    const mismatch = await (this.#command.isDryRun
      ? this.#store.read((items) => compareMigrations(items, migrations))
      : this.#store.transact((items) => adoptMigrations(items, migrations)));
    this.#judge(mismatch, where);
    return mismatch.hasRecords;
  }

  /** The options that take the records as they are. */
  get #recordsOnly(): string {
    return this.#stated === undefined ? "--records-only" : "--records-only in place of --migrated";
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
        `${where} has a "${DESCRIPTION_FIELD}" that this release cannot restore: ${cause.message}; --records-only leaves it out, and --migrated NAMES then keeps the migrations`,
        { cause },
      );
    }
  }

  #judge({ hasRecords, differing, surplus }: MigrationsMismatch, where: string): void {
    const { dataset } = this.#command;
    const [name] = differing;
    if (hasRecords && name !== undefined)
      throw new UsageError(
        `${where}: "${dataset}" has records, and the migration "${name}" has not come equally far there and in the source, so some records would pass it twice or never: let it finish in both, or import into a new collection; ${this.#recordsOnly} imports records that have its present shape`,
      );
    if (hasRecords && surplus.length > 0)
      throw new UsageError(
        `${where}: the source is from before the migration "${surplus[0]}", which has run in "${dataset}" and would not return to its records: import it into a new collection, let your program migrate that, and export it from there; ${this.#recordsOnly} imports records that need no migration`,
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
      throw new UsageError(
        `the indexes of the export cannot be added: ${cause.message}; import into a new collection, or add --records-only to leave out the indexes and migrations`,
        {
          cause,
        },
      );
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

/** The finished migrations of these names, in their order. @throws {@link UsageError} */
function statedIn(names: readonly string[]): Description["migrations"] {
  if (new Set(names).size < names.length) throw new UsageError("--migrated repeats a name");
  try {
    const migrations = Object.fromEntries(names.map((name, order) => [name, { isDone: true, order }]));
    return descriptionOf({ migrations }, "").migrations;
  } catch (cause) {
    if (!(cause instanceof TypeError || cause instanceof RangeError)) throw cause;
    throw new UsageError(`--migrated: ${cause.message}`, { cause });
  }
}

function isAsStated(described: Description["migrations"], stated: Description["migrations"]): boolean {
  return (
    described.size === stated.size &&
    [...stated].every(([name, { order }]) => {
      const own = described.get(name);
      return own?.isDone === true && (own.order ?? order) === order;
    })
  );
}

function passedText([count, last]: Migrated): string {
  if (count === 0) return "no migration";
  return count === 1 ? `the migration "${last}"` : `${count} migrations up to "${last}"`;
}

function flagFor([count, last]: Migrated): string {
  return count === 1
    ? `--migrated ${last}`
    : `--migrated with the first ${count} names of your program's list, separated by commas`;
}
