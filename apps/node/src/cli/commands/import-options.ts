/* The options of `holdfast import`. */
import type { KeyRule, SourceOptions, TypeOptions } from "@holdfast/records";
import { parseCount, UsageError } from "@holdfast/text";
import { type Command, Option } from "commander";
import { type CommonOptions, gather, reachOf } from "../options/common-options.ts";
import { formOf, type FormOptions, onItems, withValueForm } from "../options/item-flags.ts";

interface ImportFlags
  extends
    CommonOptions,
    FormOptions,
    Pick<SourceOptions, "format" | "at" | "cells">,
    Omit<TypeOptions, "lists"> {
  readonly dataset: string;
  readonly collection?: string;
  readonly key: readonly string[];
  readonly number?: string;
  readonly prefix?: string;
  readonly value?: string;
  readonly encoding?: string;
  readonly separator?: string;
  readonly quote?: string;
  readonly escape?: string;
  readonly headerLine?: string;
  readonly columns?: string;
  readonly null: readonly string[];
  readonly types: readonly string[];
  readonly replace?: boolean;
  readonly recordsOnly?: boolean;
  readonly migrated?: string;
  readonly dropTypes?: boolean;
  readonly skipInvalid?: boolean;
  readonly skipped?: string;
  readonly dryRun?: boolean;
  readonly batch: string;
  readonly quiet?: boolean;
}

/** The most records that one transaction of an import may write. */
const BATCH_COUNT_MAX = 8192;

const AFTER_HELP = `
Examples:
  holdfast import ./data people.csv --key id --prefix user/ --dry-run
  holdfast import ./data orders.csv --key id --collection orders --types total=number,at=date
  holdfast import ./data sqlite.csv --key id --collection users --null '' --types at=unix-seconds
  holdfast import ./data lines.csv --key order,article --prefix line/ --replace
  holdfast import ./data copy.tsv --key id --columns id,note --cells postgres
  holdfast import ./data mongo.json --key '_id.$oid' --collection users --types joined=date
  holdfast import ./data world.json.gz --at cities --key name --skip-invalid`;

/** Adds `import` to the program. */
export function addImportCommand(program: Command): void {
  withValueForm(
    onItems(
      program
        .command("import")
        .description('import JSON, CSV or TSV, also gzipped; "-" reads standard input'),
      "<file>",
    ),
  )
    .option(
      "--key <field>",
      "the column, field or path that is the key, or several with commas; the whole record is the value",
      gather,
      [],
    )
    .option(
      "--number <prefix>",
      "use this prefix and the record's number as the key; the whole record is the value",
    )
    .option("--prefix <text>", "put this before every key, e.g. user/")
    .option("--replace", "overwrite other values that have the same keys; the last record of a key stays")
    .option("--drop-types", "with --replace: let plain JSON replace stored types, such as dates")
    .option("--value <field>", "store this field or column in place of the whole record")
    .addOption(
      new Option(
        "--format <format>",
        "detected by default; jsonl: each value is a record; object: each field is one",
      ).choices(["csv", "tsv", "json", "jsonl", "object"]),
    )
    .option("--encoding <label>", "encoding of the source, e.g. windows-1252, gbk; default UTF-8")
    .option("--at <field>", "JSON: the field that holds the records, e.g. cities or data.items")
    .option("--separator <character>", 'tables: the character between cells, or "tab"; detected by default')
    .option(
      "--quote <character>",
      'tables: the character that encloses cells, or "none"; default the double quote',
    )
    .option(
      "--escape <character>",
      "tables: the character that precedes a quote within quotes; default a second quote",
    )
    .addOption(
      new Option(
        "--cells <form>",
        "tables: guarded has the apostrophes of an export, postgres the escapes of COPY, psql its marks of line breaks, and plain none",
      ).choices(["guarded", "postgres", "psql", "plain"]),
    )
    .option("--header-line <number>", "tables: the line with the names of the columns; detected by default")
    .option("--columns <names>", "tables: comma-separated names, for a table without a header")
    .option(
      "--null <cell>",
      "tables: a cell that means null, as it is written, e.g. '' or NULL; may be repeated",
      gather,
      [],
    )
    .option(
      "--types <list>",
      "NAME=TYPE,… for columns or fields: text, number, real, integer, bigint, boolean, date, unix-seconds, unix-milliseconds or json",
      gather,
      [],
    )
    .addOption(
      new Option(
        "--decimal <mark>",
        "with --types: the decimal mark; allows separators of thousands",
      ).choices([".", ","]),
    )
    .addOption(
      new Option("--date-order <order>", "with --types: how to read dates such as 01/02/2027").choices([
        "dmy",
        "mdy",
      ]),
    )
    .option("--time-zone <zone>", "with --types: for times without one, e.g. UTC, +01:00 or Europe/Berlin")
    .option("--records-only", "leave out the indexes and migrations in the export of a collection")
    .option("--migrated <names>", "the migrations that the records have passed, in their order, with commas")
    .option("--skip-invalid", "continue after invalid records, and list them in SOURCE.skipped.jsonl")
    .option("--skipped <file>", "list them in this new file; implies --skip-invalid")
    .option("--dry-run", "read and check the whole source, show the first items, store nothing")
    .option("--batch <count>", "records in one transaction", "1000")
    .option("--quiet", "show no progress")
    .addHelpText("after", AFTER_HELP)
    .action(async (url: string, path: string, flags: ImportFlags) => {
      const {
        dataset,
        encoding,
        skipped,
        skipInvalid = false,
        dryRun = false,
        quiet = false,
        json = false,
      } = flags;
      const command = {
        ...sourceOptions(flags),
        url,
        path,
        encoding,
        dataset: flags.collection ?? dataset,
        isCollection: flags.collection !== undefined,
        keyPrefix: flags.prefix === undefined ? undefined : Buffer.from(flags.prefix),
        form: formOf(flags),
        types: typeOptions(flags),
        replaces: flags.replace === true,
        isRecordsOnly: flags.recordsOnly === true,
        migrated: flags.migrated?.split(",").map((name) => name.trim()),
        dropsTypes: flags.dropTypes === true,
        batchCount: parseCount("--batch", flags.batch, { least: 1, most: BATCH_COUNT_MAX }),
        skipsInvalid: skipInvalid || skipped !== undefined,
        skippedPath: skipped,
        isDryRun: dryRun,
        isJson: json,
        isQuiet: quiet,
      };
      return (await import("./import.ts")).runImport(command, reachOf(flags));
    });
}

