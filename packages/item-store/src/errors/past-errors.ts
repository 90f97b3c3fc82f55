/*
 * The errors of snapshots, bookmarks and holds.
 */
import { type ErrorCategory, HoldfastError } from "@holdfast/environment";

/** Codes of {@link SnapshotError}. */
export type SnapshotErrorCode =
  | "ERR_HOLDFAST_SNAPSHOT_UNKNOWN"
  | "ERR_HOLDFAST_SNAPSHOT_EXISTS"
  | "ERR_HOLDFAST_SNAPSHOT_HELD"
  | "ERR_HOLDFAST_SNAPSHOT_DESTROYED"
  | "ERR_HOLDFAST_SNAPSHOT_LIMIT"
  | "ERR_HOLDFAST_SNAPSHOT_ORDER"
  | "ERR_HOLDFAST_BOOKMARK_UNKNOWN"
  | "ERR_HOLDFAST_BOOKMARK_EXISTS";

/** `name` begins with "#" for a bookmark, unless the code says that it is one. */
type SnapshotFacts = { readonly dataset: string; readonly name: string };

const WORDS: Readonly<Record<SnapshotErrorCode, readonly [ErrorCategory, (name: string) => string]>> = {
  ERR_HOLDFAST_SNAPSHOT_UNKNOWN: ["usage", (name) => `there is no snapshot "${name}"`],
  ERR_HOLDFAST_SNAPSHOT_EXISTS: ["conflict", (name) => `the snapshot "${name}" already exists`],
  ERR_HOLDFAST_SNAPSHOT_HELD: [
    "conflict",
    (name) => `"${name}" cannot be destroyed until its holds are released`,
  ],
  ERR_HOLDFAST_SNAPSHOT_DESTROYED: ["conflict", (name) => `"${name}" was destroyed while it was in use`],
  ERR_HOLDFAST_SNAPSHOT_LIMIT: ["usage", (name) => `"${name}" would exceed a limit`],
  ERR_HOLDFAST_SNAPSHOT_ORDER: ["usage", (name) => `changes cannot be listed from "${name}"`],
  ERR_HOLDFAST_BOOKMARK_UNKNOWN: ["usage", (name) => `there is no bookmark "${name}"`],
  ERR_HOLDFAST_BOOKMARK_EXISTS: ["conflict", (name) => `the bookmark "${name}" already exists`],
};

/** A call about a snapshot, a bookmark or a hold was refused. */
export class SnapshotError extends HoldfastError<SnapshotErrorCode, SnapshotFacts> {
  static override readonly name: string = "SnapshotError";

  constructor(code: SnapshotErrorCode, { dataset, name }: SnapshotFacts, detail = "") {
    const [category, say] = WORDS[code];
    const mark = code.includes("_BOOKMARK_") ? "#" : "@";
    const message = say(name.startsWith("#") ? dataset + name : dataset + mark + name);
    super(code, category, detail === "" ? message : `${message}: ${detail}`, { dataset, name });
  }
}
