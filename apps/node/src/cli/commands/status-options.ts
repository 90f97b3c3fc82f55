/* The options of `holdfast status`. */
import { type Command, Option } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

interface StatusFlags extends CommonOptions {
  readonly details?: boolean;
  readonly space?: boolean;
  readonly watch?: boolean;
  readonly every?: string;
}

/** Declares the command. */
export function addStatusCommand(program: Command): void {
  common(
    program
      .command("status")
      .description("show health, size, processes, last backup and recent errors, then details"),
  )
    .option("--details", "for the folder of a database: also the server, its elections and the use of space")
    .option("--space", "also the space of each dataset and snapshot, as df shows it")
    .addOption(
      new Option("--watch", "keep showing it, with rates, latencies and locks, until Ctrl-C").conflicts(
        "space",
      ),
    )
    .addOption(
      new Option("--every <seconds>", "watch with this interval, 1 to 60; default 1").implies({
        watch: true,
      }),
    )
    .action(async (url: string, given: StatusFlags) => {
      const { details = false, space = false, watch = false, every = "1", ...flags } = given;
      const showsDetails = details || flags.isFolder !== true;
      if (watch)
        return (await import("./status-watch.ts")).watchStatus({ url, every, showsDetails }, reachOf(flags));
      return (await import("./volume.ts")).runStatus(
        { url, showsSpace: space, showsDetails },
        reachOf(flags),
      );
    });
}
