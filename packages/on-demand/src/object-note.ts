/* What a cache keeps on the volume with each object, and when it asks the origin again. */
import type { ObjectHead } from "@holdfast/object-store";
import { bool, type MessageCodec, message, optional, uint53 } from "@holdfast/wire-format";

/** How long a version is trusted if neither the cache nor the origin says so. */
const DEFAULT_MAX_AGE_MS = 60_000;

/** The `note` in the attributes of a cached object. */
export interface ObjectNote {
  /** When the origin last confirmed this version, in milliseconds since 1970. */
  readonly checkedMs: number;
  /** For how long the origin allowed that answer to be used. */
  readonly freshMs?: number | undefined;
  readonly hasRanges: boolean;
  /** True if all bytes are on the volume, and have been compared with the digest. */
  readonly isVerified: boolean;
}

/** Codec of {@link ObjectNote}. */
export const ObjectNote: MessageCodec<ObjectNote> = message<ObjectNote>("ObjectNote", {
  checkedMs: uint53,
  freshMs: optional(uint53),
  hasRanges: bool,
  isVerified: bool,
});

/** The note of a cached object. */
export function noteOf({ attributes: { note } }: ObjectHead): ObjectNote {
  return note === undefined ? { checkedMs: 0, hasRanges: true, isVerified: false } : ObjectNote.decode(note);
}

/** True if the version may be used without asking the origin. A check in the far future, by a wrong clock, counts as old. */
export function isFresh(note: ObjectNote, maxAgeMs: number | undefined, wallMs: number): boolean {
  return Math.abs(wallMs - note.checkedMs) < (maxAgeMs ?? note.freshMs ?? DEFAULT_MAX_AGE_MS);
}
