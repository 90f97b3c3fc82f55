/*
 * Decides when a voter runs for server: rule E0. This is policy and liveness only; no safety rule depends on it.
 *
 * A voter runs when the server has been silent for the election timeout and the fresh hints agree. They must show enough voters that reach
 * no server, and more of those than voters that reach one. So an isolated member does not depose a server that others still reach, and no
 * terms are wasted. The decision always follows a reading of the hints, never a timer alone. So a process that was paused first learns what
 * happened meanwhile.
 *
 * A server that keeps writing hints is alive. A voter replaces it only if more voters would follow this voter than reach the server; probes
 * find that out. Each such election enlarges the server's side, so any partition ends with one stable server. A voter whose address works
 * only on its own host does not run while a member is alive on another host.
 *
 * If a server may rest (rest.ts), its missing hints prove nothing until it was woken or has had time to see this voter's hints.
 *
 * A voter that stands by neither writes nor reads hints. The server's hints name it, so it still counts for the server's side.
 *
 * Every wait grows with the number of voters (crowd.ts) and with the latency (latency.ts), which this voter measures and the server's hints
 * report. A server that the kernel shows to be held up is not silent (driver/patience.ts).
 *
 * Voters do not wait for a server that has certainly ended, because it resigned or its process is gone. The voter with the smallest rid
 * runs first and the others a heartbeat later, so most such elections have one candidate. The votes are still required. A server that hands
 * over names the voter that runs first. The others follow in their usual order, so an election takes place even if that voter does not run.
 */
import { doubledPause } from "@holdfast/environment/stable";
import { Crowd } from "./crowd.ts";
import { type Hint, standbysOf, type VoterPlace } from "./hint.ts";
import { type Latency, NO_LATENCY, slackMsOf, slowestMs } from "./latency.ts";
import type { QuorumTiming } from "./quorum-timing.ts";
import { FlapHold } from "./flap-hold.ts";
import { REST_LOOK_MS } from "./rest.ts";
import { PATIENCE_TIMEOUTS_MAX, type Sides, Sightings } from "./sightings.ts";

/** Settings of a campaign. */
export interface CampaignConfig {
  /** This voter. */
  readonly rid: bigint;
  /** Voters, this one included, that must miss the server before it is replaced, at least 1; asked at each decision. */
  readonly votes: () => number;
  readonly timing: QuorumTiming;
  /** First and last term of the region. A hint with a higher term is invalid. */
  readonly terms: { readonly first: bigint; readonly last: bigint };
  /** True: there are no sessions, so a hint of the server that is seen to change counts as a frame from it. */
  readonly hearsByHints: boolean;
  /** Given if the driver probes {@link Campaign.peers}. Without it, every voter that misses the server is taken to reach this one. */
  readonly place?: VoterPlace | undefined;
  /** The latency of the device; asked at each decision. None unless given. */
  readonly latency?: () => Latency;
  /** Extra milliseconds for which the server must have been missed. Called at each decision. */
  readonly holdMs?: (() => number) | undefined;
  /** True while no hints are needed of a voter that reaches a server; {@link Campaign.deadline} depends on it. */
  readonly isResting?: () => boolean;
  /** What false alarms add to the wait for a silent server, in milliseconds. */
  readonly alarmMs?: () => number;
  /** True while the server of that term, or a later one, is known to live and has had no time to answer. */
  readonly isServerHeldUp?: ((term: bigint) => boolean) | undefined;
  /** See `HintNote.hasDeputy`; asked at each decision. */
  readonly hasDeputy?: (() => boolean) | undefined;
}

