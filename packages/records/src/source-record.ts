/* The options and results that the readers of all import formats share. */
import { suggestedCommand } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";
import type { JsonField } from "./json-text.ts";

/** Where the key of a record comes from. `value` names the field to store in place of the whole record. */
export type KeyRule =
  /**
   * The key comes with the record: the record is `{"key", "value"}`, as export writes it, or it is a field of a JSON
   * object, whose name is the key.
   */
  | { readonly type: "exported" }
  | { readonly type: "field"; readonly fields: readonly string[]; readonly value?: string | undefined }
  /** The key is the prefix followed by the record's number, which counts from 0 and is padded to eight digits. */
  | { readonly type: "number"; readonly prefix: Buffer; readonly value?: string | undefined };

/** The user's options for a source. The rest is detected. */
export interface SourceOptions {
  readonly rule: KeyRule;
  /** The path of the source file. Its extension is a hint at the format. */
  readonly path?: string | undefined;
  readonly format?: "csv" | "tsv" | "json" | "jsonl" | "object" | undefined;
  /** The path of the records within a JSON document, with dots. */
  readonly at?: string | undefined;
  readonly separator?: string | undefined;
  /** The quote character, or false if cells are never quoted. */
  readonly quote?: string | false | undefined;
  readonly escape?: string | undefined;
  /** Which program's escapes the cells have. Without it, a row that has two readings is refused. */
  readonly cells?: "plain" | "guarded" | "postgres" | "psql" | undefined;
  readonly headerLine?: number | undefined;
  /** Names the columns of a table without a header, or replaces the names in `headerLine`. */
  readonly columns?: readonly string[] | undefined;
  /**
   * The cell texts that mean null. They are compared as written in the file, so a quoted cell differs from an unquoted
   * one.
   */
  readonly nullCells?: readonly string[] | undefined;
  /** The columns for which the user has chosen a type. A table must have them. */
  readonly typedColumns?: readonly string[] | undefined;
}

/** What the reader of an import file has decided about its format, and its warnings, for the user to check. */
export interface SourceNotes {
  /** How the source was read, unless as plain JSON records. */
  readAs?: string;
  readonly warnings: string[];
}

/** One record and where it came from. */
export interface SourceRecord {
  /** Valid JSON, unless there is a problem. */
  readonly text: string;
  /** The number of the source's line on which the record begins. */
  readonly line: number;
  /** For messages: `line 12`, or `element 11 (line 12)`. */
  readonly where: string;
  /** If the source is one JSON object whose fields are the records: the name of this record's field, as JSON. */
  readonly name?: string | undefined;
  /** For a record from a table: the text of its row as it is written. */
  readonly row?: string;
  readonly fields?: readonly JsonField[];
  /** If the record is a row of a table: the column names in the table's header. */
  readonly columns?: readonly string[];
  /** True if an export would write the cell of the value so for a text. */
  readonly isValueText?: boolean;
  /** Why it cannot be read. Later records can still be read. */
  readonly problem?: string | undefined;
}

/** The error for a record that does not end within the limit of a record's length. */
export function tooLong(
  { recordLengthMax }: { readonly recordLengthMax: number },
  where: string,
  hint = "",
): UsageError {
  return new UsageError(
    `${where} has more than ${recordLengthMax} characters, the limit for a record${hint}`,
  );
}

/** The fields of a key. Commas separate them, unless the source has a field of the whole name. */
export function keyFieldsOf(given: readonly string[], has: (name: string) => boolean): readonly string[] {
  if (!given.some((name) => name.includes(","))) return given;
  return given.flatMap((name) =>
    name.includes(",") && !has(name) ? name.split(",").map((part) => part.trim()) : name,
  );
}

/** The end of a message that suggests `--at`, for a user who may have meant to import the elements of an array field. */
export function arrayHint(field: string): string {
  return `; --at ${JSON.stringify(field)} imports the elements of that array`;
}

/** The option that gives a field a type, as it is typed in a shell. */
export function typesOption(path: string, type: string): string {
  return suggestedCommand(["--types", `${path}=${type}`]);
}

/** Formats a list of names for a message: at most twelve, each quoted and shortened. */
export function nameList(names: readonly string[]): string {
  const shown = names.slice(0, 12).map((name) => JSON.stringify(shortened(name, 40)));
  return [...shown, ...(names.length > shown.length ? ["…"] : [])].join(", ");
}

/** The beginning of a long text. */
export function shortened(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
}
