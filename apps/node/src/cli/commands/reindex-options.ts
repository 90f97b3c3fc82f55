/* The options of `holdfast reindex`. The implementation is loaded on demand. */
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

interface ReindexFlags extends CommonOptions {
  readonly add?: string;
  readonly drop?: string;
  readonly unique?: boolean;
  readonly quiet?: boolean;
}

/** Adds the command to the program. */
export function addReindexCommand(program: Command): void {
  common(program.command("reindex").description("rebuild the indexes of collections from their records"))
    .argument("[collection]", "only this one")
    .option(
      "--add <name=fields>",
      "only add this index, such as place=country,name, or NAME={…} with a declaration in JSON",
    )
    .option("--unique", "the added index refuses duplicates")
    .option("--drop <name>", "only remove this index")
    .option("--quiet", "show no progress")
    .action(async (url: string, collection: string | undefined, flags: ReindexFlags) => {
      const { add, drop, unique = false, quiet = false } = flags;
      const { runReindex } = await import("../collection/reindex.ts");
      await runReindex({ ...reachOf(flags), url, collection, add, drop, isUnique: unique, isQuiet: quiet });
    });
}
