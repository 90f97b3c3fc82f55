/*
 * The sizes of a folder's volume, which grows with its content and its members. remedies.ts retries a refused write.
 *
 * Sizes come from one fixed series. A process that is refused asks for the next size above the current one. Processes that are refused
 * at the same time therefore ask for the same size, and the volume grows once.
 */
import { stat } from "node:fs/promises";
import { devicePath } from "@holdfast/block-device/internal";
import { cancellable, hasCode, HoldfastError, messageOf, MIB } from "@holdfast/environment/internal";
import { JOURNAL_ENTRY_BYTES_MAX, LONG_VALUE_BYTES_MAX } from "@holdfast/item-store/internal";
import { formatSize } from "@holdfast/text";
import { GrowRefusedError } from "@holdfast/volume";
import { nodeClock } from "@holdfast/platform-node";
import {
  type AutomaticRemedy,
  FIRST_SIZE_BYTES,
  growDevice,
  growthRoomOf,
  inSteps,
  openByPlan,
  type OpeningPlan,
  type OpenVolumeOptions,
  seriesFrom,
  superOf,
  type VolumePort,
  volumeSizeOf,
} from "@holdfast/volume-node";
import { FullError, SHORTAGES } from "../opening/errors.ts";
import { type Growing, withRoom } from "../calls/remedies.ts";

/** The volume should have at least this share of free space, because compaction becomes slow below it. */
const FREE_SHARE_MIN = 1 / 4;

/**
 * The volume grows when less than this share of it is available, which is the free space without the reserves. Below a
 * sixteenth, the server rewrites segments after each flush. That frees little if writes are rare, so a small volume
 * with rare writes uses the higher share.
 */
const AVAILABLE_SHARE_MIN = { usual: 1 / 16, withMargin: 1 / 8 } as const;

/**
 * A volume of at least this size grows even if compacting its deleted items would free enough space. Its merges take
 * too long for writers to wait for them.
 */
const RECLAIMING_BYTES_MAX = 256 * MIB;

/** The free space is checked after this many bytes of writes. */
const CHECK_EVERY_BYTES = MIB;

/**
 * A process that writes slowly checks whether the volume must grow after this many bytes, at most once a second. Until
 * it does, the server rewrites segments to make room.
 */
const SLOW_CHECK = { bytes: 64 * 1024, ms: 1000 } as const;

/**
 * Even if few bytes were written, a write checks the free space once this time has passed since the last check. The
 * time doubles from `firstMs` to `maxMs`. Journals and small segments take space too, mostly soon after a start.
 */
const RARE_CHECK = { firstMs: 5000, maxMs: 300_000 } as const;

/** After a growth has failed, only a refused write tries again within this time. */
const FAILED_PAUSE_MS = 10_000;

/** The maximum number of growths for one opening. A refusal that persists after them has another cause. */
const STEPS_MAX = 10;

/**
 * The volume must be this many times as large as its longest value or transaction. One may take at most an eighth of
 * the data blocks, and a ninth part is added for the blocks that hold no data.
 */
export const LONGEST_SHARE: number = 9;

/**
 * The spare extents for new servers are used up, because several servers in a row have died or were deposed. A server
 * that grows the volume needs no spare, and creates new ones.
 */
const NO_SPARE = "ERR_HOLDFAST_NO_SPARE";

/** From this size on, a volume has enough spare extents. */
const ENOUGH_SPARES_BYTES = 64 * MIB;

/** Below this `maxSizeBytes`, the usual journals of a few processes would take much of the volume. */
const TIGHT_BYTES = 256 * MIB;

/** The error codes for a write that is too long, each with the limit that applies even on a large volume. */
const LENGTHS_MAX: ReadonlyMap<string, number> = new Map([
  ["ERR_HOLDFAST_VALUE_TOO_LONG", LONG_VALUE_BYTES_MAX],
  ["ERR_HOLDFAST_TRANSACTION_TOO_LARGE", JOURNAL_ENTRY_BYTES_MAX],
]);

