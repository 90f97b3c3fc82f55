/* The errors of collections. Messages name keys and fields but no values, because indexed values are often personal. */
import { described, HoldfastError, visible } from "@holdfast/environment/internal";
import type { SchemaIssue } from "./types.ts";

type RecordFacts = Readonly<Record<"collection" | "key" | "field", string>>;
type DuplicateFacts = RecordFacts & Readonly<Record<"index" | "otherKey", string>>;
type MigrationFacts = Readonly<Record<"collection" | "migration", string>>;
type IndexFacts = Readonly<Record<"collection" | "index", string>>;

/** Two records would have the same values in a unique index, or `insert` has found a record under its key. Nothing was written. */
export class NotUniqueError extends HoldfastError<"ERR_HOLDFAST_NOT_UNIQUE", DuplicateFacts> {
  static override readonly name: string = "NotUniqueError";

  constructor(facts: DuplicateFacts) {
    const { index, field, otherKey } = facts;
    const message =
      index === ""
        ? `${recordOf(facts)} exists already: put() replaces a record`
        : `${recordOf(facts)} has the same ${field} as ${described(otherKey)}, but the index "${index}" is unique`;
    super("ERR_HOLDFAST_NOT_UNIQUE", "conflict", visible(message), facts);
  }
}

/** The validator has refused a record. Nothing was written. */
export class InvalidRecordError extends HoldfastError<"ERR_HOLDFAST_RECORD_INVALID", RecordFacts> {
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
export class NotIndexableError extends HoldfastError<"ERR_HOLDFAST_NOT_INDEXABLE", RecordFacts & IndexFacts> {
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

/** A handle that only reads has listed a migration that no writer has finished. */
export class MigrationPendingError extends HoldfastError<"ERR_HOLDFAST_MIGRATION_PENDING", MigrationFacts> {
  static override readonly name: string = "MigrationPendingError";

  constructor(facts: MigrationFacts) {
    const message = `the migration "${facts.migration}" of "${facts.collection}" is not finished, and this handle only reads: start a program that may write first, or leave out the option migrations`;
    super("ERR_HOLDFAST_MIGRATION_PENDING", "usage", visible(message), facts);
  }
}

/** The words for a record in a message. */
export function recordOf({ collection, key }: Omit<RecordFacts, "field">): string {
  return `the record ${described(key)} of "${collection}"`;
}
