/*
 * The state of each member at one server: present, connected, awaited, away or barred.
 *
 * A recorded member is awaited while it is disconnected or has not reported. It counts as silent when its deadline passes. A member that
 * broke the protocol is barred: it is refused at once, but counts as silent only at its deadline, because its lease must expire before
 * others get its locks. A silent member that is not evicted is away: it is still present, has no lease, and is no longer awaited.
 *
 * A deadline is the later one of those that the server's times and the member's own times give (G5).
 *
 * Bars last only for this reign. That is sufficient in each case:
 *   - The member is marked as evicted: the next server bars it again.
 *   - Its eviction is complete: the next server finds no record and refuses its report.
 *   - It asks to join again: it never learned that it had joined, so it has written nothing and holds nothing.
 *   - It was barred but not marked: it has lost no lock or block, and remains a member.
 */
import {
  type Aborter,
  type Clock,
  type Logger,
  makeAborter,
  type ProcessIdentity,
} from "@holdfast/environment/internal";
import { type Idleness, NOT_IDLE } from "@holdfast/net-reliable/internal";
import { type Patience, REPORT_TURNS, skippedHeartbeats, type Suspect } from "@holdfast/quorum/internal";
import type { MemberRecord, MemberTimes, MemberTiming } from "@holdfast/volume/internal";
import { Deadlines } from "./deadlines.ts";
import { GracePeriod } from "./grace-period.ts";

/** See {@link Roster.slowdown}. */
const SLOWDOWNS = { none: 1, mild: 3, severe: 9 } as const;

/** The round trips through the device that a member needs to find and greet a server, allowing for one failed greeting. */
export const RETURN_SLACKS = 8;

/** Options of {@link Roster}. */
export interface RosterOptions {
  readonly clock: Clock;
  /** The server's own member. It is never awaited, since it ends with the server. */
  readonly own: bigint;
  /** The member that served last. */
  readonly former?: bigint | undefined;
  readonly timing: Pick<MemberTiming, "memberTimeoutMs" | "recoveryMs" | "recoveryMaxMs">;
  /** May extend the waits for members, but never shortens them. */
  readonly patience?: Patience | undefined;
  readonly log: Logger;
}

/** The events that a roster reports to its listener. */
export interface RosterListener {
  /** The wait for a member begins. */
  readonly onAwaited?: (rid: bigint) => void;
  /** A member's deadline has passed, so its lease is over. */
  readonly onSilent?: (rid: bigint) => void;
  /** A member that is away holds something that is needed. */
  readonly onWanted?: (rid: bigint, reason: "wanted" | "space") => void;
  /** A request waits for the end of the grace period. */
  readonly onRequestWaits?: () => void;
}

/** The members of one server. */
export class Roster {
  /** Every member that a later server may find recorded as a voter, oldest first: from before its join until its removal is committed. */
  readonly voters: Set<bigint> = new Set();
  readonly #options: RosterOptions;
  readonly #present: Set<bigint> = new Set();
  readonly #connected: Set<bigint> = new Set();
  readonly #barred: Set<bigint> = new Set();
  readonly #away: Set<bigint> = new Set();
  /** The members that have agreed on their present connection to stand by, and whether they are voters. */
  readonly #standbys: Map<bigint, boolean> = new Map();
  readonly #times: Map<bigint, MemberTimes> = new Map();
  readonly #idleness: Map<bigint, Idleness> = new Map();
  readonly #processes: Map<bigint, ProcessIdentity> = new Map();
  /** Until when the device of a member counts as hung. */
  readonly #hungUntilMs: Map<bigint, number> = new Map();
  /** The knocks that the event loops of unreported members have not taken. */
  readonly #knocks: Map<bigint, Aborter> = new Map();
  readonly #deadlines: Deadlines;
  readonly #grace: GracePeriod;
  #listener: RosterListener = {};
  /** The number of members that were recorded when this server opened. */
  #expectedCount = 0;
  #hasWaitingRequest = false;
  #isClosed = false;