/** The events of a campaign. `random` is uniform in [0, 1). */
export type CampaignEvent =
  | { readonly type: "tick"; readonly random: number }
  /** A frame came from the server of that term. */
  | { readonly type: "heard"; readonly term: bigint }
  /** The server of that term is over: it has resigned, or its process is known to be dead. */
  | {
      readonly type: "over";
      readonly term: bigint;
      /** The voter that this server has named. */
      readonly successor?: bigint | undefined;
      readonly random: number;
    }
  /** A voter that has just started has read that this term's server resigned. Other voters may be starting at the same time. */
  | {
      readonly type: "vacant";
      readonly term: bigint;
      readonly server: bigint;
      /** True if it is known that no other voter has started. */
      readonly isAlone?: boolean | undefined;
      readonly random: number;
    }
  /** All hints that could be read, those of this voter included. */
  | { readonly type: "hints"; readonly hints: readonly Hint[]; readonly random: number }
  /** A reading of the term slots has found that terms up to this one are touched. */
  | { readonly type: "surveyed"; readonly term: bigint }
  /** A reading of the hints has shown this many other active voters. */
  | { readonly type: "looked"; readonly votersCount: number }
  /** A probe has a new result, which the other voters are waiting for. */
  | { readonly type: "probed" }
  /** The driver has tried to wake {@link Campaign.sleeper}; `isReached`: its process has the connection. */
  | { readonly type: "knocked"; readonly isReached: boolean }
  /** The hints could not be read from the device. */
  | { readonly type: "hints-unreadable" }
  /** This voter begins, or ceases, to stand by. */
  | { readonly type: "standby"; readonly isStandingBy: boolean }
  /** The server's silence means nothing from now on, because this member does not wait for it; or it counts again. */
  | { readonly type: "trust"; readonly isTrusting: boolean }
  /** This member began, or ceased, to be the server. */
  | { readonly type: "serving"; readonly isServing: boolean }
  /** The attempt is over; `term` is one it found touched, 0 when it did not get that far. */
  | {
      readonly type: "attempt-ended";
      readonly result: "elected" | "lost" | "halted";
      readonly term: bigint;
      readonly random: number;
    };

type OverEvent = Extract<CampaignEvent, { type: "over" }>;

/** The effects of a campaign. */
export type CampaignEffect =
  | { readonly type: "write-hint"; readonly hint: Omit<Hint, "address"> }
  | { readonly type: "read-hints" }
  /** Run an election: `fromTerm` is known to be touched; for `yieldAbove` see `ElectionConfig`. */
  | { readonly type: "attempt"; readonly fromTerm: bigint; readonly yieldAbove: bigint | undefined }
  /** There has been no server for a long time. Only `missing` voters, this one included, report that, but `votes` are required. */
  | { readonly type: "short-of-votes"; readonly missing: number; readonly votes: number };

/** The reason, other than a lack of votes, why a voter without a server has not started an election for a long time. */
export type CampaignWait =
  /** This voter has not reached a living server for a long time, but its side is not larger than the server's. */
  | ({ readonly type: "server-stays"; readonly server: Hint } & Sides)
  /** This voter has not run for a long time, because `other` is on another host and could not dial it. */
  | { readonly type: "host-only"; readonly other: Hint }
  /** Only `holdMs` keeps this voter from running. */
  | { readonly type: "held"; readonly holdMs: number };

/** While the server stays away, hints are read this many heartbeats apart after the first few time-outs. */
const SLOW_READ_HEARTBEATS = 3;

/** Silence counts as long after this many timeouts. Voters that started at the same time have been seen by then. */
const LONG_TIMEOUTS = 4;

/** Exchanges through the device (`slackMsOf`) that an election takes, up to the winner's first hint. */
const ELECTION_SLACKS = 4;

/** The same for a new server's first record, the search for it and the greeting. */
const GREETING_SLACKS = 10;

/** The head start of a named successor. */
const SUCCESSOR_HEARTBEATS = 2;

