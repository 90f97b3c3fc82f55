/* The options of `holdfast repair`. The implementation is loaded on demand. */
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

/** Adds the command to the program. */
export function addRepairCommand(program: Command, exit: (code: number) => void): void {
  common(
    program.command("repair").description("discard the data that was lost in damaged blocks, and list it"),
  )
    .option("--dry-run", "only list it")
    .option("--force", "also give up the damaged journal of a process that this host cannot see")
    .option("--quiet", "show no progress")
    .action(
      async (url: string, flags: CommonOptions & { dryRun?: boolean; force?: boolean; quiet?: boolean }) => {
        const { dryRun = false, force = false, quiet = false } = flags;
        const { runRepair } = await import("./repair.ts");
        exit(await runRepair({ ...reachOf(flags), url, isDry: dryRun, isForced: force, isQuiet: quiet }));
      },
    );
}
