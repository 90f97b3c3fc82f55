/* `holdfast import`. */
import { HoldfastError } from "@holdfast/environment";
import { COLLECTION_PROPERTIES, ValueTooLongError } from "@holdfast/item-store/internal";
import {
  ColumnTypes,
  decodeSource,
  descriptionIn,
  encodingIn,
  hasTextValue,
  type ImportedChange,
  isExportedItem,
  isPlaceholder,
  type ItemRule,
  KeyTally,
  migratedIn,
  recordsOf,
  shortened,
  type SourceNotes,
  type SourceOptions,
  type SourceRecord,
  Tallies,
  toChange,
  type TypedFields,
  type TypeOptions,
} from "@holdfast/records";
import { tableLines, UsageError } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { sizesFor } from "@holdfast/volume/internal";
import type { ImportedCollection } from "../collection/imported-collection.ts";
import {
  datasetDestination,
  type Destination,
  EMPTY_DESTINATION,
  rehearsedDestination,
} from "../import/destination.ts";
import { Importer, keyTaken, type PendingChange } from "../import/importer.ts";
import { skipIdsBelow } from "../import/next-id.ts";
import { ProgramValues } from "../import/program-values.ts";
import { skippedPathFor, SkippedRecords } from "../import/skipped-records.ts";
import { adoptEncoding } from "../import/source-encoding.ts";
import { openFileInput } from "../input/file-input.ts";
import { propertiesIn, type ValueForm } from "../input/readable-items.ts";
import { type FormatCheck, formatCheckOf, jobCheckOf } from "../input/stored-format.ts";
import { valueBytesMaxOf } from "../input/value-input.ts";
import { type ExportedRecord, toExported } from "../options/record-format.ts";
import { withByteProgress } from "../output/byte-progress.ts";
import { print, printWarning, standardError } from "../output/output.ts";
import { JSON_READER, readerFor, type ValueReader } from "../output/structured-text.ts";
import { firstItems } from "../reach/present-items.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { type FoundCollection, type ItemsPlace, withItems } from "../reach/with-items.ts";

/** What to import, and how. */
export interface ImportCommand extends SourceOptions, ItemsPlace {
  readonly path: string;
  /** The encoding of the source, unless its first bytes identify one. */
  readonly encoding: string | undefined;
  readonly keyPrefix: Buffer | undefined;
  readonly form: ValueForm;
  readonly types: TypeOptions | undefined;
  /** True if a record may take the place of another value. */
  readonly replaces: boolean;
  /** Leaves out the indexes and migrations of an export. */
  readonly isRecordsOnly: boolean;
  /** The migrations that all records of the source have passed. */
  readonly migrated: readonly string[] | undefined;
  /** True if a record may replace a part that has a type, such as a date, by plain JSON. */
  readonly dropsTypes: boolean;
  /** The number of records that the import writes in one transaction. */
  readonly batchCount: number;
  readonly skipsInvalid: boolean;
  readonly skippedPath: string | undefined;
  readonly isDryRun: boolean;
  readonly isJson: boolean;
  readonly isQuiet: boolean;
}

/** What an import has learnt about its target dataset before it writes. */
interface Target {
  readonly values: ProgramValues;
  readonly destination: Destination;
  readonly collection: ImportedCollection | undefined;
}

/** The input is read in chunks of this size. They are small, so that this process's member can answer other members between two chunks. */
const CHUNK_BYTES = 64 * 1024;

/** A record of this many characters fits the smallest volume. */
const SHORT_LENGTH = 16 * 1024;

/** Items that a dry run shows. */
const SAMPLE_COUNT = 3;

/** An import that stopped before the end of its source. It has the cause and the number of imported records. */
export class ImportEndedError extends HoldfastError<string, { readonly records: number }> {
  static override readonly name: string = "ImportEndedError";

  constructor(cause: HoldfastError, records: number) {
    const least = cause.code === "ERR_HOLDFAST_INTERRUPTED" ? "at least " : "";
    const message = `${cause.message}; imported before it: ${least}${records}`;
    super(cause.code, cause.category, message, { ...cause.facts, records }, { cause });
  }
}

