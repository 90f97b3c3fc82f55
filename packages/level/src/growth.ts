/*
 * Grows the volume of a folder with its content: programs for Level never choose a size.
 */
import { type Change, type Dataset, HoldfastError, type Volume } from "holdfast";
import { isFull } from "./errors.ts";
import { sizeOf } from "./formats.ts";

const MIB = 1024 * 1024;

/** The size doubles, but by no more than a write should wait for. */
const STEP_BYTES_MAX = 1024 * MIB;

/** Sizes are rounded up to this, so that a step exceeds the smallest growth of a volume. */
const SIZE_GRANULE_BYTES = 32 * MIB;

/** Below this share of free space, merges become slow and new members find no room. */
const FREE_SHARE_MIN = 1 / 4;

/** The free space is looked at after so many bytes of writes. */
const LOOK_EVERY_BYTES = 4 * MIB;

/** The most steps for one write. They lead from the smallest volume to one with the full limits. */
const STEPS_MAX = 6;

/** A volume of this size has these limits; a smaller one may have lower ones. */
const FULL_LIMITS_SIZE_BYTES = 1024 * MIB;
const FULL_LIMITS: ReadonlyMap<string, number> = new Map([
  ["ERR_HOLDFAST_VALUE_TOO_LONG", MIB],
  ["ERR_HOLDFAST_TRANSACTION_TOO_LARGE", 32 * MIB],
]);

/** Writes to a volume, and grows it as needed. Processes that do so at once ask for the same size. */
export class Growth {
  readonly #volume: Volume;
  #sizeBytes = 0;
  #unseenBytes = Infinity;
  #hasWarned = false;

  constructor(volume: Volume) {
    this.#volume = volume;
  }

  async write(dataset: Dataset, changes: readonly Change[]): Promise<void> {
    if (this.#unseenBytes >= LOOK_EVERY_BYTES) await this.#look();
    this.#unseenBytes += sizeOf(changes);
    for (let stepCount = 0; ; stepCount += 1) {
      try {
        return await dataset.batch(changes);
      } catch (error) {
        if (stepCount === STEPS_MAX || !needsMoreThan(this.#sizeBytes, error) || !(await this.#grow()))
          throw error;
      }
    }
  }

  async #look(): Promise<void> {
    const { blockBytes, totalBlocks, availableBlocks } = await this.#volume.statfs();
    this.#unseenBytes = 0;
    this.#sizeBytes = Math.ceil((Number(totalBlocks) * blockBytes) / SIZE_GRANULE_BYTES) * SIZE_GRANULE_BYTES;
    if (Number(availableBlocks) < Number(totalBlocks) * FREE_SHARE_MIN) await this.#grow();
  }

  /** False if that fails, as on a full disk. The volume's own free space can still be used then. */
  async #grow(): Promise<boolean> {
    const sizeBytes = this.#sizeBytes + Math.min(this.#sizeBytes, STEP_BYTES_MAX);
    try {
      this.#sizeBytes = (await this.#volume.grow({ sizeBytes })).sizeBytes;
      return true;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.category === "fenced") throw error;
      if (!this.#hasWarned) process.emitWarning(error);
      this.#hasWarned = true;
      return false;
    }
  }
}

function needsMoreThan(sizeBytes: number, error: unknown): boolean {
  if (isFull(error)) return true;
  return (
    sizeBytes < FULL_LIMITS_SIZE_BYTES &&
    error instanceof HoldfastError &&
    error.facts.lengthBytes <= (FULL_LIMITS.get(error.code) ?? 0)
  );
}
