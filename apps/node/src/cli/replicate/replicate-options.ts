/*
 * The arguments and options of `holdfast replicate` and its subcommands. Their code is loaded when one of them runs.
 */
import type { ReplicationJobValues } from "@holdfast/replication-jobs";
import { UsageError, parseDuration } from "@holdfast/text";
import { type Command, Option } from "commander";
import { logLevelOption, repeatable } from "../options/common-options.ts";
import type { ResolveOptions } from "./replicate-resolve.ts";
import type { TargetsOptions } from "./replicate-targets.ts";
import type { RunSettings } from "./replicate.ts";

const LISTEN_TEXT = "where to listen as a member of a volume that other hosts share, e.g. auto";

const SIDE_TEXT =
  "VOLUME[#DATASET], zfs:DATASET, btrfs:PATH, ssh://[USER@]HOST/ and one of these, or tls://CLIENT@HOST:PORT";

const AFTER_HELP = `
Examples:
  holdfast replicate data.hf backup.hf --snapshot --keep last:30
  holdfast replicate zfs:tank/home zfs:backup/home --dry-run
  holdfast replicate zfs:tank/home ssh://backup/zfs:pool/home --snapshot --keep last:30 --every 10m
  holdfast replicate zfs:backup/home zfs:tank/home --initial all         back to a new disk
  holdfast replicate status --max-age 1h

Nothing is ever rolled back or overwritten. Exit codes: 0 all datasets are in sync, 1 at least one is not, 2 mistake in the call,
4 a side can't be reached, 130 SIGINT, 143 SIGTERM. With --every it ends with 0 when a signal ends it; SIGUSR2 starts a run at once.`;

const AFTER_STATUS_HELP = `
Exit codes: 0 fine, 1 something failed, is too old or went to a new target, 2 mistake in the call, 3 nothing is known.`;

interface OutputOptions {
  readonly json?: boolean;
  readonly quiet?: boolean;
  readonly dryRun?: boolean;
}

interface StatusOptions extends OutputOptions {
  readonly maxAge?: string;
  readonly prometheus?: boolean;
}

/** How the sides of ZFS and btrfs are set up. */
interface EndpointOptions {
  readonly encrypted?: string;
  readonly property: readonly string[];
  readonly compressed?: boolean;
  readonly confine?: boolean;
}

/** Each further option is the field of a job that has its name. */
interface ReplicateOptions extends OutputOptions, EndpointOptions {
  readonly job?: string;
  readonly only: readonly string[];
  readonly except: readonly string[];
}

/** Runs what a call describes, and resolves with the exit code. */
export type RunReplicate = typeof import("./replicate.ts").runReplicate;

const runReplicate: RunReplicate = async (...call) => (await import("./replicate.ts")).runReplicate(...call);

/** Adds the replication commands. `exit` receives the exit code. */
export function addReplicateCommands(
  program: Command,
  exit: (code: number) => void,
  run: RunReplicate = runReplicate,
): void {
  const replicate = withOutput(
    program
      .command("replicate")
      .description("bring datasets of a volume, ZFS or btrfs, with their snapshots, to another place")
      .enablePositionalOptions()
      .argument("<source>", SIDE_TEXT)
      .argument("<target>", "the same forms; datasets below the source are copied below it")
      .option("--job <name>", "name of this replication, the same in each run; default made from both sides"),
  )
    .option("--no-children", "the source alone, without the datasets below it")
    .addOption(
      repeatable("--only <pattern>", 'only such datasets: "tank/home", or "tank/home<" with all below'),
    )
    .addOption(repeatable("--except <pattern>", "all but such datasets"))
    .addOption(
      new Option(
        "--initial <which>",
        "snapshots of a first transfer: the newest (default), all; none refuses a first transfer",
      ).choices(["newest", "all", "none"]),
    )
    .option("--newest-only", "leave out the snapshots between the last one at the target and the newest")
    .option("--snapshots <regex>", "send only snapshots with such a name")
    .option(
      "--snapshot [prefix]",
      "make a snapshot of all datasets first, named by the prefix and the time; put it after both sides",
    )
    .option("--before-snapshot <command>", "a shell command that runs first; no snapshot is made if it fails")
    .option(
      "--after-snapshot <command>",
      "a shell command that runs after the snapshot, also after a failure",
    )
    .option("--hook-timeout <time>", "time limit for each of these commands; default 1m")
    .addOption(
      repeatable("--keep <rule>", "destroy old snapshots of this job that no rule keeps, e.g. last:30"),
    )
    .addOption(repeatable("--keep-source <rule>", "the same for the source alone"))
    .addOption(repeatable("--keep-target <rule>", "the same for the target alone"))
    .option("--rate <size>", "maximum bytes per second, e.g. 10M")
    .option("--concurrency <count>", "streams at the same time; default 2")
    .option("--attempts <count>", "tries of a dataset without any progress; default 5")
    .option("--stall <time>", "time limit for a step that makes no progress; default 5m")
    .option("--every <time>", "repeat at this interval, e.g. 10m, until a signal stops it")
    .option("--key-file <file>", "key of the client of a tls:// side")
    .option("--ssh <program>", "program to run instead of ssh; set ssh options in its configuration file")
    .option("--remote-command <words>", "how to call holdfast on an ssh:// side, e.g. 'sudo holdfast'")
    .option("--run-with <words>", "prefix for ZFS and btrfs commands on this host, e.g. 'sudo -n'")
    .option("--listen <address>", LISTEN_TEXT)
    .option("--mixed", "restore each replica as far as it has arrived, not at one moment")
    .option("--skip-missing-objects", "accept items whose objects the source no longer has")
    .option("--skip-taken-objects", "leave out objects whose names the target volume uses for its own")
    .addOption(
      repeatable("--skip-store <name>", "of this object store, send only the objects that items name"),
    )
    .addHelpText("after", AFTER_HELP)
    .action(async (source: string, target: string, options: ReplicateOptions) => {
      exit(await run(options.job, valuesOf(source, target, options), settingsOf(options)));
    });
  addEndpointOptions(replicate);
  addJobCommands(replicate, exit);
  addResolveCommands(replicate);
  addServeCommand(replicate, exit);
  addJoinCommand(replicate);
}

