/* The errors of collections. Messages name keys and fields but no values, because indexed values are often personal. */
import {
  described,
  type Facts,
  hasCode,
  HoldfastError,
  isError,
  visible,
} from "@holdfast/environment/internal";
import type { RecordProblem, SchemaIssue } from "./types.ts";

type RecordFacts = Readonly<Record<"collection" | "key" | "field", string>>;
type DuplicateFacts = RecordFacts & Readonly<Record<"index" | "otherKey", string>>;
type MigrationFacts = Readonly<Record<"collection" | "migration", string>>;
type IndexFacts = Readonly<Record<"collection" | "index", string>>;

/** The counts of a rehearsal that has failed. */
export type Rehearsed = Readonly<Record<"recordsCount" | "problemsCount", number>>;

/** An error about one record. If a rehearsal has found it, it is the first problem, and lists the others. */
export abstract class RecordError<
  Code extends string = string,
  F extends Facts & { readonly key: string } = Facts & { readonly key: string },
> extends HoldfastError<Code, F> {
  /** The number of records that the rehearsal has tried. */
  declare readonly recordsCount?: number;
  /** The number of problems that the rehearsal has found. */
  declare readonly problemsCount?: number;
  /** The first 100 problems of the rehearsal. */
  declare readonly problems?: readonly RecordProblem[];

  /** @internal */
  withProblems(counts: Rehearsed, errors: readonly RecordError[]): this {
    const problems = errors.map(({ code, facts, message }) => ({ code, ...facts, message }));
    const { problemsCount, recordsCount } = counts;
    const others = problemsCount === 1 ? "is the only problem" : `is the first of ${problemsCount} problems`;
    const message = `${this.message} (this ${others} that a rehearsal has found in ${recordsCount} records, and nothing was written${problemsCount === 1 ? "" : `; its list of problems has ${problems.length}`})`;
    const stack = this.stack?.replace(this.message, () => message);
    return Object.assign(this, { message, stack, ...counts, problems });
  }
}

/** Two records would have the same values in a unique index, or `insert` has found a record under its key. Nothing was written. */
export class NotUniqueError extends RecordError<"ERR_HOLDFAST_NOT_UNIQUE", DuplicateFacts> {
  static override readonly name: string = "NotUniqueError";

  /** @param options.isPassing - True if the other record has the value only until a migration reaches it. */
  constructor(facts: DuplicateFacts, { isPassing = false }: { readonly isPassing?: boolean } = {}) {
    const { index, field, otherKey } = facts;
    const advice = isPassing
      ? ", and the migration reaches that record later: declare the index under a new name, and first remove this one with dropIndex()"
      : "";
    const message =
      index === ""
        ? `${recordOf(facts)} exists already: put() replaces a record`
        : `${recordOf(facts)} has the same ${field} as ${described(otherKey)}, but the index "${index}" is unique${advice}`;
    super("ERR_HOLDFAST_NOT_UNIQUE", "conflict", visible(message), facts);
  }
}

/** The validator has refused a record. Nothing was written. */
export class InvalidRecordError extends RecordError<"ERR_HOLDFAST_RECORD_INVALID", RecordFacts> {
  static override readonly name: string = "InvalidRecordError";

  /** All issues that the validator has reported. The message and `facts.field` tell the first one. */
  readonly issues: readonly SchemaIssue[];

  constructor(facts: RecordFacts, issues: readonly SchemaIssue[], advice?: string) {
    const place = facts.field === "" ? "" : ` at ${facts.field}`;
    const message = `${recordOf(facts)} is invalid${place}: ${issues[0]?.message ?? "no reason is given"}${advice === undefined ? "" : `; ${advice}`}`;
    super("ERR_HOLDFAST_RECORD_INVALID", "usage", visible(message), facts);
    this.issues = issues;
  }
}

/** A field has a value that its index cannot hold. Nothing was written. */
export class NotIndexableError extends RecordError<"ERR_HOLDFAST_NOT_INDEXABLE", RecordFacts & IndexFacts> {
  static override readonly name: string = "NotIndexableError";

  constructor(facts: RecordFacts & IndexFacts, reason: string) {
    const message = `${recordOf(facts)} does not fit the index "${facts.index}": ${facts.field} ${reason}`;
    super("ERR_HOLDFAST_NOT_INDEXABLE", "usage", visible(message), facts);
  }
}

type IndexCode = `ERR_HOLDFAST_INDEX_${"UNKNOWN" | "DIFFERS" | "DAMAGED"}`;

/** An index is not there, is not the declared one, or does not agree with the records. */
export class IndexError extends HoldfastError<IndexCode, IndexFacts> {
  static override readonly name: string = "IndexError";

  constructor(code: IndexCode, facts: IndexFacts, reason: string, options?: ErrorOptions) {
    const message = `the index ${described(facts.index)} of "${facts.collection}" ${reason}`;
    super(
      code,
      code === "ERR_HOLDFAST_INDEX_DAMAGED" ? "corruption" : "usage",
      visible(message),
      facts,
      options,
    );
  }
}

/** The error for an entry that does not agree with the record of this key. */
export function damageOf(collection: string, index: string, key: string): IndexError {
  const reason = `does not agree with the record ${described(key)}: call rebuild(), or run "holdfast reindex"`;
  return new IndexError("ERR_HOLDFAST_INDEX_DAMAGED", { collection, index }, reason);
}