/** Why the free space is checked. */
type Cause = "writes" | "rare writes" | "refusal";

/** A request to enlarge the volume. */
interface Need {
  /** The size that was too small. */
  readonly fromBytes: number;
  /** The smallest size that may be enough. */
  readonly leastBytes: number;
  /** The number of further growth steps beyond `leastBytes`. */
  readonly extraSteps?: number;
}

/** The growth of one volume. */
export class Growth implements Growing {
  /** The volume never grows beyond this size. */
  maxSizeBytes: number = Infinity;
  /** The advice in the error message when `maxSizeBytes` is reached. */
  capRemedy: string = "raise maxSizeBytes";
  /** The volume keeps its size while this is false. */
  isAllowed: () => boolean = () => true;
  readonly #tell: (message: string) => void;
  #unseenBytes = Infinity;
  #checkedAtMs = -Infinity;
  #rareCheckMs: number = RARE_CHECK.firstMs;
  #checkNotBeforeMs = -Infinity;
  #hasWarned = false;
  /** Returns the bytes by which the volume can still grow, given `maxSizeBytes` and the free disk space. */
  #room: () => Promise<number> = async () => 0;
  /** True if the last growth failed although `#room` allowed it, for example because of a quota. */
  #isHindered = false;
  /** The growth under way in this process. It never rejects. */
  #growing: Promise<unknown> | undefined;

  /** @param tell - Called once, when a growth in the background has failed. */
  constructor(tell: (message: string) => void = warnProcess) {
    this.#tell = tell;
  }

  /** Resolves when the growth under way in this process has ended, if there is one. */
  async settled(): Promise<void> {
    await this.#growing;
  }

  /** Opens the volume, and grows it if it has no room for another member. @throws {@link FullError} */
  open(path: string, options: OpenVolumeOptions, plan: OpeningPlan = {}): Promise<VolumePort> {
    return this.join(path, options, { ...plan, rest: { isPrivate: false }, takesTurn: true });
  }

  /** Like {@link open}, but by default the member keeps its timers running while idle, and does not wait for a permit to open. */
  async join(path: string, options: OpenVolumeOptions, plan: OpeningPlan = {}): Promise<VolumePort> {
    let volume: VolumePort | undefined;
    this.#room = () => {
      // A process that has no `maxSizeBytes` of its own and has not written, such as a health check, reports the room
      // for growth by the limit that the writers have recorded.
      const hasNotWritten = this.maxSizeBytes === Infinity && this.#checkedAtMs === -Infinity;
      return growthRoomOf(path, hasNotWritten ? undefined : this.maxSizeBytes);
    };
    return (volume = await openByPlan(path, options, {
      ...plan,
      remedies: [...(plan.remedies ?? []), ...(this.isAllowed() ? [this.#remedy()] : [])],
      grower: {
        onShortage: () => volume && this.#checkInBackground(volume, "refusal"),
        mayGainSpares: () => plan.rest !== undefined && this.maxSizeBytes >= ENOUGH_SPARES_BYTES,
        isTight: this.maxSizeBytes < TIGHT_BYTES,
        withRoom: (sizeBytes, attempt, signal) =>
          volume === undefined || !this.isAllowed()
            ? attempt()
            : withRoom(volume, attempt, { growth: this, sizeBytes, signal }).catch((error: unknown) => {
                throw error instanceof FullError ? error.cause : error;
              }),
      },
      growthRoom: async () => (this.#isHindered || !this.isAllowed() ? 0 : await this.#room()),
    }));
  }

  #remedy(): AutomaticRemedy {
    let triedBytes: number | undefined;
    let stepCount = 0;
    return {
      async prepare(opening) {
        // The size is read after the wait for the permit to open, because the volume may grow during that wait.
        await opening.enter();
        // An error of `stat` is ignored, because the attempt to open the volume that follows reports any problem with
        // the path.
        triedBytes = (await stat(devicePath(opening.url) ?? opening.url).catch(() => undefined))?.size;
      },
      mend: async (refusal, opening) => {
        if (
          triedBytes === undefined ||
          stepCount === STEPS_MAX ||
          !isRefusal(refusal, ...SHORTAGES, NO_SPARE)
        )
          return false;
        stepCount += 1;
        const growsToBlocks = await this.#extendForMember(
          opening.url,
          { triedBytes, refusal },
          opening.options.signal,
        );
        opening.plan = { ...opening.plan, growsToBlocks };
        return true;
      },
    };
  }

  /**
   * Returns a function that grows the volume enough to retry a refused write, or undefined if no size would help. That
   * function throws {@link FullError}.
   */
  remedyFor(
    error: unknown,
    refused: { readonly fromBytes: number; readonly writeBytes: number },
  ): ((volume: VolumePort, signal: AbortSignal | undefined) => Promise<void>) | undefined {
    if (!isRefusal(error, ...SHORTAGES, ...LENGTHS_MAX.keys())) return undefined;
    const leastBytes = sizeAfter(error, { ...refused, maxBytes: this.maxSizeBytes });
    if (leastBytes === undefined) return undefined;
    return async (volume, signal) => {
      const growing = this.#serialized(() =>
        this.#grow(volume, { fromBytes: refused.fromBytes, leastBytes }),
      );
      const obstacle = await cancellable(growing, signal, "the write");
      if (obstacle !== undefined) throw new FullError(error, { sizeBytes: volume.sizeBytes, obstacle });
    };
  }