function addJobCommands(replicate: Command, exit: (code: number) => void): void {
  withOutput(
    replicate
      .command("run")
      .description("run the jobs of a file")
      .argument("[jobs...]", "their names; default all")
      .option(
        "--config <file>",
        "default $XDG_CONFIG_HOME/holdfast/replication.yaml or /etc/holdfast/replication.yaml",
      ),
  )
    .option("--once", "run each job once, even if it has an interval")
    .action(async (names: string[], options: OutputOptions & { config?: string; once?: boolean }) => {
      const { runJobsOfFile } = await import("./replicate-jobs.ts");
      const { config, once = false } = options;
      exit(await runJobsOfFile({ path: config, names, isOnce: once, ...settingsOf(options) }));
    });
  replicate
    .command("check")
    .description("check a job file and report its errors")
    .argument("[file]", "default as for run")
    .option("--config <file>", "the same, as run takes it")
    .option("--json", "print JSON")
    .action(
      async (path: string | undefined, { config, json = false }: OutputOptions & { config?: string }) => {
        if (path !== undefined && config !== undefined && path !== config)
          throw new UsageError(`"${path}" and --config "${config}" are two files: give one`);
        const { checkJobs } = await import("./replicate-jobs.ts");
        await checkJobs(path ?? config, json);
      },
    );
  replicate
    .command("status")
    .description("show when each job last succeeded, and what its target lacks")
    .argument("[jobs...]", "their names; default all that have run here")
    .option("--max-age <time>", "fail if a dataset was last in sync longer ago, e.g. 1h")
    .option("--json", "print JSON")
    .addOption(
      new Option("--prometheus", "print metrics, and exit with 0 even if a job has failed").conflicts("json"),
    )
    .addHelpText("after", AFTER_STATUS_HELP)
    .action(async (names: string[], { maxAge, prometheus = false, json = false }: StatusOptions) => {
      const { printJobMetrics, runReplicationStatus } = await import("./replicate-status.ts");
      const maxAgeMs = maxAge === undefined ? undefined : parseDuration(maxAge);
      if (prometheus) await printJobMetrics({ names, maxAgeMs });
      else exit(await runReplicationStatus({ names, maxAgeMs, isJson: json }));
    });
  replicate
    .command("targets")
    .description("list the targets that a job has had, such as disks that are used in turn")
    .argument("<job>", "its name")
    .addOption(repeatable("--accept <id>", "confirm this new target"))
    .addOption(
      repeatable("--forget <id>", "this target will not come back: the next run removes its bookmarks"),
    )
    .option("--json", "print JSON")
    .action(async (job: string, options: TargetsOptions) =>
      (await import("./replicate-targets.ts")).runTargets(job, options),
    );
}

