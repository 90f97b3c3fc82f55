/*
 * Keeps the address for a running database (docs/internals/protocols/continuous-backup.md#questions): it answers
 * questions, hands the address over, notices its loss, and takes it back. Each sender has a keeper, and the server gives
 * one of them the turn.
 */
import { type Cancel, HoldfastError, onAbort, signalWithin } from "@holdfast/environment/internal";
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import type { BackupStop } from "@holdfast/volume/internal";
import { type AddressClaim, parseClaim } from "../format/claim-names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { AddressTakenError, awaitVacancy, listClaims, warnOfSilence } from "../history/claims.ts";
import { readClaim } from "../history/origins.ts";
import { type Answer, Listener, TIMES, type Wish } from "../history/questions.ts";
import { parseState, type SenderState, type StateLink, updateState } from "../history/sender-state.ts";
import { hasReleased } from "../history/talk.ts";
import { BehindError } from "./conflicts.ts";
import { Reclaims } from "./reclaims.ts";
import type { SenderParts } from "./sender.ts";
import { successorOf } from "./standing.ts";
import { stopwatch } from "./stopwatch.ts";

/** The member that keeps an address. */
export interface KeeperParts extends Pick<SenderParts, "ownership" | "offer" | "flush" | "log"> {
  readonly link: StateLink;
  /** The bucket, and the signal that stops the keeper. */
  readonly access: BucketAccess & { readonly waitMs: number };
  readonly lookMs: number;
}

/** A database that has handed over looks this often, so that it is soon unready once its successor has claimed. */
const HANDED_LOOK_MS = 500;

/** A pause of this share of the wait may have left a question without an answer. */
const PAUSE_SHARE = 5 / 6;

/** The keeper of one membership. */
export class Keeper {
  readonly #parts: KeeperParts;
  readonly #listener: Listener = new Listener();
  readonly #reclaims: Reclaims = new Reclaims();
  #cancelTimer: Cancel | undefined;
  #sinceAwakeMs = stopwatch();
  #doubt: Promise<void> | undefined;
  /** The times that the database's claim promises, where they are shorter than this member's own. */
  #pace: { readonly claim?: string; readonly lookMs: number; readonly waitMs: number };
  /** The look and the long work that are running. A look must not wait for a transfer, or for another owner's answer. */
  readonly #running: Set<"look" | "work"> = new Set();

