/*
 * What replication records in each replica of a volume, so that the replica alone shows whether its last run has ended. The mark is a user
 * property, which every release stores, lists and puts into backup files. A moment is named by the `createdMs` of its snapshots.
 */

/** The name of the property. Its value is JSON. */
export const COPY_MARK = "holdfast:copy";

/** The mark of one replica. */
export interface CopyMark {
  /** A run has begun, and has not brought all its datasets, settings and objects. */
  readonly isUnfinished?: boolean | undefined;
  /** That run has nothing to bring but the snapshots of the marked datasets. */
  readonly hasOnlyItems?: boolean | undefined;
  /** The moment that the last run was to bring. */
  readonly dueMs?: number | undefined;
  /** While unfinished: the moment of the last run that has finished, if there was one. */
  readonly wholeMs?: number | undefined;
  /** The first moment at which the source had the dataset, if that is known. */
  readonly sinceMs?: number | undefined;
  /** The first known moment at which the source no longer had it. */
  readonly goneMs?: number | undefined;
  /** It was a replica among the original datasets of its source, so it does not follow their moments. */
  readonly isApart?: boolean | undefined;
  /** The operator has accepted datasets of different moments. */
  readonly isMixed?: boolean | undefined;
  /** Its items name objects that the volume lacks. */
  readonly lacksObjects?: boolean | undefined;
  /** The last part of its name when it was marked. */
  readonly part?: string | undefined;
  /** While a restore is unfinished: its source, then its options. */
  readonly restore?: readonly string[] | undefined;
}

/** The mark among the user properties of a dataset. An unreadable mark counts as that of an unfinished run. */
export function copyMarkOf(user: Readonly<Record<string, string>> | undefined): CopyMark | undefined {
  const text = user?.[COPY_MARK];
  if (text === undefined) return undefined;
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = Object(JSON.parse(text));
  } catch {
    return { isUnfinished: true };
  }
  return Object.fromEntries(Object.entries(fields).filter(([name, value]) => hasItsType(name, value)));
}

function hasItsType(name: string, value: unknown): boolean {
  if (name === "restore") return Array.isArray(value) && value.every((word) => typeof word === "string");
  if (name === "part") return typeof value === "string";
  return name.endsWith("Ms") ? Number.isFinite(value) : value === true;
}
