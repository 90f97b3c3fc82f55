/*
 * Courtesy: a silent member stays a member while nothing that it holds is needed (Y1 to Y6 in docs/internals/protocols/recovery.md).
 *
 * Courtesy only postpones an eviction. The member keeps its locks in every table, so no conflicting lock is granted meanwhile. Its lease is
 * over when the courtesy begins, so the eviction can start at any moment.
 *
 * A note on the volume tells later servers that the member has no lease, so that they need not wait for it either. The removal of the note
 * is committed before the member gets a lease again.
 */
import { courtesyMsOf, type MemberTiming, NoSpaceError } from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";
import { Deadlines } from "./deadlines.ts";
import type { CoreContext } from "../core-context.ts";

/** The most members that may be away at a time, a quarter of the limit of members. Each keeps a session, a journal and its grants. */
export const AWAY_MEMBERS_MAX = 256;

/** Options of {@link Courtesy}. */
export interface CourtesyOptions extends Pick<CoreContext, "clock" | "roster" | "onFatal" | "log"> {
  readonly timing: Pick<MemberTiming, "courtesyMs">;
  readonly committer: Pick<Committer, "mutate">;
  /** True while something waits for this member. */
  readonly isWanted: (rid: bigint) => boolean;
  /** Bars a member at once, and evicts it. */
  readonly evict: (rid: bigint) => Promise<void>;
}

/** Why a courtesy ends with an eviction. */
export type CourtesyEnd = "wanted" | "space" | "age" | "crowded" | "new-server";

/** The courtesy of one server. */
export class Courtesy {
  readonly #options: CourtesyOptions;
  readonly #ages: Deadlines;
  /** Members that the volume may note as away. Each absence has its own value, so a late commit cannot forget a newer note. */
  readonly #notes: Map<bigint, symbol> = new Map();
  #hasWaitingRequest = false;

  constructor(options: CourtesyOptions) {
    this.#options = options;
    this.#ages = new Deadlines(options.clock, (rid) => this.end(rid, "age"));
  }

  /** Loads the members that former servers have noted as away. */
  open(noted: readonly bigint[]): void {
    for (const rid of noted) this.#notes.set(rid, Symbol());
  }

  /** Keeps a silent member, if possible. False if it must be evicted. */
  begin(rid: bigint): boolean {
    const { roster, timing, committer, isWanted, onFatal, log } = this.#options;
    const courtesyMs = courtesyMsOf(timing);
    // The locks of a member that has not reported are unknown, so any request may conflict with them.
    if (courtesyMs === 0 || !roster.isPresent(rid) || isWanted(rid)) return false;
    if (roster.away.size >= AWAY_MEMBERS_MAX) void this.endOldest();
    roster.excuse(rid);
    this.#ages.arm(rid, courtesyMs);
    this.#notes.set(rid, Symbol());
    committer
      .mutate((trees) => trees.members.noteAway(rid))
      .catch((error: unknown) => (error instanceof NoSpaceError ? this.end(rid, "space") : onFatal(error)));
    log.info({ event: "member.away", rid }, "a silent member stays until something that it holds is needed");
    return true;
  }

  /** A member has connected. */
  connected(rid: bigint): void {
    if (!this.#ages.isArmed(rid)) return;
    this.#ages.disarm(rid);
    this.#options.log.info({ event: "member.returned", rid }, "a member that was away goes on");
  }

  /** A member's connection is gone. */
  disconnected(rid: bigint): void {
    if (this.#hasWaitingRequest && this.#notes.has(rid)) this.#endIfUnreported(rid);
  }

  /** Resolves when the volume does not note the member as away. Only then may it get a lease. */
  async clearNote(rid: bigint): Promise<void> {
    const note = this.#notes.get(rid);
    if (note === undefined) return;
    await this.#options.committer.mutate((trees) => trees.members.clearAway(rid));
    if (this.#notes.get(rid) === note) this.#notes.delete(rid);
  }

  /**
   * Called when a request waits for the end of the grace period. Evicts the members that were away under a former server, since they
   * block it.
   */
  requestWaits(): void {
    if (this.#hasWaitingRequest) return;
    this.#hasWaitingRequest = true;
    for (const rid of this.#notes.keys()) this.#endIfUnreported(rid);
  }

  /** Evicts a member if it is away. */
  end(rid: bigint, reason: CourtesyEnd): void {
    if (this.#options.roster.isAway(rid)) void this.#evict(rid, reason);
  }

  /** Evicts the member that has been away longest. False if no member is away. */
  async endOldest(): Promise<boolean> {
    const [oldest] = this.#options.roster.away;
    if (oldest !== undefined) await this.#evict(oldest, "crowded");
    return oldest !== undefined;
  }

  /** A member has left, or was evicted. */
  forget(rid: bigint): void {
    this.#ages.disarm(rid);
    this.#notes.delete(rid);
  }

  /** The reign is over. */
  close(): void {
    this.#ages.close();
  }

  #endIfUnreported(rid: bigint): void {
    const { roster } = this.#options;
    // A connected member is about to report.
    if (roster.unreported.has(rid) && !roster.isConnected(rid)) void this.#evict(rid, "new-server");
  }

  #evict(rid: bigint, reason: CourtesyEnd): Promise<void> {
    const { log, evict, onFatal } = this.#options;
    this.#ages.disarm(rid);
    log.info({ event: "member.courtesy-ended", rid, reason }, "a member that is away is evicted");
    return evict(rid).catch(onFatal);
  }
}
