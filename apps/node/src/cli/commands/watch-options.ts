/* The options of `holdfast watch`. */
import { type Command, Option } from "commander";
import { reachOf } from "../options/common-options.ts";
import { type ItemOptions, onKeys, target } from "../options/item-flags.ts";
import type { WatchFlags } from "./watch.ts";

const AFTER_HELP = `
Example:
  holdfast watch ./volume.hf --prefix services/ --initial

A line is "+", key and value for a put, or "-" and key for a deletion. With --json each change has its position.`;

/** Adds `watch` to the program. */
export function addWatchCommand(program: Command): void {
  onKeys(program.command("watch"))
    .description("print each put and deletion as it happens")
    .option("--prefix <key>", "only keys that begin with it")
    .option("--from <position>", "resume after a position of an earlier watch")
    .addOption(new Option("--initial", "first print the present items, as puts").conflicts("from"))
    .option("--limit <count>", "stop after this many changes")
    .option("--keys-only", "leave the values out")
    .addHelpText("after", AFTER_HELP)
    .action(async (url: string, flags: WatchFlags & ItemOptions) => {
      const { runWatch } = await import("./watch.ts");
      await runWatch(url, { ...flags, ...target(url, flags) }, reachOf(flags));
    });
}
