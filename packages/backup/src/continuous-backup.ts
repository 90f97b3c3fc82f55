/* The continuous backup of one volume in one thread. The object stays in use when the thread rejoins the volume as a new member. */
import {
  type Cancel,
  cancellable,
  hasCode,
  jsonOf,
  type Logger,
  onAbort,
  signalWithin,
  utf8,
  withAnySignal,
  withoutSecrets,
} from "@holdfast/environment/internal";
import { resolve, sep } from "node:path";
import { Readable } from "node:stream";
import { devicePath } from "@holdfast/block-device/internal";
import { BackupError, type BackupParts, type Member } from "@holdfast/member/internal";
import { nodeClock, unlessCode } from "@holdfast/platform-node/internal";
import type { Volume } from "@holdfast/volume-node";
import { backupPartsOf, flushBackup } from "@holdfast/volume-node/internal";
import { locationOf } from "@holdfast/volume-node/light";
import { BACKUP_CLOSE_MS, type BackupOffer } from "@holdfast/volume/internal";
import type { Bucket } from "./buckets/bucket.ts";
import { parseClaim } from "./format/claim-names.ts";
import type { BucketAccess } from "./format/piece-file.ts";
import { targetOf } from "./format/target.ts";
import { identityOf, isBesideOriginal, parseState } from "./history/sender-state.ts";
import { writeHeartbeats } from "./history/heartbeats.ts";
import { surveyAddress } from "./history/survey.ts";
import { isEndOf, takeOver } from "./history/take-over.ts";
import { hasBackup } from "./restoring/has-backup.ts";
import { START_CHECK_MS, Ownership } from "./sending/ownership.ts";
import { Sender } from "./sending/sender.ts";
import { isBehind } from "./sending/standing.ts";

/** How a volume is backed up. */
export interface BackupSettings extends Pick<BucketAccess, "onBytes"> {
  /** The path or URL of the volume. */
  readonly url: string;
  /** The interval between two moments while there are writes. With 0, only a flush sends one. */
  readonly everyMs?: number | undefined;
  /** The retention: each moment that is younger than this can be restored. */
  readonly keepMs?: number | undefined;
  /** The time limit for sending the unsent writes before a member leaves. By default, a large transfer may exceed it. */
  readonly closeTimeoutMs?: number | undefined;
  /** The name of the claim with which this thread has restored the volume. */
  readonly claim?: string | undefined;
  readonly log: Logger;
}

const EVERY_MS = 1000;

/** An outage delays the first start with an address by at most this time. */
const CHECK_TIMEOUT_MS = 5000;

/** Writing this file shows that the credentials may write. */
const PROBE_FILE = {
  key: "holdfast-backup.txt",
  text: 'This is a backup of a Holdfast database. The command "holdfast restore" reads it.\n',
};

/** Offers each membership of a volume as the sender to one bucket. */
export class ContinuousBackup {
  readonly bucket: Bucket;
  readonly #settings: BackupSettings;
  readonly #offer: BackupOffer;
  readonly #ownership: Ownership;
  /** True once the check of a new address has written to the bucket. */
  #hasWritten = false;
  #active:
    | {
        readonly volume: Volume;
        readonly parts: BackupParts<Member>;
        readonly sender: Sender;
        readonly stop: AbortController;
      }
    | undefined;

