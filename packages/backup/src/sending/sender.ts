/*
 * Executes the server's orders to send a moment (docs/protocols/continuous-backup.md).
 *
 * Each step leads from the last confirmed moment to a new one. If its fate is unknown, the next step starts at the same moment again. So
 * a crash or a lost answer at any point needs no recovery.
 */
import { HoldfastError, type Logger, messageOf, withAnySignal } from "@holdfast/environment/internal";
import { BackupError, type BackupParts, type BackupSender, type Member } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  BACKUP_PROBLEM_LENGTH_MAX,
  type BackupOffer,
  type BackupOutcome,
  OperationRefusedError,
  Refusal,
  type SendOrder,
} from "@holdfast/volume/internal";
import type { BucketEntry } from "../buckets/bucket.ts";
import { readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import type { BackupEntry } from "../format/entries.ts";
import {
  blobKey,
  type History,
  type Moment,
  newMoment,
  parseMoment,
  type Piece,
  pieceKey,
} from "../format/names.ts";
import { type BucketAccess, DamagedFileError, writeEntries } from "../format/piece-file.ts";
import { parseState } from "../history/sender-state.ts";
import { conflictError, findPosition, type Position } from "./position.ts";
import { type OrderContext, SourceMoment } from "./source-moment.ts";
import { type PutBlob, StepEntries } from "./step-entries.ts";
import { Upkeep } from "./upkeep.ts";

/** The member that sends, and its target. */
export interface SenderParts {
  readonly parts: BackupParts<Member>;
  /** Of the volume. */
  readonly url: string;
  /** Its signal stops the sender. */
  readonly access: BucketAccess;
  readonly offer: BackupOffer;
  /** Asks the server for a round, and rejects if that fails. */
  readonly flush: () => Promise<void>;
  readonly log: Logger;
}

/** One order. */
type Round = OrderContext & BucketAccess;

/** A mistake of Friday evening can be undone on Monday. */
const KEEP_MS = 3 * 86_400_000;

/** While it sends, a sender lists the bucket this often, to notice lost files and other writers. */
const CHECK_EVERY_MS = 60_000;

/** An eviction or a destroyed dataset spoils a round. The backup counts as failing only after so many in a row. */
const DISTURBANCES_MAX = 5;

/** The sender of one membership. */
export class Sender implements BackupSender {
  readonly offer: BackupOffer;
  readonly #upkeep: Upkeep;
  readonly #parts: SenderParts;
  /** The blobs of unconfirmed steps, which the next attempt need not send again. */
  #blobs: { readonly builtOn: string; readonly sent: Map<string, BucketEntry> } | undefined;
  #position: Position | undefined;
  /** The order in which the position was found. */
  #locatedIn: bigint | undefined;
  #checkAtMs = -Infinity;
  /** True if a piece of the chain is damaged. */
  #needsBase = false;
  /** The round that replaces a chain in which upkeep has found damage. */
  #mending: Promise<void> | undefined;
  #failuresCount = 0;
  #warnedOf: string | undefined;
  #running: { readonly stop: AbortController; readonly outcome: Promise<BackupOutcome> } | undefined;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.offer = parts.offer;
    this.#upkeep = new Upkeep({
      ...parts,
      clock: nodeClock,
      position: () => this.#position,
      onError: (error) => this.#upkeepFailed(error),
    });
  }

  /** Waits for running merges and pruning. @throws {@link BackupError} if they have found damage, and no new base could be sent. */
  async settled(): Promise<void> {
    await this.#upkeep.running;
    await this.#mending;
  }

  /** A new order shows that the one before it is over. */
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
    if (!(error instanceof DamagedFileError)) return;
    // The base cannot wait for the next write: the next sender would not know of the damage.
    this.#needsBase = true;
    this.#mending = flush();
    // The round reports its own failure.
    void Promise.allSettled([this.#mending]);
  }

  async #execute(given: SendOrder, signal: AbortSignal): Promise<BackupOutcome> {
    const [{ order, record, keepMs }, { parts, access, url }] = [given, this.#parts];
    try {
      const stored = parseState(record?.state);
      const state = { ...stored, keepMs: keepMs ?? stored.keepMs };
      await this.#sendMoment({ ...access, parts, order, signal, state }, given);
    } catch (error) {
      this.#position = undefined;
      if (
        signal.aborted ||
        (error instanceof OperationRefusedError && error.facts.refusal === Refusal.notYours)
      )
        return {};
      this.#failuresCount += 1;
      this.#needsBase ||= error instanceof DamagedFileError;
      const isOfBucket = error instanceof BackupError && !(error instanceof DamagedFileError);
      return isOfBucket || this.#failuresCount >= DISTURBANCES_MAX ? this.#report(error) : {};
    }
    this.#failuresCount = 0;
    if (this.#position?.isMain === false) {
      const finding = `another copy of this database sends to ${access.bucket.address}, so a restore gives this one only with --history ${this.#position.history.id}`;
      return this.#report(conflictError(finding, access, url));
    }
    if (this.#warnedOf !== undefined)
      this.#parts.log.info({ event: "backup.resumed" }, "the backup works again");
    this.#warnedOf = undefined;
    return {};
  }

  async #sendMoment(round: Round, { record, mustList }: SendOrder): Promise<void> {
    const isKnownTarget = record?.target === this.offer.target;
    if (!isKnownTarget || round.state.history === undefined) await round.bucket.prepare();
    const hasSent = isKnownTarget && record.cut > 0 && !this.#needsBase;
    // The bucket may have a later moment than the confirmed one.
    const isInDoubt = !hasSent || round.state.lastNumber !== parseMoment(round.state.moment)?.number;
    if (mustList) this.#checkAtMs = -Infinity;
    // Listing first spares the volume a snapshot in each attempt of an outage.
    const listsFirst = mustList || isInDoubt || this.#failuresCount > 0;
    const hasGap = listsFirst && (await this.#locate(round)).chain.length === 0;
    const mustSend = isInDoubt || round.state.keepMs !== parseState(record?.state).keepMs;
    if (hasSent && !hasGap && (await this.#sendStep(round, mustSend ? "always" : "if changed"))) return;
    const [position, source] = [await this.#locate(round), await SourceMoment.take(round, "whole")];
    position.chain = [];
    await this.#put(round, position, { source, entries: new StepEntries(source, []) });
  }

  /** False if the bucket lacks the moment that a step would build on. */
  async #sendStep(round: Round, when: "always" | "if changed"): Promise<boolean> {
    const source = await SourceMoment.take(round, "changes");
    const sent = source.facts.listsAll ? await sentCatalog(round, (await this.#locate(round)).chain) : [];
    const entries = new StepEntries(source, sent);
    if (when === "if changed" && (await entries.isEmpty())) {
      await source.save(round.state, "sent");
      return true;
    }
    const position = await this.#locate(round);
    if (position.chain.length === 0) return false;
    await this.#put(round, position, { source, entries });
    return true;
  }

  async #put(
    round: Round,
    position: Position,
    { source, entries }: { readonly source: SourceMoment; readonly entries: StepEntries },
  ): Promise<void> {
    const { history, file } = position;
    const { keepMs } = round.state;
    const from = position.chain.at(-1)?.to;
    const { lastNumber = 0 } = round.state.history === history.name ? round.state : {};
    const to = newMoment({ number: lastNumber + 1, timeMs: source.facts.createdMs });
    // After the attempt to send a base, only a base may follow: pruning takes each base for a moment that later steps build on.
    const state = { ...file, history: history.name, moment: from?.name, lastNumber: to.number, keepMs };
    await source.save(state, "sending");
    if (from === undefined) this.#needsBase = false;
    const place = { level: from === undefined ? "base" : "0", from, to } as const;
    const pages = entries.pages(this.#blobPutter(round, history, place));
    const piece = { ...place, ...(await writeEntries(round, pieceKey(history, place), pages)) };
    await source.save({ ...state, moment: to.name }, "sent");
    this.#blobs = undefined;
    position.chain = [...position.chain, piece];
    if (from === undefined) position.bases = [...position.bases, piece];
    this.#upkeep.start(keepMs ?? KEEP_MS);
  }

  #blobPutter(
    access: BucketAccess,
    history: History,
    { from, to }: { readonly from: Moment | undefined; readonly to: Moment },
  ): PutBlob {
    // Another sender may have gone on meanwhile, and pruned them.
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

  /** The position, from memory if this sender has sent the last moment and has listed the bucket lately. */
  async #locate(round: Round): Promise<Position> {
    const known = this.#position;
    const isCurrent =
      round.state.moment !== undefined &&
      known?.chain.at(-1)?.to.name === round.state.moment &&
      nodeClock.now() < this.#checkAtMs;
    if (known !== undefined && (isCurrent || this.#locatedIn === round.order)) return known;
    this.#position = await findPosition(round, round.state, this.#parts.url);
    [this.#locatedIn, this.#checkAtMs] = [round.order, nodeClock.now() + CHECK_EVERY_MS];
    return this.#position;
  }

  /** An outage causes one warning, however long it lasts. */
  #report(error: unknown): BackupOutcome {
    const code = error instanceof HoldfastError ? error.code : "ERR_HOLDFAST_BACKUP_UNAVAILABLE";
    if (code !== this.#warnedOf)
      this.#parts.log.warn(
        { event: "backup.failed", err: error },
        "the backup fails, so a restore would lack the latest writes",
      );
    this.#warnedOf = code;
    return {
      problem: {
        code,
        message: messageOf(error)
          .slice(0, BACKUP_PROBLEM_LENGTH_MAX)
          .replace(/\p{Cs}/gu, ""),
      },
    };
  }
}

function sentCatalog(access: BucketAccess, chain: readonly Piece[]): Promise<readonly BackupEntry[]> {
  const cursor = new ChainCursor(access, chain);
  return readCatalogEntries(cursor).finally(() => cursor.close());
}
