/*
 * The keys in a bucket (docs/internals/formats/continuous-backup.md). A listing alone tells which moments exist and which pieces lead to them.
 *
 * Each history and each moment has a random part in its name, so two writers never give one key different content.
 */
import { createHash, randomBytes } from "node:crypto";
import { nodeClock } from "@holdfast/platform-node";
import type { BucketEntry } from "../buckets/bucket.ts";
import { MOMENTS_PER_CLAIM } from "./claim-names.ts";

/** A state of the whole volume. Moments are ordered by their numbers, because clocks may go back. */
export interface Moment {
  readonly number: number;
  readonly timeMs: number;
  readonly name: string;
  /**
   * The id of the database that has sent the moment. Undefined if the moment was sent without a claim to the backup's
   * address.
   */
  readonly owner?: string | undefined;
}

/** A file with the changes from one moment to a later one: a *step*. A *base* is a full copy, and has no `from`. */
export interface Piece extends BucketEntry {
  readonly level: Level;
  readonly from: Moment | undefined;
  readonly to: Moment;
}

/** A sender writes steps of level 0. Each further level merges steps of the level before it. */
export const STEP_LEVELS = ["0", "1", "2", "3"] as const;

/**
 * The level of a backup file, which is also its folder's name: "base" for a full copy, or the merge level of an
 * incremental file.
 */
export type Level = "base" | (typeof STEP_LEVELS)[number];

/** How a history (a sequence of restorable moments in the bucket) derives from an earlier one, its parent. */
export interface Link {
  /**
   * - "follows": the volume was restored from a chosen moment of the parent.
   * - "replaces": a person has made this database the owner.
   * - "copies": a side history of a copy, whose original is still in use.
   * - "leaves": a side history of a database that another one has superseded.
   */
  readonly kind: "follows" | "replaces" | "copies" | "leaves";
  readonly parent: string;
  /** When the link was made, the parent had no moment with a higher number than this. */
  readonly after: number;
}

/** The moments of a database, and of those that have succeeded it. */
export interface History {
  readonly name: string;
  /** Rises with each new history of a bucket. */
  readonly number: number;
  /**
   * When the history began. For a restored volume, that is the start of its restore. For a superseded database, it is
   * the time since which the database has run without owning the address.
   */
  readonly createdMs: number;
  readonly id: string;
  readonly link: Link | undefined;
}

/** The folder of all histories. */
export const HISTORIES = "histories/";

const MOMENT = /^(?:(\d{12})-(\d{1,15})-|c(\d{16})-(\d{1,15})-([\da-f]{8})-)[\da-f]{8}$/;
const HISTORY =
  /^(\d{6,9})-(\d{1,15})-([\da-f]{12})(?:\.(follows|copies|replaces|leaves)\.([\da-f]{12})\.(\d{1,16}))?$/;

/** A moment with a new name. It has an owner exactly if its number belongs to a claim. */
export function newMoment({ number, timeMs, owner }: Omit<Moment, "name">): Moment {
  const tag = randomBytes(4).toString("hex");
  const name = `${padded(number)}-${timeMs}-${owner === undefined ? "" : `${owner}-`}${tag}`;
  return { number, timeMs, owner, name };
}

/**
 * True for a moment that release 0.5 or 0.6 has sent for a restored database without data of a program. Such a moment does not displace the
 * former owner of the backup, and a restore skips it if another database has sent data since. Zeros replace the random part of its name.
 */
export function isProvisional(moment: Moment | undefined): boolean {
  return moment?.name.endsWith("-00000000") === true;
}

/** Parses the name of a moment; undefined for any other text. */
export function parseMoment(name: string = ""): Moment | undefined {
  const [, plainNumber, plainMs, number = plainNumber, timeMs = plainMs, owner] = MOMENT.exec(name) ?? [];
  return number === undefined ? undefined : { number: Number(number), timeMs: Number(timeMs), owner, name };
}

/** A time with its milliseconds, as `--at` needs it to name one moment. */
export function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** True if the link makes its history a side history, which is restored only when the user names it. */
export function isSide(link: Link | undefined): boolean {
  return link?.kind === "copies" || link?.kind === "leaves";
}