  constructor(bucket: Bucket, settings: BackupSettings) {
    this.bucket = bucket;
    this.#settings = settings;
    this.#ownership = new Ownership(settings.url, settings.claim);
    this.#offer = {
      ...targetOf(bucket),
      everyMs: Math.ceil(settings.everyMs ?? EVERY_MS),
      // Neither messages nor JSON can hold Infinity.
      keepMs: settings.keepMs && Math.min(Math.ceil(settings.keepMs), Number.MAX_SAFE_INTEGER),
    };
  }

  /**
   * Tries an address that the volume has not sent to yet. An outage is no error here: the sender reports it.
   *
   * @throws `ERR_HOLDFAST_BACKUP_REFUSED` or `ERR_HOLDFAST_BACKUP_CONFLICT`
   */
  async checkAddress(volume: Volume, signal: AbortSignal | undefined): Promise<void> {
    const [{ continuous }, { bucket }] = [await backupPartsOf(volume), this];
    const record = await continuous.record(signal);
    if (record?.target === this.#offer.target) return;
    const access = this.#access(signalWithin(CHECK_TIMEOUT_MS, signal));
    const check = async (): Promise<void> => {
      await bucket.prepare();
      await this.#ownership.locate(access, parseState(record?.state));
      await bucket.put(PROBE_FILE.key, Readable.from([utf8.encode(PROBE_FILE.text)]), access.signal);
    };
    try {
      await cancellable(check(), access.signal, "checking the address of the backup");
      this.#hasWritten = true;
    } catch (error) {
      const isOutage = access.signal.aborted
        ? signal?.aborted !== true
        : hasCode(error, "ERR_HOLDFAST_BACKUP_UNAVAILABLE");
      // The check of a new backup address has failed. An outage is ignored. So is any error if the volume now records
      // this address: another process of this database may have begun the history that looked like another database's.
      if (!isOutage && (await continuous.record(signal))?.target !== this.#offer.target) throw error;
    }
  }

  /**
   * If another database may have taken the backup's address over, waits for one attempt to send, which warns and
   * updates the status. Call it after {@link start}.
   *
   * @param isNew - True if the volume has just been created. It then waits too: if the program died between claiming
   * the address and sending its first moment, restores would refuse.
   */
  async checkOwner(volume: Volume, signal: AbortSignal | undefined, isNew: boolean = false): Promise<void> {
    const state = parseState((await (await backupPartsOf(volume)).continuous.record(signal))?.state);
    const access = this.#access(signal ?? new AbortController().signal);
    if ((isNew && this.#hasWritten) || (await this.#ownership.isInQuestion(access, state)))
      await Promise.allSettled([flushBackup(volume, "all", signalWithin(CHECK_TIMEOUT_MS, signal))]);
  }

  /**
   * True if `open` has restored this database, no program has stored data in it, and the backup has more. False in an outage. Call it after
   * {@link start}.
   */
  async isOutdated(volume: Volume, signal: AbortSignal | undefined): Promise<boolean> {
    const { continuous } = await backupPartsOf(volume);
    const before = await continuous.record(signal);
    const state = parseState(before?.state);
    if (before?.target !== this.#offer.target || !state.hasNoData || state.claim === undefined) return false;
    if (state.copy !== undefined || (await isBesideOriginal(await identityOf(this.#settings.url), state)))
      return false;
    const access = this.#access(signalWithin(CHECK_TIMEOUT_MS, signal));
    try {
      const look = this.#access(signalWithin(START_CHECK_MS, signal));
      if (!(await cancellable(hasBackup(look), look.signal, "the look at the backup"))) return false;
      const { main } = await cancellable(surveyAddress(access), access.signal, "the look at the backup");
      if (main === undefined || !isBehind(state, main)) return false;
      // The unsent writes are flushed to the backup first. Only that shows whether a program has stored data in them.
      await unlessCode(
        flushBackup(volume, "all", signalWithin(CHECK_TIMEOUT_MS, signal)),
        "ERR_HOLDFAST_BACKUP_CONFLICT",
      );
    } catch (error) {
      // If the backup fails or times out here, the database does not count as outdated. The sender reports that
      // failure.
      if (
        signal?.aborted !== true &&
        (error instanceof BackupError || hasCode(error, "ERR_HOLDFAST_CANCELLED"))
      )
        return false;
      throw error;
    }
    const after = await continuous.record(signal);
    return after !== undefined && after.cut > before.cut && parseState(after.state).hasNoData === true;
  }

  /** True if this database has the last state of the history. */
  async isEndOf(volume: Volume, history: string, signal: AbortSignal): Promise<boolean> {
    const record = await (await backupPartsOf(volume)).continuous.record(signal);
    return await isEndOf(this.#access(signal), parseState(record?.state), history);
  }

  /**
   * Claims the address, and makes the next sender begin a new history. The earlier ones stay in the bucket.
   *
   * @param isOfRestore - If true, the call fails if another database has sent data since this database's restore claimed the address.
   */
  async takeOver(volume: Volume, signal: AbortSignal, isOfRestore: boolean = false): Promise<void> {
    const { continuous } = await backupPartsOf(volume);
    const { target, state: former } = (await continuous.record(signal)) ?? {};
    // A take-over resets the volume's backup state. It is refused while a process sends this database to another
    // address, because that process would lose its history there.
    if (
      target &&
      target !== this.#offer.target &&
      (await volume.status({ signal })).backup?.hasSender === true
    )
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_CONFLICT",
        "another process sends the backup of this database, which last went to another address: stop that process first",
      );
    await this.bucket.prepare();
    const state = await takeOver(this.#access(signal), parseState(former), isOfRestore);
    this.#ownership.held = state.claim;
    await continuous.reset(jsonOf(state), signal);
  }

  /** Offers this membership as the sender. Idempotent. */
  async start(volume: Volume): Promise<void> {
    const parts = await backupPartsOf(volume);
    if (this.#active?.volume === volume) return;
    this.stop();
    const [{ url, log, onBytes }, stop] = [this.#settings, new AbortController()];
    const access = { ...this.#access(stop.signal), onBytes };
    const sender = new Sender({
      parts,
      url,
      ownership: this.#ownership,
      flush: () => flushBackup(volume, "all", stop.signal),
      log,
      offer: this.#offer,
      access,
    });
    this.#active = { volume, parts, sender, stop };
    parts.continuous.setSender(sender);
    const owner = async (): Promise<string | undefined> => {
      const { hasNoData, claim } = parseState((await parts.continuous.record(stop.signal))?.state);
      return hasNoData && parseClaim(claim)?.owner;
    };
    const claimedMs = parseClaim(this.#settings.claim)?.timeMs;
    onAbort(stop.signal, writeHeartbeats(access, { owner, claimedMs, log }));
  }

  /** Acts as the sender until the bucket has the writes of all members, and merges and pruning are done. @throws {@link BackupError} */
  async sendOnce(volume: Volume, signal: AbortSignal): Promise<void> {
    await this.start(volume);
    try {
      await flushBackup(volume, "for a program", signal);
      await cancellable(Promise.resolve(this.#active?.sender.settled()), signal, "merging");
    } finally {
      this.stop();
    }
  }

  /**
   * Sends the writes of this member within the time limit. If the member leaves, it also lets a running merge end. A failure is only a
   * warning: the volume has the writes.
   */
  async sendRest(member: "stays" | "leaves", signal: AbortSignal | undefined): Promise<void> {
    if (this.#active === undefined || this.#active.volume.hasEnded) return;
    const [{ volume, sender }, { closeTimeoutMs = BACKUP_CLOSE_MS, log }] = [this.#active, this.#settings];
    const [limit, patient] = [signalWithin(closeTimeoutMs, signal), new AbortController()];
    const isPatient = member === "leaves" && this.#settings.closeTimeoutMs === undefined;
    const cancel = isPatient ? afterTransfers(sender, log, () => patient.abort()) : undefined;
    try {
      await withAnySignal([patient.signal, isPatient ? signal : limit], (rest) =>
        flushBackup(volume, "own", rest),
      );
    } catch (error) {
      // No second warning is needed. This database is superseded: its writes are in the bucket, and the sender has
      // already warned that a restore leaves them out.
      if (hasCode(error, "ERR_HOLDFAST_BACKUP_CONFLICT") && sender.hasReportedConflict) return;
      const facts = limit.aborted ? { closeTimeoutMs } : { err: error };
      return log.warn(
        { event: "backup.rest-unsent", ...facts },
        "the last writes could not be sent before closing, so the backup lacks them until another process sends them",
      );
    } finally {
      cancel?.();
    }
    // The next sender repeats a merge that is cut short.
    if (member === "leaves") await Promise.allSettled([cancellable(sender.settled(), limit, "merging")]);
  }

  /** Stops offering this member to the server as the backup's sender, and cancels all transfers. */
  stop(): void {
    this.#active?.parts.continuous.setSender(undefined);
    this.#active?.stop.abort();
    this.#active = undefined;
  }

  #access(signal: AbortSignal): BucketAccess {
    const { url } = this.#settings;
    const location =
      locationOf(url) === url
        ? withoutSecrets(devicePath(url) === url ? resolve(url) : url)
        : resolve(locationOf(url)) + sep;
    return { bucket: this.bucket, signal, location };
  }
}

/**
 * Calls `onEnd` after the time limit for closing. The limit restarts at the end of a large transfer: later writes cannot
 * be sent before that transfer, and the local disk may be discarded after the close.
 */
function afterTransfers(sender: Sender, log: Logger, onEnd: () => void): Cancel {
  const beganMs = nodeClock.now();
  let cancel: Cancel;
  const waitFrom = (sinceMs: number): void => {
    cancel = nodeClock.at(sinceMs + BACKUP_CLOSE_MS, () => {
      if (sender.transferEndMs <= sinceMs) return onEnd();
      if (sinceMs === beganMs)
        log.warn(
          { event: "backup.slow" },
          "closing waits for a large transfer to the backup; if this process is killed meanwhile, a restore lacks the writes behind that transfer",
        );
      waitFrom(Math.min(sender.transferEndMs, nodeClock.now()));
    });
  };
  waitFrom(beganMs);
  return () => cancel();
}
