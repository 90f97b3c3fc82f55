/*
 * Decides whether a read may skip a corrupt block (docs/internals/protocols/damage.md).
 *
 * It may if the keys of all lost rows are known, and each one that it asks for has a newer row in its own sources (V15). The rule holds
 * whether the block is damaged or was reused, so nothing here needs the server.
 */
import { LOST_KEYS_MAX } from "@holdfast/compaction/internal";
import { type BlockDevice, DeviceError } from "@holdfast/environment";
import {
  type Gap,
  isBadRead,
  type ItemCursor,
  type ItemPosition,
  type PassBlock,
  positioned,
  Salvage,
  type SegmentReader,
  type SegmentRef,
  StaleSegmentError,
} from "@holdfast/segment/internal";
import { compareBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { withLostRows } from "../errors/lost-items.ts";
import { lostItemsOf } from "./user-keys.ts";
import type { LostItems } from "../types/items.ts";

/** A source of rows that may have the same keys as lost rows, and so reveal or supersede them. */
export interface Witness {
  readonly open: () => ItemCursor | Promise<ItemCursor>;
  /** True if the read takes this row in place of a lost one with its key. */
  readonly replaces: (position: ItemPosition) => boolean;
}

/** A read that has met a bad block of a segment. */
export interface DamagedRead {
  readonly ref: SegmentRef;
  readonly range: KeyRange;
  readonly witnessesIn: (range: KeyRange) => readonly Witness[];
  /** The other sources of a read that skips damage. Their rows with lost keys are left out, and so must be listed. */
  readonly olderIn?: (range: KeyRange) => readonly Pick<Witness, "open">[];
  readonly skips?: Skips | undefined;
}

/** Lets a read continue without the lost rows. */
export interface Skips {
  /** The salvaged content of a segment, if its damage is confirmed. */
  confirmed(segment: bigint): Salvage | undefined;
  /** @param hides - True for the keys whose older rows must not be shown. */
  skip(gap: Gap, loss: { readonly items: LostItems; readonly hides: (key: Key) => boolean }): void;
}

/** The device to read, and a callback for suspected damage. */
export interface DamagedSegmentsOptions {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** Called when a segment seems damaged. Its blocks may also just have been freed and reused. */
  readonly onSuspect?: ((segment: bigint) => void) | undefined;
}

/** The number of cached salvage results. It is small, because each may hold a whole segment in memory. */
const SALVAGES_MAX = 4;

/** The bad segments that the reads of one store have met. */
export class DamagedSegments {
  readonly #options: DamagedSegmentsOptions;
  readonly #salvages: Map<bigint, Salvage> = new Map();
  readonly #reading: Map<bigint, Promise<Salvage>> = new Map();

  constructor(options: DamagedSegmentsOptions) {
    this.#options = options;
  }

  /** A reader for a segment that could not be opened, if its index can be read or rebuilt (V16). Rethrows `error` otherwise. */
  async rebuilt(ref: SegmentRef, error: unknown): Promise<SegmentReader> {
    const salvage = await this.#salvageOf(ref, { error, number: undefined });
    if (salvage.reader === undefined || !explains(salvage, { error, number: undefined })) throw error;
    return salvage.reader;
  }

  /** Rethrows `error` unless it came from a damaged data block. */
  async confirm(ref: SegmentRef, number: number, error: unknown): Promise<void> {
    if (gapOf(await this.#salvageOf(ref, { error, number }), number) === undefined) throw error;
  }

  /**
   * Returns the error handler for a read. It resolves if the read may skip the failed data block, or the whole segment
   * if `number` is undefined.
   */
  passFor(read: DamagedRead): (number: number | undefined, error: unknown) => ReturnType<PassBlock> {
    let passed: Gap | undefined;
    return async (number, error) => {
      if (number !== undefined && passed?.numbers.includes(number) === true) return undefined;
      // One read fetches several blocks, so a bad sector fails those beside it too.
      if (number !== undefined && error instanceof DeviceError) {
        const salvage = await this.#salvageOf(read.ref, { number, error });
        if (salvage.isSound || salvage.reader === undefined) throw error;
        if (gapOf(salvage, number) === undefined) return await salvage.reader.loadBlock(number);
      }
      passed = await this.#pass(read, { number, error });
      return undefined;
    };
  }

  async #pass(read: DamagedRead, failure: Failure): Promise<Gap> {
    const { ref, range, skips } = read;
    const { number, error } = failure;
    const confirmed = skips?.confirmed(ref.id);
    const isSkipped = confirmed !== undefined && gapOf(confirmed, number) !== undefined;
    const salvage = isSkipped ? confirmed : await this.#salvageOf(ref, failure);
    const gap = gapOf(salvage, number);
    if (gap === undefined) throw error;
    const { witnessed, replaced } = await hearWitnesses(salvage, read, isSkipped || salvage.hasDigest);
    const older = isSkipped ? await olderKeys(salvage, read) : [];
    const lost = salvage.identify([...witnessed, ...older]);
    const unreplaced = lost.known.filter((key) => isIn(gap.range, key) && !replaced.has(key.join()));
    const isHarmless =
      compareBytes(range.start, range.end) === 0
        ? !lost.mayInclude(range.start) || replaced.has(range.start.join())
        : lost.unknownCount === 0 && !unreplaced.some((key) => isIn(range, key));
    if (isHarmless) return gap;
    const itemsOf = (keys: readonly Key[]): LostItems =>
      lostItemsOf(range.start, { keys, unknownCount: lost.unknownCount, bounds: gap.bounds });
    if (isSkipped) {
      const hides = (key: Key): boolean =>
        isIn(gap.range, key) && lost.mayInclude(key) && !replaced.has(key.join());
      const hidden = new Map([...unreplaced, ...older].map((key) => [key.join(), key]));
      const keys = [...hidden.values()].filter((key) => isIn(range, key) && hides(key)).sort(compareBytes);
      const items = { ...itemsOf(keys), ...(older.length > LOST_KEYS_MAX && { isWholeRange: true }) };
      skips?.skip(gap, { items, hides });
      return gap;
    }
    const items = itemsOf(unreplaced);
    // A read that does not skip damage gets the device's error, which is more informative.
    if (error instanceof DeviceError && skips === undefined) throw error;
    throw withLostRows(staleOf(ref, error), { salvage, items });
  }

  /** Salvages a segment, or reuses a cached result. Rethrows an error that no damage can have caused. */
  async #salvageOf(ref: SegmentRef, { number, error }: Failure): Promise<Salvage> {
    if (!isBadRead(error)) throw error;
    const known = this.#salvages.get(ref.id);
    if (known !== undefined && explains(known, { number, error })) return known;
    const reading = this.#reading.getOrInsertComputed(ref.id, () =>
      this.#read(ref).finally(() => this.#reading.delete(ref.id)),
    );
    return await reading.catch((cause: unknown) => {
      throw cause instanceof DeviceError ? error : cause;
    });
  }

  async #read(ref: SegmentRef): Promise<Salvage> {
    const { device, fsid, onSuspect } = this.#options;
    const salvage = await Salvage.of(device, fsid, ref);
    this.#salvages.delete(ref.id);
    if (salvage.isSound) return salvage;
    this.#salvages.set(ref.id, salvage);
    for (const id of this.#salvages.keys()) if (this.#salvages.size > SALVAGES_MAX) this.#salvages.delete(id);
    onSuspect?.(ref.id);
    return salvage;
  }
}

