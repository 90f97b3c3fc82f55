/* What a cache keeps on the volume with each object, and when it asks the origin again. */
import type { ObjectHead } from "@holdfast/object-store";
import { bool, type MessageCodec, message, optional, uint53 } from "@holdfast/wire-format/internal";
import { headerLines, reuse } from "./protocol/kinds.ts";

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
  /** The origin's restriction: the object is used only while it is fresh, or is not kept at all. */
  readonly reuse?: "fresh" | "never" | undefined;
  /** Header fields that the origin hands to clients, as `linesOfHeaders` writes them. */
  readonly headers?: string | undefined;
}

const FORMAT_2_FIELDS = { checkedMs: uint53, freshMs: optional(uint53), hasRanges: bool, isVerified: bool };

const Format2Note = message<Omit<ObjectNote, "reuse" | "headers">>("ObjectNote", FORMAT_2_FIELDS);

const Format3Note = message<ObjectNote>("ObjectNote", {
  ...FORMAT_2_FIELDS,
  reuse: optional(reuse),
  headers: optional(headerLines),
});

/** How MessagePack begins an array of four values. */
const FORMAT_2_TAG = 0x94;

/** An upgrade does not visit objects, so this codec also decodes the notes of volume format 2. */
export const ObjectNote: MessageCodec<ObjectNote> = {
  ...Format3Note,
  decode: (bytes) => (bytes[0] === FORMAT_2_TAG ? Format2Note : Format3Note).decode(bytes),
};

/** The note of a cached object. */
export function noteOf({ attributes: { note } }: ObjectHead): ObjectNote {
  return note === undefined ? { checkedMs: 0, hasRanges: true, isVerified: false } : ObjectNote.decode(note);
}

/** True if the version may be used without asking the origin. A check in the far future, by a wrong clock, counts as old. */
export function isFresh(note: ObjectNote, maxAgeMs: number | undefined, wallMs: number): boolean {
  return Math.abs(wallMs - note.checkedMs) < (maxAgeMs ?? note.freshMs ?? DEFAULT_MAX_AGE_MS);
}

/** The maximum age for a reader that has a wish of its own. It can shorten any age except the owner's "for ever". */
export function maxAgeFor(
  { freshMs = DEFAULT_MAX_AGE_MS }: ObjectNote,
  {
    maxAgeMs,
    wantedAgeMs = Infinity,
  }: { readonly maxAgeMs: number | undefined; readonly wantedAgeMs?: number | undefined },
): number {
  return maxAgeMs === Number.MAX_SAFE_INTEGER ? maxAgeMs : Math.min(maxAgeMs ?? freshMs, wantedAgeMs);
}
