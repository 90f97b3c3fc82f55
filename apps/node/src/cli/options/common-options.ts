/* The arguments and options that the commands on an open volume share. */
import { KEY_ENCODINGS, parseCount } from "@holdfast/text";
import { DEFAULT_LISTEN_ADDRESS } from "@holdfast/volume-node";
import { type Command, Option } from "commander";
import type { ReachOptions } from "../reach/reach.ts";

/** The options of {@link common}, as they were typed. */
export interface CommonOptions {
  /** Not a flag. True if <url> is the folder of a database, or the volume that was made for one. */
  readonly isFolder?: boolean;
  readonly json?: boolean;
  readonly wait: string;
  readonly listen: string;
  readonly copy?: boolean;
}

/** Describes the volume in the help. */
export const URL_TEXT = "folder of a database, path of a file or block device, or nbd://HOST/EXPORT";

/** Describes `--copy` in the help. */
export const COPY_TEXT = "this disk or export is a copy of a volume that is in use";

/** The default of `--wait`, for commands that treat a missing option differently. */
export const SERVER_WAIT_MS = 15_000;

/** Descriptions of the arguments after the volume. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  "<key>": "1 to 1024 bytes",
  "<value>": "at most 1 MiB, or 16 MiB in a folder",
  "<file>": "path",
  "<name>": 'letters, digits, dots, dashes and underscores; "a/b" is below "a"',
  "<snapshot>": "DATASET@SNAPSHOT",
  "<tag>": "names the hold; each job uses its own",
  "<new-name>": "a name that no dataset has",
};

/** Adds the arguments and options of every command on an open volume. */
export function common(command: Command, ...args: readonly string[]): Command {
  command.argument("<url>", URL_TEXT);
  for (const argument of args) command.argument(argument, ARGUMENTS[argument]);
  return command
    .option("--wait <seconds>", "time limit for each wait for a server", "15")
    .option("--listen <address>", "where to listen if this command has to serve", DEFAULT_LISTEN_ADDRESS)
    .option("--copy", COPY_TEXT)
    .option("--json", "print JSON");
}

/** `--fence`. */
export function fenceOption(): Option {
  const text = "how dead members are cut off, such as ceph:POOL/IMAGE, or none; default HOLDFAST_FENCE";
  return new Option("--fence <fence>", text).conflicts(["fenceAgent", "fenceScope"]);
}

/** `--fence-scope`, which goes with `--fence-agent`. */
export function fenceScopeOption(): Option {
  const text =
    "what the agent fences; default the host, so the agent is not run while a member is alive there";
  return new Option("--fence-scope <scope>", text).choices(["host", "process"]);
}

/** `--log-level`. */
export function logLevelOption(text: string = "minimum level of log lines"): Option {
  return new Option("--log-level <level>", text)
    .choices(["debug", "info", "warn", "error", "silent"])
    .default("info");
}

/** An option that may be repeated. It takes one value each time, so other arguments may follow it. */
export function repeatable(flags: string, description: string): Option {
  return new Option(flags, `${description}; may be repeated`).argParser(gather).default([], "none");
}

/** Collects the values of an option that is repeated. */
export function gather(word: string, earlier: readonly string[]): readonly string[] {
  return [...earlier, word];
}

/** The value of `--wait`, in milliseconds. */
export function parseWait(text: string): number {
  return 1000 * parseCount("--wait", text, { least: 1, most: 86_400 });
}

/** Adds `--key-encoding`. */
export function withKeyEncoding(command: Command): Command {
  return command.addOption(
    new Option("--key-encoding <encoding>", "how keys are written; utf8 takes them as they were typed")
      .choices(KEY_ENCODINGS)
      .default("utf8"),
  );
}

/** Converts the options to the settings for reaching the volume. */
export function reachOf({
  wait,
  listen,
  copy = false,
  json = false,
  isFolder = false,
}: CommonOptions): ReachOptions {
  return { waitMs: parseWait(wait), listen, isCopy: copy, isJson: json, isFolder };
}
