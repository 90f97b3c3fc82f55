/*
 * Declares the commands and their options. The implementations are in `commands/`.
 */
import type { FenceScope } from "@holdfast/environment";
import { parseCount, parseIdentity, parseSize, UsageError } from "@holdfast/text";
import { RELEASE } from "@holdfast/volume/release";
import { Command, CommanderError } from "commander";
import { hideSecrets, inheritedWords } from "./call-secrets.ts";
import { addClientCommands } from "./commands/client-options.ts";
import { addBackupCommands } from "./commands/backup-options.ts";
import { addBrowseCommand } from "./commands/browse-options.ts";
import { addCheckCommand } from "./commands/check-options.ts";
import { addDatasetCommands } from "./commands/dataset-options.ts";
import { addDoctorCommand } from "./commands/doctor-options.ts";
import { addExportCommand } from "./commands/export-options.ts";
import { addImportCommand } from "./commands/import-options.ts";
import { addFenceCommand } from "./commands/fence-options.ts";
import { addGrowCommand, addShrinkCommand } from "./commands/grow-options.ts";
import { addItemCommands } from "./commands/item-options.ts";
import { addLockCommand } from "./commands/lock-options.ts";
import { addObjectCommands } from "./commands/object-options.ts";
import { addQueueCommands } from "./commands/queue-options.ts";
import { addReindexCommand } from "./commands/reindex-options.ts";
import { addRepairCommand } from "./commands/repair-options.ts";
import { addReplicateCommands } from "./replicate/replicate-options.ts";
import { addRunCommand } from "./commands/run-options.ts";
import { addWatchCommand } from "./commands/watch-options.ts";
import { addSetupCommands } from "./commands/setup-options.ts";
import { addSnapshotCommands } from "./commands/snapshot-options.ts";
import { addStatusCommand } from "./commands/status-options.ts";
import {
  common,
  type CommonOptions,
  fenceOption,
  fenceScopeOption,
  reachOf,
  URL_TEXT,
} from "./options/common-options.ts";
import { addConnectOption, withConnect } from "./options/connect-option.ts";
import { ExitCode, exitCodeFor } from "./exit-codes.ts";
import { groupCommands } from "./help-groups.ts";
import { acceptFolders, withFolderHint } from "./options/folder-argument.ts";
import { refuseMistakes } from "./options/mistakes.ts";
import { printError } from "./output/output.ts";

/** Runs the command line and resolves with the exit code. Never throws. */
export async function runCommandLine(argv: readonly string[]): Promise<number> {
  const end = argv.indexOf("--");
  const isJson = argv.slice(0, end < 0 ? undefined : end).includes("--json");
  let code: number = ExitCode.ok;
  const program = makeProgram(isJson, (result) => {
    code = result;
  });
  try {
    await program.parseAsync(withConnect(program, wordsOfCall(argv)), { from: "user" });
    return code;
  } catch (error) {
    // Help and version end by an error with code 0.
    if (error instanceof CommanderError && error.exitCode === 0) return ExitCode.ok;
    if (!(error instanceof CommanderError)) {
      printError(isJson, withFolderHint(error));
      return exitCodeFor(error);
    }
    // The help was printed instead, and needs no further message.
    if (isJson) printError(isJson, new UsageError('no command was given; "holdfast --help" lists them'));
    return ExitCode.usage;
  }
}

/** Messages quote the words as they were typed or inherited, so the secrets are noted in that form. */
function wordsOfCall(argv: readonly string[]): readonly string[] {
  const words = inheritedWords() ?? argv;
  hideSecrets(words);
  // Node.js replaces each byte that is not UTF-8, so two different keys would become one.
  const damaged = words.find((word) => word.includes("\uFFFD"));
  if (damaged === undefined) return words;
  throw new UsageError(
    `the word "${damaged}" has bytes that are not UTF-8, or U+FFFD: give a key in hex or base64 with --key-encoding, and a value or a file on standard input by "-"`,
  );
}

const DESCRIPTION = `Works with the database that a program opens with open("./data"), also while it is in use.

  holdfast status ./data
  holdfast scan ./data --prefix user/
  holdfast put ./data user/ada '{"born":1815}'
  holdfast backup ./data monday.backup

A <url> is such a folder, which "holdfast init" can create too, or a volume that "holdfast mkfs" has made.`;

const AFTER_HELP = `
Data goes to standard output, everything else to standard error. Exit codes: 0 done, 1 failure, 2 mistake in the call,
3 no such key, dataset, snapshot, object or member, 4 no server in time, 5 evicted,
6 check, repair or --skip-damage reports damage (other commands fail at damage with 1), or doctor a problem,
7 condition not met, 130 SIGINT, 143 SIGTERM.`;

interface RenewFlags {
  readonly fenced?: readonly string[];
  readonly fence?: string;
  readonly fenceAgent?: string;
  readonly fenceScope?: FenceScope;
  readonly json?: boolean;
}