function addResolveCommands(replicate: Command): void {
  const add = (name: string, description: string): Command =>
    replicate
      .command(name)
      .description(description)
      .option("--listen <address>", LISTEN_TEXT)
      .option("--json", "print JSON");
  add("reset", "make a volume's dataset a replica again: destroys all changes and snapshots after a snapshot")
    .argument("<snapshot>", "VOLUME#DATASET@SNAPSHOT")
    .action(async (text: string, options: ResolveOptions) =>
      (await import("./replicate-resolve.ts")).runReset(text, options),
    );
  add("set-aside", "move a volume's dataset to the name DATASET.old, so that a first transfer has room")
    .argument("<dataset>", "VOLUME#DATASET")
    .action(async (text: string, options: ResolveOptions) =>
      (await import("./replicate-resolve.ts")).runSetAside(text, options),
    );
}

/** What ssh starts on the other host of an `ssh://` side. */
function addServeCommand(replicate: Command, exit: (code: number) => void): void {
  replicate
    .command("serve")
    .description(
      "let other hosts send to this one, or fetch from it, by tls:// sides, until a signal ends it",
    )
    .argument("<file>", "file that lists the clients, with their keys and sides")
    .addOption(logLevelOption("minimum log level"))
    .option("--json", "print JSON")
    .action(async (path: string, { logLevel, json = false }: OutputOptions & { logLevel: string }) => {
      const { runReplicateServe } = await import("./replicate-serve.ts");
      exit(await runReplicateServe(path, logLevel, json));
    });
}

function addJoinCommand(replicate: Command): void {
  const join = replicate
    .command("join")
    .description("serve a side to an ssh client; started by ssh, directly or from authorized_keys")
    .option("--only <side>", "confine the client to this side and the datasets below it")
    .addOption(
      repeatable(
        "--store <name>",
        "an object store that the client may use; with a part of a volume it has no others",
      ),
    )
    .option("--read-only", "the client may only read")
    .addOption(new Option("--meeting <id>").hideHelp())
    .addOption(new Option("--side <name>").hideHelp())
    .addOption(new Option("--settings <json>").hideHelp())
    .action(
      async (
        options: EndpointOptions & {
          only?: string;
          store: string[];
          readOnly?: boolean;
          meeting?: string;
          side?: string;
          settings?: string;
        },
      ) => {
        const { only, store, readOnly = false, meeting, side } = options;
        const { runReplicateJoin } = await import("./replicate-join.ts");
        await runReplicateJoin({
          only,
          stores: store.length === 0 ? undefined : store,
          meeting,
          side,
          settings: options.settings,
          ownSettings: endpointValuesOf(options),
          isReadOnly: readOnly,
        });
      },
    );
  addEndpointOptions(join);
}

function addEndpointOptions(command: Command): void {
  command
    .addOption(
      new Option(
        "--encrypted <how>",
        "how ZFS sends encrypted datasets: as they are on disk (default), or in clear",
      ).choices(["raw", "decrypt"]),
    )
    .addOption(
      repeatable("--property <name=value>", "a property of ZFS for new copies, e.g. compression=zstd"),
    )
    .option("--compressed", "btrfs sends compressed data as it is on disk")
    .option("--confine", "btrfs refuses streams that it can't keep within their folder");
}

function endpointValuesOf({
  encrypted,
  property,
  compressed,
  confine,
}: EndpointOptions): ReplicationJobValues {
  return { encrypted, properties: property.length === 0 ? undefined : property, compressed, confine };
}

function withOutput(command: Command): Command {
  return command
    .option("--dry-run", "show what would be done, and change nothing")
    .option("--quiet", "print only problems")
    .option("--json", "print JSON");
}

function settingsOf({ dryRun = false, json = false, quiet = false }: OutputOptions): RunSettings {
  return { isDryRun: dryRun, isJson: json, isQuiet: quiet };
}

function valuesOf(source: string, target: string, options: ReplicateOptions): ReplicationJobValues {
  const {
    job: _job,
    only: _only,
    except: _except,
    json: _json,
    quiet: _quiet,
    dryRun: _dryRun,
    property,
    ...fields
  } = options;
  const values = { ...fields, source, target, filter: filterOf(options), properties: property };
  // A repeatable option that was not given is an empty list.
  const given = Object.entries(values).filter(([, value]) => [value ?? []].flat().length > 0);
  return Object.fromEntries(
    given.map(([name, value]) => [name.replaceAll(/[A-Z]/g, "-$&").toLowerCase(), value]),
  );
}

function filterOf({ only, except }: ReplicateOptions): Readonly<Record<string, boolean>> | undefined {
  if (only.length + except.length === 0) return undefined;
  const both = only.find((pattern) => except.includes(pattern));
  if (both !== undefined)
    throw new UsageError(`"${both}" is given to --only and to --except: give it to only one`);
  const meant = only.length === 0 ? ["<"] : only;
  return Object.fromEntries([
    ...meant.map((pattern) => [pattern, true] as const),
    ...except.map((pattern) => [pattern, false] as const),
  ]);
}
