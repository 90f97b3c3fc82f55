/*
 * Parses a job: its source, its target and its settings. The options of `holdfast replicate` and the fields of a job file are the same,
 * and both are parsed here.
 */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { encodeJson, HoldfastError, isTypeError, messageOf } from "@holdfast/environment/internal";
import { type InitialPolicy, type KeepRule, parseKeepRules } from "@holdfast/replication";
import { parseCount, parseDuration, parseSize, requirePosix, UsageError } from "@holdfast/text";
import {
  type DatasetRules,
  type FilterRules,
  type MappingRules,
  readFilterRules,
  readMappingRules,
  withoutUrls,
} from "./dataset-rules.ts";
import {
  absoluteSide,
  parseSideAddress,
  parseTargetAddress,
  type SideAddress,
} from "../sides/side-address.ts";
import { readJobSettings, readSwitch, type SideSettings } from "../sides/side-settings.ts";

/** A side of a job, as written and as parsed. */
export interface ReplicationJobSide {
  readonly text: string;
  readonly address: SideAddress;
}

/** How to reach sides on other hosts. Undefined fields take the defaults of `openSide`. */
export interface ReplicationJobReach {
  /** File with the key of a `tls://` side. */
  readonly keyFile: string | undefined;
  /** The program that is called in place of `ssh`. */
  readonly sshProgram: string | undefined;
  /** How `holdfast` is called on the other host of an `ssh://` side. */
  readonly remoteCommand: string | undefined;
  /** Where this process listens as a member of a volume. */
  readonly listen: string | undefined;
}

/** Shell commands that run before and after the snapshots are made. */
export interface ReplicationJobHooks {
  readonly before: string | undefined;
  readonly after: string | undefined;
  readonly timeoutMs: number | undefined;
}

/** A job that is ready to run. */
export interface ReplicationJob {
  /** Must be the same in each run: the names of the holds at the source contain it. */
  readonly name: string;
  readonly source: ReplicationJobSide;
  readonly target: ReplicationJobSide;
  readonly reach: ReplicationJobReach;
  readonly settings: Readonly<Record<"source" | "target", SideSettings>>;
  readonly rules: DatasetRules;
  readonly initial: InitialPolicy;
  /** True: snapshots between the last one at the target and the newest one are left out. */
  readonly isNewestOnly: boolean;
  /** Names of the snapshots that are sent; undefined: all. */
  readonly snapshots: RegExp | undefined;
  /** Name prefix of the snapshots that each run makes first. Undefined: it makes none. */
  readonly snapshotPrefix: string | undefined;
  /** True if the job has no snapshot option. Between volumes, it then copies the present state. */
  readonly isSilentOnSnapshots: boolean;
  readonly hooks: ReplicationJobHooks;
  readonly skipsTakenObjects: boolean;
  readonly skipsMissingObjects: boolean;
  /** True: a restore takes each replica as far as it has arrived. */
  readonly allowsMixed: boolean;
  /** Stores of which only the objects that items name are sent. */
  readonly skippedStores: readonly string[];
  readonly keepAtSource: readonly KeepRule[];
  readonly keepAtTarget: readonly KeepRule[];
  readonly bytesPerSecond: number | undefined;
  readonly concurrency: number | undefined;
  readonly attempts: number | undefined;
  readonly stallMs: number | undefined;
  /** Time from the start of one run to the next; undefined: it runs once. */
  readonly everyMs: number | undefined;
}

/** A field of a job, other than its name. A value is text, a number, a boolean, a list or an object of rules. */
export type ReplicationJobField = (typeof JOB_FIELDS)[number];

/** All fields that a job may have. */
export const JOB_FIELDS = [
  "source",
  "target",
  "every",
  "children",
  "filter",
  "mapping",
  "encrypted",
  "properties",
  "compressed",
  "confine",
  "run-with",
  "initial",
  "newest-only",
  "snapshots",
  "snapshot",
  "before-snapshot",
  "after-snapshot",
  "hook-timeout",
  "keep",
  "keep-source",
  "keep-target",
  "rate",
  "concurrency",
  "attempts",
  "stall",
  "key-file",
  "ssh",
  "remote-command",
  "listen",
  "skip-taken-objects",
  "skip-store",
  "skip-missing-objects",
  "mixed",
] as const;

/** The unparsed values of a job. */
export type ReplicationJobValues = Readonly<Partial<Record<ReplicationJobField, unknown>>>;

/** Makes the error for an invalid field. The error includes the position of the field. */
export type FieldFailure = (field: ReplicationJobField, problem: string, cause?: unknown) => Error;