  /** Notes a write of about `sizeBytes`. */
  wrote(volume: VolumePort, sizeBytes: number): void {
    this.#unseenBytes += sizeBytes;
    if (sizeBytes === 0) return;
    const isRare = this.#unseenBytes < SLOW_CHECK.bytes;
    const pauseMs = isRare ? this.#rareCheckMs : SLOW_CHECK.ms;
    if (this.#unseenBytes < CHECK_EVERY_BYTES && nodeClock.now() - this.#checkedAtMs < pauseMs) return;
    if (isRare) this.#rareCheckMs = Math.min(2 * pauseMs, RARE_CHECK.maxMs);
    this.#checkInBackground(volume, isRare ? "rare writes" : "writes");
  }

  /**
   * Grows the volume in the background if its free space is low. Nothing waits for that: flushes, sweeps and replays
   * that found no room try again by themselves.
   */
  #checkInBackground(volume: VolumePort, cause: Cause): void {
    if (this.#growing !== undefined || !this.isAllowed()) return;
    this.#unseenBytes = 0;
    this.#checkedAtMs = nodeClock.now();
    if (volume.sizeBytes + FIRST_SIZE_BYTES > this.maxSizeBytes || nodeClock.now() < this.#checkNotBeforeMs)
      return;
    this.#serialized(() => this.#checkFreeSpace(volume, cause)).catch((error: unknown) => {
      // A failed growth causes a warning, unless the membership has ended, which is reported elsewhere.
      if (!volume.hasEnded && !hasCode(error, "ERR_HOLDFAST_CLOSED")) this.#warn(messageOf(error));
    });
  }

