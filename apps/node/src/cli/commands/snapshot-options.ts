/* The options of the commands on snapshots. The implementations are loaded on demand. */
import { existsSync } from "node:fs";
import { UsageError } from "@holdfast/text";
import type { Command } from "commander";
import { common, withKeyEncoding } from "../options/common-options.ts";
import { commandOf, type DatasetFlags } from "./dataset-options.ts";
import type { DiffFlags } from "./diff.ts";
import type { RestoreCommand } from "./rollback.ts";

interface RestoreFlags extends DatasetFlags {
  readonly quiet?: boolean;
  readonly demote?: boolean;
}

const MOMENT_TEXT = "DATASET@SNAPSHOT or DATASET#BOOKMARK";
const SELECTION_TEXT = "DATASET or DATASET@SNAPSHOT; default all datasets";

const SNAPSHOT_HELP = `
Examples:
  holdfast snapshot create ./volume.hf main@monday
  holdfast scan ./volume.hf --at monday
  holdfast diff ./volume.hf main@monday main@tuesday
  holdfast rollback ./volume.hf main@monday --yes`;

const load = (): Promise<typeof import("./snapshot.ts")> => import("./snapshot.ts");

/** Adds `snapshot`, `bookmark`, `hold`, `release`, `diff`, `rollback` and `clone` to the program. */
export function addSnapshotCommands(program: Command): void {
  addSnapshots(
    program
      .command("snapshot")
      .description("create, list and destroy snapshots of datasets")
      .addHelpText("after", SNAPSHOT_HELP),
  );
  addBookmarks(
    program
      .command("bookmark")
      .description("mark a snapshot's moment for diff, without keeping its values")
      .hook("preSubcommand", refuseUnknownVerb),
  );
  addHolds(program);
  withKeyEncoding(common(program.command("diff").description("print what was written between two snapshots")))
    .argument("<from>", MOMENT_TEXT)
    .argument("<to>", "a later snapshot of that dataset")
    .option("--prefix <text>", "only keys that begin with it")
    .option("--after <key>", "only keys after this one, to resume a diff")
    .option("--limit <count>", "print at most this many")
    .option("--keys-only", "print no values")
    .action(async (url: string, from: string, to: string, flags: DatasetFlags & DiffFlags) =>
      (await import("./diff.ts")).runDiff(commandOf(url, flags), { from, to }, flags),
    );
  common(
    program.command("rollback").description("give a dataset the content of a snapshot; later snapshots stay"),
    "<snapshot>",
  )
    .option("--yes", "confirm it: writes that no snapshot has are lost")
    .option("--demote", "also make it a replica, which receives from that snapshot on")
    .option("--quiet", "show no progress")
    .action(async (url: string, snapshot: string, flags: RestoreFlags) =>
      (await import("./rollback.ts")).runRollback(restoreOf({ url, snapshot }, flags), {
        demote: flags.demote ?? false,
      }),
    );
  common(
    program.command("clone").description("copy a snapshot into a new dataset"),
    "<snapshot>",
    "<new-name>",
  )
    .option("--quiet", "show no progress")
    .action(async (url: string, snapshot: string, name: string, flags: RestoreFlags) =>
      (await import("./rollback.ts")).runClone(restoreOf({ url, snapshot }, flags), name),
    );
}

function addSnapshots(snapshot: Command): void {
  onTree(snapshot.command("create").description("take snapshots of one moment"))
    .argument("<snapshots...>", "DATASET@NAME; several have the same NAME")
    .action(async (url: string, words: string[], flags: DatasetFlags) =>
      (await load()).runSnapshotCreate(commandOf(url, flags), words),
    );
  onTree(snapshot.command("list").description("list snapshots, oldest first"))
    .argument("[dataset]", SELECTION_TEXT)
    .action(async (url: string, word: string | undefined, flags: DatasetFlags) =>
      (await load()).runSnapshotList(commandOf(url, flags), word),
    );
  onTree(snapshot.command("destroy").description("delete a snapshot"), "<snapshot>")
    .option("--yes", "confirm it: the snapshot cannot be brought back")
    .action(async (url: string, word: string, flags: DatasetFlags) =>
      (await load()).runSnapshotDestroy(commandOf(url, flags), word),
    );
}

function addBookmarks(bookmark: Command): void {
  common(
    bookmark
      .command("create", { isDefault: true })
      .description('create a bookmark; "create" may be left out'),
  )
    .argument("<source>", MOMENT_TEXT)
    .argument("[name]", "name of the bookmark; default that of the snapshot")
    .action(async (url: string, source: string, name: string | undefined, flags: DatasetFlags) =>
      (await load()).runBookmarkCreate(commandOf(url, flags), { source, name }),
    );
  onTree(bookmark.command("list").description("list bookmarks, oldest first"))
    .argument("[dataset]", "DATASET or DATASET#BOOKMARK; default all datasets")
    .action(async (url: string, word: string | undefined, flags: DatasetFlags) =>
      (await load()).runBookmarkList(commandOf(url, flags), word),
    );
  common(bookmark.command("destroy").description("delete a bookmark"))
    .argument("<bookmark>", "DATASET#BOOKMARK")
    .option("--yes", "accepted, and not needed")
    .action(async (url: string, word: string, flags: DatasetFlags) =>
      (await load()).runBookmarkDestroy(commandOf(url, flags), word),
    );
}

function addHolds(program: Command): void {
  const hold = program
    .command("hold")
    .description("keep a snapshot from being destroyed")
    .hook("preSubcommand", refuseUnknownVerb);
  onTree(
    hold.command("create", { isDefault: true }).description('hold a snapshot; "create" may be left out'),
    "<snapshot>",
    "<tag>",
  ).action(async (url: string, snapshot: string, tag: string, flags: DatasetFlags) =>
    (await load()).runHold(commandOf(url, flags), { snapshot, tag }),
  );
  onTree(hold.command("list").description("list holds"))
    .argument("[dataset]", SELECTION_TEXT)
    .action(async (url: string, word: string | undefined, flags: DatasetFlags) =>
      (await load()).runHoldList(commandOf(url, flags), word),
    );
  for (const parent of [hold, program])
    onTree(parent.command("release").description("end a hold on a snapshot"), "<snapshot>", "<tag>").action(
      async (url: string, snapshot: string, tag: string, flags: DatasetFlags) =>
        (await load()).runRelease(commandOf(url, flags), { snapshot, tag }),
    );
}

/** Since "create" may be omitted, a mistyped verb would be taken for the volume. */
function refuseUnknownVerb(group: Command): void {
  const [word = ""] = group.args;
  const verbs = group.commands.map((command) => command.name());
  if (/^[a-z]+$/.test(word) && !verbs.includes(word) && !existsSync(word))
    throw new UsageError(
      `"${word}" is neither a volume nor a command of "holdfast ${group.name()}": ${verbs.join(", ")}`,
    );
}

function onTree(command: Command, ...args: readonly string[]): Command {
  return common(command, ...args).option("-r, --recursive", "also in the datasets below");
}

function restoreOf(
  { url, snapshot }: { readonly url: string; readonly snapshot: string },
  flags: RestoreFlags,
): RestoreCommand {
  return { ...commandOf(url, flags), snapshot, isQuiet: flags.quiet ?? false };
}
