/*
 * Merges and prunes in the background, after steps. An idle database causes no upkeep.
 *
 * Pruning depends on no write, because it is the only cure for a full bucket.
 */
import { type Clock, doublingPause, type Logger } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import type { Piece } from "../format/names.ts";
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
  /**
   * The sender's place in the bucket, with the files that lead to its last moment. Undefined while they must not be
   * merged or pruned: after a failed upload, or once another database has claimed the address, whose next upload builds
   * on the files from which it was restored.
   */
  readonly position: () => Position | undefined;
  /**
   * Called when a merge or a pruning has failed. A {@link DamagedFileError} means that a new full copy must be sent.
   */
  readonly onError: (error: unknown) => void;
  readonly log: Logger;
}

/** The settings for deleting expired backup files. */
export interface Room extends Retention {
  /**
   * True if the bucket was full. Then the branches are deleted too: no flush has confirmed their writes, and keeping
   * them would block all new writes.
   */
  readonly isFull?: boolean;
}

/** A failed merge may have transferred much, so the pause before the next one doubles between these limits. */
const RETRY_MS_MIN = 30_000;
const RETRY_MS_MAX = 3_600_000;

/** The interval at which other histories are pruned and the blobs are checked. */
const REVIEW_EVERY_MS = 6 * 3_600_000;

/** The retry state of the merges of backup files, or of their pruning. */
interface Attempts {
  /**
   * The error of the last merge or pruning. A damaged file is not recorded here, because a new full copy mends that.
   */
  failure?: unknown;
  failuresCount: number;
  notBeforeMs: number;
}