  constructor(parts: KeeperParts) {
    this.#parts = parts;
    this.#pace = { lookMs: parts.lookMs, waitMs: parts.access.waitMs };
    onAbort(parts.access.signal, () => this.#cancelTimer?.());
    this.#tick();
  }

  /** Undefined unless this process was paused for so long that it may have lost the address. It then resolves after a look at the claims. */
  whenCertain(): Promise<void> | undefined {
    const [{ access, link }, { lookMs, waitMs }] = [this.#parts, this.#pace];
    if (this.#sinceAwakeMs() < Math.max(PAUSE_SHARE * waitMs, 2 * lookMs)) return this.#doubt;
    this.#sinceAwakeMs = stopwatch();
    const look = async (): Promise<void> => {
      const limited = { ...access, signal: signalWithin(TIMES.waitMs / 3, access.signal) };
      await this.#checkClaims(limited, parseState((await link.record(access.signal))?.state));
    };
    return (this.#doubt ??= this.#tried(look).finally(() => (this.#doubt = undefined)));
  }

  #tick(afterMs?: number): void {
    this.#cancelTimer?.();
    if (this.#parts.access.signal.aborted) return;
    this.#cancelTimer = backgroundClock.at(backgroundClock.now() + (afterMs ?? this.#pace.lookMs), () =>
      this.#tick(),
    );
    if (afterMs !== undefined) return;
    void this.whenCertain();
    this.#sinceAwakeMs = stopwatch();
    this.#begin("look", () => this.#look());
  }

  #begin(kind: "look" | "work", work: () => Promise<void>): void {
    if (this.#running.has(kind)) return;
    this.#running.add(kind);
    void this.#tried(work).finally(() => this.#running.delete(kind));
  }

  /** A failure of the bucket or of the membership is only logged. The next look tries again, and a round reports a lasting one. */
  async #tried(work: () => Promise<void>): Promise<void> {
    const { access, log } = this.#parts;
    try {
      await work();
    } catch (error) {
      if (access.signal.aborted) return;
      const level = error instanceof HoldfastError ? "info" : "warn";
      log[level](
        { event: "backup.look-failed", err: error },
        "the look at the address of the backup has failed",
      );
    }
  }

  async #look(): Promise<void> {
    const [{ link, access, offer }, { lookMs }] = [this.#parts, this.#pace];
    const { turn, record } = await link.look(lookMs, access.signal);
    const state = parseState(record?.state);
    const [claim, stop] = [parseClaim(state.claim), state.copy === "declared" ? undefined : state.stop];
    if (turn !== "again") this.#listener.forget();
    if ((record?.target || offer.target) !== offer.target || state.copy === "declared") return;
    if (claim !== undefined && claim.name !== this.#pace.claim) await this.#followPace(claim);
    if (turn === "none") return;
    if (stop === "handed") this.#tick(Math.min(HANDED_LOOK_MS, lookMs));
    if (stop === "handing") this.#begin("work", () => this.#handOver());
    else if (state.supersededMs !== undefined) return this.#begin("work", () => this.#takeBack(state));
    this.#reclaims.reset();
    if (claim === undefined) return;
    const hasRung = await this.#listener.look(access, claim, (wish) => this.#answer(wish));
    if (!hasRung || (await this.#checkClaims(access, state)) === "lost") return;
    // The address could not be reached at the start, so the claim of the last run is still the highest. A single run
    // of a command, which has no interval, claims only when it has something to send.
    if (stop === undefined && offer.everyMs !== 0 && (await hasReleased(access, claim)))
      this.#begin("work", async () => void (await this.#admit(state)));
  }

  /** Askers wait as long as the claim states, and a process with a shorter interval may have written it. */
  async #followPace(claim: AddressClaim): Promise<void> {
    const [{ access, lookMs, ownership }, before] = [this.#parts, this.#pace];
    const isInTime = claim.name === ownership.held || lookMs <= TIMES.lookMs;
    const { waitMs = TIMES.waitMs } = isInTime ? access : await readClaim(access, claim);
    const share = Math.min(1, waitMs / access.waitMs);
    this.#pace = { claim: claim.name, lookMs: share * lookMs, waitMs: share * access.waitMs };
    if (this.#pace.lookMs < before.lookMs) this.#tick(this.#pace.lookMs);
  }

  async #answer(wish: Wish): Promise<Answer> {
    if (wish === "status" || !(await this.#update((state) => ({ ...state, stop: state.stop ?? "handing" }))))
      return "busy";
    this.#begin("work", () => this.#handOver());
    return "wait";
  }

  /** The server lets the handlers end, and stops the writes before it begins a round. So one round sends all that was confirmed. If it fails, the database goes on. */
  async #handOver(): Promise<void> {
    const { access, ownership, flush, log } = this.#parts;
    try {
      await flush();
    } catch (error) {
      await this.#update(whileHanding({ stop: undefined }));
      throw error;
    }
    // This is stored first, so that the database never takes writes under a released claim.
    const handed = await this.#update(whileHanding({ stop: "handed", supersededMs: wallMs() }));
    const claim = parseClaim(handed?.claim);
    if (claim === undefined) return;
    await ownership.release(access, claim);
    log.warn(
      { event: "backup.handed-over" },
      "another database has asked for the address of the backup, so this one has ended",
    );
    this.#tick(HANDED_LOOK_MS);
  }

  /** Stops the writes if another database has claimed the address. A round then sends the last ones, and names that database. */
  async #checkClaims(access: BucketAccess, state: SenderState): Promise<"lost" | undefined> {
    const claims = await listClaims(access, parseClaim(state.claim)?.number);
    const isLost = state.copy !== "declared" && successorOf({ state, claims }) !== undefined;
    if (isLost) await this.#setStop(state, "lost");
    // A higher claim of the same database may be that of a clone, which only a round can tell.
    if (claims[0]?.name !== state.claim) void Promise.allSettled([this.#parts.flush()]);
    return isLost ? "lost" : undefined;
  }

  async #takeBack(state: SenderState): Promise<void> {
    const [{ access, ownership }, { lookMs }] = [this.#parts, this.#pace];
    const ageMs = Math.abs(wallMs() - (state.supersededMs ?? 0));
    if (!(await this.#reclaims.isDue(access))) return;
    const claims = await listClaims(access);
    const isUnclaimed = claims[0]?.name === state.claim;
    if (state.stop === "handed" && isUnclaimed && ageMs < access.waitMs) {
      // The release may have failed, or the process that has handed over may have closed before it.
      const [claim] = claims;
      if (claim !== undefined && !(await hasReleased(access, claim))) await ownership.release(access, claim);
      return;
    }
    if (state.stop === undefined || (state.stop === "handed" && !isUnclaimed))
      await this.#setStop(state, "lost");
    await this.#reclaims.begin(access, claims[0], { lookMs, ageMs });
    try {
      const needsAnswer = ({ name }: AddressClaim): boolean => name !== ownership.held;
      const vacancy = await awaitVacancy(access, claims, { wish: "status", needsAnswer });
      if (vacancy === "changed" || !(await this.#admit(state, claims[0]))) return;
      for (const claim of vacancy.filter(needsAnswer))
        await warnOfSilence({ ...access, log: this.#parts.log }, claim);
    } catch (error) {
      if (!(error instanceof AddressTakenError || error instanceof BehindError)) throw error;
      await this.#setStop(state, error instanceof BehindError ? "replaced" : "lost");
    }
  }

  async #admit(before: SenderState, silent?: AddressClaim): Promise<boolean> {
    const { access, ownership, flush, log } = this.#parts;
    const admitted = await ownership.admit(access, before, { silent });
    const isSame = ({ moment, lastNumber, claim }: SenderState): boolean =>
      moment === before.moment && lastNumber === before.lastNumber && claim === before.claim;
    if (!(await this.#update((state) => (isSame(state) ? admitted : undefined)))) return false;
    if (before.supersededMs !== undefined)
      log.warn(
        { event: "backup.taken-back" },
        "no other database uses the address of the backup, so this one goes on",
      );
    await flush();
    return true;
  }

  async #setStop({ claim }: SenderState, stop: BackupStop): Promise<void> {
    await this.#update((state) =>
      state.claim === claim ? { ...state, stop, supersededMs: state.supersededMs ?? wallMs() } : undefined,
    );
  }

  #update(change: (state: SenderState) => SenderState | undefined): Promise<SenderState | undefined> {
    return updateState(this.#parts.link, change, this.#parts.access.signal);
  }
}

function whileHanding(change: SenderState): (state: SenderState) => SenderState | undefined {
  return (state) => (state.stop === "handing" ? { ...state, ...change } : undefined);
}

function wallMs(): number {
  return Math.floor(nodeClock.wallMs());
}