/** The errors with which a collection that can still be read refuses a write. */
const UNWRITABLE = [
  "ERR_HOLDFAST_NO_SPACE",
  "ERR_HOLDFAST_DATASET_FULL",
  "ERR_HOLDFAST_DATASET_READ_ONLY",
  "ERR_HOLDFAST_SUPERSEDED",
] as const;

/** A collection that is full or read-only must still open and answer. So there, work that it can do without is left for later. */
export async function ifWritable(work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!hasCode(error, ...UNWRITABLE)) throw error;
  }
}

/** The records have not all passed a migration of the list, and this handle cannot run it. */
export class MigrationPendingError extends HoldfastError<"ERR_HOLDFAST_MIGRATION_PENDING", MigrationFacts> {
  static override readonly name: string = "MigrationPendingError";

  constructor(facts: MigrationFacts, { isRetired = false }: { readonly isRetired?: boolean } = {}) {
    const reason = isRetired
      ? "but the list has retired it: first start a release that still has its function"
      : "and this handle only reads, or was opened before a rollback or an import: open the collection with this list in a program that may write";
    const message = `the migration "${facts.migration}" of "${facts.collection}" is not finished, ${reason}`;
    super("ERR_HOLDFAST_MIGRATION_PENDING", "usage", visible(message), facts);
  }
}

/** A migration has begun in the collection, and the handle's list lacks it or has it in another place. */
export class MigrationListError extends HoldfastError<"ERR_HOLDFAST_MIGRATION_LIST", MigrationFacts> {
  static override readonly name: string = "MigrationListError";

  /** @param place - Where the migration belongs, if that is known, and what the list has there. */
  constructor(
    facts: MigrationFacts,
    { order, listed }: { readonly order: number | undefined; readonly listed: string | undefined },
  ) {
    const reason =
      listed === undefined
        ? `but this program does not list it, so it may misread the records: start a release that lists it, as { name: "${facts.migration}", upcoming: true } if it copes with both shapes. A call without options has the list of an earlier call on the same database, and a tool passes anyShape: true`
        : `as migrations[${order}], but this program lists "${listed}" there: keep the names and the order of the migrations that have run, and add new ones at the end`;
    const message = `the migration "${facts.migration}" has begun in "${facts.collection}"${listed === undefined ? "," : ""} ${reason}`;
    super("ERR_HOLDFAST_MIGRATION_LIST", "usage", visible(message), facts);
  }
}

/** The function of a migration has thrown `cause`, or has returned something that is no record. */
export class MigrationFailedError extends RecordError<
  "ERR_HOLDFAST_MIGRATION_FAILED",
  MigrationFacts & { readonly key: string }
> {
  static override readonly name: string = "MigrationFailedError";

  constructor(facts: MigrationFacts & { readonly key: string }, cause: unknown) {
    const reason = isError(cause) ? cause.message : `it has thrown ${described(cause)}`;
    const message = `the migration "${facts.migration}" fails at ${recordOf(facts)}: ${reason}`;
    super("ERR_HOLDFAST_MIGRATION_FAILED", "usage", visible(message), facts, { cause });
  }
}

const RESULTS_LOST =
  "the results of its rehearsal were lost by a rollback, or while this process was paused or cut off";

/** A migration has passed its rehearsal, and has then stopped. The records that it has converted keep their new shape. */
export class MigrationStoppedError extends HoldfastError<
  "ERR_HOLDFAST_MIGRATION_STOPPED",
  MigrationFacts & { readonly doneCount: number }
> {
  static override readonly name: string = "MigrationStoppedError";

  /**
   * @param options - Absent if the results of the rehearsal were lost. `isFinished` is true if only the build of the new indexes is missing.
   */
  constructor(
    facts: MigrationFacts & { readonly doneCount: number },
    { cause, isFinished }: { readonly cause?: HoldfastError; readonly isFinished?: boolean } = {},
  ) {
    const { collection, migration, doneCount } = facts;
    const state =
      isFinished === true
        ? "is finished, but its new indexes are not"
        : `has stopped after ${doneCount} records`;
    const step =
      cause instanceof RecordError
        ? `correct that record through db.collection("${collection}", { anyShape: true }), or correct the function`
        : cause === undefined
          ? "end this process, whose functions may remember the rehearsal"
          : "remove the cause";
    // The message of a refused step says that the call had no effect, which is not true of the whole migration.
    const reason = cause instanceof RecordError || !isError(cause?.cause) ? cause : cause.cause;
    const rest =
      doneCount === 0
        ? "Its records are as they were, but a collection that the call has migrated before keeps its new shape"
        : "The converted records keep their new shape, so only a release that lists it can start";
    const message = `the migration "${migration}" of "${collection}" ${state} (${reason?.message ?? RESULTS_LOST}). ${rest}: ${step}, and start this release again, which goes on from there`;
    super(
      "ERR_HOLDFAST_MIGRATION_STOPPED",
      cause === undefined || cause.category === "retry" ? "io" : cause.category,
      visible(message),
      facts,
      cause && { cause },
    );
  }
}

/** The words for a record in a message. */
export function recordOf({ collection, key }: Omit<RecordFacts, "field">): string {
  return `the record ${described(key)} of "${collection}"`;
}
