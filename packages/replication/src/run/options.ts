/*
 * The options of a run, and their defaults.
 */
import {
  type Clock,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetVersion,
  optionsOf,
} from "@holdfast/environment";
import {
  checkBoolean,
  checkFunction,
  checkSignal,
  checkText,
  integerIn,
  makeAborter,
  numberIn,
  objectWith,
  oneOf,
  outOfRange,
  textUpTo,
  wrongType,
} from "@holdfast/environment/stable";

/** The snapshots of a first transfer: the newest, or all. "none" refuses a first transfer. */
export type InitialPolicy = "newest" | "all" | "none";
/** Whether snapshots between the last one at the target and the newest one are sent, too. */
export type IntermediatePolicy = "all" | "none";

/** Options of {@link replicate}. */
export interface ReplicationOptions {
  readonly source: DatasetSender;
  readonly target: DatasetReceiver;
  /** The name of this replication, which must be the same in each run. A job releases only its own holds. */
  readonly job: string;
  readonly clock: Clock;
  /** Selects the datasets of the source to replicate. Default: all. */
  readonly isIncluded?: (path: string) => boolean;
  /** Returns a dataset's path below the target's root, or undefined to skip the dataset. Default: the same path. */
  readonly targetOf?: (path: string) => string | undefined;
  /** Selects the snapshots to send. Other snapshots can still serve as bases. Default: all. */
  readonly isChosen?: (version: DatasetVersion) => boolean;
  /** The snapshots of a first transfer. Default `newest`. */
  readonly initial?: InitialPolicy;
  /** Whether the snapshots between the target's last one and the newest one are sent too. Default `all`. */
  readonly intermediate?: IntermediatePolicy;
  /** The maximum number of concurrent streams. Default 2. */
  readonly concurrency?: number;
  /** The maximum number of consecutive attempts for a dataset that fail without progress. Default 5. */
  readonly attempts?: number;
  /** The longest time without progress, in milliseconds. Default 5 minutes. */
  readonly stallMs?: number;
  /** The bandwidth limit for all streams together. By default there is no limit. */
  readonly bytesPerSecond?: number;
  /** Between volumes: an object whose name is taken at the target is left out, and its dataset does not fail. */
  readonly skipsTakenObjects?: boolean;
  /** Between volumes: of these stores, only the objects that items name are sent. */
  readonly skippedStores?: readonly string[];
  /** Between volumes: items may name objects that the source no longer has. */
  readonly skipsMissingObjects?: boolean;
  /** From the replicas of a volume: sends each up to its newest snapshot, although these are not of one moment. */
  readonly allowsMixed?: boolean;
  /** For advice: the arguments of `holdfast replicate` that repeat this run, the two sides first. */
  readonly commandWords?: readonly string[];
  /** The advice for a dataset without a chosen snapshot. Default: "make one". */
  readonly snapshotRemedy?: string;
  /** Plans only, and changes nothing on either side. */
  readonly dryRun?: boolean;
  /** Stops the run. Both sides stay ready for the next run. */
  readonly signal?: AbortSignal;
}

/** The options with all defaults filled in. */
export type SettledOptions = Required<ReplicationOptions> & {
  /**
   * The caller's own filter for snapshots (`isChosen`). Undefined if none was given, whereas `isChosen` then has its
   * default.
   */
  readonly selection: ReplicationOptions["isChosen"];
};

/** Longest name of a job: bookmarks and holds have it in their names, which ZFS limits. */
const JOB_LENGTH_MAX = 64;

/** The highest value of the option `concurrency`. */
const CONCURRENCY_MAX = 64;

const checks = {
  source: objectWith("datasets", "dataset", "traits", "protect", "send", "settle", "nameOf"),
  target: objectWith(
    "datasets",
    "dataset",
    "traits",
    "receive",
    "discardPartial",
    "createPlaceholder",
    "nameOf",
  ),
  job: jobName,
  clock: objectWith("now", "at"),
  isIncluded: checkFunction,
  targetOf: checkFunction,
  isChosen: checkFunction,
  initial: oneOf("newest", "all", "none"),
  intermediate: oneOf("all", "none"),
  concurrency: integerIn(1, CONCURRENCY_MAX),
  attempts: integerIn(1, Infinity),
  stallMs: numberIn(1, Infinity),
  bytesPerSecond: numberIn(1, Infinity),
  skipsTakenObjects: checkBoolean,
  skippedStores: textList,
  skipsMissingObjects: checkBoolean,
  allowsMixed: checkBoolean,
  commandWords: textList,
  snapshotRemedy: checkText,
  dryRun: checkBoolean,
  signal: checkSignal,
};

/** Checks the options and fills in what was left out. */
export function settleOptions(given: ReplicationOptions): SettledOptions {
  objectWith()("options", given);
  const options = optionsOf<ReplicationOptions>(given, checks);
  for (const needed of ["source", "target", "job", "clock"] as const) checks[needed](needed, options[needed]);
  return {
    isIncluded: () => true,
    targetOf: (path) => path,
    isChosen: () => true,
    initial: "newest",
    intermediate: "all",
    concurrency: 2,
    attempts: 5,
    stallMs: 300_000,
    bytesPerSecond: Infinity,
    skipsTakenObjects: false,
    skippedStores: [],
    skipsMissingObjects: false,
    allowsMixed: false,
    snapshotRemedy: "make one",
    dryRun: false,
    signal: makeAborter().signal,
    // The checked options have no undefined field.
    ...options,
    commandWords: options.commandWords ?? [options.source.nameOf(""), options.target.nameOf("")],
    selection: options.isChosen,
  };
}

function textList(name: string, value: unknown): void {
  if (!Array.isArray(value)) throw wrongType(name, "an array", value);
  for (const text of value) checkText(name, text);
}

/** Validates the name of a job. It is restricted because it becomes part of the names of bookmarks and holds. */
function jobName(name: string, value: unknown): void {
  textUpTo(JOB_LENGTH_MAX)(name, value);
  if (!/^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(value as string))
    throw outOfRange(name, "letters, digits, dots, dashes and underscores", value);
}
