/* The values that only the objects tree holds (docs/internals/formats/objects.md). */
import {
  type MessageCodec,
  message,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { OBJECT_LABEL_BYTES_MAX } from "../protocol/limits.ts";
import { ObjectExtent, StoreSettings } from "../protocol/records.ts";

/** Counters of the whole tree. */
export interface ObjectTotals {
  /** The newest id of a store, an object or a table of names. */
  readonly lastId: number;
  /** All blocks that the tree owns, whether their objects have names or not. */
  readonly blocks: number;
  /** First block of the chunk in which objects last gained or lost blocks. */
  readonly lastChunk: bigint;
}

export const ObjectTotals: MessageCodec<ObjectTotals> = message<ObjectTotals>("ObjectTotals", {
  lastId: uint53,
  blocks: uint53,
  lastChunk: uint64,
});

/** The value under the name of a store. */
export interface StoreEntry {
  readonly id: number;
  readonly settings: StoreSettings;
}

export const StoreEntry: MessageCodec<StoreEntry> = message<StoreEntry>("StoreEntry", {
  id: uint53,
  settings: StoreSettings,
});

/** The value under one part of a name. */
export interface NameEntry {
  /** The object whose name ends here; 0 if none. */
  readonly object: number;
  /** The table in which longer names continue; 0 if none. */
  readonly table: number;
}

export const NameEntry: MessageCodec<NameEntry> = message<NameEntry>("NameEntry", {
  object: uint53,
  table: uint53,
});

/** A range of an object: one extent, or all extents of an appended draft. */
export interface RangeEntry {
  readonly extent?: ObjectExtent | undefined;
  /** The id under which the extents are, with offsets from the start of the range; 0 beside an extent. */
  readonly draft: number;
}

export const RangeEntry: MessageCodec<RangeEntry> = message<RangeEntry>("RangeEntry", {
  extent: optional(ObjectExtent),
  draft: uint53,
});

/** The value for a chunk of which objects own a part. */
export interface ChunkEntry {
  readonly ownedBlocks: number;
}

export const ChunkEntry: MessageCodec<ChunkEntry> = message<ChunkEntry>("ChunkEntry", { ownedBlocks: uint });

/** The value for a name that the origin of a cache did not find. */
export interface MissingEntry {
  /** When the entry was made, in milliseconds since 1970. */
  readonly notedMs: number;
  /** Header fields of the origin's refusal, as lines. */
  readonly headers?: string | undefined;
}

export const MissingEntry: MessageCodec<MissingEntry> = message<MissingEntry>("MissingEntry", {
  notedMs: uint53,
  headers: optional(string(OBJECT_LABEL_BYTES_MAX)),
});