/** The campaign of one voter. */
export class Campaign {
  readonly #config: CampaignConfig;
  readonly #sightings: Sightings;
  #role: "voter" | "candidate" | "server" | "halted" = "voter";
  #counter = 0;
  /** Latest term of a server. */
  #servedTerm = 0n;
  /** Latest term whose server is over for certain. */
  #overTerm = 0n;
  /** The server of that term, if known. Its old hints must not make this voter wait. */
  #overServer = 0n;
  /** The voter that the latest server has named, if that server is over. */
  #successor: bigint | undefined;
  /** True from a hand-over until the earlier readings of the hints are discarded. */
  #hasOldSightings = false;
  /** Highest term known to be touched. */
  #touchedTerm: bigint;
  #isSurveyed = false;
  #heardAt: number = Number.NEGATIVE_INFINITY;
  #silentSince: number;
  #firstReadAt: number | undefined;
  #notBefore: number | undefined;
  /** After a server has ended, a voter waits until this time if another voter has a smaller rid. */
  #youngerNotBefore = Number.NEGATIVE_INFINITY;
  #backoffMs: number;
  readonly #flapHold: FlapHold;
  readonly #crowd: Crowd;
  /** The slack that many voters add to each exchange, as of the latest event. */
  #crowdMs = 0;
  #nextHintAt: number;
  #nextReadAt: number;
  #isReading = false;
  #saidReaching = false;
  /** Latest term whose server this voter has heard, or was. */
  #memberTerm = 0n;
  #peers: readonly Hint[] | undefined;
  #wait: CampaignWait | undefined;
  /** A random number in [0, 1), drawn when the server falls silent. It staggers the voters on a slow device. */
  #spread = 0;
  #sleeper: Hint | undefined;
  /** The time by which a resting server is awake, if it is running. Undefined until such a server is seen in this silence. */
  #awakeAt: number | undefined;
  #isStandingBy = false;
  #isTrusting = false;
  /** The end of a server, which this voter acts on when it ceases to stand by. */
  #postponed: OverEvent | undefined;

  constructor(config: CampaignConfig, now: number) {
    this.#config = config;
    this.#sightings = new Sightings(config.timing.electionTimeoutMs, (hint) => this.#hintSlackMs(hint));
    this.#touchedTerm = config.terms.first;
    this.#backoffMs = config.timing.backoffMinMs;
    this.#silentSince = now;
    this.#flapHold = new FlapHold(config.timing.flapHoldMaxMs, now);
    this.#crowd = new Crowd(config.timing.heartbeatMs);
    this.#nextHintAt = now;
    this.#nextReadAt = now;
  }

