/* The continuous backup of one volume in one thread. The object stays in use when the thread rejoins the volume as a new member. */
import {
  type Cancel,
  cancellable,
  defer,
  encodeJson,
  hasCode,
  hexId,
  HoldfastError,
  type Logger,
  signalWithin,
  SILENT_LOGGER,
  unlessError,
  withAnySignal,
} from "@holdfast/environment/internal";
import { BackupError, type BackupParts, type Member } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node/internal";
import {
  backupLocationOf,
  backupPlaceOf,
  flushBackup,
  isSharedDisk,
  type VolumePort,
} from "@holdfast/volume-node";
import { BACKUP_CLOSE_MS, type BackupOffer } from "@holdfast/volume/internal";
import type { Bucket } from "./buckets/bucket.ts";
import { parseClaim } from "./format/claim-names.ts";
import { type BucketAccess, putText } from "./format/piece-file.ts";
import { targetOf } from "./format/target.ts";
import { stepsSince } from "./history/changes.ts";
import { AddressTakenError, listClaims } from "./history/claims.ts";
import { TIMES } from "./history/questions.ts";
import { parseState, type SenderState, updateState } from "./history/sender-state.ts";
import { surveyAddress } from "./history/survey.ts";
import { isEndOf, takeOver } from "./history/take-over.ts";
import { BehindError } from "./sending/conflicts.ts";
import { Keeper } from "./sending/keeper.ts";
import { Ownership } from "./sending/ownership.ts";
import { Sender } from "./sending/sender.ts";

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
  /** True if a volume that is refused may be restored again, provided that the backup has all its writes. */
  readonly handOver?: boolean | undefined;
  /** Absent for a command. The option of a program turns the backup on, and then each other program sends it as a *substitute*. */
  readonly role?: "option" | "substitute" | undefined;
  readonly log: Logger;
}

/** The result of a start that is refused, although the volume may be replaced by a restore. */
export interface Outdated {
  readonly refusal: BackupError;
  /** Checks again that the backup has all writes of the volume. */
  readonly isStillInBackup: (volume: VolumePort, signal: AbortSignal | undefined) => Promise<boolean>;
}

const EVERY_MS = 1000;

/** The processes of release 0.7 take their turns by this lock. */
const LOCK = "holdfast:backup";

