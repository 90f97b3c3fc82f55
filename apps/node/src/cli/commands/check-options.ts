/* The options of `holdfast check`. The implementation is loaded on demand. */
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

/** Adds the command to the program. */
export function addCheckCommand(program: Command, exit: (code: number) => void): void {
  common(
    program
      .command("check")
      .description("verify every reference, checksum, block and index; changes no data"),
  )
    .option("--quiet", "show no progress")
    .action(async (url: string, flags: CommonOptions & { quiet?: boolean }) =>
      exit(
        await (
          await import("./check.ts")
        ).runCheck(url, { ...reachOf(flags), isQuiet: flags.quiet === true }),
      ),
    );
}
