/* What a cache keeps on the volume with its store. A store is a cache if it has this note. */
import type { StoreSettings } from "@holdfast/object-store";
import { bool, type MessageCodec, message, optional, uint53 } from "@holdfast/wire-format/internal";

/** The `note` in the settings of a cache. */
export interface CacheNote {
  /** Overrides what the origin allows. 2^53−1 stands for no limit. */
  readonly maxAgeMs?: number | undefined;
  /** True once a member has fetched for others. */
  readonly expectsFiller: boolean;
}

export const CacheNote: MessageCodec<CacheNote> = message<CacheNote>("CacheNote", {
  maxAgeMs: optional(uint53),
  expectsFiller: bool,
});

/** The note of a cache. */
export function cacheNoteOf({ note }: StoreSettings): CacheNote {
  return note === undefined ? { expectsFiller: false } : CacheNote.decode(note);
}