  async #checkFreeSpace(volume: VolumePort, cause: Cause): Promise<void> {
    const fromBytes = volume.sizeBytes;
    if (!(await needsGrowth(volume, cause))) return;
    const obstacle = await this.#grow(volume, { fromBytes, leastBytes: fromBytes + FIRST_SIZE_BYTES });
    if (obstacle !== undefined) this.#warn(`the database is nearly full, and cannot grow: ${obstacle}`);
  }

  #warn(message: string): void {
    this.#checkNotBeforeMs = nodeClock.now() + FAILED_PAUSE_MS;
    if (!this.#hasWarned) this.#tell(message);
    this.#hasWarned = true;
  }

  #serialized<T>(work: () => Promise<T>): Promise<T> {
    const done = (this.#growing ?? Promise.resolve()).then(work);
    const own = Promise.allSettled([done]).then(() => {
      if (this.#growing === own) this.#growing = undefined;
    });
    this.#growing = own;
    return done;
  }

  /**
   * Grows the volume as `need` asks. Resolves with undefined if it has grown, and otherwise with the reason why it
   * cannot.
   */
  async #grow(volume: VolumePort, need: Need): Promise<string | undefined> {
    const hasGrown = (): boolean => volume.sizeBytes > need.fromBytes;
    if (hasGrown()) return undefined;
    const ended = new AbortController();
    const onProgress = (): void => void (volume.hasEnded && ended.abort());
    try {
      return await this.#trySizes(need, (sizeBytes) =>
        volume.grow({ sizeBytes, onProgress, signal: ended.signal }),
      );
    } catch (error) {
      // The error does not matter if the volume is larger by now: another process has grown it, to less than one growth
      // step below the requested size.
      if (hasGrown()) return undefined;
      // If the growth was cancelled because the membership ended, `statfs` is called only to throw the error that ended
      // it. The caller needs that error, and not the cancellation.
      if (ended.signal.aborted) await volume.member.statfs();
      throw error;
    }
  }

  /**
   * Lengthens the volume's file after an opening was refused for lack of room. Resolves with the new block count, which
   * the next opening commits; undefined if the volume has grown meanwhile.
   */
  async #extendForMember(
    path: string,
    { triedBytes, refusal }: { readonly triedBytes: number; readonly refusal: HoldfastError },
    signal: AbortSignal | undefined,
  ): Promise<bigint | undefined> {
    const { superBlock, device: identity } = await superOf(path);
    const fromBytes = Number(await volumeSizeOf(path, superBlock));
    if (fromBytes > triedBytes) return undefined;
    let wanted: bigint | undefined;
    const commit = async (blockCount: bigint): Promise<void> => void (wanted = blockCount);
    // The least growth that lets this process join. The volume may grow by more, because many processes may start
    // together, and each refusal for lack of room makes all of them open it again.
    const leastBytes = fromBytes + FIRST_SIZE_BYTES;
    const need =
      refusal.code === NO_SPARE
        ? {
            fromBytes,
            leastBytes,
            extraSteps: Math.max(0, (ENOUGH_SPARES_BYTES - leastBytes) / FIRST_SIZE_BYTES),
          }
        : { fromBytes, leastBytes, extraSteps: fromBytes > FIRST_SIZE_BYTES ? 1 : 0 };
    const obstacle = await this.#trySizes(need, (sizeBytes) =>
      growDevice({ url: path, identity, commit, isOneOfMany: true }, { sizeBytes, signal }),
    );
    if (obstacle !== undefined) throw new FullError(refusal, { sizeBytes: fromBytes, obstacle });
    return wanted;
  }

  /**
   * Grows the volume to the next standard size that is enough, or to the least sufficient size if the disk has no room
   * for that. Resolves with the reason if neither works.
   */
  async #trySizes(
    { fromBytes, leastBytes, extraSteps = 0 }: Need,
    grow: (sizeBytes: number) => Promise<unknown>,
  ): Promise<string | undefined> {
    const { maxSizeBytes } = this;
    if (leastBytes > maxSizeBytes)
      return `it needs ${formatSize(leastBytes)}, and maxSizeBytes is ${formatSize(maxSizeBytes)}; delete data, or ${this.capRemedy}`;
    let usualBytes = seriesFrom(leastBytes);
    for (let step = 0; step < extraSteps; step += 1) usualBytes = seriesFrom(usualBytes + 1);
    // Grows straight to `maxSizeBytes` if the remainder would be less than the smallest growth, because that remainder
    // could never be used.
    if (usualBytes + FIRST_SIZE_BYTES > maxSizeBytes) usualBytes = Math.floor(maxSizeBytes);
    let obstacle: string | undefined;
    for (const sizeBytes of new Set([usualBytes, leastBytes])) {
      try {
        await grow(sizeBytes);
        this.#isHindered = false;
        return undefined;
      } catch (error) {
        if (!(error instanceof GrowRefusedError)) throw error;
        obstacle = error.reason;
      }
    }
    this.#isHindered = leastBytes - fromBytes <= (await this.#room());
    return obstacle;
  }
}