/** The data block that a read could not get; without a number, the index. */
interface Failure {
  readonly number: number | undefined;
  readonly error: unknown;
}

function explains(salvage: Salvage, { number, error }: Failure): boolean {
  if (error instanceof DeviceError) return !salvage.isSound;
  return (number === undefined ? salvage.indexError : gapOf(salvage, number)) !== undefined;
}

function gapOf({ gaps }: Salvage, number: number | undefined): Gap | undefined {
  return gaps.find(({ numbers }) => (number === undefined ? numbers.length === 0 : numbers.includes(number)));
}

/** Collects the keys of other rows that may match lost ones. An unreadable source contributes none, so in doubt the read fails. */
async function hearWitnesses(
  salvage: Salvage,
  { witnessesIn }: DamagedRead,
  isOfUse: boolean,
): Promise<{ readonly witnessed: readonly Key[]; readonly replaced: ReadonlySet<string> }> {
  const witnessed: Key[] = [];
  const replaced = new Set<string>();
  for (const { open, replaces } of isOfUse ? salvage.gaps.flatMap(({ range }) => witnessesIn(range)) : [])
    try {
      const rows = positioned(await open());
      while (rows.nextSync() ?? (await rows.next())) {
        if (!salvage.mayHaveLost(rows.key)) continue;
        const key = Uint8Array.from(rows.key);
        witnessed.push(key);
        if (replaces(rows.position)) replaced.add(key.join());
      }
    } catch (error) {
      if (!isBadRead(error)) throw error;
    }
  return { witnessed, replaced };
}

/** The distinct keys of other rows that a lost one may have replaced; one more than the limit if there are more (V17). */
async function olderKeys(salvage: Salvage, { olderIn }: DamagedRead): Promise<readonly Key[]> {
  const keys = new Map<string, Key>();
  for (const { open } of salvage.gaps.flatMap(({ range }) => olderIn?.(range) ?? []))
    try {
      const rows = positioned(await open());
      while (keys.size <= LOST_KEYS_MAX && (rows.nextSync() ?? (await rows.next())))
        if (salvage.mayHaveLost(rows.key)) keys.set(rows.key.join(), Uint8Array.from(rows.key));
    } catch (error) {
      // Another damaged segment is ignored here. The read reports it on reaching it.
      if (!isBadRead(error)) throw error;
    }
  return [...keys.values()];
}

function staleOf({ id, extent }: SegmentRef, error: unknown): StaleSegmentError {
  if (error instanceof StaleSegmentError) return error;
  const facts = { segment: id, block: extent.start };
  return new StaleSegmentError(`a block of segment ${id} cannot be read`, facts, { cause: error });
}

function isIn({ start, end }: KeyRange, key: Key): boolean {
  return compareBytes(start, key) <= 0 && compareBytes(key, end) <= 0;
}
