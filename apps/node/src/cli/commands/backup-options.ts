/* The options of `holdfast backup`, `restore`, `moments` and `verify`. */
import { parseCount, parseDuration, parseSize, UsageError } from "@holdfast/text";
import { type Command, Option } from "commander";
import { ExitCode } from "../exit-codes.ts";
import { common, type CommonOptions, reachOf, URL_TEXT } from "../options/common-options.ts";
import { parseTime } from "../options/parse-time.ts";

interface BackupFlags {
  readonly force?: boolean;
  readonly quiet?: boolean;
  readonly json?: boolean;
}

interface SendFlags extends BackupFlags, CommonOptions {
  readonly skipDamage?: boolean;
  readonly every?: string;
  readonly keep?: string;
  readonly takeOver?: boolean;
  readonly forget?: boolean;
}

interface RestoreFlags extends BackupFlags {
  readonly at?: string;
  readonly history?: string;
  readonly takeOver?: boolean;
  readonly size?: string;
  readonly votes?: string;
  readonly dryRun?: boolean;
}

const ADDRESS_TEXT = 's3://BUCKET/PREFIX, an existing folder, or a path that ends with "/"';

const AFTER_HELP = `
Examples:
  holdfast backup ./data s3://bucket/app --every 1s
  holdfast restore s3://bucket/app ./restored/ --at 10m
  holdfast backup ./data monday.backup
  holdfast backup ./data - | gzip > monday.backup.gz
  holdfast restore monday.backup.gz ./restored/

The address of a continuous backup is ${ADDRESS_TEXT}.
A backup has all datasets, objects and settings of caches. It has no snapshots; "holdfast replicate" copies those.`;

/** Adds the commands to the program. */
export function addBackupCommands(program: Command, exit: (code: number) => void): void {
  common(program.command("backup").description("back up a volume in use to a file, a bucket or a folder"))
    .argument("[file]", 'a new file, a pipe, "-" for standard output, or an address')
    .option("--every <duration>", "keep sending to the address at this interval, e.g. 1s")
    .option("--keep <duration>", "how long the address keeps each moment; at first 3d")
    .option("--take-over", "make this database the one that the address restores")
    .addOption(
      new Option("--forget", "end the continuous backup of this database; takes no address").conflicts([
        "every",
        "keep",
        "takeOver",
        "force",
        "skipDamage",
      ]),
    )
    .option("--force", "replace an existing file, once the new backup is complete")
    .option("--skip-damage", "leave out and list damaged keys and objects; exit code 6 if there are any")
    .option("--quiet", "show no progress")
    .addHelpText("after", AFTER_HELP)
    .action(async (url: string, path: string | undefined, flags: SendFlags) =>
      exit(await backUp(url, path, flags)),
    );
  program
    .command("restore")
    .description("make a volume from a backup")
    .argument("<file>", 'a backup file, also gzipped, or an address; "-" reads standard input')
    .argument("[url]", `${URL_TEXT}; it must be missing, blank or an empty volume`)
    .option("--at <time>", "the last moment up to this time: 2027-03-01T14:30:00Z, or an age such as 10m")
    .option("--history <id>", 'one of the histories that "holdfast moments" lists')
    .addOption(
      new Option("--take-over", "make the new database the one that the address restores").conflicts(
        "dryRun",
      ),
    )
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
      const { at, history, takeOver } = flags;
      const moment = (await isAddress(path, { "--at": at, "--history": history, "--take-over": takeOver }))
        ? { atMs: at === undefined ? undefined : parseTime(at, Date.now()), history }
        : undefined;
      const source = { path, moment, isQuiet: quiet, isJson: json };
      const { runRestore, runVerify } = await import("./restore.ts");
      if (dryRun) return await runVerify(source);
      if (url === undefined)
        throw new UsageError("name the volume to make, or add --dry-run to verify the backup");
      await runRestore(source, url, {
        force: force,
        takesOver: takeOver === true,
        ...(size !== undefined && { sizeBytes: parseSize(size) }),
        ...(votes !== undefined && { votes: parseCount("--votes", votes, { least: 1, most: 64 }) }),
      });
    });
  program
    .command("moments")
    .description("list the moments that a continuous backup can restore")
    .argument("<address>", ADDRESS_TEXT)
    .option("--all", "list each moment, and not only their ranges")
    .option("--json", "print JSON")
    .action(async (address: string, { all = false, json = false }: BackupFlags & { all?: boolean }) => {
      const { runMoments } = await import("./backup-moments.ts");
      await runMoments(address, { showsAll: all, isJson: json });
    });
  program
    .command("verify")
    .description("read all files of a continuous backup, and name the damaged ones")
    .argument("<address>", ADDRESS_TEXT)
    .option("--quiet", "show no progress")
    .option("--json", "print JSON")
    .action(async (address: string, { quiet = false, json = false }: BackupFlags) => {
      if (!(await isAddress(address, {})))
        throw new UsageError(
          `${address} is neither a bucket nor a folder: "holdfast restore --dry-run" verifies a backup file, and "holdfast check" a volume`,
        );
      const { runVerifyMoments } = await import("./backup-moments.ts");
      exit(await runVerifyMoments(address, { isQuiet: quiet, isJson: json }));
    });
}

async function backUp(url: string, path: string | undefined, flags: SendFlags): Promise<number> {
  const { every, keep, takeOver, forget = false, force = false, quiet = false, skipDamage = false } = flags;
  const command = { ...reachOf(flags), url, isQuiet: quiet };
  if (forget !== (path === undefined))
    throw new UsageError(
      forget ? "--forget takes no file or address" : "name the file or the address of the backup",
    );
  if (
    path !== undefined &&
    !(await isAddress(path, { "--every": every, "--keep": keep, "--take-over": takeOver }))
  ) {
    const { runBackup } = await import("./backup.ts");
    return await runBackup({ ...command, path, isForced: force, skipsDamage: skipDamage });
  }
  if (force || skipDamage)
    throw new UsageError(
      `${force ? "--force" : "--skip-damage"} needs a backup file, but ${path} is a folder or a bucket`,
    );
  const { runForget, runSendEvery, runSendOnce } = await import("./backup-sending.ts");
  const sending = {
    ...command,
    keepMs: keep === undefined ? undefined : parseDuration(keep),
    takesOver: takeOver === true,
  };
  if (path === undefined) await runForget(url, command);
  else if (every === undefined) await runSendOnce({ ...sending, address: path });
  else await runSendEvery({ ...sending, address: path }, parseDuration(every));
  return ExitCode.ok;
}

/** @throws {@link UsageError} if the word names a file, although one of these flags has a value. */
async function isAddress(word: string, flags: Readonly<Record<string, unknown>>): Promise<boolean> {
  const { isBackupAddress } = await import("../options/backup-address.ts");
  if (isBackupAddress(word)) return true;
  const given = Object.keys(flags).find((flag) => flags[flag] !== undefined);
  if (given !== undefined)
    throw new UsageError(`${given} needs the address of a continuous backup: ${ADDRESS_TEXT}`);
  return false;
}
