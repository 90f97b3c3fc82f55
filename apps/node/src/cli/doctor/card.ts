/*
 * Cards: the blocks through which the `holdfast doctor` processes of several hosts communicate, and the only blocks that they write.
 *
 * Cards lie among the hints, on which no safety rule depends. They look like hints of a generation that never occurs, so members of every
 * release and format skip them. They use the middle half of the hints, for three reasons:
 *
 *   - The other half keeps showing which voters live.
 *   - The two blocks of a beacon are half of the hints apart, so cards never overwrite both.
 *   - A cache that writes back whole pages touches only hints, if its pages have at most 64 KiB, or 256 KiB aligned with the volume.
 */
import { unlessDamaged } from "@holdfast/quorum/internal";
import { HINTS_BLOCK, HINTS_COUNT } from "@holdfast/volume/internal";
import {
  BlockHeader,
  BlockType,
  flag,
  list,
  openBlock,
  sealBlock,
  struct,
  text,
  u8,
  u32,
  u53,
  u64,
} from "@holdfast/wire-format/internal";

/** The first block for cards. */
export const CARDS_BLOCK: bigint = HINTS_BLOCK + BigInt(HINTS_COUNT / 4);

/** The number of blocks for cards. */
export const CARDS_COUNT: number = HINTS_COUNT / 2;

/** Stored where a hint has its generation; beacons have 2^64 − 1. Another layout of cards needs another number. */
const CARD_GENERATION = 2n ** 64n - 2n;

/** The phases of a doctor. Each completed timing trial adds one to the step, starting from `trials`. */
export const Step = { gathering: 0, racing: 1, trials: 2, finished: 255 } as const;

/** The outcome of dialling another doctor. `onlySmall`: small packets arrive, and those of full size do not. */
export const Dial = { untried: 0, reached: 1, failed: 2, onlySmall: 3 } as const;

/** A doctor's host. */
export interface Place {
  /** Equal for the processes of one kernel, which share its caches. */
  readonly host: string;
  readonly name: string;
  /** The address at which the doctor listens; empty if it does not listen. */
  readonly address: string;
  /** True if other hosts cannot dial that address. */
  readonly isHostOnly: boolean;
}

/** One read: after its own write number `after` had completed, a doctor found the other's write number `saw`. */
export interface Sighting {
  readonly after: number;
  readonly saw: number;
}

/** One doctor's observations of another. The sighting is the latest one, or zeros if there is none. */
export interface Note extends Sighting {
  readonly id: bigint;
  /** True if one of the two has missed a completed write of the other. */
  readonly isStale: boolean;
  /** One of {@link Dial}. */
  readonly dial: number;
}

/** The state of one doctor. */
export interface Card extends Place {
  /** Random for each run. */
  readonly id: bigint;
  /** The number of this write, from 1. */
  readonly counter: number;
  readonly step: number;
  /** The monotonic clock and the wall clock, read after the sightings in `notes` and before this write. */
  readonly nowUs: number;
  readonly wallMs: number;
  readonly notes: readonly Note[];
}

const Note = struct<Note>("Note", { id: u64, after: u32, saw: u32, isStale: flag, dial: u8 });

const Card = struct<Card>("Card", {
  id: u64,
  counter: u32,
  step: u8,
  nowUs: u53,
  wallMs: u53,
  host: text(64),
  name: text(64),
  address: text(300),
  isHostOnly: flag,
  notes: list(Note, CARDS_COUNT),
});

/** A block of a volume. */
export interface CardPlace {
  readonly fsid: bigint;
  readonly address: bigint;
}

/** The block that holds a card. */
export function sealCard(place: CardPlace, card: Card): Uint8Array {
  const identity = { ...place, term: 0n, writer: card.id, seq: CARD_GENERATION, type: BlockType.hint };
  return sealBlock(identity, Card.encode(card));
}

/** True for any block that was written for this volume, also a torn one. */
export function isOfVolume(fsid: bigint, block: Uint8Array): boolean {
  return unlessDamaged(() => headerOf(block).fsid) === fsid;
}

/** The card in a block. Undefined for a hint, and for a block that a write under way has torn. */
export function readCard(place: CardPlace, block: Uint8Array): Card | undefined {
  return unlessDamaged(() => {
    // Most blocks are not cards, so skip them before computing a checksum.
    if (headerOf(block).seq !== CARD_GENERATION) return undefined;
    return Card.decode(openBlock(block, { ...place, types: [BlockType.hint] }).payload);
  });
}

function headerOf(block: Uint8Array): BlockHeader {
  return BlockHeader.decode(block.subarray(0, BlockHeader.sizeBytes));
}