/** The default prefix of snapshot names. */
export const DEFAULT_SNAPSHOT_PREFIX = "holdfast";

const NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/;

/** Leaves room for the time in a snapshot's name. */
const PREFIX = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,99}$/;

/** The lowest rate limit. A slower stream would count as stalled. */
const RATE_MIN_BYTES = 4096;

/** Characters taken from both sides for a generated name. */
const READABLE_LENGTH = 44;

/** Checks the name of a job. @throws {@link UsageError} */
export function checkJobName(name: string): void {
  if (!NAME.test(name))
    throw new UsageError(
      `"${name}" can't be the name of a job: use up to 64 letters, digits, dots, dashes and underscores, and begin with a letter or digit`,
    );
}

/** Parses a job. A job without a name gets one that depends only on its sides. */
export function readJob(
  name: string | undefined,
  values: ReplicationJobValues,
  fail: FieldFailure,
): ReplicationJob {
  const read = reader(values, fail);
  const source = read.needed("source", readSide);
  const target = read.needed("target", (value) => readSide(value, source));
  if (encodeJson(source.address) === encodeJson(target.address))
    throw fail("target", "it is the source: choose another place");
  const hasChildren = read.optional("children", readSwitch) ?? true;
  const filter = read.optional("filter", (value) => readFilterRules(readRules<FilterRules>(value, source)));
  if (!hasChildren && filter !== undefined)
    throw fail("filter", "the datasets below the source are excluded, so there is nothing to choose from");
  const snapshots = read.optional("snapshots", readRegex);
  const snapshotPrefix = read.optional("snapshot", readPrefix);
  const hook = (["before-snapshot", "after-snapshot"] as const).find((field) => values[field] !== undefined);
  // `snapshot: false` turns off the hooks of the defaults for this job.
  if (hook !== undefined && values.snapshot === undefined)
    throw fail(hook, 'the job makes no snapshots, so it would never run: add "snapshot"');
  const keep = read.optional("keep", readKeepRules);
  const keepAtSource = read.optional("keep-source", readKeepRules) ?? keep ?? [];
  const keepAtTarget = read.optional("keep-target", readKeepRules) ?? keep ?? [];
  if (
    keepAtSource.length + keepAtTarget.length > 0 &&
    snapshots === undefined &&
    snapshotPrefix === undefined
  ) {
    const field = (["keep", "keep-source", "keep-target"] as const).find(
      (given) => values[given] !== undefined,
    );
    throw fail(
      field ?? "keep",
      'only a job\'s own snapshots are ever destroyed, and nothing says which these are: add "snapshot" to make them, or "snapshots" with their names',
    );
  }
  return {
    name: name ?? nameFor(source, target),
    source,
    target,
    reach: {
      keyFile: read.optional("key-file", readText),
      sshProgram: read.optional("ssh", readText),
      remoteCommand: read.optional("remote-command", readText),
      listen: read.optional("listen", readText),
    },
    settings: readJobSettings({ source: source.address, target: target.address }, values, fail),
    rules: {
      hasChildren,
      filter,
      mapping: read.optional("mapping", (value) => readMappingRules(readRules<MappingRules>(value, source))),
    },
    initial: read.optional("initial", readInitial) ?? "newest",
    isNewestOnly: read.optional("newest-only", readSwitch) ?? false,
    snapshots,
    snapshotPrefix,
    isSilentOnSnapshots: values.snapshot === undefined && snapshots === undefined,
    hooks: {
      before: read.optional("before-snapshot", readHook),
      after: read.optional("after-snapshot", readHook),
      timeoutMs: read.optional("hook-timeout", (value) => parseDuration(readText(value))),
    },
    skipsTakenObjects: read.optional("skip-taken-objects", readSwitch) ?? false,
    skipsMissingObjects: read.optional("skip-missing-objects", readSwitch) ?? false,
    allowsMixed: read.optional("mixed", readSwitch) ?? false,
    skippedStores: read.optional("skip-store", (value) => [value].flat().map(readText)) ?? [],
    keepAtSource,
    keepAtTarget,
    bytesPerSecond: read.optional("rate", readRate),
    concurrency: read.optional("concurrency", (value) => readCount(value, 64)),
    attempts: read.optional("attempts", (value) => readCount(value, 1_000_000)),
    stallMs: read.optional("stall", (value) => parseDuration(readText(value))),
    everyMs: read.optional("every", (value) => parseDuration(readText(value))),
  };
}

/** Name of a snapshot that is made now: in UTC, so that names sort by time wherever they are made. */
export function snapshotName(prefix: string, nowMs: number): string {
  const [date = "", time = ""] = new Date(nowMs).toISOString().replaceAll(/[-:Z]/g, "").split("T");
  return `${prefix}_${date}_${time.replace(".", "_")}`;
}

