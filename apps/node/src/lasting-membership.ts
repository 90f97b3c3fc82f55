/*
 * A membership that begins anew when the device refused a write: a disk without space for a second, as thin storage is
 * until it is extended, must not end a member's service for good.
 *
 * A member cannot go on behind such a write, since that may land at any later time. So it leaves, which its store has done by
 * then, and this process opens the volume again under another rid. What was acknowledged is in the former journal, which the
 * server replays; calls that had not returned have been told that their outcome is unknown. Locks and transactions of the
 * program are lost by that, so `openVolume` leaves the decision to its caller; a member that only serves commands has none.
 *
 * A failed write keeps its blocks in quarantine until this process has ended, so it does this only so often.
 */
import { deferred, DeviceError, doubledPause, type Logger, sleep } from "@holdfast/environment";
import { EvictedError } from "@holdfast/member";
import { nodePorts } from "@holdfast/platform-node";
import type { Volume } from "./open-volume.ts";
import { SuccessiveAccess } from "./successive-access.ts";

/** Memberships that left blocks in quarantine before the process has to end, which gives them back. */
export const MEMBERSHIPS_MAX = 8;

/** The first pause before the volume is opened again, in milliseconds; it doubles with each failure in a row; */
const PAUSE_MIN_MS = 100;

/** and is never longer than this. */
const PAUSE_MAX_MS = 10_000;

/** A membership that lasted so long was a good one: the next pause is the first one again. */
const CALM_MS = 60_000;

/** What the device may refuse today and take tomorrow. */
const DEVICE_TROUBLES: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_DEVICE_OPEN",
  "ERR_HOLDFAST_DEVICE_READ",
  "ERR_HOLDFAST_DEVICE_WRITE",
  "ERR_HOLDFAST_DEVICE_FLUSH",
]);

/** What a lasting membership needs. */
export interface LastingOptions {
  /** Opens the volume. */
  readonly open: (onLost: (error: Error) => void) => Promise<Volume>;
  readonly log: Logger;
  /** Ends a pause, and an opening. */
  readonly signal: AbortSignal;
  /** Also opens the volume again after an eviction. */
  readonly outlastsEvictions?: boolean;
}

/** One membership of several. */
interface Opened {
  readonly volume: Volume;
  readonly lost: Promise<Error>;
  readonly sinceMs: number;
}

/** A member of a volume, for as long as the device lets it be one. */
export class LastingMembership {
  /** Reaches the volume through the membership of the moment. */
  readonly access: SuccessiveAccess = new SuccessiveAccess();
  /** Rejects with the reason when this process cannot be a member any more. */
  readonly ended: Promise<never>;
  readonly #options: LastingOptions;
  #volume: Volume;
  #quarantinedCount = 0;

  private constructor(options: LastingOptions, first: Opened) {
    this.#options = options;
    this.#volume = first.volume;
    this.access.use(first.volume);
    this.ended = this.#last(first);
    this.ended.catch(() => {});
  }

  /** Opens the volume for the first time. @throws what `open` throws. */
  static async open(options: LastingOptions): Promise<LastingMembership> {
    return new LastingMembership(options, await openOnce(options));
  }

  /** The membership of the moment. Between two of them it is the one that has ended. */
  get volume(): Volume {
    return this.#volume;
  }

  /** The rid of the moment. */
  get rid(): bigint {
    return this.#volume.rid;
  }

  /** Leaves in order. */
  close(): Promise<void> {
    return this.#volume.close();
  }

  async #last(first: Opened): Promise<never> {
    let pauseMs = PAUSE_MIN_MS;
    for (let now = first; ;) {
      const reason = await now.lost;
      this.access.pause(reason);
      await leave(now.volume);
      if (nodePorts.clock.now() - now.sinceMs > CALM_MS) pauseMs = PAUSE_MIN_MS;
      if (now.volume.mayStillWrite) this.#quarantinedCount += 1;
      const former = now.volume;
      [now, pauseMs] = await this.#openAgain(reason, pauseMs);
      this.#volume = now.volume;
      this.access.use(now.volume);
      this.#options.log.warn(
        { event: "run.reopened", rid: now.volume.rid, formerRid: former.rid },
        "this process is a member again",
      );
    }
  }

  async #openAgain(reason: Error, firstPauseMs: number): Promise<[Opened, number]> {
    const { log, signal, outlastsEvictions = false } = this.#options;
    let error: unknown = reason;
    for (let pauseMs = firstPauseMs; ; pauseMs = doubledPause(pauseMs, PAUSE_MAX_MS)) {
      const isPassing = isOfDevice(error) || (outlastsEvictions && error instanceof EvictedError);
      if (!isPassing || this.#quarantinedCount >= MEMBERSHIPS_MAX) throw error;
      log.warn({ event: "run.reopens", err: error, pauseMs }, "the volume is opened again");
      await sleep(nodePorts.clock, pauseMs, signal);
      try {
        return [await openOnce(this.#options), doubledPause(pauseMs, PAUSE_MAX_MS)];
      } catch (cause) {
        error = cause;
      }
    }
  }
}

async function openOnce({ open }: LastingOptions): Promise<Opened> {
  const lost = deferred<Error>();
  const volume = await open((error) => lost.resolve(error));
  return { volume, lost: lost.promise, sinceMs: nodePorts.clock.now() };
}

/** Closes what is over already: it says once more why. */
async function leave(volume: Volume): Promise<void> {
  await volume.close().catch(() => {});
}

/** True if the first cause is a device that did not do what it was asked. */
function isOfDevice(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause)
    if (cause instanceof DeviceError) return DEVICE_TROUBLES.has(cause.code);
  return false;
}