/** Merges and prunes the files of a continuous backup for one sender. */
export class Upkeep {
  /** The merging or pruning that is under way, if any. It never rejects. */
  running: Promise<unknown> | undefined;
  readonly #parts: UpkeepParts;
  readonly #merges: Attempts = { failuresCount: 0, notBeforeMs: -Infinity };
  readonly #prunings: Attempts = { failuresCount: 0, notBeforeMs: -Infinity };
  #reviewAtMs = -Infinity;
  /** The key of the last pruning's floor: the base before which moments were deleted. */
  #floorKey: string | undefined;
  #floorMs = -Infinity;
  /** The ids of the branches for which the last pruning has kept older files. */
  #branches: readonly string[] = [];
  /**
   * True if other histories were deleted since the last upload. A history that contains an unknown file never
   * disappears, and deleting it again and again must not count as new room each time.
   */
  #hasPrunedHistories = false;

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
  }

  /** The error of the last pruning or merge of backup files; undefined if both work. */
  get failure(): unknown {
    return this.#prunings.failure ?? this.#merges.failure;
  }

  /** Starts the work that is due, unless some is running. */
  start(keepMs: number): void {
    this.#hasPrunedHistories = false;
    this.running ??= this.#run(keepMs).finally(() => (this.running = undefined));
  }

  /** The base before which a pruning would delete now; undefined if it could delete no more than the last one did. */
  dueFloor(position: Position, room: Room): Piece | undefined {
    const floor = floorOf(position, room);
    const givesUp = room.isFull === true && this.#branches.length > 0;
    return floor?.key !== this.#floorKey || givesUp ? floor : undefined;
  }

  /**
   * Deletes expired backup files after an attempt to send that has uploaded nothing. Resolves with true if the bucket
   * may have more room now.
   *
   * @param found - What that attempt has listed. It shows whether the database may own the address.
   */
  async makeRoom(found: Position, room: Room): Promise<boolean> {
    if (found.standing !== "owner" || this.running !== undefined) return false;
    const [{ access }, position] = [this.#parts, withChain(found)];
    // After a while, pruning up to the same full copy is tried again. A full bucket gets no later full copy, but the
    // files of a superseded database, which limited the last pruning, may have expired.
    if (room.nowMs - this.#floorMs > REVIEW_EVERY_MS) this.#floorKey = undefined;
    let hasPruned = false;
    await (this.running = this.#attempt(this.#prunings, async () => {
      hasPruned = await this.#prune(position, room);
      if (!this.#hasPrunedHistories && (await pruneHistories(access, position, room)))
        hasPruned = this.#hasPrunedHistories = true;
    }).finally(() => (this.running = undefined)));
    // Pruning has freed space in the bucket, so a merge that may have failed for lack of it need not wait out its
    // pause.
    if (hasPruned) this.#merges.notBeforeMs = -Infinity;
    return hasPruned;
  }

  async #run(keepMs: number): Promise<void> {
    const { access, clock } = this.#parts;
    const hasSteps = (this.#parts.position()?.chain.length ?? 0) > 1;
    const error = await this.#attempt(this.#merges, async () => {
      // Merging stops once it has written a full copy. Under a heavy load another full copy would always be due, and
      // pruning would never run.
      for (let level: string | undefined = "0"; level !== undefined && level !== "base";)
        level = await this.#merge(keepMs);
    });
    const position = this.#parts.position();
    const nowMs = position?.chain.at(-1)?.to.timeMs;
    // Nothing is pruned after a merge has found damage: until a new base has arrived, the old files may be the only
    // ones from which a restore can bypass the damaged file.
    if (position?.standing !== "owner" || nowMs === undefined || error instanceof DamagedFileError) return;
    await this.#attempt(this.#prunings, async () => {
      const isReviewDue = clock.now() >= this.#reviewAtMs;
      if (isReviewDue) this.#reviewAtMs = clock.now() + REVIEW_EVERY_MS;
      // Checks that the files with object data (blobs) exist. A full copy without later files needs no check, because
      // it has just been written. The check comes first, so that a refused pruning cannot prevent it.
      if (isReviewDue && hasSteps) await checkBlobs(access, position.history, position.chain);
      await this.#prune(position, { nowMs, keepMs });
      if (isReviewDue) await pruneHistories(access, position, { nowMs, keepMs });
    });
  }

  /** Runs `work`, unless it has failed lately. Resolves with its error, which it has reported. */
  async #attempt(attempts: Attempts, work: () => Promise<void>): Promise<unknown> {
    const { access, clock, onError } = this.#parts;
    if (clock.now() < attempts.notBeforeMs) return undefined;
    try {
      await work();
      [attempts.failure, attempts.failuresCount] = [undefined, 0];
      return undefined;
    } catch (error) {
      attempts.failure = error instanceof DamagedFileError ? undefined : error;
      attempts.failuresCount += 1;
      attempts.notBeforeMs = clock.now() + doublingPause(attempts.failuresCount, RETRY_MS_MIN, RETRY_MS_MAX);
      if (!access.signal.aborted) onError(error);
      return error;
    }
  }

  /**
   * Deletes the moments before the newest full copy that is older than `keepMs`. Resolves with false if no more could
   * be deleted than by the last pruning.
   */
  async #prune(position: Position, room: Room): Promise<boolean> {
    const [floor, { nowMs }] = [this.dueFloor(position, room), room];
    if (floor === undefined) return false;
    // In a full bucket, the files kept for superseded databases (branches) are deleted only by a second pruning up to
    // the same full copy, because the first one may free enough.
    const givenUp = floor.key === this.#floorKey ? this.#branches : [];
    for (const history of givenUp)
      this.#parts.log.warn(
        { event: "backup.branch-given-up", history },
        "the backup has no room, so it deletes the writes of a superseded database that are older than keepMs",
      );
    this.#floorMs = nowMs;
    try {
      this.#branches = await pruneBefore(this.#parts.access, position, floor, { nowMs, givenUp });
      this.#floorKey = floor.key;
      return true;
    } catch (error) {
      if (!(error instanceof DamagedFileError)) throw error;
      // Pruning has found a damaged file while verifying the old full copy `floor`. That copy is marked as handled, so
      // pruning up to it is not tried again. Otherwise each repeated report of the damage could cause another full
      // copy, and a new one allows pruning only after `keepMs`.
      [this.#floorKey, this.#branches] = [floor.key, []];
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

  /**
   * Merges the backup files that are due into one. Resolves with the level of the new file; undefined if no merge is
   * due, or if the history has changed meanwhile.
   */
  async #merge(keepMs: number): Promise<string | undefined> {
    const { access, position } = this.#parts;
    const before = position();
    const merge = before && dueMerge(before.chain, keepMs, before);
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

/**
 * Prepares a position for pruning. A database that must send a new full copy has no chain of files in its position. It
 * then gets the chain that a restore would read, so that pruning keeps those files.
 */
function withChain(position: Position): Position {
  const { main } = position.survey;
  if (position.chain.length > 0 || main?.history.id !== position.history.id) return position;
  return { ...position, chain: new Chains(main.tail).to(main.newest) };
}