/** A record was refused when it was written. The error adds the record's position in the source. */
class RefusedRecordError extends HoldfastError<string, { readonly line: number }> {
  static override readonly name: string = "RefusedRecordError";

  constructor({ where, line }: SourceRecord, cause: HoldfastError) {
    super(cause.code, cause.category, `${where}: ${cause.message}`, { ...cause.facts, line }, { cause });
  }
}

/**
 * Imports records in batches. The records before an error are imported.
 *
 * @throws {@link ImportEndedError} with the code of the cause, naming the first record that cannot be imported.
 */
export async function runImport(command: ImportCommand, given: ReachOptions): Promise<void> {
  // In a folder the command joins the volume itself: a member that `holdfast run` has started would neither grow the
  // volume nor accept a long value.
  const reach = { ...given, worksAlone: given.isFolder === true };
  const types = command.types && new ColumnTypes(command.types);
  const input = await openFileInput(command.path, CHUNK_BYTES);
  // No progress is shown if the input is a pipe and standard error is no terminal. A program that feeds the pipe knows
  // its own progress, and may parse standard error.
  const isQuiet = command.isQuiet || !(input.isRepeatable || standardError().isTTY);
  const { path, skippedPath, skipsInvalid, isDryRun } = command;
  const skipped = new SkippedRecords({
    source: path,
    path: skippedPath ?? (skipsInvalid && !isDryRun ? skippedPathFor(path) : undefined),
  });
  await withItems(
    command,
    { ...reach, use: isDryRun ? "rehearsing" : "adding" },
    async (access, { signal, collection }) => {
      const target = await targetOf(access, command, { ...reach, collection });
      const run = new ImportRun(command, reach, { target, skipped, types });
      const [, { seconds }] = await withByteProgress("import", { ...command, isQuiet }, (report) => {
        const text = decodeSource(input.chunks(signal, report), command.encoding);
        return run.store(text, access, signal);
      }).finally(() => run.end());
      await run.report(access, seconds);
    },
  );
}

interface RunParts {
  readonly target: Target;
  readonly skipped: SkippedRecords;
  readonly types: ColumnTypes | undefined;
}

class ImportRun {
  readonly #target: Target;
  readonly #rule: ItemRule;
  readonly #command: ImportCommand;
  readonly #skipped: SkippedRecords;
  readonly #notes: SourceNotes = { warnings: [] };
  readonly #importer: Importer;
  readonly #tallies = new Tallies();
  /** The keys of a dry run, each with its value. A real import finds its earlier records in the dataset. */
  readonly #rehearsed = new KeyTally();
  readonly #sample: ExportedRecord[] = [];
  #count = 0;
  /** `hasFirstLine`: a line has begun an export, whose values name all their types. `isCollection`: such a line has described a collection. */
  readonly #seen = { hasFirstLine: false, isCollection: false };
  readonly #longestBytes: number;
  /** The length of the longest value that this volume accepts, once it is known. */
  #valueBytesMax: number | undefined;

