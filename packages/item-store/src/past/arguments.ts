/*
 * Checks the names and options of calls about snapshots.
 */
import {
  checkFunction,
  checkBoolean,
  checkLive,
  checkSignal,
  checkText,
  integerIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  ownBytes,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import type { WantedChanges } from "../handles/items-port.ts";
import { SNAPSHOT_DATASETS_MAX } from "../keys/snapshot-limits.ts";
import { SnapshotError } from "../errors/past-errors.ts";
import type { PastDataset, WantedBase } from "../ports/past-ports.ts";
import type {
  ChangesOptions,
  DestroySnapshotOptions,
  IdentityOptions,
  SnapshotOptions,
} from "../types/past.ts";
import type { CloneOptions, RollbackOptions } from "../types/restoring.ts";

/** Characters in the name of a snapshot or a bookmark, and in the tag of a hold: each is part of a key in the server's tree. */
export const SNAPSHOT_NAME_LENGTH_MAX = 160;

/** "@", "#" and "/" are left out: commands join names with them. */
const NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._: -]*[A-Za-z0-9._:-])?$/;

const checkKeyBytes = (name: string, value: unknown): void => void ownBytes(name, value);

export const IDENTITY_OPTIONS: OptionChecks<IdentityOptions> = { signal: checkSignal, guid: checkGuid };
export const SNAPSHOT_OPTIONS: OptionChecks<SnapshotOptions> = {
  signal: checkSignal,
  recursive: checkBoolean,
  ephemeral: checkBoolean,
};
export const DESTROY_OPTIONS: OptionChecks<DestroySnapshotOptions> = {
  ...IDENTITY_OPTIONS,
  recursive: checkBoolean,
};
export const CLONE_OPTIONS: OptionChecks<CloneOptions> = { ...IDENTITY_OPTIONS, onProgress: checkFunction };
export const ROLLBACK_OPTIONS: OptionChecks<RollbackOptions> = { ...CLONE_OPTIONS, demote: checkBoolean };
const CHANGES_OPTIONS: OptionChecks<ChangesOptions> = {
  signal: checkSignal,
  from: checkText,
  to: checkText,
  after: checkKeyBytes,
  prefix: checkKeyBytes,
  limit: integerIn(0, Infinity),
  fromGuid: checkGuid,
  toGuid: checkGuid,
  onDamage: checkFunction,
};

/** A checked copy of a call's options. @throws {@link CancelledError} if its signal has aborted. */
export function ownOptions<T extends SignalOptions>(
  given: T | undefined,
  checks: OptionChecks<T>,
  what: string,
): T {
  const options = optionsOf(given, checks);
  checkLive(options.signal, what);
  return options;
}

/** @throws RangeError unless a snapshot, a bookmark or a hold can have this name. */
export function checkSnapshotName(argument: string, name: string): void {
  checkText(argument, name);
  if (name.length > SNAPSHOT_NAME_LENGTH_MAX || !NAME.test(name))
    throw outOfRange(
      argument,
      `1 to ${SNAPSHOT_NAME_LENGTH_MAX} letters, digits, dots, colons, dashes, underscores and inner spaces, with a letter or digit first`,
      name,
    );
}

/** @throws TypeError or RangeError unless one call can take snapshots of these datasets. */
export function checkSnapshotDatasets(datasets: readonly string[]): void {
  if (!Array.isArray(datasets)) throw wrongType("datasets", "an array of names", datasets);
  if (datasets.length === 0) throw new RangeError("datasets must name at least one dataset");
  if (datasets.length > SNAPSHOT_DATASETS_MAX)
    throw new RangeError(`datasets must have at most ${SNAPSHOT_DATASETS_MAX} names, not ${datasets.length}`);
  for (const [index, dataset] of datasets.entries()) checkText(`datasets[${index}]`, dataset);
}

/** An argument that names a snapshot or a bookmark. */
interface Naming {
  readonly argument: string;
  readonly text: string;
  readonly guid: string | undefined;
}

/** The snapshot "name", or the bookmark "#name". */
export function wantedBase(dataset: PastDataset, { argument, text, guid }: Naming): WantedBase {
  checkText(argument, text);
  const isBookmark = text.startsWith("#");
  const name = isBookmark ? text.slice(1) : text;
  checkSnapshotName(argument, name);
  return { dataset, kind: isBookmark ? "bookmark" : "snapshot", name, guid };
}

/** Like {@link wantedBase}, but refuses a bookmark. */
export function wantedSnapshot(dataset: PastDataset, naming: Naming): WantedBase {
  const base = wantedBase(dataset, naming);
  if (base.kind === "bookmark")
    throw new RangeError(
      `${naming.argument} must name a snapshot: "${naming.text}" is a bookmark, which keeps no values`,
    );
  return base;
}

/** Checks and copies the options of a list of changes. */
export function wantedChanges(dataset: PastDataset, given: ChangesOptions): WantedChanges {
  objectWith()("options", given);
  const options = ownOptions(given, CHANGES_OPTIONS, "listing the changes");
  const { from, to, fromGuid, toGuid, after, prefix, limit = Infinity, onDamage, signal } = options;
  if (from === undefined && fromGuid !== undefined)
    throw new TypeError("options.fromGuid needs options.from");
  return {
    to: wantedSnapshot(dataset, { argument: "to", text: to, guid: toGuid }),
    from:
      from === undefined ? undefined : wantedBase(dataset, { argument: "from", text: from, guid: fromGuid }),
    after: after === undefined ? undefined : ownBytes("after", after),
    prefix: prefix === undefined ? undefined : ownBytes("prefix", prefix),
    limit,
    onDamage,
    signal,
  };
}

/** The error for a snapshot or a bookmark that does not exist. */
export function unknownBase({ dataset, kind, name, guid }: WantedBase): SnapshotError {
  return new SnapshotError(
    kind === "snapshot" ? "ERR_HOLDFAST_SNAPSHOT_UNKNOWN" : "ERR_HOLDFAST_BOOKMARK_UNKNOWN",
    { dataset: dataset.name, name },
    guid === undefined ? "" : `no snapshot or bookmark of that name has the GUID ${guid}`,
  );
}

/** @throws RangeError unless the value is a GUID. */
export function checkGuid(name: string, value: unknown): void {
  checkText(name, value);
  if (!/^[0-9a-f]{32}$/.test(value)) throw outOfRange(name, "32 hexadecimal digits in lower case", value);
}
