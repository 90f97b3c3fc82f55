/* Merges and prunes in the background, after steps. An idle database causes no upkeep. */
import { type Clock, doublingPause } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import { checkBlobs } from "../history/blobs.ts";
import { Chains } from "../history/chains.ts";
import { dueMerge, writeMerged } from "./merging.ts";
import type { Position } from "./position.ts";
import { floorOf, pruneBefore, pruneHistories, type Retention, verifyBase } from "./pruning.ts";

/** What upkeep needs of its sender. */
export interface UpkeepParts {
  readonly access: BucketAccess;
  readonly clock: Pick<Clock, "now">;
  /** Undefined after a failed step, and while the history belongs to another database. */
  readonly position: () => Position | undefined;
  /** A {@link DamagedFileError} means that the newest moment needs a new base. */
  readonly onError: (error: unknown) => void;
}

/** A failed merge may have transferred much, so the pause before the next one doubles between these limits. */
const RETRY_MS_MIN = 30_000;
const RETRY_MS_MAX = 3_600_000;

/** The interval of the looks at other histories and at the blobs. */
const REVIEW_EVERY_MS = 6 * 3_600_000;

/** The upkeep of one sender. */
export class Upkeep {
  /** Undefined while nothing runs. It never rejects. */
  running: Promise<void> | undefined;
  /** The error of the last run, unless a new base mends it. */
  failure: unknown;
  readonly #parts: UpkeepParts;
  #notBeforeMs = -Infinity;
  #failuresCount = 0;
  #reviewAtMs = -Infinity;
  /** The key of the last base that pruning is done with. */
  #floorKey: string | undefined;

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
  }

  /** Starts the work that is due, unless some is running. */
  start(keepMs: number): void {
    if (this.#parts.clock.now() < this.#notBeforeMs) return;
    this.running ??= this.#run(keepMs)
      .then(() => void ([this.failure, this.#failuresCount] = [undefined, 0]))
      .catch((error: unknown) => {
        this.failure = error instanceof DamagedFileError ? undefined : error;
        this.#failuresCount += 1;
        this.#notBeforeMs =
          this.#parts.clock.now() + doublingPause(this.#failuresCount, RETRY_MS_MIN, RETRY_MS_MAX);
        if (!this.#parts.access.signal.aborted) this.#parts.onError(error);
      })
      .finally(() => (this.running = undefined));
  }

  async #run(keepMs: number): Promise<void> {
    const { access, clock } = this.#parts;
    const hasSteps = (this.#parts.position()?.chain.length ?? 0) > 1;
    // Under a heavy load, a further base would always be due before the pruning.
    for (let level: string | undefined = "0"; level !== undefined && level !== "base";)
      level = await this.#merge(keepMs);
    const position = this.#parts.position();
    const nowMs = position?.chain.at(-1)?.to.timeMs;
    if (position === undefined || nowMs === undefined) return;
    const isReviewDue = clock.now() >= this.#reviewAtMs;
    if (isReviewDue) this.#reviewAtMs = clock.now() + REVIEW_EVERY_MS;
    // A base without steps has just been written. A refused pruning must not keep this check from running.
    if (isReviewDue && hasSteps) await checkBlobs(access, position.history, position.chain);
    await this.#prune(position, { nowMs, keepMs });
    if (isReviewDue) await pruneHistories(access, position, { nowMs, keepMs });
  }

  async #prune(position: Position, retention: Retention): Promise<void> {
    const floor = floorOf(position, retention);
    if (floor === undefined || floor.key === this.#floorKey) return;
    try {
      await pruneBefore(this.#parts.access, position, floor);
      this.#floorKey = floor.key;
    } catch (error) {
      if (!(error instanceof DamagedFileError)) throw error;
      // Each finding of damage may cost a whole new base, which becomes the floor only after `keepMs`.
      this.#floorKey = floor.key;
      const [base] = position.chain;
      if (base === undefined || base.key === floor.key) throw error;
      await verifyBase(this.#parts.access, position.history, base);
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_DAMAGED",
        `${error.message}, but the newest base is intact`,
        { cause: error },
      );
    }
  }

  /** Resolves with the level of the new piece; undefined if no merge is due. */
  async #merge(keepMs: number): Promise<string | undefined> {
    const { access, position } = this.#parts;
    const before = position();
    const merge = before && dueMerge(before.chain, keepMs);
    if (before === undefined || merge === undefined) return undefined;
    const piece = await writeMerged(access, before.history, merge);
    const now = position();
    if (now?.history.id !== before.history.id) return undefined;
    now.chain = new Chains([...now.chain, piece]).to(now.chain.at(-1)?.to);
    if (piece.level === "base" && (now.bases.at(-1)?.to.number ?? 0) < piece.to.number)
      now.bases = [...now.bases, piece];
    return piece.level;
  }
}
