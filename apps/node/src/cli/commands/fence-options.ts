/* The options of `holdfast fence`. The implementation is loaded on demand. */
import { UsageError } from "@holdfast/text";
import type { Command } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

interface FenceFlags extends CommonOptions {
  readonly list?: boolean;
  readonly absent?: boolean;
  readonly host?: string;
  readonly yes?: boolean;
  readonly force?: boolean;
  readonly ended?: boolean;
}

/** Adds `fence`. */
export function addFenceCommand(program: Command): void {
  common(
    program
      .command("fence")
      .description("list the blocks that dead members may still write to; confirm that they never will"),
  )
    .argument(
      "[rid]",
      "the member, or several with commas, as status prints them; without it the quarantine is listed",
    )
    .option("--list", "list the quarantine")
    .option("--absent", "all members and former members that show no sign of life")
    .option("--host <name>", "only the absent members that ran on this host")
    .option("--yes", "promise that they can never write again")
    .option("--ended", "promise too that their processes have ended: their leases are not waited for")
    .option("--force", "evict the member even if it is connected")
    .action(async (url: string, rid: string | undefined, options: FenceFlags) => {
      const { list = false, absent = false, host, yes = false, force = false, json = false } = options;
      if (list && rid !== undefined) throw new UsageError("--list takes no member");
      const isMany = absent || host !== undefined;
      if (isMany && rid !== undefined)
        throw new UsageError("give a member, or --absent or --host, but not both");
      if (isMany && force) throw new UsageError("--force takes one member");
      if (isMany && list && yes) throw new UsageError("--list confirms nothing: omit either --list or --yes");
      if (host === "")
        throw new UsageError('--host takes a name as "holdfast fence URL --absent --list" prints it');
      const { runFence, runFenceMany } = await import("./fence.ts");
      const command = { url, isConfirmed: yes, hasEnded: options.ended === true, isJson: json };
      return isMany
        ? await runFenceMany({ ...command, hostName: host, isListing: list }, reachOf(options))
        : await runFence({ ...command, rid, isForced: force }, reachOf(options));
    });
}
