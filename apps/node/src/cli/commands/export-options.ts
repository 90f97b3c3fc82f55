/* The options of `holdfast export`. */
import { parseLimit, UsageError } from "@holdfast/text";
import { type Command, Option } from "commander";
import { reachOf } from "../options/common-options.ts";
import {
  atSnapshot,
  boundsOf,
  byIndex,
  hasIndex,
  inRange,
  onKeys,
  type QueryOptions,
  target,
} from "../options/item-flags.ts";
import type { TableForm } from "../output/table-export.ts";
import type { ExportOptions } from "./export.ts";

interface ExportFlags extends QueryOptions, Pick<TableForm, "decimal" | "cells"> {
  readonly format?: "csv" | "tsv" | "jsonl";
  readonly separator?: string;
  readonly fields?: string;
  readonly skipDamage?: boolean;
}

/** The names of workbooks, documents, databases and archives. The program for such a name could not open an export. */
const OTHER_FORMAT =
  /\.(?:xls[xmb]?|xlt[xm]?|f?ods|numbers|pdf|html?|xml|ya?ml|sql|sqlite3?|parquet|arrow|avro|bson|zip|t?gz|bz2|xz|zst|br|7z|tar)$/i;

/** Adds `export` to the program. */
export function addExportCommand(program: Command, exit: (code: number) => void): void {
  const command = program
    .command("export")
    .description('write a dataset as JSON lines, CSV or TSV; "-" writes standard output');
  byIndex(inRange(onKeys(atSnapshot(command), "<file>")))
    .option("--limit <count>", "write at most this many")
    .option("--reverse", "from the greatest key down")
    .addOption(
      new Option(
        "--format <format>",
        "by default csv for NAME.csv, tsv for NAME.tsv, and otherwise jsonl",
      ).choices(["csv", "tsv", "jsonl"]),
    )
    .addOption(
      new Option("--separator <character>", "tables: the character between cells").choices([
        ",",
        ";",
        "|",
        "tab",
      ]),
    )
    .addOption(new Option("--decimal <mark>", "tables: the decimal mark of numbers").choices([".", ","]))
    .option("--fields <names>", "tables: the fields or paths that follow the key, with commas; default all")
    .addOption(
      new Option(
        "--cells <form>",
        "tables: plain omits the apostrophes that guard a spreadsheet against formulas",
      ).choices(["guarded", "plain"]),
    )
    .option("--skip-damage", "leave out and list the keys of damaged blocks; exit code 6 if there are any")
    .action(async (url: string, path: string, flags: ExportFlags) => {
      const [table, skipsDamage] = [tableOf(path, flags), flags.skipDamage === true];
      const [query, range] = hasIndex(flags) ? [flags] : [undefined, rangeOf(flags)];
      if ((query ?? range) !== undefined && skipsDamage)
        throw new UsageError("--skip-damage exports a whole dataset, and takes no range");
      if (query !== undefined && table === undefined)
        throw new UsageError("--index is for tables: add --format csv, or print JSON with scan --json");
      const { runExport } = await import("./export.ts");
      exit(
        await runExport(target(url, flags), path, { ...reachOf(flags), skipsDamage, table, range, query }),
      );
    });
}

function tableOf(path: string, flags: ExportFlags): TableForm | undefined {
  const [{ decimal, cells, fields }, other] = [flags, OTHER_FORMAT.exec(path)?.[0]];
  if (other !== undefined && flags.format !== "jsonl")
    throw new UsageError(
      `export writes no ${other} file: end the name with .csv for a spreadsheet, or with .jsonl; to compress it, pass "-" and use a pipe`,
    );
  const format = flags.format ?? /\.([ct]sv)$/i.exec(path)?.[1]?.toLowerCase() ?? "jsonl";
  if (format === "jsonl") {
    if ((flags.separator ?? decimal ?? cells ?? fields) === undefined) return undefined;
    throw new UsageError("--separator, --decimal, --fields and --cells are for tables: add --format csv");
  }
  const separator = flags.separator?.replace("tab", "\t") ?? (format === "csv" ? "," : "\t");
  if (separator === decimal)
    throw new UsageError(`"--decimal ," needs another separator: add --separator ';'`);
  const names = fields?.split(",").map((name) => name.trim());
  if (names !== undefined && (names.includes("") || new Set(names).size < names.length))
    throw new UsageError(`--fields takes different names with commas, not ${JSON.stringify(fields)}`);
  // The table begins with that column anyway.
  return { separator, decimal, cells, fields: names?.slice(Number(names[0] === "key")) };
}

function rangeOf(flags: ExportFlags): ExportOptions["range"] {
  const limit = parseLimit(flags.limit);
  const range = {
    ...boundsOf(flags, "read"),
    ...(limit !== undefined && { limit }),
    ...(flags.reverse === true && { reverse: true }),
  };
  return Object.keys(range).length > 0 ? range : undefined;
}