  constructor(options: RosterOptions) {
    this.#options = options;
    const onSilent = (rid: bigint): void => this.#listener.onSilent?.(rid);
    // A member that was condemned waits only for the end of its lease.
    const extensionMs = (rid: bigint, overdueMs: number): number =>
      this.isBarred(rid)
        ? 0
        : (options.patience?.extensionMs(this.#suspect(rid), overdueMs, RETURN_SLACKS) ?? 0);
    this.#deadlines = new Deadlines(options.clock, onSilent, extensionMs);
    this.#grace = new GracePeriod({
      ...options,
      // A standby notices the silence of its server only when a heartbeat is due.
      recoveryMsOf: (rid) =>
        (this.timesOf(rid)?.recoveryMs ?? 0) + this.#idleMsAmong(this.#expectedCount, rid),
      extensionMs,
      onMissed: onSilent,
    });
  }

  /** Sets the listener. */
  listen(listener: RosterListener): void {
    this.#listener = listener;
  }

  /** True if the member joined or reported to this server. */
  isPresent(rid: bigint): boolean {
    return this.#present.has(rid);
  }

  /** The server's own member. */
  get own(): bigint {
    return this.#options.own;
  }

  /** True if the member has a connection. */
  isConnected(rid: bigint): boolean {
    return this.#connected.has(rid);
  }

  /** True if the member must be refused. */
  isBarred(rid: bigint): boolean {
    return this.#barred.has(rid);
  }