/**
 * True if the volume is low on space. Space that will be freed anyway is no reason to grow, because the file never
 * shrinks by itself.
 */
async function needsGrowth(volume: VolumePort, cause: Cause): Promise<boolean> {
  const { totalBlocks, freeBlocks, availableBlocks } = await volume.member.statfs();
  const freeBlocksMin = Number(totalBlocks) * FREE_SHARE_MIN;
  const isSmall = volume.sizeBytes < RECLAIMING_BYTES_MAX;
  const shareMin = AVAILABLE_SHARE_MIN[isSmall && cause === "rare writes" ? "withMargin" : "usual"];
  const unavailableBlocks = Number(totalBlocks) * shareMin - Number(availableBlocks);
  const lackingBlocks = Math.max(freeBlocksMin - Number(freeBlocks), unavailableBlocks);
  if (lackingBlocks <= 0) return false;
  if (cause === "refusal") return true;
  // A small volume grows only if compacting its deleted items would not free enough space. Otherwise the writers wait
  // for that compaction.
  if (isSmall) return (await volume.joined().deletedBlocks()) < lackingBlocks;
  if (unavailableBlocks > 0) return true;
  // `freeBlocksMin` is the reserve that compaction needs. Blocks that are already granted to members count towards it
  // here.
  const status = await volume.member.status();
  return Number(status.freeBlocks + status.grantedBlocks) < freeBlocksMin;
}

function warnProcess(message: string): void {
  process.emitWarning(message, { type: "HoldfastWarning", code: "ERR_HOLDFAST_GROW_REFUSED" });
}

function isRefusal(error: unknown, ...codes: readonly string[]): error is HoldfastError {
  return error instanceof HoldfastError && !(error instanceof FullError) && hasCode(error, ...codes);
}

/** The smallest size that may accept a refused write. Undefined if there is none. */
function sizeAfter(
  refusal: HoldfastError,
  { fromBytes, writeBytes, maxBytes }: Readonly<Record<"fromBytes" | "writeBytes" | "maxBytes", number>>,
): number | undefined {
  const lengthMax = LENGTHS_MAX.get(refusal.code);
  if (lengthMax === undefined)
    return Math.max(
      fromBytes + FIRST_SIZE_BYTES,
      Math.min(fromBytes + inSteps(writeBytes), Math.floor(maxBytes)),
    );
  const lengthBytes = Number(refusal.facts["lengthBytes"]);
  // True if the write was refused at the highest length limit that any volume has, so that growing cannot help. The
  // margin is needed because a transaction's limit is a few bytes below that of its journal entry.
  const isAtLimit = Number(refusal.facts["maxBytes"]) > lengthMax - 1024;
  // No growth helps a write that exceeds the limit of even a large volume. That is judged by the length that the store
  // has measured, because `writeBytes` is an estimate, and may be twice as much.
  if (lengthBytes > lengthMax || isAtLimit || "callsMax" in refusal.facts) return undefined;
  // A write was refused as too long, but the volume is already much larger than that length requires. So another limit
  // was hit, and growing would not help.
  if (fromBytes > 2 * LONGEST_SHARE * lengthBytes) return undefined;
  return Math.max(fromBytes + FIRST_SIZE_BYTES, inSteps(lengthBytes * LONGEST_SHARE));
}
