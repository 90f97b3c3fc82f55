/*
 * Reserves the blocks for flushing a transaction before the transaction is written.
 *
 * A full volume therefore refuses new values but can still flush accepted ones, so revoked locks are released and reads continue. Deletions
 * need no reservation, because they are the only way to empty a volume; kept-deletions.ts has the exception.
 *
 * Each transaction asks again, and the server refuses only after compaction has tried to free space. A refusal thus describes the present
 * state of the volume.
 */
import type { Clock } from "@holdfast/environment";
import type { ItemStorePool } from "../ports/item-store-ports.ts";
import { isShortOfSpace } from "./shortage.ts";

/** The number of refusals after which a transaction fails. One is not enough: other members may be about to return blocks. */
export const ADMISSION_FAILURES_MAX = 8;

/** After this many milliseconds, any refusal but the first is final, because each may have taken a whole round of compaction. */
const ADMISSION_MS_MAX = 2000;

/** Pause after a refusal, in milliseconds. */
const ADMISSION_PAUSE_MS = 50;

/** The blocks that flushing needs. */
export interface BlockNeed {
  readonly blocks: number;
  /** Blocks that may stay unused at the end of each contiguous run, because an item is not split. 0 if any run will do. */
  readonly endBlocks: number;
}

/** The dependencies of {@link Admission}. */
export interface AdmissionOptions {
  readonly space: ItemStorePool;
  readonly clock: Clock;
  /** Throws if the store has ended. */
  check(): void;
}

/** Reserves blocks before a transaction is written, for one transaction at a time. */
export class Admission {
  readonly #options: AdmissionOptions;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the pool has the needed blocks, or they are not wanted any more. The need may change during the wait.
   *
   * @throws the error of a full volume.
   */
  admit(need: () => BlockNeed, isWanted: () => boolean = () => true): Promise<void> {
    const { space } = this.#options;
    return this.askUntil(
      () => !isWanted() || this.isAdmitted(need()),
      () => {
        const { blocks, endBlocks } = need();
        if (endBlocks > 0 && space.ensureLongRuns !== undefined)
          return space.ensureLongRuns(blocks, endBlocks);
        return space.ensure(blocks);
      },
    );
  }

  /** Like {@link admit}, with another way to ask for blocks. */
  async askUntil(isEnough: () => boolean, ask: () => Promise<void>): Promise<void> {
    const { clock } = this.#options;
    const untilMs = clock.now() + ADMISSION_MS_MAX;
    let failureCount = 0;
    while (!isEnough()) {
      this.#options.check();
      try {
        await ask();
      } catch (error) {
        failureCount += 1;
        const isFinal =
          failureCount === ADMISSION_FAILURES_MAX || (failureCount > 1 && clock.now() >= untilMs);
        if (!isShortOfSpace(error) || isFinal) throw error;
        await new Promise<void>((resolve) => clock.at(clock.now() + ADMISSION_PAUSE_MS, resolve));
      }
    }
  }

  /** True if the pool has the needed blocks. */
  isAdmitted({ blocks, endBlocks }: BlockNeed): boolean {
    const { space } = this.#options;
    const inLongRuns = endBlocks > 0 ? space.blocksInLongRuns?.(endBlocks) : undefined;
    return (inLongRuns ?? space.freeBlocks) >= blocks;
  }
}
