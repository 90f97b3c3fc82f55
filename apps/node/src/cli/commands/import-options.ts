/* What `holdfast import` takes. */
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../common-options.ts";
import { UsageError } from "../exit-codes.ts";
import type { KeyRule } from "../record-format.ts";
import { parseCount } from "../size.ts";
import { bytesOf } from "../typed-words.ts";

interface ImportFlags extends CommonOptions {
  readonly dataset: string;
  readonly key?: string;
  readonly number?: string;
  readonly encoding?: string;
  readonly batch: string;
  readonly quiet?: boolean;
}

/** Changes in one transaction. */
const BATCH_COUNT_MAX = 8192;

/** Adds `import` to the program. */
export function addImportCommand(program: Command): void {
  common(
    program.command("import").description('import JSON lines or a JSON array; "-" reads standard input'),
    "<file>",
  )
    .option("--dataset <name>", "which dataset", "main")
    .option("--key <field>", "the field that is the key; the whole record is the value")
    .option("--number <prefix>", "number the records behind this prefix; the whole record is the value")
    .option("--encoding <label>", "what the source is written in, e.g. windows-1252, gbk; default UTF-8")
    .option("--batch <count>", "records in one transaction", "1000")
    .option("--quiet", "show no progress")
    .action(async (url: string, path: string, flags: ImportFlags) => {
      const { dataset, encoding, batch, quiet = false, json = false } = flags;
      const batchCount = parseCount("--batch", batch, { least: 1, most: BATCH_COUNT_MAX });
      return (await import("./import.ts")).runImport(
        { url, path, encoding, dataset, rule: keyRule(flags), batchCount, isJson: json, isQuiet: quiet },
        reachOf(flags),
      );
    });
}

function keyRule({ key, number }: { readonly key?: string; readonly number?: string }): KeyRule {
  if (key !== undefined && number !== undefined)
    throw new UsageError("--key and --number exclude each other");
  if (key !== undefined) return { type: "field", field: key };
  return number === undefined ? { type: "exported" } : { type: "number", prefix: bytesOf(number) };
}