/** An address that does not answer for this long counts as unreachable at a start. */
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
  #disk: string | undefined;
  /** The way to the server in the latest membership. */
  #link: BackupParts<Member>["continuous"] | undefined;
  #active:
    | {
        readonly volume: VolumePort;
        readonly parts: BackupParts<Member>;
        readonly sender: Sender;
        readonly keeper: Keeper | undefined;
        readonly stop: AbortController;
      }
    | undefined;

  constructor(bucket: Bucket, settings: BackupSettings) {
    this.bucket = bucket;
    this.#settings = settings;
    this.#ownership = new Ownership(settings.url, settings.claim, {
      isSubstitute: settings.role === "substitute",
      keepsToBinding: settings.role !== undefined && settings.handOver !== true,
      places: async (signal) => (await this.#link?.stored(signal))?.home?.places ?? [],
    });
    this.#offer = {
      ...targetOf(bucket),
      everyMs: Math.ceil(settings.everyMs ?? EVERY_MS),
      // Neither messages nor JSON can hold Infinity.
      keepMs: settings.keepMs && Math.min(Math.ceil(settings.keepMs), Number.MAX_SAFE_INTEGER),
      place: backupPlaceOf(backupLocationOf(settings.url)),
      wholeAddress: settings.role === "option" ? bucket.address : undefined,
      isSubstitute: settings.role === "substitute" || undefined,
    };
  }

  /**
   * Tries an address that the volume has not sent to yet. An outage is no error here: the sender reports it.
   *
   * @throws `ERR_HOLDFAST_BACKUP_REFUSED` or `ERR_HOLDFAST_BACKUP_CONFLICT`
   */
  async checkAddress(volume: VolumePort, signal: AbortSignal | undefined): Promise<void> {
    const { continuous } = await volume.joined().backupParts();
    const record = await continuous.record(signal);
    if (record?.target === this.#offer.target) return;
    const access = this.#access(signalWithin(CHECK_TIMEOUT_MS, signal));
    const check = async (): Promise<void> => {
      await this.bucket.prepare();
      await this.#ownership.locate(access, parseState(record?.state));
      await putText(access, PROBE_FILE.key, PROBE_FILE.text);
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
   * Gets the address, unless another process of the database has it, and then starts to send.
   *
   * @param isNew - True if the volume has just been created. The call then waits for its first moment: if the program
   * died between claiming the address and sending that, restores would refuse.
   * @throws `ERR_HOLDFAST_BACKUP_CONFLICT` if another database answers, or if the backup has a change that the volume lacks.
   */
  async begin(
    volume: VolumePort,
    signal: AbortSignal | undefined,
    isNew: boolean = false,
  ): Promise<Outdated | undefined> {
    if (await isSharedDisk(this.#settings.url)) this.#disk = hexId(volume.member.fsid);
    const link = (this.#link = (await volume.joined().backupParts()).continuous);
    await this.checkAddress(volume, signal);
    const outdated = await inTurn(volume, signal, async (): Promise<Outdated | undefined> => {
      const { hasSender = false } = (await volume.member.status({ signal })).backup ?? {};
      const { record, hasOnlySubstitutes } = await link.stored(signal);
      const { copy, supersededMs } = parseState(record?.state);
      // Substitutes cannot get a lost address back.
      const isAwaited =
        hasOnlySubstitutes === true && supersededMs !== undefined && this.#settings.role !== "substitute";
      const refusal =
        !hasSender || isAwaited || copy === "declared" ? await this.#admit(volume, signal) : undefined;
      if (refusal === undefined) {
        await this.start(volume);
        return undefined;
      }
      if (this.#settings.handOver !== true || !(await this.#isInBackup(volume, signal))) throw refusal;
      return {
        refusal,
        isStillInBackup: (again, own) => inTurn(again, own, () => this.#isInBackup(again, own)),
      };
    });
    if (outdated !== undefined) return outdated;
    if (isNew && this.#hasWritten)
      await Promise.allSettled([flushBackup(volume, "all", signalWithin(CHECK_TIMEOUT_MS, signal))]);
    return undefined;
  }

  /** Resolves with the refusal, if there is one. A database that cannot reach the address goes on as it was. */
  async #admit(volume: VolumePort, signal: AbortSignal | undefined): Promise<BackupError | undefined> {
    const [{ continuous }, state] = [await volume.joined().backupParts(), await stateOf(volume, signal)];
    const { role, log } = this.#settings;
    const look = this.#access(signalWithin(CHECK_TIMEOUT_MS, signal));
    const store = (next: SenderState): Promise<unknown> =>
      unlessError(
        updateState(continuous, () => next, signal),
        "ERR_HOLDFAST_NO_SPACE",
      );
    try {
      await cancellable(listClaims(look), look.signal, "the look at the backup").catch((cause: unknown) => {
        if (!look.signal.aborted || signal?.aborted === true) throw cause;
        throw new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", `${this.bucket.address} does not answer`, {
          cause,
        });
      });
      await store(
        await this.#ownership.admit({ ...this.#access(signal), log }, state, {
          isLazy: this.#offer.everyMs === 0,
        }),
      );
      return undefined;
    } catch (error) {
      if (error instanceof AddressTakenError || error instanceof BehindError) {
        const supersededMs = state.supersededMs ?? Math.floor(nodeClock.wallMs());
        // A substitute has asked for no backup, so its database ends as one that has lost the address does.
        // So does one whose hand-over was cut short, which would still read.
        const isLost = state.stop === "handing" || (state.stop === undefined && role === "substitute");
        await store({ ...state, supersededMs, stop: isLost ? "lost" : state.stop });
        return role === "substitute" ? undefined : new BackupError(error.code, error.message);
      }
      // A copy, or a database that was refused before and is not stopped, would confirm writes that no restore gives.
      const wasRefused =
        state.copy === "declared"
          ? role !== undefined
          : state.supersededMs !== undefined && state.stop === undefined;
      if (!(error instanceof BackupError) || error.code === "ERR_HOLDFAST_BACKUP_CONFLICT" || wasRefused)
        throw error;
      return undefined;
    }
  }

  /** True if the history that a restore gives has all writes of the volume. A round shows whether any are unsent. */
  async #isInBackup(volume: VolumePort, signal: AbortSignal | undefined): Promise<boolean> {
    const { continuous } = await volume.joined().backupParts();
    const before = await continuous.record(signal);
    const state = parseState(before?.state);
    if (
      before?.target !== this.#offer.target ||
      state.moment === undefined ||
      state.supersededMs === undefined
    )
      return false;
    await this.start(volume, { isKept: false });
    try {
      await unlessError(flushBackup(volume, "all", signal), "ERR_HOLDFAST_BACKUP_CONFLICT");
    } finally {
      this.stop();
      await continuous.withdraw(signal);
    }
    const after = await continuous.record(signal);
    if (after === undefined || after.cut <= before.cut || parseState(after.state).moment !== state.moment)
      return false;
    const access = this.#access(signal);
    const { main } = await surveyAddress(access);
    return main !== undefined && (await stepsSince(access, main, state)) !== undefined;
  }

  /** Undefined unless a write must first wait for a look at the address, as after a long pause of this process. */
  whenCertain(): Promise<void> | undefined {
    return this.#active?.keeper?.whenCertain();
  }

  /** True if this database has the last state of the history. */
  async isEndOf(volume: VolumePort, history: string, signal: AbortSignal): Promise<boolean> {
    return await isEndOf(this.#access(signal), await stateOf(volume, signal), history);
  }

  /**
   * Claims the address, and makes the next sender begin a new history. The earlier ones stay in the bucket.
   *
   * @param isOfRestore - If true, the call fails if another database has sent data since this database's restore claimed the address.
   */
  async takeOver(volume: VolumePort, signal: AbortSignal, isOfRestore: boolean = false): Promise<void> {
    const { continuous } = await volume.joined().backupParts();
    const { record, home } = await continuous.stored(signal);
    const { target, state: former } = record ?? {};
    // A take-over resets the volume's backup state. It is refused while a process sends this database to another
    // address, because that process would lose its history there.
    if (
      target &&
      target !== this.#offer.target &&
      (await volume.member.status({ signal })).backup?.hasSender === true
    )
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_CONFLICT",
        "another process sends the backup of this database, which last went to another address: stop that process first",
      );
    await this.bucket.prepare();
    const state = await takeOver(this.#access(signal), parseState(former), isOfRestore);
    this.#ownership.held = state.claim;
    await continuous.reset(encodeJson(state), signal, home);
  }

  /** Offers this membership as the sender. Idempotent. @param options.isKept - False for a single round that answers no question. */
  async start(volume: VolumePort, { isKept = true }: { readonly isKept?: boolean } = {}): Promise<void> {
    const parts = await volume.joined().backupParts();
    if (this.#active?.volume === volume) return;
    this.stop();
    const [{ url, onBytes }, stop] = [this.#settings, new AbortController()];
    const access = { ...this.#access(stop.signal), onBytes };
    const log = isKept ? this.#settings.log : SILENT_LOGGER;
    const [link, ownership, offer] = [parts.continuous, this.#ownership, this.#offer];
    const common = { ownership, offer, access, log, flush: () => flushBackup(volume, "all", stop.signal) };
    const sender = new Sender({ ...common, parts, url });
    this.#link = link;
    link.setSender(sender);
    const keeper = isKept ? new Keeper({ ...common, link, lookMs: lookMsOf(offer) }) : undefined;
    this.#active = { volume, parts, sender, keeper, stop };
  }

  /** Acts as the sender until the bucket has the writes of all members, and merges and pruning are done. @throws {@link BackupError} */
  async sendOnce(volume: VolumePort, signal: AbortSignal): Promise<void> {
    await this.begin(volume, signal);
    using _ = defer(() => this.stop());
    await flushBackup(volume, "for a program", signal);
    await cancellable(Promise.resolve(this.#active?.sender.settled()), signal, "merging");
    await this.leave(signal);
  }

  /**
   * Sends the writes of this member within the time limit. If the member leaves, it also lets a running merge end. A failure is only a
   * warning: the volume has the writes.
   */
  async sendRest(
    member: "stays" | "leaves",
    signal: AbortSignal | undefined,
    hasEnded: boolean = false,
  ): Promise<void> {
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
      // No second warning is needed. This database is superseded: its writes are in the bucket, and a sender has
      // already warned that a restore leaves them out.
      if (hasCode(error, "ERR_HOLDFAST_BACKUP_CONFLICT") && (sender.hasReportedConflict || hasEnded)) return;
      const facts = limit.aborted ? { closeTimeoutMs } : { err: error };
      return log.warn(
        { event: "backup.rest-unsent", ...facts },
        "the last writes could not be sent before closing, so the backup lacks them until another process sends them",
      );
    } finally {
      cancel?.();
    }
    // The next sender repeats a merge that is cut short.
    if (member === "stays") return;
    await Promise.allSettled([cancellable(sender.settled(), limit, "merging")]);
    await this.leave(signal);
  }

  /**
   * Stops sending. The last process of a database releases the claim if all is sent, so that the next start need not ask.
   * If that fails, that start only waits for an answer.
   */
  async leave(given: AbortSignal | undefined): Promise<void> {
    if (this.#active === undefined) return;
    const [{ volume, parts }, signal] = [this.#active, signalWithin(CHECK_TIMEOUT_MS, given)];
    try {
      await inTurn(volume, signal, async () => {
        // Another process may have left since the last round, and a new server counts everything as unsent.
        await flushBackup(volume, "own", signal);
        this.stop();
        const isLast = await parts.continuous.withdraw(signal);
        const state = await stateOf(volume, signal);
        const claim = isLast && state.supersededMs === undefined ? parseClaim(state.claim) : undefined;
        using _ = defer(() => (this.#ownership.held = undefined));
        if (claim !== undefined) await this.#ownership.release(this.#access(signal), claim);
      });
    } catch (err) {
      if (!(err instanceof HoldfastError) && !signal.aborted) throw err;
      this.#settings.log.info(
        { event: "backup.unreleased", err },
        "the address of the backup was not released",
      );
    }
  }

  /** Stops offering this member to the server as the backup's sender, and cancels all transfers. */
  stop(): void {
    this.#active?.parts.continuous.setSender(undefined);
    this.#active?.stop.abort();
    this.#active = undefined;
  }

  #access(signal: AbortSignal = new AbortController().signal): BucketAccess & { readonly waitMs: number } {
    const { url, role } = this.#settings;
    const place = { location: backupLocationOf(url), isBound: role !== undefined, disk: this.#disk };
    return { bucket: this.bucket, signal, ...place, waitMs: waitMsOf(this.#offer) };
  }
}

/** A longer interval of the backup stretches both times of a question. */
function lookMsOf({ everyMs }: Pick<BackupOffer, "everyMs">): number {
  return TIMES.lookMs * Math.max(1, everyMs / 5000);
}

/** How long others must wait for an answer of a database with this interval. */
export function waitMsOf({ everyMs = EVERY_MS }: Pick<BackupSettings, "everyMs">): number {
  return TIMES.waitMs * Math.max(1, everyMs / 5000);
}

/** The processes of a database get the address, and give it up, one after another. */
async function inTurn<R>(
  volume: VolumePort,
  signal: AbortSignal | undefined,
  work: () => Promise<R>,
): Promise<R> {
  const { continuous } = await volume.joined().backupParts();
  return await continuous.inTurn(async (isGranted) => {
    const lock = isGranted ? undefined : await volume.lock(LOCK, { signal });
    return await work().finally(() => lock?.release());
  }, signal);
}

async function stateOf(volume: VolumePort, signal: AbortSignal | undefined): Promise<SenderState> {
  return parseState((await (await volume.joined().backupParts()).continuous.record(signal))?.state);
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
