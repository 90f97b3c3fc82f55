/* Where a journal lies on the device. */
import type { BlockExtent } from "@holdfast/environment/internal";
import { type StructCodec, struct, u32, u64 } from "@holdfast/wire-format/internal";

/** A run of blocks of the journal. */
export interface JournalHalf extends BlockExtent {}

/** Where a member's journal is: granted to it alone until it has left or is confirmed dead. */
export interface JournalRegion {
  /** Holds the odd epochs. */
  readonly first: JournalHalf;
  /** Holds the even epochs. */
  readonly second: JournalHalf;
}

/** Layout of one half's place. */
export const JournalHalf: StructCodec<JournalHalf> = struct("JournalHalf", { start: u64, lengthBlocks: u32 });

/** Layout of a journal's place, for the member's record at the server. */
export const JournalRegion: StructCodec<JournalRegion> = struct("JournalRegion", {
  first: JournalHalf,
  second: JournalHalf,
});
