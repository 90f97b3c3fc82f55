/* The options of `holdfast backup` and `holdfast restore`. */
import { parseCount, parseSize, UsageError } from "@holdfast/text";
import type { Command } from "commander";
import { common, type CommonOptions, reachOf, URL_TEXT } from "../options/common-options.ts";

interface BackupFlags {
  readonly force?: boolean;
  readonly quiet?: boolean;
  readonly json?: boolean;
}

interface RestoreFlags extends BackupFlags {
  readonly size?: string;
  readonly votes?: string;
  readonly dryRun?: boolean;
}

const AFTER_HELP = `
Examples:
  holdfast backup ./data monday.backup
  holdfast backup ./data - | gzip > monday.backup.gz
  holdfast restore monday.backup.gz ./restored/

A backup has all datasets, objects and settings of caches. It has no snapshots; "holdfast replicate" copies those.`;

/** Adds both commands to the program. */
export function addBackupCommands(program: Command, exit: (code: number) => void): void {
  common(
    program
      .command("backup")
      .description("write one moment of the whole volume to a file, while it is in use"),
  )
    .argument("<file>", 'a new file, a pipe, or "-" for standard output')
    .option("--force", "replace an existing file, once the new backup is complete")
    .option("--skip-damage", "leave out and list damaged keys and objects; exit code 6 if there are any")
    .option("--quiet", "show no progress")
    .addHelpText("after", AFTER_HELP)
    .action(
      async (url: string, path: string, flags: BackupFlags & CommonOptions & { skipDamage?: boolean }) => {
        const { force = false, quiet = false, skipDamage: skipsDamage = false } = flags;
        const { runBackup } = await import("./backup.ts");
        exit(await runBackup({ ...reachOf(flags), url, path, isForced: force, isQuiet: quiet, skipsDamage }));
      },
    );
  program
    .command("restore")
    .description("make a volume from a backup")
    .argument("<file>", 'the backup, also gzipped; "-" reads standard input')
    .argument("[url]", `${URL_TEXT}; it must be missing, blank or an empty volume`)
    .option(
      "--size <size>",
      "size of a new file, e.g. 4G; default that of the original, or more if it was nearly full",
    )
    .option(
      "--votes <count>",
      "voters that must agree before one of them runs for server; default as in the original",
    )
    .option("--force", "destroy the existing data, after the backup has been verified")
    .option("--dry-run", "only verify the backup; needs no url")
    .option("--quiet", "show no progress")
    .option("--json", "print JSON")
    .addHelpText("after", AFTER_HELP)
    .action(async (path: string, url: string | undefined, flags: RestoreFlags) => {
      const { size, votes, force = false, dryRun = false, quiet = false, json = false } = flags;
      const source = { path, isQuiet: quiet, isJson: json };
      const { runRestore, runVerify } = await import("./restore.ts");
      if (dryRun) return await runVerify(source);
      if (url === undefined)
        throw new UsageError("name the volume to make, or add --dry-run to verify the backup");
      await runRestore(source, url, {
        isForced: force,
        ...(size !== undefined && { sizeBytes: parseSize(size) }),
        ...(votes !== undefined && { votes: parseCount("--votes", votes, { least: 1, most: 64 }) }),
      });
    });
}
