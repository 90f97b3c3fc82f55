/* The options of `holdfast dataset`, `promote` and `df`. The implementations are loaded on demand. */
import { refuseVersion } from "@holdfast/remote";
import type { Command } from "commander";
import { common, type CommonOptions, gather, reachOf } from "../options/common-options.ts";
import type { DatasetCommand, PropertyFlags } from "./dataset.ts";

/** The options that several commands on datasets and snapshots have. */
export interface DatasetFlags extends CommonOptions {
  readonly recursive?: boolean;
  readonly parents?: boolean;
  readonly yes?: boolean;
}

const UNDER_TEXT = "only this dataset and those below it";
const PARENTS_TEXT = "create the missing datasets above it";

const load = (): Promise<typeof import("./dataset.ts")> => import("./dataset.ts");

/** Adds the commands on datasets to the program. */
export function addDatasetCommands(program: Command): void {
  onDataset(program.command("df").description("show the space of datasets, snapshots and objects"))
    .argument("[dataset]", UNDER_TEXT)
    .option("--exact", "count every row instead of sampling large datasets")
    .action(async (url: string, under: string | undefined, flags: DatasetFlags & { exact?: boolean }) =>
      (await import("./df.ts")).runDf(commandOf(url, flags), { under, isExact: flags.exact ?? false }),
    );
  const dataset = program.command("dataset").description("create, list, change, rename and destroy datasets");
  addTreeCommands(dataset);
  onDataset(dataset.command("info").description("show the properties of a dataset"), "<name>").action(
    async (url: string, name: string, flags: DatasetFlags) =>
      (await load()).runDatasetInfo(commandOf(url, flags), name),
  );
  withProperties(onDataset(dataset.command("set").description("change properties of a dataset"), "<name>"))
    .option("--no-read-only", "accept writes again")
    .option("--no-placeholder", "make it an ordinary dataset")
    .option("--unset <name>", "remove a user property; may be repeated", gather, [])
    .action(async (url: string, name: string, flags: DatasetFlags & PropertyFlags) =>
      (await load()).runDatasetSet(commandOf(url, flags), name, flags),
    );
  for (const parent of [dataset, program])
    onDataset(parent.command("promote").description("make replicas writable; they receive no more"))
      .argument("[dataset]", "default: all replicas of the volume")
      .option("-r, --recursive", "also the datasets below it")
      .option("--force", "even if they are incomplete, or not of one moment")
      .action(async (url: string, name: string | undefined, flags: DatasetFlags & { force?: boolean }) =>
        (await import("./promote.ts")).runPromote(commandOf(url, flags), {
          name,
          isForced: flags.force ?? false,
        }),
      );
}

/** Converts the options to a command. */
export function commandOf(url: string, flags: DatasetFlags): DatasetCommand {
  const { json = false, recursive = false, parents = false, yes = false } = flags;
  return { url, isJson: json, reach: reachOf(flags), recursive, parents, isConfirmed: yes };
}

function addTreeCommands(dataset: Command): void {
  withProperties(common(dataset.command("create").description("create a dataset"), "<name>"))
    .option("-p, --parents", PARENTS_TEXT)
    .action(async (url: string, name: string, flags: DatasetFlags & PropertyFlags) =>
      (await load()).runDatasetCreate(commandOf(url, flags), name, flags),
    );
  onDataset(dataset.command("list").description("list datasets"))
    .argument("[dataset]", UNDER_TEXT)
    .option("-l, --long", "with their properties")
    .action(async (url: string, name: string | undefined, flags: DatasetFlags & { long?: boolean }) =>
      (await load()).runDatasetList(commandOf(url, flags), { name, isLong: flags.long ?? false }),
    );
  onDataset(dataset.command("rename").description("give a dataset another name"), "<name>", "<new-name>")
    .option("-p, --parents", PARENTS_TEXT)
    .action(async (url: string, name: string, newName: string, flags: DatasetFlags) =>
      (await load()).runDatasetRename(commandOf(url, flags), { name, newName }),
    );
  onDataset(dataset.command("destroy").description("delete a dataset with all its items"), "<name>")
    .option("-r, --recursive", "also its snapshots and the datasets below it")
    .option("--yes", "confirm it: the items cannot be brought back")
    .action(async (url: string, name: string, flags: DatasetFlags) =>
      (await load()).runDatasetDestroy(commandOf(url, flags), name),
    );
}

/** The argument after the volume names an existing dataset. */
function onDataset(command: Command, ...args: readonly string[]): Command {
  return common(command, ...args).hook("preAction", () => refuseVersion(command.args[1]));
}

function withProperties(command: Command): Command {
  return command
    .option("--read-only", "refuse writes")
    .option("--placeholder", "only a parent of others: it refuses writes, and replication may fill it")
    .option("--property <name=value>", "a user property; may be repeated", gather, []);
}