function sourceOptions(flags: ImportFlags): SourceOptions {
  const { format, at, headerLine } = flags;
  const table = {
    separator: character("--separator", flags.separator),
    quote: flags.quote !== "none" && character("--quote", flags.quote),
    escape: character("--escape", flags.escape),
    cells: flags.cells,
    headerLine:
      headerLine === undefined
        ? undefined
        : parseCount("--header-line", headerLine, { least: 1, most: 1_000_000 }),
    columns: flags.columns?.split(",").map((name) => name.trim()),
    nullCells: flags.null.length > 0 ? flags.null : undefined,
  };
  if (flags.null.length > 0 && formOf(flags) === "string")
    throw new UsageError("--null and --string exclude each other");
  const isTable = format === "csv" || format === "tsv";
  const isJson = at !== undefined || (format !== undefined && !isTable);
  if (isJson && (isTable || Object.values(table).some((value) => value !== undefined)))
    throw new UsageError(
      'options for JSON and for tables exclude each other; "holdfast import --help" marks them',
    );
  if (flags.cells === "postgres" && (flags.quote ?? "none") + (flags.escape ?? "") !== "none")
    throw new UsageError(
      '"--cells postgres" is the text format of COPY, which has no quotes; omit it for CSV',
    );
  if (table.separator === (table.quote ?? '"')) throw new UsageError("the separator cannot be the quote");
  return { ...table, format, at, rule: keyRule(flags) };
}

function typeOptions(flags: ImportFlags): TypeOptions | undefined {
  const { types: lists, decimal, dateOrder, timeZone } = flags;
  if (lists.length === 0) {
    if ((decimal ?? dateOrder ?? timeZone) === undefined) return undefined;
    throw new UsageError("--decimal, --date-order and --time-zone need --types");
  }
  if (formOf(flags) === "string") throw new UsageError("--types and --string exclude each other");
  return { lists, decimal, dateOrder, timeZone };
}

function character(option: string, word: string | undefined): string | undefined {
  if (word === "tab" || word === "\\t") return "\t";
  if (word === undefined || /^.$/u.test(word)) return word;
  throw new UsageError(`${option} takes one character, not ${JSON.stringify(word)}`);
}

function keyRule({ key, number, value }: ImportFlags): KeyRule {
  if (key.length > 0 && number !== undefined) throw new UsageError("--key and --number exclude each other");
  if (key.length > 0) return { type: "field", fields: key, value };
  if (number !== undefined) return { type: "number", prefix: Buffer.from(number), value };
  if (value !== undefined) throw new UsageError("--value needs --key or --number");
  return { type: "exported" };
}