  constructor(command: ImportCommand, reach: ReachOptions, { target, skipped, types }: RunParts) {
    this.#target = target;
    const [{ rule, keyPrefix, form }, { values }] = [command, target];
    const isAllText = form === "string" || command.cells === "guarded";
    this.#rule = { ...rule, keyPrefix, keepsStrings: values.isJson, isAllText, types };
    this.#command = { ...command, typedColumns: types?.columns };
    this.#importer = new Importer(target.destination, {
      ...command,
      isSame: (stored, value) => values.isSame(stored, value),
      lostType: (stored, { value, record }) =>
        command.dropsTypes || (this.#seen.hasFirstLine && this.#isExportLine(record))
          ? undefined
          : values.lostType(stored, value),
      onRefused: (record, error) => this.#refuse(record, error),
    });
    this.#longestBytes = valueBytesMaxOf(reach);
    if (reach.isFolder === true) this.#valueBytesMax = this.#longestBytes;
    this.#skipped = skipped;
  }

  async store(text: AsyncIterable<string>, access: CommandAccess, signal: AbortSignal): Promise<void> {
    const [importer, { dataset, isDryRun }] = [this.#importer, this.#command];
    // A dry run writes nothing, so this read of an arbitrary key makes it fail if the dataset does not exist.
    if (isDryRun && this.#target.collection === undefined) await access.get(dataset, Uint8Array.of(0));
    let checkFormat: FormatCheck | undefined;
    const checkJob = isDryRun ? undefined : await jobCheckOf(access, dataset);
    try {
      for await (const record of recordsOf(text, this.#command, this.#notes, this.#longestBytes)) {
        if (record.text.length > SHORT_LENGTH) this.#valueBytesMax ??= await valueLimitOf(access);
        const encoding = this.#encodingIn(record);
        if (encoding !== undefined) {
          // In concatenated exports, the records of another encoding may wait for their batch.
          await importer.finish();
          await this.#adopt(access, encoding, record);
        }
        const description = this.#descriptionIn(record);
        if (description !== undefined) {
          // This line describes a collection's indexes and migrations. In concatenated exports, records may precede it.
          // They are written first, so that the description is applied to a collection that already has them.
          await importer.finish();
          await this.#restore(description, record, signal);
        }
        const isItem = !this.#isPlaceholder(record);
        const change = isItem ? this.#changeOf(record) : undefined;
        if (change?.exact !== undefined && !isDryRun)
          (checkFormat ??= await formatCheckOf(access))(change.exact, record.where);
        if (change !== undefined) checkJob?.(change, record.where);
        const checking = change && this.#checkLine(change, description !== undefined);
        if (checking !== undefined) await checking;
        const applying = change && this.#target.collection?.applyStated();
        if (applying !== undefined) await applying;
        const nextId = (isItem ? change : toChange(record, 0, this.#rule))?.nextId;
        // The id counter is raised before the items are written. Otherwise an interrupted import could leave items that
        // a new id would overwrite.
        if (nextId !== undefined && !isDryRun) await skipIdsBelow(access, dataset, nextId);
        const adding = change && importer.add(change);
        if (adding !== undefined) await adding;
      }
      await importer.finish();
    } catch (error) {
      const ended = await (signal.aborted ? importer.settle() : importer.finish()).then(
        () => error,
        (failure: unknown) => (signal.aborted ? error : failure),
      );
      throw ended instanceof HoldfastError && !isDryRun
        ? new ImportEndedError(ended, importer.acknowledgedCount)
        : ended;
    }
  }

  /** Reports the skipped records, even if the import has failed. */
  end(): void {
    this.#skipped.close();
    const ofCollection = this.#target.collection?.warnings ?? [];
    for (const warning of [...this.#notes.warnings, ...ofCollection, ...this.#leftOut()])
      printWarning(this.#command.isJson, warning);
    if (this.#skipped.count > 0) printWarning(this.#command.isJson, this.#skipped.text);
  }

  async report({ via }: CommandAccess, seconds: number): Promise<void> {
    const [{ dataset, isJson, isDryRun, replaces }, { replacedCount }] = [this.#command, this.#importer];
    const [records, skipped, { readAs }] = [this.#count, this.#skipped, this.#notes];
    if (records === 0 && skipped.count > 0) throw new UsageError("the source has no valid record");
    const warnings = [...this.#tallies.warnings(replaces), ...(this.#rule.types?.warnings ?? [])];
    for (const warning of records === 0 ? ["the source has no records"] : warnings)
      printWarning(isJson, warning);
    const rate = Math.round(records / Math.max(seconds, 0.001));
    const way = via === "local member" || via === "remote member" ? `a ${via}` : "its own membership";
    const outcome = isDryRun
      ? `would import ${records} records into "${dataset}"`
      : `imported ${records} records into "${dataset}" in ${seconds.toFixed(1)} s (${rate}/s) through ${way}`;
    await print(
      isJson,
      {
        records,
        repeatedKeys: this.#tallies.repeatedCount,
        replacedItems: replacedCount,
        skippedRecords: skipped.count,
        skippedPath: skipped.path,
        readAs,
        seconds,
        recordsPerSecond: rate,
        dataset,
        via,
        ...(isDryRun && { isDryRun, sample: this.#sample }),
      },
      [
        skipped.count === 0 ? outcome : `${outcome}; skipped ${skipped.count}`,
        ...(readAs === undefined ? [] : [`read as ${readAs}`]),
        ...replacedLines(replacedCount, isDryRun),
        ...this.#target.values.notes,
        ...(this.#target.collection?.notes ?? []),
        ...tableLines(this.#sample.map(({ key, value }) => ["", shortened(key, 40), shortened(value, 200)])),
      ],
    );
  }

  #reader({ exact }: ImportedChange): ValueReader {
    return exact !== undefined || this.#target.values.isJson ? JSON_READER : readerFor(undefined);
  }

  /** A collection needs no recorded encoding, because it checks each record. */
  #encodingIn(record: SourceRecord): string | undefined {
    return this.#target.collection === undefined && isExportedItem(record, this.#rule)
      ? encodingIn(record)
      : undefined;
  }

  async #adopt(access: CommandAccess, encoding: string, { where }: SourceRecord): Promise<void> {
    this.#seen.hasFirstLine = true;
    this.#target.values.follow(await adoptEncoding(access, this.#command, { encoding, where }), encoding);
  }

  #descriptionIn(record: SourceRecord): string | undefined {
    return isExportedItem(record, this.#rule) ? descriptionIn(record) : undefined;
  }

  /** An export has each value as text. A person writes an object there. */
  #isExportLine(record: SourceRecord): boolean {
    return isExportedItem(record, this.#rule) && hasTextValue(record);
  }

  #checkLine({ key, record }: PendingChange, isFirst: boolean): Promise<void> | undefined {
    const { collection } = this.#target;
    if (collection === undefined || !isExportedItem(record, this.#rule)) return undefined;
    const migrated = migratedIn(record);
    return migrated === undefined && !hasTextValue(record)
      ? undefined
      : collection.checkLine({ where: record.where, key, migrated, isFirst });
  }

  #typedFor({ exact }: ImportedChange, record: SourceRecord): TypedFields | undefined {
    const { rule } = this.#command;
    const prefix = rule.type === "exported" || rule.value === undefined ? "" : `${rule.value}.`;
    const hasOwnTypes = this.#seen.isCollection || (exact !== undefined && this.#rule.types === undefined);
    return hasOwnTypes && this.#isExportLine(record)
      ? undefined
      : { names: this.#rule.types?.names ?? [], prefix };
  }

  /**
   * Applies the collection's indexes and migrations that a line of an export describes. An invalid description fails the import even with
   * --skip-invalid, because the migrations would be lost.
   */
  async #restore(description: string, record: SourceRecord, signal: AbortSignal): Promise<void> {
    this.#seen.hasFirstLine = this.#seen.isCollection = true;
    if (!this.#command.isRecordsOnly) await this.#target.collection?.restore(description, record, signal);
  }

  #isPlaceholder(record: SourceRecord): boolean {
    return isExportedItem(record, this.#rule) && isPlaceholder(record);
  }

  /** The warning if the source is a collection, and the target is not. */
  #leftOut(): readonly string[] {
    const { dataset, isRecordsOnly } = this.#command;
    if (isRecordsOnly || !this.#seen.isCollection || this.#target.collection !== undefined) return [];
    return [
      `the source is a collection, but "${dataset}" is a plain dataset, which has no indexes or migrations: --collection NAME restores them`,
    ];
  }

  #refuse(record: SourceRecord, cause: HoldfastError): void {
    const error = new RefusedRecordError(record, cause);
    if (!this.#command.skipsInvalid) throw error;
    this.#skipped.add(record, error.message);
    this.#count -= 1;
  }

  /**
   * Converts a record to a change; undefined if the record is skipped. A skipped record still uses up its number, so
   * that a corrected source gives the other records the same keys.
   */
  #changeOf(record: SourceRecord): PendingChange | undefined {
    const { skipsInvalid } = this.#command;
    let change: ImportedChange, isRepeated: boolean;
    try {
      change = this.#target.values.accept(
        toChange(record, this.#count + this.#skipped.count, this.#rule, this.#longestBytes),
        record,
      );
      const bytesMax = Math.min(this.#valueBytesMax ?? Infinity, this.#longestBytes);
      if (change.value.length > bytesMax)
        throw new UsageError(
          `${record.where}: ${new ValueTooLongError(change.value.length, bytesMax).message}`,
        );
      this.#target.collection?.lookAt(change, record, this.#typedFor(change, record));
      isRepeated = this.#tallies.lookAt(change, record.where);
      if (this.#command.isDryRun) this.#rehearse({ record, isRepeated, ...change });
    } catch (error) {
      if (!skipsInvalid || !(error instanceof UsageError)) throw error;
      this.#skipped.add(record, error.message);
      return undefined;
    }
    this.#count += 1;
    return { record, isRepeated, ...change };
  }

  #rehearse(change: PendingChange): void {
    if (!this.#command.replaces) {
      const pair = Buffer.concat([Buffer.from(`${change.key.length}:`), change.key, change.value]);
      if (change.isRepeated && this.#rehearsed.isWhole && !this.#rehearsed.has(pair))
        throw new UsageError(`${change.record.where}: ${keyTaken(change).message}`);
      this.#rehearsed.add(pair);
    }
    if (this.#sample.length < SAMPLE_COUNT) this.#sample.push(toExported(change, this.#reader(change)));
  }
}

async function targetOf(
  access: CommandAccess,
  command: ImportCommand,
  { isFolder = false, collection }: ReachOptions & { readonly collection: FoundCollection | undefined },
): Promise<Target> {
  const { form, rule, keyPrefix: prefix } = command;
  const { name: dataset } = writtenDataset(command.dataset);
  if (collection === undefined && command.migrated !== undefined)
    throw new UsageError(
      `--migrated is for a collection, but "${dataset}" is a plain dataset: add --collection NAME`,
    );
  const isMissing = collection !== undefined && collection.info === undefined;
  const properties = isMissing ? COLLECTION_PROPERTIES : await propertiesIn(access, command);
  const rehearsed = async (): Promise<Destination> => {
    const first = isMissing ? [] : await firstItems(access, dataset, { ...(prefix && { prefix }), limit: 1 });
    if (first?.length === 0) return EMPTY_DESTINATION;
    if (collection === undefined) return rehearsedDestination(access, dataset, Buffer.alloc(0));
    return rehearsedDestination(
      collection.access,
      dataset,
      (await import("../collection/record-items.ts")).innerKey(),
    );
  };
  return {
    values: new ProgramValues({
      dataset,
      form,
      rule,
      hasTypes: command.types !== undefined,
      properties,
      isFolder,
      isCollection: collection !== undefined,
    }),
    collection:
      collection &&
      (await (
        await import("../collection/imported-collection.ts")
      ).ImportedCollection.open(collection, command)),
    destination: command.isDryRun
      ? await rehearsed()
      : (collection?.records ?? datasetDestination(access, dataset)),
  };
}

function replacedLines(count: number | undefined, isDryRun: boolean): readonly string[] {
  if (count === 0) return [];
  if (count === undefined) return ["replaced items are not counted, because some cannot be read"];
  return [`${isDryRun ? "would replace" : "replaced"} ${count} existing ${count === 1 ? "item" : "items"}`];
}

/**
 * The longest value that this volume accepts, which is less in a small volume. The volume's own error would name no
 * line, and fail a whole batch.
 */
async function valueLimitOf(access: CommandAccess): Promise<number> {
  // The limit on values comes from the volume's status, which a client without the disk may have no right to read. So
  // no limit is checked in advance for such a client.
  if (access.via === "remote member") return Infinity;
  return sizesFor((await access.status()).totalBlocks).valueBytesMax;
}
