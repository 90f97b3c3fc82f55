/*
 * Grows the volume of a folder with its content. Processes that do so at once ask for the same size.
 */
import { HoldfastError, MIB } from "@holdfast/environment";
import type { Volume } from "../open-volume.ts";
import { hasCode } from "./errors.ts";

/** The size of a new volume. */
export const FIRST_SIZE_BYTES: number = 16 * MIB;

/** The size doubles, but by no more than a write should wait for. */
const STEP_BYTES_MAX = 1024 * MIB;

/** Sizes are rounded up to this, the smallest growth of a volume. */
const SIZE_GRANULE_BYTES = 16 * MIB;

/** Below this share of free space, merges become slow and new members find no room. */
const FREE_SHARE_MIN = 1 / 4;

/** The free space is looked at after so many bytes of writes. */
const LOOK_EVERY_BYTES = MIB;

/** The most steps for one write. They lead from the smallest volume to one with the full limits. */
const STEPS_MAX = 7;

/** A volume of this size has these limits; a smaller one may have lower ones. */
const FULL_LIMITS_SIZE_BYTES = 1024 * MIB;
const FULL_LIMITS: ReadonlyMap<string, number> = new Map([
  ["ERR_HOLDFAST_VALUE_TOO_LONG", MIB],
  ["ERR_HOLDFAST_TRANSACTION_TOO_LARGE", 32 * MIB],
]);

/** The growth of one volume. */
export class Growth {
  /** The volume never grows beyond it. */
  maxSizeBytes: number = Infinity;
  #sizeBytes = 0;
  #unseenBytes = Infinity;
  #hasWarned = false;

  /** Makes a write of about `sizeBytes`, and repeats it on a larger volume if it is refused for its size. */
  async around<R>(volume: Volume, sizeBytes: number, write: () => Promise<R>): Promise<R> {
    if (this.#unseenBytes >= LOOK_EVERY_BYTES) await this.#look(volume);
    this.#unseenBytes += sizeBytes;
    for (let stepCount = 0; ; stepCount += 1) {
      try {
        return await write();
      } catch (error) {
        if (stepCount === STEPS_MAX || !needsMoreThan(this.#sizeBytes, error) || !(await this.#grow(volume)))
          throw error;
      }
    }
  }

  async #look(volume: Volume): Promise<void> {
    this.#unseenBytes = 0;
    const { blockBytes, totalBlocks, availableBlocks } = await volume.statfs();
    this.#sizeBytes = Math.ceil((Number(totalBlocks) * blockBytes) / SIZE_GRANULE_BYTES) * SIZE_GRANULE_BYTES;
    if (Number(availableBlocks) < Number(totalBlocks) * FREE_SHARE_MIN) await this.#grow(volume);
  }

  /** False if that fails, as on a full disk. The volume's own free space can still be used then. */
  async #grow(volume: Volume): Promise<boolean> {
    const allowedBytes = Math.floor(this.maxSizeBytes / SIZE_GRANULE_BYTES) * SIZE_GRANULE_BYTES;
    const sizeBytes = Math.min(allowedBytes, this.#sizeBytes + Math.min(this.#sizeBytes, STEP_BYTES_MAX));
    if (sizeBytes <= this.#sizeBytes) return false;
    try {
      this.#sizeBytes = (await volume.grow({ sizeBytes })).sizeBytes;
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
  if (hasCode(error, "ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED")) return true;
  return (
    sizeBytes < FULL_LIMITS_SIZE_BYTES &&
    error instanceof HoldfastError &&
    error.facts.lengthBytes <= (FULL_LIMITS.get(error.code) ?? 0)
  );
}