/** True for a snapshot that this job made, or that matches its `snapshots` pattern. No other snapshot is ever destroyed. */
export function isOwnSnapshot(
  { snapshotPrefix, snapshots }: Pick<ReplicationJob, "snapshotPrefix" | "snapshots">,
  name: string,
): boolean {
  if (snapshotPrefix === undefined) return snapshots?.test(name) ?? false;
  return (
    name.startsWith(`${snapshotPrefix}_`) && /^\d{8}_\d{6}_\d{3}$/.test(name.slice(snapshotPrefix.length + 1))
  );
}

interface Reader {
  needed<T>(field: ReplicationJobField, read: (value: unknown) => T): T;
  optional<T>(field: ReplicationJobField, read: (value: unknown) => T): T | undefined;
}

function reader(values: ReplicationJobValues, fail: FieldFailure): Reader {
  const optional: Reader["optional"] = (field, read) => {
    const value = values[field];
    if (value === undefined) return undefined;
    try {
      return read(value);
    } catch (error) {
      if (!(error instanceof HoldfastError || isTypeError(error))) throw error;
      throw fail(field, error.message, error);
    }
  };
  return {
    optional,
    needed: (field, read) => {
      const value = optional(field, read);
      if (value === undefined) throw fail(field, "it is missing");
      return value;
    },
  };
}

function nameFor(source: ReplicationJobSide, target: ReplicationJobSide): string {
  const sides = encodeJson([absoluteSide(source.address), absoluteSide(target.address)]);
  const readable = `${shortText(source)}-${shortText(target)}`
    .replaceAll(/[^A-Za-z0-9]+/g, "-")
    .slice(0, READABLE_LENGTH)
    .replaceAll(/^-|-$/g, "");
  return `${readable || "job"}-${createHash("sha256").update(sides).digest("hex").slice(0, 12)}`;
}

/** The same for each spelling of a volume's path. */
function shortText({ text, address }: ReplicationJobSide): string {
  return address.type === "volume" ? `${basename(absoluteSide(address).url)}-${address.root}` : text;
}

function readHook(value: unknown): string {
  requirePosix("a hook", "it needs /bin/sh and a process group");
  return readText(value);
}

function readText(value: unknown): string {
  // YAML parses a text such as 10 as a number.
  const text = typeof value === "number" ? String(value) : value;
  if (typeof text !== "string" || text === "") throw new UsageError("it must be text");
  return text;
}

function readSide(value: unknown, source?: ReplicationJobSide): ReplicationJobSide {
  const text = readText(value);
  return {
    text,
    address: source === undefined ? parseSideAddress(text) : parseTargetAddress(text, source.address),
  };
}

function readRules<T extends FilterRules | MappingRules>(value: unknown, { address }: ReplicationJobSide): T {
  if (typeof value !== "object" || value === null || Array.isArray(value) || Object.keys(value).length === 0)
    throw new UsageError('it must have rules, as in { "tank/home<": true }');
  const { type } = address.type === "ssh" ? address.side : address;
  return type === "volume" || type === "tls" ? withoutUrls(value as T) : (value as T);
}

function readInitial(value: unknown): InitialPolicy {
  if (value !== "newest" && value !== "all" && value !== "none")
    throw new UsageError('it must be "newest", "all" or "none"');
  return value;
}

function readRegex(value: unknown): RegExp {
  const text = readText(value);
  try {
    return new RegExp(text, "u");
  } catch (cause) {
    throw new UsageError(`"${text}" is not a JavaScript regular expression: ${messageOf(cause)}`, {
      cause,
    });
  }
}

function readPrefix(value: unknown): string | undefined {
  if (value === false) return undefined;
  if (value === true) return DEFAULT_SNAPSHOT_PREFIX;
  const text = readText(value);
  if (!PREFIX.test(text))
    throw new UsageError(
      `no snapshot's name can begin with "${text}": use letters, digits, dots, dashes and underscores`,
    );
  return text;
}

function readKeepRules(value: unknown): readonly KeepRule[] {
  return parseKeepRules((Array.isArray(value) ? value : [value]) as readonly string[]);
}

function readRate(value: unknown): number {
  const bytes = Number(parseSize(readText(value).replace(/\/s$/, "")));
  if (bytes < RATE_MIN_BYTES) throw new UsageError("it must be at least 4K, in bytes per second");
  return bytes;
}

function readCount(value: unknown, most: number): number {
  return parseCount("it", readText(value), { least: 1, most });
}