  /** When the driver must send the next `tick`, in milliseconds of its clock. */
  get deadline(): number {
    if (this.isStandingBy) return Number.POSITIVE_INFINITY;
    const { electionTimeoutMs } = this.#config.timing;
    let deadline = this.#hintDue;
    if (this.#isTrusting) return deadline;
    if (this.#saidReaching && this.#role !== "server")
      deadline = Math.min(deadline, this.#heardAt + electionTimeoutMs);
    if (this.#role === "voter" && !this.#isReading) deadline = Math.min(deadline, this.#readDue());
    return deadline;
  }

  /** True while this voter does not access the device. An election that it has already begun continues. */
  get isStandingBy(): boolean {
    return this.#isStandingBy && this.#role !== "candidate" && this.#role !== "server";
  }

  /** True while the server's silence means nothing. */
  get isTrusting(): boolean {
    return this.#isTrusting;
  }

  /** True if this voter has heard from the latest server, or was that server. */
  get isMember(): boolean {
    return this.#memberTerm > 0n && this.#memberTerm === this.#servedTerm;
  }

  /**
   * The voters to probe, while it matters which voters reach each other. The driver lists those that answer in its hints, and answers their
   * probes.
   */
  get peers(): readonly Hint[] | undefined {
    return this.#peers;
  }

  /** A server that must be woken, according to the latest reading of the hints. Returned once in each silence. */
  get sleeper(): Hint | undefined {
    return this.#sleeper;
  }

  /** Why the latest reading of the hints led to no attempt, if that should be logged. */
  get wait(): CampaignWait | undefined {
    return this.#wait;
  }

  /** The time that a crowd of voters adds to one exchange through the device, in milliseconds. */
  crowdMs(now: number): number {
    return this.#crowd.slackMs(now);
  }

  /** Takes one event and returns the effects it causes, in the order they must happen. */
  handle(event: CampaignEvent, now: number): readonly CampaignEffect[] {
    this.#crowdMs = this.crowdMs(now);
    switch (event.type) {
      case "tick":
        return this.isStandingBy ? [] : this.#tick(now, event.random);
      case "heard":
        return this.#hear(event.term, now);
      case "hints":
        return this.#consider(event, now);
      case "looked":
        this.#crowd.see(1 + event.votersCount, now);
        return [];
      case "probed":
        return [this.#writeHint(now)];
      case "knocked":
        // A server also wakes when it loses the connection of a member.
        if (this.#awakeAt !== undefined && (event.isReached || this.isMember))
          this.#awakeAt = Math.min(this.#awakeAt, now);
        return [];
      case "hints-unreadable":
        this.#isReading = false;
        this.#nextReadAt = now + this.#config.timing.electionTimeoutMs;
        return [];
      case "over":
        return this.#takeEnd(event, now);
      case "standby":
        return this.#standBy(event.isStandingBy, now);
      case "trust":
        return this.#trust(event.isTrusting, now);
      case "vacant":
        return this.#takeVacancy(event, now);
      case "surveyed":
        this.#isSurveyed = true;
        if (event.term > this.#touchedTerm) this.#touchedTerm = event.term;
        return [];
      case "serving":
        return this.#serve(event.isServing, now);
      case "attempt-ended":
        return this.#endAttempt(event, now);
    }
  }

  #tick(now: number, random: number): readonly CampaignEffect[] {
    const effects: CampaignEffect[] = [];
    const isSuspecting = this.#role === "voter" && !this.#isOver() && now >= this.#readDue();
    // Before any reading of the hints, which would take processor time from that server.
    if (isSuspecting && this.#config.isServerHeldUp?.(this.#servedTerm) === true) {
      if (this.#saidReaching) this.#heardAt = now;
      this.#restartSilence(now);
    }
    if (now >= this.#hintDue || this.#reaches(now) !== this.#saidReaching) effects.push(this.#writeHint(now));
    if (this.#role === "voter" && !this.#isReading && now >= this.#readDue()) {
      // Add jitter for voters that time out together, so that most elections have one candidate.
      if (!this.#isOver())
        this.#notBefore ??=
          this.#silentSince + this.#config.timing.electionTimeoutMs + random * this.#backoffMs;
      if (this.#firstReadAt === undefined) this.#spread = random;
      this.#isReading = true;
      effects.push({ type: "read-hints" });
    }
    return effects;
  }

  get #hintDue(): number {
    return this.#saidReaching && this.#config.isResting?.() === true
      ? Number.POSITIVE_INFINITY
      : this.#nextHintAt;
  }

  #writeHint(now: number): CampaignEffect {
    this.#nextHintAt =
      now + this.#config.timing.heartbeatMs + (this.#role === "server" ? 0 : this.#crowdMs / 2);
    this.#saidReaching = this.#reaches(now);
    this.#counter += 1;
    const hint = {
      rid: this.#config.rid,
      term: this.#servedTerm,
      counter: this.#counter,
      reachesServer: this.#saidReaching,
      isServing: this.#role === "server",
    };
    return { type: "write-hint", hint };
  }

  #hear(term: bigint, now: number): readonly CampaignEffect[] {
    // A frame may arrive after its server has ended.
    if (term < this.#servedTerm || term <= this.#overTerm || term > this.#config.terms.last) return [];
    this.#learnServer(term, now);
    // Compared with those readings, the last hints of a stopped server would look fresh for another timeout.
    if (this.#hasOldSightings && !this.#isReading) {
      this.#sightings.forget();
      this.#hasOldSightings = false;
    }
    this.#heardAt = now;
    this.#memberTerm = term;
    this.#backoffMs = this.#config.timing.backoffMinMs;
    this.#restartSilence(now);
    return [];
  }

  #takeEnd(event: OverEvent, now: number): readonly CampaignEffect[] {
    if (event.successor === this.#config.rid) this.#isStandingBy = false;
    if (!this.isStandingBy) return this.#giveUpServer(event, now);
    if (event.term > (this.#postponed?.term ?? 0n)) this.#postponed = event;
    return [];
  }

  #standBy(isStandingBy: boolean, now: number): readonly CampaignEffect[] {
    const wasStandingBy = this.isStandingBy;
    this.#isStandingBy = isStandingBy;
    if (isStandingBy || !wasStandingBy) return [];
    // However long the server has been silent, the hints are watched for the usual time before a decision.
    this.#restartSilence(Math.max(this.#silentSince, now - this.#config.timing.electionTimeoutMs / 2));
    const postponed = this.#postponed;
    this.#postponed = undefined;
    return postponed === undefined ? [] : this.#giveUpServer(postponed, now);
  }

  #trust(isTrusting: boolean, now: number): readonly CampaignEffect[] {
    if (this.#isTrusting && !isTrusting) {
      // The member notices a late answer one heartbeat after its request.
      this.#heardAt = Math.max(this.#heardAt, now - this.#config.timing.heartbeatMs);
      this.#restartSilence(this.#heardAt);
    }
    this.#isTrusting = isTrusting && this.#role === "voter" && !this.#isOver();
    return [];
  }

  /** Writes a hint and reads the other voters' hints at once. */
  #giveUpServer(
    { term, successor, random }: Omit<OverEvent, "type">,
    now: number,
  ): readonly CampaignEffect[] {
    const isKnown = term <= this.#overTerm || term < this.#servedTerm;
    if (isKnown || term > this.#config.terms.last || this.#role !== "voter") return [];
    this.#learnServer(term, now);
    this.#overTerm = term;
    this.#isTrusting = false;
    this.#successor = successor;
    this.#hasOldSightings ||= successor !== undefined;
    this.#heardAt = Number.NEGATIVE_INFINITY;
    this.#restartSilence(now);
    this.#spread = random;
    this.#youngerNotBefore = now + this.#config.timing.heartbeatMs * (1 + random / 2);
    const hint = this.#writeHint(now);
    if (this.#isReading) return [hint];
    this.#isReading = true;
    return [hint, { type: "read-hints" }];
  }

  #takeVacancy(event: Extract<CampaignEvent, { type: "vacant" }>, now: number): readonly CampaignEffect[] {
    const effects = this.#giveUpServer(event, now);
    if (effects.length === 0) return effects;
    this.#overServer = event.server;
    if (event.isAlone === true) this.#notBefore = now;
    // Other new voters are usually seen by then.
    else this.#silentSince = now + event.random * this.#config.timing.backoffMinMs;
    return effects;
  }

  #consider(
    { hints, random }: { readonly hints: readonly Hint[]; readonly random: number },
    now: number,
  ): readonly CampaignEffect[] {
    const { rid, terms } = this.#config;
    this.#wait = undefined;
    this.#sleeper = undefined;
    this.#isReading = false;
    this.#sightings.update(
      hints.filter((hint) => hint.rid !== rid && hint.term <= terms.last),
      now,
    );
    this.#crowd.see(1 + this.#sightings.fresh(now).length, now);
    this.#crowdMs = this.crowdMs(now);
    this.#nextReadAt = now + this.#readIntervalMs(now);
    if (this.#role !== "voter" || this.#isStandingBy || this.#isTrusting) return [];
    const servedTerm = this.#sightings.servedTerm({ now, withStale: this.#servedTerm > 0n });
    if (servedTerm > this.#servedTerm) {
      // There is a new server, and no voter has had time to reach it.
      this.#learnServer(servedTerm, now);
      this.#restartSilence(now);
      return [];
    }
    const { ceasedTerm } = this.#sightings;
    if (ceasedTerm > this.#overTerm && ceasedTerm >= this.#servedTerm)
      return this.#giveUpServer({ term: ceasedTerm, random }, now);
    if (this.#config.hearsByHints && this.#hearByHint()) return [];
    return this.#decide(now);
  }

  /** Without sessions: the server's hint has changed since it was heard last. */
  #hearByHint(): boolean {
    const changedAt = this.#sightings.servingAt(this.#servedTerm);
    if (changedAt === undefined || changedAt <= this.#heardAt || this.#isOver()) return false;
    this.#hear(this.#servedTerm, changedAt);
    return true;
  }

  #decide(now: number): readonly CampaignEffect[] {
    this.#firstReadAt ??= now;
    const server = this.#livingServer(now);
    const stranger = this.#remoteVoterAmong(this.#sightings.fresh(now));
    const due = Math.max(
      this.#isOver() ? this.#dueAfterServer() : this.#dueAfterSilence(this.#firstReadAt, now),
      server === undefined ? this.#dueAfterWaking(now) : this.#dueAgainst(server),
      this.#dueAgainstOtherHosts(this.#firstReadAt),
    );
    const isContested = server !== undefined && now >= due - this.#config.timing.electionTimeoutMs;
    this.#peers = this.#peersToProbe(now, isContested);
    if (now < due) {
      this.#nextReadAt = Math.min(this.#nextReadAt, due);
      return [];
    }
    if (stranger !== undefined) return this.#waitFor({ type: "host-only", other: stranger }, now);
    if (this.#mayMeetRemoteMember(now)) return [];
    const others = this.#sightings.count(now, this.#isOver() ? this.#overTerm : 0n);
    const missing = 1 + others.silent;
    const votes = this.#config.votes();
    if (server !== undefined) {
      const sides = this.#sightings.sides(this.#config.rid, now, this.#patienceMs(now), standbysOf(server));
      if (sides.following <= sides.reaching)
        return this.#waitFor({ type: "server-stays", server, ...sides }, now);
    } else if (missing <= others.reaching) return [];
    if (missing < votes) return this.#isLong(now) ? [{ type: "short-of-votes", missing, votes }] : [];
    const holdMs = this.#config.holdMs?.() ?? 0;
    if (holdMs > 0 && now < this.#silentSince + holdMs * (1 + this.#spread / 8))
      return this.#waitFor({ type: "held", holdMs }, now);
    this.#role = "candidate";
    const fromTerm = this.#touchedTerm;
    // A voter that knows no term yet cannot distinguish old terms from a rival's term.
    const knowsTerms = this.#isSurveyed || this.#servedTerm > 0n;
    return [{ type: "attempt", fromTerm, yieldAbove: knowsTerms ? fromTerm : undefined }];
  }

  #waitFor(reason: CampaignWait, now: number): readonly CampaignEffect[] {
    if (this.#isLong(now)) this.#wait = reason;
    return [];
  }

  /** The hint of a server that has gone on writing hints since this voter last heard it. */
  #livingServer(now: number): Hint | undefined {
    if (this.#config.place === undefined || this.#isOver()) return undefined;
    const server = this.#sightings.lastServer(this.#servedTerm);
    const aliveAt = server && this.#sightings.serverAliveAt(server.term, this.#silentSince);
    if (server === undefined || aliveAt === undefined) return undefined;
    const freshMs = this.#config.timing.electionTimeoutMs + this.#hintSlackMs(server);
    return now - aliveAt < freshMs + this.#patienceMs(aliveAt) ? server : undefined;
  }

  /**
   * Extra time for which the hints of the server's side may stay unchanged. Without it, a voter that is isolated for hours would take each
   * overwritten hint or busy moment for a failure. A server that was heard a moment ago gets no extra time, so fail-over stays quick.
   */
  #patienceMs(at: number): number {
    const { electionTimeoutMs } = this.#config.timing;
    const missedMs = at - this.#silentSince + (this.isMember ? -1.5 : 2) * electionTimeoutMs;
    return Math.max(0, Math.min(missedMs, PATIENCE_TIMEOUTS_MAX * electionTimeoutMs));
  }

  /** A voter among these that could not dial this one, and that is a member or could itself serve all hosts. */
  #remoteVoterAmong(hints: readonly Hint[]): Hint | undefined {
    const { rid, place } = this.#config;
    if (place?.isHostOnly !== true) return undefined;
    return hints.find(({ term, isServing, note }) => {
      if (note === undefined || !this.#isElsewhere(note)) return false;
      if (!isServing && note.reached.includes(rid)) return false;
      return !note.isHostOnly || (note.isMember && term >= this.#servedTerm);
    });
  }

  /** True while it is too early to tell whether a member of the latest server on another host is alive. */
  #mayMeetRemoteMember(now: number): boolean {
    const members = this.#sightings
      .undecided(now)
      .filter(
        ({ rid, term, isServing }) => term === this.#servedTerm && !isServing && rid !== this.#overServer,
      );
    return this.#servedTerm > 0n && this.#remoteVoterAmong(members) !== undefined;
  }

  #isElsewhere({ host }: VoterPlace): boolean {
    const own = this.#config.place?.host ?? "";
    return own !== "" && host !== "" && host !== own;
  }

  /** Voters on different hosts probe even host-only addresses, because they may share a socket beside the volume. */
  #peersToProbe(now: number, isServerContested: boolean): readonly Hint[] | undefined {
    const { place } = this.#config;
    if (place === undefined) return undefined;
    const peers = this.#sightings.fresh(now).filter(({ isServing }) => !isServing);
    const isInDoubt = ({ note }: Hint): boolean =>
      note !== undefined && this.#isElsewhere(note) && (note.isHostOnly || place.isHostOnly);
    if (!isServerContested && !peers.some(isInDoubt)) return undefined;
    return this.#isLong(now) ? peers.filter((peer) => !peer.reachesServer) : peers;
  }

  /** The time by which the voters could have connected to a living server. A new server must write its first record before that. */
  #dueAgainst(server: Hint): number {
    const { timing } = this.#config;
    if (this.isMember) return this.#silentSince + GREETING_SLACKS * this.#hintSlackMs(server);
    const latencyMs = Math.max(slowestMs(this.#latency), slowestMs(server.note ?? NO_LATENCY));
    const openingMs = LONG_TIMEOUTS * timing.electionTimeoutMs + GREETING_SLACKS * this.#slackMs(latencyMs);
    return this.#silentSince + openingMs;
  }

  /** Other hosts could not dial this voter, so it would evict all their members. A busy moment of theirs must not bring that about. */
  #dueAgainstOtherHosts(firstReadAt: number): number {
    const { place, timing } = this.#config;
    const note = place?.isHostOnly === true ? this.#sightings.lastServer(this.#servedTerm)?.note : undefined;
    if (note?.isHostOnly !== false || !this.#isElsewhere(note) || this.isMember || this.#isOver())
      return Number.NEGATIVE_INFINITY;
    return Math.max(this.#silentSince, firstReadAt) + PATIENCE_TIMEOUTS_MAX * timing.electionTimeoutMs;
  }

  /** The time by which a resting server has written a hint, if it is running. */
  #dueAfterWaking(now: number): number {
    const server = this.#sightings.lastServer(this.#servedTerm);
    if (server?.note?.mayRest !== true || this.#isOver()) return Number.NEGATIVE_INFINITY;
    const { electionTimeoutMs, heartbeatMs } = this.#config.timing;
    if (this.#awakeAt === undefined) this.#sleeper = server;
    this.#awakeAt ??= now + REST_LOOK_MS + electionTimeoutMs;
    return this.#awakeAt + 1.5 * heartbeatMs + this.#hintSlackMs(server);
  }

  /** When a reading may decide to campaign against a server that has fallen silent. */
  #dueAfterSilence(firstReadAt: number, now: number): number {
    const { electionTimeoutMs, heartbeatMs } = this.#config.timing;
    const slackMs = this.#hintSlackMs(this.#sightings.lastServer(this.#servedTerm));
    const hasElder = this.#sightings
      .fresh(now)
      .some((hint) => hint.rid < this.#config.rid && !hint.isServing);
    return Math.max(
      this.#notBefore ?? Number.POSITIVE_INFINITY,
      this.#flapHold.until,
      this.#silentSince + electionTimeoutMs + (this.#config.alarmMs?.() ?? 0),
      // Every living voter has written a hint between the first reading and this one.
      firstReadAt + 1.5 * heartbeatMs + slackMs + (hasElder ? this.#headStartMs() : 0),
    );
  }

  /** On a slow device an election outlasts the random back-off. So voters with a greater rid wait for its result. */
  #headStartMs(): number {
    return ELECTION_SLACKS * this.#slackMs(this.#latency.plainMs) * (1 + this.#spread);
  }

  /** How much later than on a fast device this voter sees the other voter's next hint. */
  #hintSlackMs(hint: Hint | undefined): number {
    return this.#slackMs(Math.max(this.#latency.plainMs, hint?.note?.plainMs ?? 0));
  }

  #slackMs(latencyMs: number, timing: Pick<QuorumTiming, "heartbeatMs"> = this.#config.timing): number {
    return slackMsOf(latencyMs, timing) + this.#crowdMs;
  }

  get #latency(): Latency {
    return this.#config.latency?.() ?? NO_LATENCY;
  }

  /** When to campaign after a server has certainly ended: at once, or shortly after the voters with a smaller rid. */
  #dueAfterServer(): number {
    const { rid, timing, hasDeputy } = this.#config;
    if (this.#successor === rid) return this.#notBefore ?? this.#silentSince;
    const isYounger =
      hasDeputy?.() === true || this.#sightings.hasElder(rid, this.#overTerm, this.#overServer);
    const turn = isYounger ? this.#youngerNotBefore + this.#headStartMs() : this.#silentSince;
    const successorMs =
      this.#successor === undefined ? 0 : SUCCESSOR_HEARTBEATS * timing.heartbeatMs + this.#headStartMs();
    return Math.max(this.#notBefore ?? turn + successorMs, this.#flapHold.until);
  }

  #isOver(): boolean {
    return this.#overTerm > 0n && this.#overTerm === this.#servedTerm;
  }

  #serve(isServing: boolean, now: number): readonly CampaignEffect[] {
    if (this.#role === "halted") return [];
    const role = isServing ? "server" : "voter";
    if (role === this.#role) return [];
    this.#role = role;
    this.#restartSilence(now);
    return [this.#writeHint(now)];
  }

  #endAttempt(
    event: Extract<CampaignEvent, { type: "attempt-ended" }>,
    now: number,
  ): readonly CampaignEffect[] {
    if (event.term > this.#touchedTerm) this.#touchedTerm = event.term;
    switch (event.result) {
      case "elected":
        this.#learnServer(event.term, now);
        this.#memberTerm = event.term;
        this.#backoffMs = this.#config.timing.backoffMinMs;
        return this.#serve(true, now);
      case "lost":
        this.#role = "voter";
        this.#backOff(now, event.random);
        return [];
      case "halted":
        this.#role = "halted";
        return [];
    }
  }

  /** The hints are still read during the back-off. A faster rival reports its win there, unless that hint is overwritten. */
  #backOff(now: number, random: number): void {
    const { heartbeatMs } = this.#config.timing;
    const winnerIsSeenMs = this.#isOver() ? 1.5 * heartbeatMs : 0;
    // The rival needs several more requests, which outlast the back-off even on a device that is not slow for hints.
    const rivalMs =
      ELECTION_SLACKS * this.#slackMs(slowestMs(this.#latency), { heartbeatMs: heartbeatMs / 4 });
    this.#notBefore = now + winnerIsSeenMs + (this.#backoffMs + rivalMs) * (1 + random);
    this.#nextReadAt = Math.min(this.#notBefore, now + this.#readIntervalMs(now));
    this.#backoffMs = doubledPause(this.#backoffMs, this.#config.timing.backoffMaxMs);
  }

  #learnServer(term: bigint, now: number): void {
    if (term > this.#touchedTerm) this.#touchedTerm = term;
    if (term <= this.#servedTerm) return;
    this.#servedTerm = term;
    // A hand-over follows most elections, and is no sign of trouble.
    if (this.#successor === undefined) this.#flapHold.count(now);
    this.#successor = undefined;
  }

  #restartSilence(now: number): void {
    this.#silentSince = now;
    this.#firstReadAt = undefined;
    this.#notBefore = undefined;
    this.#peers = undefined;
    this.#awakeAt = undefined;
  }

  #reaches(now: number): boolean {
    // Compare in the same form as `deadline`. A subtraction could round differently, and ticks would then repeat for ever.
    return (
      this.#role === "server" ||
      this.#isTrusting ||
      now < this.#heardAt + this.#config.timing.electionTimeoutMs
    );
  }

  /** Reading starts after half of the timeout, so that the living voters are known when it ends. */
  #readDue(): number {
    if (this.#isTrusting) return Number.POSITIVE_INFINITY;
    if (this.#isOver()) return this.#nextReadAt;
    return Math.max(this.#nextReadAt, this.#silentSince + this.#config.timing.electionTimeoutMs / 2);
  }

  #readIntervalMs(now: number): number {
    const { heartbeatMs } = this.#config.timing;
    return (this.#isLong(now) ? SLOW_READ_HEARTBEATS * heartbeatMs : heartbeatMs / 2) + this.#crowdMs / 4;
  }

  #isLong(now: number): boolean {
    return now - this.#silentSince > LONG_TIMEOUTS * this.#config.timing.electionTimeoutMs;
  }
}
