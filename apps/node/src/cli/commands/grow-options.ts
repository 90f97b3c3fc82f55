/* The options of `holdfast grow` and `shrink`. The implementations are loaded on demand. */
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

interface GrowFlags extends CommonOptions {
  readonly size?: string;
  readonly quiet?: boolean;
}

/** Adds `grow` to the program. */
export function addGrowCommand(program: Command): void {
  common(program.command("grow").description("give a volume more space, also while it is in use"))
    .option("--size <size>", "the new size of a file, such as 4G; default: what the file or device has")
    .option("--quiet", "show no progress")
    .action(async (url: string, flags: GrowFlags) =>
      (await import("./grow.ts")).runGrow(
        { url, size: flags.size, isQuiet: flags.quiet ?? false },
        reachOf(flags),
      ),
    );
}

/** Adds `shrink` to the program. */
export function addShrinkCommand(program: Command): void {
  common(
    program
      .command("shrink")
      .description("make a folder that is not in use smaller, and free of deleted data"),
  ).action(async (url: string, flags: CommonOptions) =>
    (await import("./shrink.ts")).runShrink(url, reachOf(flags)),
  );
}
