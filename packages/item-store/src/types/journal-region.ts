/* Where a journal lies on the device. */
import type { BlockExtent } from "@holdfast/environment/internal";
import { type StructCodec, struct, u32, u64 } from "@holdfast/wire-format/internal";

/** A run of blocks of the journal. */
export interface JournalHalf extends BlockExtent {}

/** The location of a member's journal. The blocks belong to that member alone until it has left or is confirmed dead. */
export interface JournalRegion {
  /** Holds the odd epochs. */
  readonly first: JournalHalf;
  /** Holds the even epochs. */
  readonly second: JournalHalf;
}

/** The binary layout of the location of one journal half. */
export const JournalHalf: StructCodec<JournalHalf> = struct("JournalHalf", { start: u64, lengthBlocks: u32 });

/** The binary layout of a journal's location, as stored in the server's record of the member. */
export const JournalRegion: StructCodec<JournalRegion> = struct("JournalRegion", {
  first: JournalHalf,
  second: JournalHalf,
});