/**
 * The key of a *mark*, which is written before a history's first moment under a claim. Its folder appears in the listing
 * of the histories. A release that knows no claims refuses that unknown folder; without it, that release would restore
 * an old moment as the newest.
 */
export function markKey({ id }: History): string {
  return `${HISTORIES}format-7-${id}/claimed`;
}

/** The id of the history that a folder marks; undefined for any other name. */
export function parseMark(name: string): string | undefined {
  return /^format-7-([\da-f]{12})$/.exec(name)?.[1];
}

/** Names a new history, with a number above those of the existing histories in `others`. */
export function newHistory(
  others: readonly History[],
  link: Link | undefined,
  sinceMs: number = nodeClock.wallMs(),
): History {
  const number = (others.at(-1)?.number ?? 0) + 1;
  const [createdMs, id] = [Math.floor(sinceMs), randomBytes(6).toString("hex")];
  const suffix = link === undefined ? "" : `.${link.kind}.${link.parent}.${link.after}`;
  const name = `${String(number).padStart(6, "0")}-${createdMs}-${id}${suffix}`;
  return { name, number, createdMs, id, link };
}

/** Parses the name of a history; undefined for any other text. */
export function parseHistory(name: string = ""): History | undefined {
  const [, number, createdMs, id, kind, parent, after] = HISTORY.exec(name) ?? [];
  if (id === undefined) return undefined;
  // The cast is safe: the regular expression matches only the kinds of `Link`.
  const link =
    parent === undefined ? undefined : { kind: kind as Link["kind"], parent, after: Number(after) };
  return { name, number: Number(number), createdMs: Number(createdMs), id, link };
}

/** The folder with the pieces of one level. */
export function levelFolder(history: History, level: Level): string {
  return `${HISTORIES}${history.name}/${level}/`;
}

/** The key of a piece. */
export function pieceKey(history: History, { level, from, to }: Omit<Piece, keyof BucketEntry>): string {
  return `${levelFolder(history, level)}${groupOf(to.number)}/${to.name}${from === undefined ? "" : `_${from.name}`}`;
}

/** A start key for a listing: of this level's pieces, exactly those that lead to moments above `number` have greater keys. */
export function keyAfter(history: History, level: Level, number: number): string {
  return `${levelFolder(history, level)}${groupOf(number + 1)}/${padded(number + 1)}`;
}

/** Undefined for a file that is not a piece of this level. */
export function parsePiece({ key, sizeBytes }: BucketEntry, level: Level): Piece | undefined {
  const moments = key
    .slice(key.lastIndexOf("/") + 1)
    .split("_")
    .map(parseMoment);
  const [to, from] = moments;
  if (to === undefined || moments.includes(undefined) || moments.length !== (level === "base" ? 1 : 2))
    return undefined;
  return (from?.number ?? 0) < to.number ? { key, sizeBytes, level, from, to } : undefined;
}

/** The folder with the data of large objects. It is outside the history's folder, so that a history is listed only once it has a base. */
export function blobFolder({ id }: History): string {
  return `objects/${id}/`;
}

/** The key of a blob that is sent for a moment. */
export function blobKey(history: History, moment: Moment, object: number): string {
  return `${blobFolder(history)}${groupOf(moment.number)}/${moment.name}_${object}`;
}

/** True for a key of {@link blobKey}. */
export function isBlobKey(key: string): boolean {
  return /^objects\/[\da-f]{12}\/c?\d+\/[\da-f-]+_\d+$/.test(key);
}

/** Parses the key of a backup file, and returns the moment for which that file was sent. */
export function momentOfKey(key: string): Moment | undefined {
  return parseMoment(key.slice(key.lastIndexOf("/") + 1).split("_")[0]);
}

/** The start of a text's SHA-256, in hexadecimal digits. */
export function shortHash(text: string, length: number): string {
  return createHash("sha256").update(text).digest("hex").slice(0, length);
}

/** A moment's number as text that sorts. The prefix "c" sorts the 16-digit numbers after the 12-digit ones. */
function padded(number: number): string {
  return number < MOMENTS_PER_CLAIM
    ? String(number).padStart(12, "0")
    : `c${String(number).padStart(16, "0")}`;
}

/** The name of the subfolder for a moment. Each subfolder has the pieces of at most 1,000 moments. */
function groupOf(number: number): string {
  return padded(number).slice(0, -3);
}
