/*
 * Executes the server's orders to send a moment (docs/internals/protocols/continuous-backup.md).
 *
 * Each step leads from the last confirmed moment to a new one. If its fate is unknown, the next step starts at the same moment again. So
 * a crash or a lost answer at any point needs no recovery.
 */
import { isDeepStrictEqual } from "node:util";
import {
  HoldfastError,
  invariant,
  type Logger,
  messageOf,
  withAnySignal,
} from "@holdfast/environment/internal";
import { BackupError, type BackupParts, type BackupSender, type Member } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node/internal";
import {
  BACKUP_PROBLEM_LENGTH_MAX,
  type BackupOffer,
  type BackupOutcome,
  type BackupProblem,
  OperationRefusedError,
  Refusal,
  type SendOrder,
} from "@holdfast/volume/internal";
import { type BucketEntry, NoRoomError } from "../buckets/bucket.ts";
import { LONG_BYTES } from "../buckets/patience.ts";
import { readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import { claimOf, MOMENTS_PER_CLAIM, parseClaim } from "../format/claim-names.ts";
import type { BackupEntry } from "../format/entries.ts";
import {
  blobKey,
  type History,
  isProvisional,
  type Moment,
  newMoment,
  parseMoment,
  type Piece,
  pieceKey,
} from "../format/names.ts";
import { type BucketAccess, DamagedFileError, writeEntries } from "../format/piece-file.ts";
import { checkBlobs } from "../history/blobs.ts";
import { GRACE_MS } from "../history/branches.ts";
import { changesData } from "../history/changes.ts";
import { parseState, type SenderState } from "../history/sender-state.ts";
import { conflictOf } from "./conflicts.ts";
import { dueMerge, sentAfter } from "./merging.ts";
import type { Ownership } from "./ownership.ts";
import type { Position } from "./position.ts";
import { type OrderContext, SourceMoment } from "./source-moment.ts";
import { type PutBlob, StepEntries } from "./step-entries.ts";
import { stopwatch } from "./stopwatch.ts";
import { Upkeep } from "./upkeep.ts";

/** The member that sends, and its target. */
export interface SenderParts {
  readonly parts: BackupParts<Member>;
  /** The path or URL of the volume. */
  readonly url: string;
  readonly ownership: Ownership;
  /** The bucket, and the signal that stops the sender. */
  readonly access: BucketAccess;
  readonly offer: BackupOffer;
  /** Asks the server to order the sending of all unsent writes, and rejects if that fails or the database does not own the address. */
  readonly flush: () => Promise<void>;
  readonly log: Logger;
}

/** The context of one attempt to send a moment (a *round*), which executes one order of the server. */
type Round = OrderContext & BucketAccess;

/** What a round sends. */
interface Payload {
  readonly source: SourceMoment;
  readonly entries: StepEntries;
  /** The state that the volume has stored with the moment, if any. */
  readonly stored?: SenderState | undefined;
}

const SUBSTITUTE_NOTE =
  'an earlier open has turned the backup on, and "holdfast backup" with --forget ends it';

const CONFLICT = "ERR_HOLDFAST_BACKUP_CONFLICT";

/** While it sends, a sender lists the bucket this often, to notice lost files and other writers. */
const CHECK_EVERY_MS = 60_000;

/** An eviction or a new claim to the address makes an attempt to send fail. The backup is reported as failing only after this many in a row. */
const DISTURBANCES_MAX = 5;

/** The sender of one membership. */
export class Sender implements BackupSender {
  readonly offer: BackupOffer;
  readonly #upkeep: Upkeep;
  readonly #parts: SenderParts;
  /**
   * The files with object data (blobs) that unconfirmed attempts have uploaded, which the next attempt need not send
   * again.
   */
  #blobs: { readonly builtOn: string; readonly sent: Map<string, BucketEntry> } | undefined;
  #position: Position | undefined;
  /** The id of the server's order during which the bucket was listed for `#position`. */
  #locatedIn: bigint | undefined;
  #sinceListingMs = (): number => Infinity;
  /** The end time of the last attempt to send that transferred at least `LONG_BYTES`. */
  #transfer: { readonly endMs: number } = { endMs: -Infinity };
  /** True if a piece of the chain is damaged. */
  #needsBase = false;
  /** The sending of a new full copy, after a merge or a pruning has found a damaged file. */
  #mending: Promise<void> | undefined;
  #failuresCount = 0;
  #warnedOf: BackupProblem | undefined;
  #running: { readonly stop: AbortController; readonly outcome: Promise<BackupOutcome> } | undefined;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.offer = parts.offer;
    this.#upkeep = new Upkeep({
      ...parts,
      clock: nodeClock,
      position: () => {
        const position = this.#position;
        // A merged file would hide the files of a former owner behind a provisional moment from a listing.
        return position?.standing === "owner" && !isProvisional(position.chain.at(-1)?.to)
          ? position
          : undefined;
      },
      onError: (error) => this.#upkeepFailed(error),
    });
  }

  get hasReportedConflict(): boolean {
    return this.#warnedOf?.code === CONFLICT;
  }

  /**
   * When the last attempt to send that transferred much data has ended; Infinity while it runs. A transfer that makes
   * no progress times out.
   */
  get transferEndMs(): number {
    return this.#transfer.endMs;
  }

  /**
   * Waits for running merges and pruning of backup files.
   *
   * @throws {@link BackupError} if they have found damage, and no new full copy could be sent.
   */
  async settled(): Promise<void> {
    await this.#upkeep.running;
    await this.#mending;
  }

  /**
   * Executes the server's order to send a moment to the bucket. An order that is still running is cancelled first: the
   * server gives a new one only when it has given up the previous one.
   */
  send(order: SendOrder): Promise<BackupOutcome> {
    const [earlier, stop] = [this.#running, new AbortController()];
    earlier?.stop.abort();
    const outcome = Promise.resolve(earlier?.outcome).then(() =>
      withAnySignal([stop.signal, this.#parts.access.signal], (signal) => this.#execute(order, signal)),
    );
    this.#running = { stop, outcome };
    return outcome;
  }

  #upkeepFailed(error: unknown): void {
    const { log, flush } = this.#parts;
    log.warn({ event: "backup.upkeep-failed", err: error }, "the backup cannot merge or prune its files");
    // A flush of the backup is requested, because only its outcome carries this failure to the status. After damage it
    // also sends a new full copy at once, because the next sender would not know of the damage.
    this.#needsBase ||= error instanceof DamagedFileError;
    const round = flush();
    if (this.#needsBase) this.#mending = round;
    // A rejection of this flush is ignored here, because the failed attempt to send is reported where it runs.
    void Promise.allSettled([round]);
  }

  async #execute(given: SendOrder, signal: AbortSignal): Promise<BackupOutcome> {
    const [{ order, record, keepMs }, { parts, access, url }] = [given, this.#parts];
    const transfer = { sizeBytes: 0, endMs: Infinity };
    const onBytes = (sizeBytes: number): void => {
      access.onBytes?.(sizeBytes);
      transfer.sizeBytes += sizeBytes;
      if (transfer.sizeBytes >= LONG_BYTES) this.#transfer = transfer;
    };
    try {
      const stored = parseState(record?.state);
      const state = { ...stored, keepMs: keepMs ?? stored.keepMs };
      await this.#sendMoment({ ...access, onBytes, parts, order, signal, state }, given);
    } catch (error) {
      const position = this.#position;
      this.#position = undefined;
      if (
        signal.aborted ||
        (error instanceof OperationRefusedError && error.facts.refusal === Refusal.notYours)
      )
        return {};
      this.#failuresCount += 1;
      this.#needsBase ||= error instanceof DamagedFileError;
      const isOfBucket = error instanceof BackupError && !(error instanceof DamagedFileError);
      // The bucket may be full. After a pruning, the server's next order tries again.
      if (isOfBucket && (await this.#makeRoom(given, position, error instanceof NoRoomError))) return {};
      return isOfBucket || this.#failuresCount >= DISTURBANCES_MAX ? this.#report(error) : {};
    } finally {
      transfer.endMs = nodeClock.now();
    }
    this.#failuresCount = 0;
    // A single run of `holdfast backup` prunes even if it has nothing to send.
    if (given.mustList) await this.#makeRoom(given, this.#position);
    const conflict = this.#position && conflictOf(access, this.#position, url);
    if (conflict !== undefined) return this.#report(conflict);
    if (this.#warnedOf !== undefined)
      this.#parts.log.info({ event: "backup.resumed" }, "the backup works again");
    this.#warnedOf = undefined;
    // A failure of the upkeep needs a person's attention, although the writes reach the bucket.
    const { failure } = this.#upkeep;
    const prefix = "new writes arrive, but old files cannot be merged or deleted: ";
    return { warning: failure === undefined ? undefined : problemOf(failure, prefix) };
  }

  /**
   * Deletes expired backup files if that is due, and resolves with true if the next attempt to send may find room. This
   * needs a listing of the bucket from the current attempt. Without one, it is left to the next attempt, which lists
   * the bucket after a failure.
   */
  async #makeRoom(
    { order, record, keepMs }: SendOrder,
    position: Position | undefined,
    isFull = false,
  ): Promise<boolean> {
    if (position === undefined) return false;
    const retainedMs = keepMs ?? parseState(record?.state).keepMs ?? GRACE_MS;
    const room = { nowMs: nodeClock.wallMs(), keepMs: retainedMs, isFull };
    return this.#locatedIn === order
      ? await this.#upkeep.makeRoom(position, room)
      : this.#upkeep.dueFloor(position, room) !== undefined;
  }

  async #sendMoment(round: Round, { record, mustList, isForProgram }: SendOrder): Promise<void> {
    const { state } = round;
    const isKnownTarget = record?.target === this.offer.target;
    if (!isKnownTarget || state.history === undefined) await round.bucket.prepare();
    const hasSent = isKnownTarget && record.cut > 0 && !this.#needsBase;
    // True if the bucket may have a later moment than the last one that is known to have arrived.
    const isInDoubt = !hasSent || state.lastNumber !== parseMoment(state.moment)?.number;
    const wasSuperseded = state.supersededMs !== undefined;
    // The cached position is dropped if it and the volume's state disagree on whether the database owns the address.
    if (mustList || wasSuperseded === (this.#position?.standing === "owner")) this.#position = undefined;
    // Listing before the volume is read avoids taking a snapshot for each attempt during an outage.
    const isInQuestion = wasSuperseded || state.copy === "declared";
    const listed =
      mustList || isInDoubt || isInQuestion || this.#failuresCount > 0
        ? await this.#locate(round)
        : undefined;
    if (listed !== undefined && listed.standing !== "owner")
      return await this.#sendLast(round, listed, hasSent);
    if (mustList && hasSent && listed !== undefined) await checkBlobs(round, listed.history, listed.chain);
    const hasNewSetting = state.restoredMs === undefined && state.keepMs !== parseState(record?.state).keepMs;
    const mustSend = isInDoubt || (isForProgram === true && mayBePassedBy(state)) || hasNewSetting;
    if (
      hasSent &&
      listed?.chain.length !== 0 &&
      (await this.#sendStep(round, mustSend ? "always" : "if changed"))
    )
      return;
    const position = await this.#secure(round);
    if (position.standing !== "owner") return await this.#sendLast(round, position, hasSent);
    const source = await SourceMoment.take(round, "whole");
    if (hasSent && state.moment !== undefined && position.chain.length === 0)
      this.#parts.log.warn(
        { event: "backup.files-missing" },
        "files of the last moment are missing from the backup, so a full copy is sent; check that nothing else deletes there",
      );
    position.chain = [];
    await this.#put(round, position, { source, entries: new StepEntries(source, []) });
  }

  /**
   * The round of a database without the address. It sends the writes that it has confirmed under its old claim, if it
   * can. Otherwise they count as sent, and the state forgets its last moment, so that no later step builds on that.
   */
  async #sendLast(round: Round, found: Position, hasSent: boolean): Promise<void> {
    const { state } = round;
    const source = await SourceMoment.take(round, hasSent ? "changes" : "whole");
    const kept = { ...state, ...absenceOf(state, found) };
    if (found.standing === "copy" || !hasSent || found.chain.length === 0) {
      const isEmpty = hasSent && !source.facts.listsAll && (await new StepEntries(source, []).isEmpty());
      return await source.save({ ...kept, moment: isEmpty ? state.moment : undefined }, "sent");
    }
    const sent = source.facts.listsAll ? await sentCatalog(round, found.chain) : [];
    const entries = (): StepEntries => new StepEntries(source, sent);
    if (!(await changesData(round, found.chain, entries().pages(refuseBlob))))
      return await source.save(kept, "sent");
    if (found.claim === undefined) return await source.save({ ...kept, moment: undefined }, "sent");
    await this.#put(round, await this.#secure(round), { source, entries: entries() });
  }

  /**
   * Sends the changes since the last moment as an incremental file (a step). False if the bucket lacks that moment, so
   * that a full copy is needed.
   */
  async #sendStep(round: Round, when: "always" | "if changed"): Promise<boolean> {
    const known = this.#current(round);
    const isSteady = known?.standing === "owner" && known.claim?.name === this.#parts.ownership.held;
    const foreseen = isSteady ? sendingState(round.state, known) : undefined;
    const source = await SourceMoment.take(round, "changes", foreseen);
    // If the volume has already stored the next moment's number, a file with that number is sent even without changes.
    // Otherwise a clone of the disk could take a later moment with that number for its own.
    const stored = source.facts.hasState === true ? foreseen : undefined;
    const sent = source.facts.listsAll ? await sentCatalog(round, (await this.#locate(round)).chain) : [];
    const entries = new StepEntries(source, sent);
    if (when === "if changed" && stored === undefined && (await entries.isEmpty())) {
      await source.save(round.state, "sent");
      return true;
    }
    const position = await this.#secure(round);
    if (position.standing !== "owner" || position.chain.length === 0) return false;
    await this.#put(round, position, { source, entries, stored });
    return true;
  }

  async #put(round: Round, position: Position, { source, entries, stored }: Payload): Promise<void> {
    const [{ history, claim }, { keepMs = GRACE_MS }] = [position, round.state];
    const from = position.chain.at(-1)?.to;
    const state = sendingState(round.state, position);
    const to = newMoment({ number: state.lastNumber, timeMs: source.facts.createdMs, owner: claim?.owner });
    invariant(to.number > (from?.number ?? 0), "a step leads to a later moment");
    if (!isDeepStrictEqual(state, stored)) await source.save(state, "sending");
    if (from === undefined) this.#needsBase = false;
    const place = { level: from === undefined ? "base" : "0", from, to } as const;
    const pages = entries.pages(this.#blobPutter(round, history, place));
    const piece = { ...place, ...(await writeEntries(round, pieceKey(history, place), pages)) };
    invariant(position.chain.at(-1)?.to.name === from?.name, "a chain keeps its end while a step is sent");
    await this.#parts.ownership.confirm(round, position, () => this.#hasListedLately());
    const files = [piece, ...(this.#blobs?.sent.values() ?? [])];
    const sent = (position.sent = sentAfter(state.sent, position.chain, files));
    // The volume records that this moment was sent. That record may be committed later, and so be lost in a crash, only
    // for an incremental file while no merge is running or due. Once a moment is merged, all later files must build on
    // it.
    const mayBeLost =
      from !== undefined &&
      this.#upkeep.running === undefined &&
      dueMerge([...position.chain, piece], keepMs, position) === undefined;
    await source.save({ ...state, moment: to.name, sent }, mayBeLost ? "sent for now" : "sent");
    this.#blobs = undefined;
    position.chain = [...position.chain, piece];
    if (from === undefined) position.bases = [...position.bases, piece];
    this.#upkeep.start(keepMs);
  }

  #blobPutter(
    access: BucketAccess,
    history: History,
    { from, to }: { readonly from: Moment | undefined; readonly to: Moment },
  ): PutBlob {
    // Large objects (blobs) that a failed attempt has uploaded are not uploaded again, unless another moment was
    // numbered between the two attempts. The sender of that moment could have pruned them.
    const sent =
      this.#blobs?.builtOn === `${history.id} ${from?.name} ${to.number - 1}`
        ? this.#blobs.sent
        : new Map<string, BucketEntry>();
    this.#blobs = { builtOn: `${history.id} ${from?.name} ${to.number}`, sent };
    return async ({ head, start }, pages) => {
      const range = `${head.id} ${start} ${head.attributes.size}`;
      const blob = sent.get(range) ?? (await writeEntries(access, blobKey(history, to, head.id), pages));
      sent.set(range, blob);
      return blob;
    };
  }

  /** The position in memory, if this sender has sent the last moment and has listed the bucket lately. */
  #current(round: Round): Position | undefined {
    const known = this.#position;
    if (known?.standing === "copy" && round.state.copy === "declared" && this.#hasListedLately())
      return known;
    const isCurrent =
      round.state.moment !== undefined &&
      known?.chain.at(-1)?.to.name === round.state.moment &&
      known.claim?.name === round.state.claim &&
      this.#hasListedLately();
    return isCurrent ? known : undefined;
  }

  #hasListedLately(): boolean {
    return this.#sinceListingMs() < CHECK_EVERY_MS;
  }

  async #locate(round: Round): Promise<Position> {
    const known = this.#locatedIn === round.order ? this.#position : this.#current(round);
    if (known !== undefined) return known;
    const position = await this.#parts.ownership.locate(round, round.state);
    [this.#locatedIn, this.#sinceListingMs] = [round.order, stopwatch()];
    return (this.#position = position);
  }

  async #secure(round: Round): Promise<Position> {
    return (this.#position = await this.#parts.ownership.secure(
      round,
      round.state,
      await this.#locate(round),
    ));
  }

  /**
   * Turns a failed attempt to send into the outcome for the server, and logs a warning if the problem is new. So an
   * outage is logged once, however long it lasts. A conflict with another database is logged again when its message
   * changes in more than its times.
   */
  #report(error: unknown): BackupOutcome {
    const [problem, { log }] = [problemOf(error), this.#parts];
    const isNew = problem.code !== this.#warnedOf?.code;
    const facts = { event: "backup.failed", err: error };
    if (problem.code === CONFLICT) {
      if (isNew || withoutTimes(problem) !== withoutTimes(this.#warnedOf ?? problem))
        log.warn(facts, "another database has the address of the backup");
    } else if (isNew)
      log.warn(
        { ...facts, ...(this.offer.isSubstitute === true && { note: SUBSTITUTE_NOTE }) },
        "the backup fails, so a restore would lack the latest writes",
      );
    this.#warnedOf = problem;
    return { problem };
  }
}

/** The sender's state to store in the volume before the next backup file (a piece) is written to the bucket. */
export function sendingState(
  state: SenderState,
  position: Position,
): SenderState & { readonly lastNumber: number } {
  return {
    ...position.file,
    history: position.history.name,
    // The last moment is undefined while a full copy is sent, so that only another full copy may follow a failed
    // attempt. Pruning assumes that later incremental files build on each full copy.
    moment: position.chain.at(-1)?.to.name,
    lastNumber: nextNumber(state, position),
    claim: position.claim?.name,
    ...absenceOf(state, position),
    sent: state.sent,
    copy: state.copy && "separate",
    keepMs: state.keepMs,
  };
}

/** What the volume records of a database without the address. Only a copy still takes writes. */
function absenceOf(
  { supersededMs, stop }: SenderState,
  { standing }: Position,
): Pick<SenderState, "supersededMs" | "stop"> {
  if (standing === "owner") return { stop };
  const sinceMs = supersededMs ?? Math.floor(nodeClock.wallMs());
  // A database that knew it before this round has been stopped, or refused at its start.
  return { supersededMs: sinceMs, stop: standing === "copy" || supersededMs !== undefined ? stop : "lost" };
}

function refuseBlob(): never {
  throw new Error("a changed object is found before its data is read");
}

/**
 * True if another database could take the backup's address without having this database's last moment. That is so if
 * the moment is provisional. It is also so if a third claim to the address lies between the one under
 * which the moment was sent and this database's latest: that claimant may not have read the moment.
 */
function mayBePassedBy({ moment, claim }: SenderState): boolean {
  const last = parseMoment(moment);
  return isProvisional(last) || (parseClaim(claim)?.number ?? 0) > claimOf(last) + 1;
}

function withoutTimes({ message }: BackupProblem): string {
  return message.replaceAll(/last write \S+/g, "");
}

/**
 * The number of the next moment. Only the first moment of a history gets the first number of its claim, which tells a
 * restore whether earlier moments were pruned.
 */
function nextNumber(state: SenderState, { history, claim }: Position): number {
  const first = (claim?.number ?? 0) * MOMENTS_PER_CLAIM + 1;
  return state.history === history.name ? Math.max(state.lastNumber ?? 0, first) + 1 : first;
}

function problemOf(error: unknown, prefix = ""): BackupProblem {
  return {
    code: error instanceof HoldfastError ? error.code : "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
    message: (prefix + messageOf(error)).slice(0, BACKUP_PROBLEM_LENGTH_MAX).replace(/\p{Cs}/gu, ""),
  };
}

async function sentCatalog(access: BucketAccess, chain: readonly Piece[]): Promise<readonly BackupEntry[]> {
  await using cursor = new ChainCursor(access, chain);
  return await readCatalogEntries(cursor);
}