/** The implementations are loaded on demand: help and mistakes need none of them. */
function makeProgram(isJson: boolean, exit: (code: number) => void): Command {
  const program = new Command("holdfast")
    .description(DESCRIPTION)
    .version(RELEASE)
    .showSuggestionAfterError()
    // An option belongs to the last command before it: "replicate" and "replicate status" both have some.
    .enablePositionalOptions()
    .addHelpText("after", AFTER_HELP)
    // The code that catches the error reports it.
    .configureOutput({ outputError: () => {}, ...(isJson ? { writeErr: () => {} } : {}) });
  addVolumeCommands(program);
  addDatasetCommands(program);
  addSnapshotCommands(program);
  addUpkeepCommands(program);
  addWatchCommand(program);
  addBrowseCommand(program);
  addCheckCommand(program, exit);
  addDoctorCommand(program, exit);
  addRepairCommand(program, exit);
  addReindexCommand(program);
  addGrowCommand(program);
  addShrinkCommand(program);
  addItemCommands(program);
  addImportCommand(program);
  addExportCommand(program, exit);
  addQueueCommands(program);
  addObjectCommands(program);
  addLockCommand(program, exit);
  common(program.command("locks").description("show the holders and waiters of named locks"))
    .option("--prefix <text>", "only names that begin with it")
    .action(async (url: string, { prefix = "", ...options }: CommonOptions & { prefix?: string }) =>
      (await import("./commands/locks.ts")).runLocks({ url, prefix }, reachOf(options)),
    );
  addClientCommands(program);
  addConnectOption(program);
  addBackupCommands(program, exit);
  addReplicateCommands(program, exit);
  addRunCommand(program, exit);
  addSetupCommands(program);
  groupCommands(program);
  refuseMistakes(program);
  acceptFolders(program);
  return program;
}

function addVolumeCommands(program: Command): void {
  program
    .command("init")
    .description("create an empty database in a folder, unless it has one")
    .argument("<folder>", "path; created if it is missing")
    .option("--json", "print JSON")
    .action(async (folder: string, { json = false }: { json?: boolean }) =>
      (await import("./commands/init.ts")).runInit(folder, { isJson: json }),
    );
  program
    .command("mkfs")
    .description("make a volume on a file or a device; everything on it is lost")
    .argument("<url>", URL_TEXT)
    .option("--size <size>", "make a file of this size, e.g. 1G; devices have the size they have")
    .option("--label <label>", "display name, at most 64 bytes", "")
    .option("--votes <count>", "voters that must agree before one of them runs for server", "1")
    .option("--force", "format even if the file or device holds data")
    .option("--json", "print JSON")
    .action(
      async (
        url: string,
        options: { size?: string; label: string; votes: string; force?: boolean; json?: boolean },
      ) => {
        const { size, label, votes, force = false, json = false } = options;
        const sizeBytes = size === undefined ? undefined : parseSize(size);
        return (await import("./commands/volume.ts")).runMkfs({
          url,
          sizeBytes,
          label,
          votes: parseCount("--votes", votes, { least: 1, most: 64 }),
          isForced: force,
          isJson: json,
        });
      },
    );
  addStatusCommand(program);
}

function addUpkeepCommands(program: Command): void {
  addFenceCommand(program);
  common(
    program
      .command("tune")
      .description("change how many voters must agree before one of them runs for server"),
  )
    .requiredOption("--votes <count>", "the new number: more than half of the voters that you expect")
    .option("--force", "even if the volume has fewer voters than that")
    .option(
      "--offline",
      "elect this command with one vote, when the running voters are too few to elect a server",
    )
    .action(
      async (url: string, options: CommonOptions & { votes: string; force?: boolean; offline?: boolean }) => {
        const { votes, force = false, offline = false, json = false } = options;
        return (await import("./commands/tune.ts")).runTune(
          {
            url,
            votes: parseCount("--votes", votes, { least: 1, most: 64 }),
            isForced: force,
            isOffline: offline,
            isJson: json,
          },
          reachOf(options),
        );
      },
    );
  program
    .command("renew")
    .description("reset the term slots of a volume that no process has open")
    .argument("<url>", URL_TEXT)
    .option("--fenced <rids...>", "members that you have made sure can never write to the device again")
    .addOption(fenceOption())
    .option("--fence-agent <path>", "executable that fences the other members")
    .addOption(fenceScopeOption())
    .option("--json", "print JSON")
    .action(async (url: string, { fenced = [], fence, fenceAgent, fenceScope, json = false }: RenewFlags) => {
      const { runRenew } = await import("./commands/renew.ts");
      const rids = new Set(fenced.map((text) => parseIdentity("--fenced", text)));
      await runRenew({ url, fenced: rids, fence, fenceAgent, fenceScope, isJson: json });
    });
}