  /** Members that may be given work. */
  workers(): readonly bigint[] {
    return [...this.#present].filter((rid) => this.#connected.has(rid));
  }

  /** True if the server's own member is the only worker. */
  get isAlone(): boolean {
    return this.workers().every((rid) => rid === this.own);
  }

  /** True if a member is present besides the server's own, and besides the deputy or the principal of that one. */
  get hasCompany(): boolean {
    const { own } = this;
    for (const rid of this.#present)
      if (rid !== own && this.timesOf(own)?.deputy !== rid && this.timesOf(rid)?.deputy !== own) return true;
    return false;
  }

  /** The connected voter that joined last, except the server's own member and those that have named a deputy. */
  get youngestVoter(): bigint | undefined {
    const workers = new Set(this.workers());
    return [...this.voters].findLast(
      (rid) => rid !== this.own && workers.has(rid) && this.timesOf(rid)?.deputy === undefined,
    );
  }

  /** The factor by which upkeep and policies are slower than usual (Y14); 1 unless the server is starved and other members are working. */
  get slowdown(): number {
    const starvation = this.#options.patience?.starvation ?? "none";
    return starvation === "none" || this.isAlone ? 1 : SLOWDOWNS[starvation];
  }

  /** The members that have a connection. */
  connectedMembers(): readonly bigint[] {
    return [...this.#connected];
  }

  /** Notes that a member stands by, until it is called up or loses its connection. */
  standBy(rid: bigint, { isVoter }: { readonly isVoter: boolean }): void {
    this.#standbys.set(rid, isVoter);
  }

  /** Notes that a member no longer stands by. */
  callUp(rid: bigint): void {
    this.#standbys.delete(rid);
  }

  /** The voters that stand by. */
  standbyVoters(): readonly bigint[] {
    return [...this.#standbys].flatMap(([rid, isVoter]) => (isVoter ? rid : []));
  }

  /** The extra time between the heartbeats of a member's idle connection, in milliseconds. */
  idleMsOf(rid: bigint): number {
    return this.#standbys.has(rid) ? this.#idleMsAmong(this.#present.size, rid) : 0;
  }

  /** The delays between heartbeats that a member was told to keep while this server is starved. */
  idlenessOf(rid: bigint): Idleness {
    return this.#idleness.get(rid) ?? NOT_IDLE;
  }

  /** Sets the delays that {@link idlenessOf} returns. */
  setIdleness(rid: bigint, idleness: Idleness): void {
    this.#idleness.set(rid, idleness);
  }

  /** Stores the timeouts of a member. Call it before any wait for that member begins. */
  learnTimes(rid: bigint, times: MemberTimes): void {
    this.#times.set(rid, times);
  }

  /** Stores the process and the voter status of a member that is recorded, or is about to be. */
  learnRecord(rid: bigint, { isVoter, process }: Pick<MemberRecord, "isVoter" | "process">): void {
    this.#processes.set(rid, process);
    if (isVoter) this.voters.add(rid);
  }

  /** Forgets the process and the voter status of a member that the volume does not record. */
  forgetRecord(rid: bigint): void {
    this.#processes.delete(rid);
    this.voters.delete(rid);
  }

  /** True if a connected member that is overdue by `overdueMs` should not count as silent yet. */
  isExcused(rid: bigint, overdueMs: number): boolean {
    return (this.#options.patience?.extensionMs(this.#suspect(rid), overdueMs) ?? 0) > 0;
  }

  /** See {@link Patience.isHeldUp}. */
  isHeldUp(rid: bigint): boolean {
    return this.#options.patience?.isHeldUp(this.#suspect(rid)) === true;
  }

  /** The member has ended, so its living process no longer excuses its silence (Y22). */
  endPatience(rid: bigint): void {
    this.#options.patience?.ended(rid);
  }

  /** See {@link Patience.runs}. */
  runs(rid: bigint, untilMs: number): void {
    this.#options.patience?.runs(rid, untilMs);
  }

  /** Notes that the device does not answer this member. */
  noteHung(rid: bigint, untilMs: number): void {
    this.#hungUntilMs.set(rid, untilMs);
  }

  /** The members whose device does not answer. */
  get hung(): readonly bigint[] {
    const now = this.#options.clock.now();
    return [...this.#hungUntilMs].flatMap(([rid, untilMs]) => (now < untilMs ? [rid] : []));
  }

  /** The timeouts of a member, if it has stated them. */
  timesOf(rid: bigint): MemberTimes | undefined {
    return this.#times.get(rid);
  }

  /** The member that has named `deputy` as its deputy. */
  principalOf(deputy: bigint): bigint | undefined {
    return this.#times.entries().find(([, times]) => times.deputy === deputy)?.[0];
  }

  /** True if a member has a deputy that is a member too. The deputy then represents both as one voter. */
  hasDeputy(rid: bigint): boolean {
    const deputy = this.timesOf(rid)?.deputy;
    return deputy !== undefined && this.#present.has(deputy);
  }

  /** Begins the grace period, in which these recorded members must report their locks. */
  expect(members: readonly bigint[]): void {
    if (this.#isClosed) return;
    const others = members.filter((rid) => rid !== this.#options.own);
    this.#expectedCount = members.length;
    this.#grace.begin(others);
    for (const rid of others) this.#listener.onAwaited?.(rid);
  }

  /** The members that the grace period waits for. */
  get unreported(): ReadonlySet<bigint> {
    return this.#grace.missing;
  }

  /** Knocks at a member that has not reported. It counts as blocked until `awaitTurn` resolves. */
  async knock(rid: bigint, awaitTurn: (rid: bigint, signal: AbortSignal) => Promise<void>): Promise<void> {
    if (!this.unreported.has(rid)) return;
    const knock = makeAborter();
    this.#knocks.set(rid, knock);
    await awaitTurn(rid, knock.signal);
    this.#knocks.delete(rid);
  }

  /** Notes progress of a member's report, which prolongs the grace period. */
  reporting(rid: bigint): void {
    this.#grace.heard(rid);
    this.#options.patience?.heard(rid);
  }

  /** Notes that a request waits for the end of the grace period. The roster then stops waiting for members without a lease. */
  requestWaits(): void {
    this.#hasWaitingRequest = true;
    this.#listener.onRequestWaits?.();
  }

  /** True while a member is waited for. */
  isAwaited(rid: bigint): boolean {
    return this.#deadlines.isArmed(rid) || this.unreported.has(rid);
  }

  /** True while any member is waited for. */
  get hasAwaitedMembers(): boolean {
    return !this.#deadlines.isEmpty || this.unreported.size > 0;
  }

  /** The members that are waited for, each with the time at which it counts as silent. */
  awaited(): ReadonlyMap<bigint, number> {
    const unreported = Array.from(this.unreported, (rid) => [rid, this.#grace.dueMsOf(rid)] as const);
    return new Map([...unreported, ...this.#deadlines.entries()]);
  }

  /** Counts a silent member as away, until it connects or is removed. */
  excuse(rid: bigint): void {
    this.#away.add(rid);
  }

  /** The members that are away, longest first. */
  get away(): ReadonlySet<bigint> {
    return this.#away;
  }

  /** True if the member is away. */
  isAway(rid: bigint): boolean {
    return this.#away.has(rid);
  }

  /** Notes that something that a member holds is needed. If the member is away, it is evicted at once. */
  want(rid: bigint): void {
    if (this.#away.has(rid)) this.#listener.onWanted?.(rid, "wanted");
  }

  /** Notes that space is short. Members that are away can neither flush nor return blocks, so they are evicted. */
  wantSpace(): void {
    for (const rid of this.#away) this.#listener.onWanted?.(rid, "space");
  }

  /** Marks a member as present. It is awaited if its connection has broken in the meantime. */
  enter(rid: bigint): void {
    this.#present.add(rid);
    this.#grace.remove(rid);
    if (!this.#connected.has(rid)) this.#awaitReturn(rid);
  }

  /** Removes a member. */
  leave(rid: bigint): void {
    this.#present.delete(rid);
    this.#knocks.get(rid)?.abort();
    this.#standbys.delete(rid);
    this.#times.delete(rid);
    this.#hungUntilMs.delete(rid);
    this.#idleness.delete(rid);
    this.#away.delete(rid);
    this.#deadlines.disarm(rid);
    this.#grace.remove(rid);
  }

  /** Removes a member and refuses it from now on. */
  bar(rid: bigint): void {
    this.#barred.add(rid);
    this.leave(rid);
  }

  /** Bars a member that may hold locks. The member counts as silent once its lease must have ended. False if it was already barred. */
  condemn(rid: bigint): boolean {
    if (this.#barred.has(rid)) return false;
    const leaseEndsInMs = this.#away.has(rid) ? 0 : this.#leaseEndsInMs(rid);
    this.bar(rid);
    this.#await(rid, leaseEndsInMs);
    return true;
  }

  /** Condemns a member that broke the protocol. */
  expel(rid: bigint, reason: string): void {
    if (!this.condemn(rid)) return;
    this.#options.log.warn({ event: "member.expelled", rid, reason }, "a member broke the protocol");
  }

  /** Notes that a member has connected. */
  connected(rid: bigint): void {
    this.#connected.add(rid);
    this.#knocks.get(rid)?.abort();
    this.#away.delete(rid);
    if (this.#present.has(rid)) this.#deadlines.disarm(rid);
  }

  /** Notes that a member's connection is closed or silent. */
  disconnected(rid: bigint): void {
    this.#connected.delete(rid);
    this.#standbys.delete(rid);
    if (this.#present.has(rid)) this.#awaitReturn(rid);
  }

  /** Cancels all deadlines. The listener is not called again. */
  close(): void {
    this.#isClosed = true;
    this.#listener = {};
    for (const knock of this.#knocks.values()) knock.abort();
    this.#deadlines.close();
    this.#grace.close();
  }

  #awaitReturn(rid: bigint): void {
    if (rid !== this.#options.own && !this.#away.has(rid)) this.#await(rid, this.#timeoutMsOf(rid));
  }

  /**
   * The time until the member's lease has surely expired. An unreported member has only an earlier server's lease, which the grace period
   * outlasts.
   */
  #leaseEndsInMs(rid: bigint): number {
    const timeoutMs = this.#timeoutMsOf(rid);
    if (!this.unreported.has(rid)) return timeoutMs;
    return Math.min(timeoutMs, Math.max(0, this.#grace.dueMsOf(rid) - this.#options.clock.now()));
  }

  #timeoutMsOf(rid: bigint): number {
    return Math.max(this.#options.timing.memberTimeoutMs, this.timesOf(rid)?.memberTimeoutMs ?? 0);
  }

  #idleMsAmong(membersCount: number, rid: bigint): number {
    return skippedHeartbeats(membersCount) * (this.timesOf(rid)?.heartbeatMs ?? 0);
  }

  #suspect(rid: bigint): Suspect {
    return { rid, process: this.#processes.get(rid), turnsCount: this.#turnsOf(rid) };
  }

  /** A report takes several turns of the event loop (Y10). Requests wait for all of them only if the first one has come. */
  #turnsOf(rid: bigint): number {
    if (!this.unreported.has(rid)) return 1;
    if (!this.#hasWaitingRequest || !this.#knocks.has(rid)) return REPORT_TURNS;
    // The election has already waited one turn for the former server.
    return rid === this.#options.former ? 2 : 1;
  }

  #await(rid: bigint, ms: number): void {
    this.#deadlines.arm(rid, ms);
    this.#listener.onAwaited?.(rid);
  }
}
