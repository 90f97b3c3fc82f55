/*
 * The records of a text, in whatever format. Every record that can be read is given before the error of the next one, and the
 * result does not depend on how the text comes in pieces.
 */
import { UsageError } from "@holdfast/text";
import { readJson } from "./json-records.ts";
import { jsonProblem } from "./json-problem.ts";
import type { SourceNotes, SourceOptions, SourceRecord } from "./source-record.ts";
import { readTable } from "./table-records.ts";
import { endOfBlank, endOfLine, type Reading, TextCursor } from "./text-cursor.ts";

/**
 * Parses an import source, which arrives as pieces of text, and yields its records.
 *
 * @throws {@link UsageError} with the line after which nothing can be read.
 */
export async function* recordsOf(
  pieces: AsyncIterable<string>,
  options: SourceOptions,
  notes: SourceNotes,
  valueBytesMax?: number,
): AsyncGenerator<SourceRecord, void, void> {
  const cursor = new TextCursor(valueBytesMax);
  const reader = read(cursor, options, notes);
  for await (const piece of pieces) {
    cursor.add(piece);
    for (let step = reader.next(); step.value !== undefined; step = reader.next()) yield step.value;
  }
  cursor.end();
  for (const record of reader) if (record !== undefined) yield record;
}

function* read(cursor: TextCursor, options: SourceOptions, notes: SourceNotes): Reading {
  const start = yield* cursor.reach(endOfBlank);
  if (start === Infinity) throw new UsageError("the source begins with too much white space");
  if (start === cursor.length) return;
  if (cursor.look(1, start) === "`" && (yield* lineAt(cursor, start)).startsWith("```"))
    throw new UsageError("the source begins with a code fence (```): remove its first and its last line");
  const format = options.format ?? (yield* formatOf(cursor, start, options));
  if (format === undefined || format === "csv" || format === "tsv")
    yield* readTable(cursor, { ...options, format }, notes);
  else if (options.nullCells === undefined) yield* readJson(cursor, options, notes);
  else throw new UsageError("--null is for tables, but the source is JSON, which has its own null");
}

/** Detects the format of a source. Undefined means that it is not JSON, and may be a table. */
function* formatOf(
  cursor: TextCursor,
  start: number,
  options: SourceOptions,
): Reading<SourceOptions["format"]> {
  const { path = "", at, rule, separator, quote, escape, cells, headerLine, columns } = options;
  const extension = /\.(\w+?)(?:\.gz)?$/.exec(path.toLowerCase())?.[1] ?? "";
  const table = extension === "csv" || extension === "tsv" ? extension : undefined;
  if ((separator ?? quote ?? escape ?? cells ?? headerLine ?? columns) !== undefined) return table ?? "csv";
  const first = cursor.look(1, start);
  if (at !== undefined || first === "{" || extension.includes("json")) return "json";
  if (first === "[") {
    const second = cursor.look(1, yield* cursor.reach(endOfBlank, start + 1));
    return table !== undefined && /\p{L}/u.test(second) ? table : "json";
  }
  if (table !== undefined || rule.type !== "number") return table;
  // Plain JSON strings and numbers have no key field, so they are accepted as records only if the keys are record numbers.
  return jsonProblem({ text: yield* lineAt(cursor, start), line: 1, where: "" }) === undefined
    ? "json"
    : undefined;
}

function* lineAt(cursor: TextCursor, start: number): Reading<string> {
  return cursor.look((yield* cursor.reach(endOfLine, start)) - start, start);
}
