/*
 * A voter: writes its hints, watches for silence, and runs for server when the campaign decides to.
 *
 * Elections and hints never wait for sessions or for the server.
 */
import { blockOffset, type Cancel, type Clock, DeviceError } from "@holdfast/environment";
import { defer, LogLimit } from "@holdfast/environment/stable";
import { countIds } from "../block-reading.ts";
import { Campaign, type CampaignEffect, type CampaignEvent } from "../campaign.ts";
import type { QuorumTiming } from "../quorum-timing.ts";
import { Election, type ElectionOutcome } from "../election.ts";
import { CorruptionError, SplitterReadError, SplitterWriteError, TermsExhaustedError } from "../errors.ts";
import type { QuorumRemedies } from "../remedies.ts";
import {
  type Hint,
  type HintNote,
  REACHED_VOTERS_MAX,
  readHint,
  sealHint,
  type VoterPlace,
} from "../hint.ts";
import { slackMsOf, slowestMs } from "../latency.ts";
import { firstTerm, type QuorumRegion } from "../region.ts";
import { Rest, REST_LOOK_MS } from "../rest.ts";
import { type QuorumPorts, driveToOutcome, readHintBlocks } from "./block-io.ts";
import { HintChanges } from "./hint-changes.ts";
import { ReadMemory } from "./read-memory.ts";
import { type TermUsage, termUsage } from "../term-usage.ts";
import { type Leadership, startLeadership } from "./leadership.ts";
import { LatencyMeter } from "./latency-meter.ts";
import { Patience } from "./patience.ts";
import { type Probe, Probes } from "./probes.ts";
import { surveyTerms } from "./newest-record.ts";
import { unlessStalled } from "./stall.ts";
import { WaitWarnings } from "./wait-warnings.ts";

/** Settings of a voter. */
export interface VoterOptions {
  readonly region: QuorumRegion;
  /** This member, not 0. */
  readonly rid: bigint;
  /** The address at which this member would listen as the server. It is published in its hints. */
  readonly address: () => string;
  /** Returns the number of voters, including this one, that must miss the server before it is replaced. Called at each decision. */
  readonly votes: () => number;
  readonly timing: QuorumTiming;
  /** If true, changes of the server's hints replace calls of {@link Voter.heard}. Default false. */
  readonly hearsByHints?: boolean;
  /** Where this voter runs, and how it dials others. Without it, voters that miss a living server replace it without asking each other. */
  readonly network?: (VoterPlace & { readonly probe: Probe }) | undefined;
  /**
   * If given, this voter writes hints only while another process may need them. Called once a second. Resolves with true if this member has
   * a server and other processes can trigger {@link Voter.wake}.
   */
  readonly mayRest?: (() => Promise<boolean>) | undefined;
  /** Called when a rest ends. */
  readonly onWake?: (() => void) | undefined;
  /** Sets the timer for the next look of a voter that rests. It may be late while no process writes. Default: the clock. */
  readonly upkeep?: Pick<Clock, "at"> | undefined;
  /**
   * Connects to a server that may be resting, and resolves with true if that woke it. Without it, the voter waits one second longer for the
   * server.
   */
  readonly knock?: ((server: Hint) => Promise<boolean>) | undefined;
  /** Extra milliseconds for which the server must have been missed. Called at each decision. Default: none. */
  readonly holdMs?: (() => number) | undefined;
  /** True while another voter of this process is to serve in its place. Default false. */
  readonly hasDeputy?: (() => boolean) | undefined;
  /** The connected voters that stand by. Called for each hint of a server. Default: none. */
  readonly standbys?: (() => readonly bigint[]) | undefined;
  /** The member's patience, whose clock must be that of the ports. Default: one for this voter alone. */
  readonly patience?: Patience | undefined;
  /** True while the server of that term, or a later one, is known to live and has had no time to answer. Default false. */
  readonly isServerHeldUp?: ((term: bigint) => boolean) | undefined;
  /** Called repeatedly while a commit or a check is late. Returns a longer limit for it, in milliseconds. Default: none. */
  readonly onStalling?: (() => number) | undefined;
  /** Replaces the advice of errors and warnings. */
  readonly remedies?: QuorumRemedies | undefined;
  /** This member has won a term and is the server until it calls {@link Voter.serving} with false. */
  readonly onElected: (leadership: Leadership) => void;
  /**
   * Elections cannot go on: `ERR_HOLDFAST_RECORD_CORRUPT`, `ERR_HOLDFAST_ANNOUNCEMENT_LOST`, `ERR_HOLDFAST_TERMS_EXHAUSTED`,
   * or an error nobody expected. The voter does not run again; after `ERR_HOLDFAST_TERMS_FOREIGN` it writes no hints either.
   */
  readonly onError: (error: unknown) => void;
}

/** Slots are prepared quickly. A voter that finds no free term for this many milliseconds stops waiting for one. */
const TERMS_AWAITED_MS = 500;

/** No volume ever reaches this term. A hint with a higher term is invalid. */
const TERM_MAX: bigint = 1n << 62n;

/** A running voter. */
export interface Voter {
  /** True while this voter is to answer the probes of others. */
  readonly isProbing: boolean;
  /** The time that a slow device, late turns or a crowd of voters add to one exchange through the device, in milliseconds; usually 0. */
  readonly slackMs: number;
  /** `deviceStallMs`, or more on a slow device. */
  readonly stallMs: number;
  /** The latency in milliseconds, while the device counts as slow. */
  readonly slowMs?: number | undefined;
  /** True while it writes no hints. */
  readonly isResting?: boolean;
  /** Makes a voter that may rest write hints for a few seconds. */
  wake?(): void;
  /** While true, the voter neither writes nor reads hints, and begins no election. The caller ends that when the server is lost. */
  standBy?(isStandingBy: boolean): void;
  /** While true, the server's silence means nothing, and a voter that rests has no timer. The caller ends that when it misses an answer. */
  trust?(isTrusting: boolean): void;
  /** Reports that a frame has arrived from the server of that term. */
  heard(term: bigint): void;
  /**
   * Reports that the server of that term has certainly ended: it said so, its record has an empty address, or its process is known to be
   * dead. Silence is not enough. The voter campaigns as soon as it sees the required votes.
   *
   * @param successor - The voter that the server named. It runs first.
   */
  over(term: bigint, successor?: bigint): void;
  /**
   * Like {@link over}, for a voter that has just started and has read the last record of a resigned server. It need not wait for silence.
   *
   * @param server - The server that resigned.
   * @param isAlone - True if it is known that no other voter has started. This one then runs without a random wait.
   */
  vacant(term: bigint, server: bigint, isAlone?: boolean): void;
  /** Reports that this member has started (true) or stopped (false) serving. */
  serving(isServing: boolean): void;
  /**
   * Ends hints and campaigns, and starts no further write. Resolves when this voter has no I/O in flight, or after `deviceStallMs` with a
   * warning in the log. Idempotent.
   */
  stop(): Promise<void>;
}

/** Percent of the terms that a level stands for, in the warning of the log. */
const LEVEL_PERCENTS = { plenty: 0, half: 50, low: 80, critical: 95, exhausted: 100 } as const;

/** An attempt was given up because the voter stopped. */
class StoppedSignal extends Error {}

function stopped(): Error {
  return new StoppedSignal();
}

/** Makes a member a voter. */
export function startVoter(options: VoterOptions, ports: QuorumPorts): Voter {
  return new VoterDriver(options, ports);
}

class VoterDriver implements Voter {
  readonly #options: VoterOptions;
  readonly #ports: QuorumPorts;
  readonly #campaign: Campaign;
  readonly #running: Set<Promise<void>> = new Set();
  readonly #readFailures: LogLimit;
  readonly #writeFailures: LogLimit;
  readonly #waits: WaitWarnings;
  readonly #patience: Patience;
  readonly #meter: LatencyMeter;
  readonly #probes: Probes | undefined;
  readonly #rest: Rest;
  readonly #news: HintChanges;
  #cancelTimer: Cancel | undefined;
  #cancelLook: Cancel | undefined;
  /** True if a look was left out because the voter trusts its server. */
  #isLookDue = false;
  #armedFor: number | undefined;
  /** When this voter found no term to run for, and has heard no server since. */
  #withoutTermsSinceMs: number | undefined;
  #isStopped = false;
  #isWritingHint = false;
  /** The latest hint that waits for the one being written. */
  #nextHint: Omit<Hint, "address"> | undefined;

  constructor(options: VoterOptions, ports: QuorumPorts) {
    const { rid, votes, timing, region, hearsByHints = false, network, holdMs, hasDeputy } = options;
    this.#options = options;
    const { patience = new Patience({ clock: ports.clock, heartbeatMs: timing.heartbeatMs }) } = options;
    this.#patience = patience;
    this.#meter = new LatencyMeter(ports, timing, () => patience.lateMs);
    this.#ports = { clock: patience.clock, random: ports.random, log: ports.log, device: this.#meter.device };
    this.#readFailures = new LogLimit(ports, 1);
    this.#writeFailures = new LogLimit(ports, 1);
    this.#waits = new WaitWarnings(options, ports);
    this.#probes =
      network &&
      new Probes({
        clock: ports.clock,
        timing,
        probe: network.probe,
        onChange: () => this.#post({ type: "probed" }),
        onError: (error) => this.#waits.probeFailed(error),
      });
    this.#rest = new Rest(ports.clock.now(), () => options.onWake?.());
    const terms = { first: firstTerm(region), last: TERM_MAX };
    this.#campaign = new Campaign(
      {
        rid,
        votes,
        timing,
        terms,
        hearsByHints,
        place: network,
        holdMs,
        hasDeputy,
        latency: () => this.#meter.current,
        isResting: () => this.#rest.isResting,
        alarmMs: () => patience.alarmMs,
        isServerHeldUp: options.isServerHeldUp,
      },
      ports.clock.now(),
    );
    patience.pace = () => ({
      latencyMs: this.#meter.usual.plainMs,
      crowdMs: this.#campaign.crowdMs(ports.clock.now()),
    });
    this.#news = new HintChanges(region, this.#meter.device);
    this.#arm();
    this.#lookLater();
    this.#run(this.#survey());
  }

  get isProbing(): boolean {
    return this.#probes?.isActive ?? false;
  }

  get slackMs(): number {
    return this.#patience.slackMs;
  }

  get stallMs(): number {
    return this.#meter.stallMs;
  }

  get slowMs(): number | undefined {
    return this.#meter.slowMs;
  }

  get isResting(): boolean {
    return this.#rest.isResting;
  }

  wake(): void {
    this.#rest.wake(this.#ports.clock.now());
    if (!this.#isStopped) this.#arm();
  }

  standBy(isStandingBy: boolean): void {
    this.#post({ type: "standby", isStandingBy });
  }

  trust(isTrusting: boolean): void {
    if (isTrusting !== this.#campaign.isTrusting) this.#post({ type: "trust", isTrusting });
    // Most late answers have come by then, and the look is left out again.
    if (!isTrusting && this.#isLookDue) this.#lookLater(2 * this.#options.timing.heartbeatMs);
  }

  heard(term: bigint): void {
    this.#withoutTermsSinceMs = undefined;
    this.#post({ type: "heard", term });
  }

  over(term: bigint, successor?: bigint): void {
    this.#post({ type: "over", term, successor, random: this.#drawRandom() });
  }

  vacant(term: bigint, server: bigint, isAlone?: boolean): void {
    this.#post({ type: "vacant", term, server, isAlone, random: this.#drawRandom() });
  }

  serving(isServing: boolean): void {
    this.#post({ type: "serving", isServing });
  }

  async stop(): Promise<void> {
    this.#cease();
    const { clock, log } = this.#ports;
    const { rid } = this.#options;
    const limitMs = this.stallMs;
    try {
      await unlessStalled(Promise.all(this.#running), { limitMs, clock, onStall: stopped });
    } catch (error) {
      if (!(error instanceof StoppedSignal)) throw error;
      const facts = { event: "voter.stop-stalled", rid, limitMs, requests: this.#running.size };
      log.warn(facts, "the voter has stopped, but the device has not completed all of its requests");
    }
  }

  #cease(): void {
    this.#isStopped = true;
    this.#probes?.clear();
    this.#cancelTimer?.();
    this.#cancelLook?.();
  }

  #post(event: CampaignEvent): void {
    if (this.#isStopped) return;
    for (const effect of this.#campaign.handle(event, this.#ports.clock.now())) this.#perform(effect);
    if (this.#campaign.peers === undefined) this.#probes?.clear();
    this.#arm();
  }

  #arm(): void {
    const { deadline } = this.#campaign;
    // Deadlines usually move later, because a frame was heard. An early tick does nothing, so the timer can stay.
    if ((this.#armedFor ?? Number.POSITIVE_INFINITY) <= deadline) return;
    this.#cancelTimer?.();
    this.#armedFor = deadline;
    this.#cancelTimer = this.#ports.clock.at(deadline, () => {
      this.#armedFor = undefined;
      this.#post({ type: "tick", random: this.#drawRandom() });
    });
  }

  #perform(effect: CampaignEffect): void {
    switch (effect.type) {
      case "write-hint":
        this.#rest.writes(effect.hint, this.#ports.clock.now());
        // A device that is slower than the heartbeat gets fewer hints, not a queue of them.
        this.#nextHint = effect.hint;
        if (!this.#isWritingHint) this.#run(this.#writeHints());
        return;
      case "read-hints":
        this.#run(this.#readHints());
        return;
      case "attempt":
        this.#run(this.#attempt(effect));
        return;
      case "short-of-votes":
        this.#waits.warn(effect);
        return;
    }
  }

  #run(task: Promise<void>): void {
    const settled = task
      .catch((error: unknown) => {
        // After a voter has stopped, its I/O is not awaited and its device may be closed.
        if (!this.#isStopped) this.#halt(error);
      })
      .finally(() => this.#running.delete(settled));
    this.#running.add(settled);
  }

  async #writeHints(): Promise<void> {
    this.#isWritingHint = true;
    using _ = defer(() => (this.#isWritingHint = false));
    for (let hint = this.#nextHint; hint !== undefined; hint = this.#nextHint) {
      this.#nextHint = undefined;
      await this.#writeHint(hint);
    }
  }

  async #writeHint(hint: Omit<Hint, "address">): Promise<void> {
    const { region, address } = this.#options;
    const { device, random } = this.#ports;
    const block = region.hintsBlock + BigInt(random.u32() % region.hintsCount);
    const sealed = sealHint(region, block, { address: address(), note: this.#note(hint), ...hint });
    try {
      await device.write(blockOffset(block), sealed, { isDurable: false, isExpendable: true });
    } catch (error) {
      if (!(error instanceof DeviceError)) throw error;
      this.#writeFailures.warn(
        { event: "hint.write-failed", err: error, block },
        "a hint could not be written",
      );
    }
  }

  /** A voter with nothing to note writes the plain hint, which every release reads. */
  #note({ isServing }: Pick<Hint, "isServing">): HintNote | undefined {
    const { network, timing, standbys } = this.#options;
    const { usual } = this.#meter;
    if (network === undefined && slackMsOf(slowestMs(usual), timing) === 0) return undefined;
    return {
      plainMs: Math.floor(usual.plainMs),
      durableMs: Math.floor(usual.durableMs),
      isMember: this.#campaign.isMember,
      isHostOnly: network?.isHostOnly ?? false,
      mayRest: this.#rest.mayRest(this.#ports.clock.now()),
      hasDeputy: this.#options.hasDeputy?.() ?? false,
      host: network?.host ?? "",
      reached: (isServing ? standbys?.().slice(0, REACHED_VOTERS_MAX) : this.#probes?.reached) ?? [],
    };
  }

  async #readHints(): Promise<void> {
    const { region } = this.#options;
    const { device } = this.#ports;
    const memory = new ReadMemory();
    let blocks: readonly (Uint8Array | undefined)[];
    try {
      blocks = await readHintBlocks(region, device, memory);
    } catch (error) {
      if (!(error instanceof DeviceError)) throw error;
      this.#readFailures.warn({ event: "hints.read-failed", err: error }, "the hints could not be read");
      this.#post({ type: "hints-unreadable" });
      return;
    }
    const hints: Hint[] = [];
    for (const [index, block] of blocks.entries()) {
      const hint = block && readHint(region, region.hintsBlock + BigInt(index), block);
      if (hint !== undefined) hints.push(hint);
    }
    memory.release();
    this.#post({ type: "hints", hints, random: this.#drawRandom() });
    if (this.#isStopped) return;
    const { peers, wait, sleeper } = this.#campaign;
    if (sleeper !== undefined) this.#run(this.#knock(sleeper));
    if (peers !== undefined) this.#probes?.want(peers);
    if (wait !== undefined) this.#waits.warn(wait);
  }

  async #knock(server: Hint): Promise<void> {
    this.#post({ type: "knocked", isReached: (await this.#options.knock?.(server)) ?? false });
  }

  #lookLater(afterMs: number = REST_LOOK_MS): void {
    const { clock } = this.#ports;
    const { mayRest, upkeep = clock } = this.#options;
    if (mayRest === undefined || this.#isStopped) return;
    this.#isLookDue = false;
    const timers = this.#rest.isResting ? upkeep : clock;
    this.#cancelLook = timers.at(clock.now() + afterMs, () => this.#run(this.#look(mayRest)));
  }

  async #look(mayRest: () => Promise<boolean>): Promise<void> {
    const { isTrusting, isStandingBy } = this.#campaign;
    this.#isLookDue = isTrusting;
    if (isTrusting) return;
    if (isStandingBy && this.#rest.isResting) return this.#lookLater();
    const { clock } = this.#ports;
    try {
      const [all, isAllowed] = await Promise.all([isStandingBy ? [] : this.#news.read(), mayRest()]);
      const news = all.filter(({ rid }) => rid !== this.#options.rid);
      this.#rest.look({ news, isAllowed }, clock.now());
      this.#post({ type: "looked", votersCount: new Set(news.map(({ rid }) => rid)).size });
    } catch (error) {
      this.#rest.look({ news: [], isAllowed: false }, clock.now());
      if (!(error instanceof DeviceError)) throw error;
      this.#readFailures.warn({ event: "hints.read-failed", err: error }, "the hints could not be read");
    } finally {
      if (!this.#isStopped) this.#arm();
    }
    this.#meter.review(clock.now());
    this.#lookLater();
  }

  /** Reads how far the terms are used. If voters start together, a candidate can then tell its rival's term from an old one, and yield. */
  async #survey(): Promise<void> {
    const { region } = this.#options;
    const start = { region, nextId: countIds(), from: firstTerm(region) };
    const survey = await surveyTerms(start, this.#ports);
    if (survey !== undefined) this.#post({ type: "surveyed", term: survey.touched });
  }

  async #attempt({ fromTerm, yieldAbove }: Extract<CampaignEffect, { type: "attempt" }>): Promise<void> {
    const { region, rid } = this.#options;
    this.#ports.log.info(
      { event: "election.started", rid, fromTerm },
      "there is no server, starting an election",
    );
    const nonce = this.#ports.random.u64();
    const election = new Election({
      region,
      rid,
      claim: nonce,
      fromTerm,
      yieldAbove,
      isCached: this.#ports.device.isCached,
      remedies: this.#options.remedies,
    });
    const first = election.handle({ type: "start" });
    const beforeWrite = (): void => {
      if (this.#isStopped) throw new StoppedSignal();
    };
    const outcome = await driveToOutcome(election, { first, beforeWrite }, this.#ports);
    if (!this.#isStopped) this.#conclude(outcome);
  }

  #conclude(outcome: ElectionOutcome): void {
    const { log } = this.#ports;
    const { rid } = this.#options;
    switch (outcome.type) {
      case "elected":
        this.#takeTerm(outcome);
        return;
      case "lost":
        log.info(
          { event: "election.lost", rid, term: outcome.term },
          "another candidate competed for this term",
        );
        this.#endAttempt("lost", outcome.term);
        return;
      case "failed":
        this.#fail(outcome.error);
        return;
    }
  }

  #fail(error: Extract<ElectionOutcome, { type: "failed" }>["error"]): void {
    if (error instanceof TermsExhaustedError && this.#mayTermsCome()) return this.#endAttempt("lost", 0n);
    if (!(error instanceof SplitterWriteError || error instanceof SplitterReadError)) {
      this.#halt(error);
      return;
    }
    const facts = { event: "election.failed", rid: this.#options.rid, err: error };
    this.#ports.log.warn(facts, "an attempt failed, another will follow");
    this.#endAttempt("lost", 0n);
  }

  /** True if a server may be about to open more terms, and this voter only came too early. */
  #mayTermsCome(): boolean {
    const now = this.#ports.clock.now();
    this.#withoutTermsSinceMs ??= now;
    return now - this.#withoutTermsSinceMs < TERMS_AWAITED_MS;
  }

  #takeTerm({ term, adopted }: Extract<ElectionOutcome, { type: "elected" }>): void {
    const { region, rid, timing, onElected } = this.#options;
    const { log } = this.#ports;
    log.info(
      { event: "election.won", rid, term, adoptedTerm: adopted.term, adoptedSeq: adopted.seq },
      "server elected",
    );
    this.#warnOfUsage(term, termUsage(region, term, adopted.terms));
    this.#endAttempt("elected", term);
    const { deviceStallMs } = timing;
    const longerStallMs = (): number => Math.max(this.stallMs, this.#options.onStalling?.() ?? 0);
    onElected(startLeadership({ region, rid, term, adopted, deviceStallMs, longerStallMs }, this.#ports));
  }

  #warnOfUsage(term: bigint, { used, max, level }: TermUsage): void {
    if (level === "plenty") return;
    const facts = {
      event: "terms.low",
      term,
      used,
      termsMax: max,
      passedPercent: LEVEL_PERCENTS[level],
    };
    this.#ports.log.warn(facts, "the terms of this volume are running out, plan to renew them");
  }

  #endAttempt(result: "elected" | "lost" | "halted", term: bigint): void {
    this.#post({ type: "attempt-ended", result, term, random: this.#drawRandom() });
  }

  #halt(error: unknown): void {
    this.#ports.log.error(
      { event: "election.halted", rid: this.#options.rid, err: error },
      "elections cannot continue",
    );
    this.#endAttempt("halted", 0n);
    // The device no longer holds this volume. Hints would overwrite its new content.
    if (error instanceof CorruptionError && error.code === "ERR_HOLDFAST_TERMS_FOREIGN") {
      this.#nextHint = undefined;
      this.#cease();
    }
    this.#options.onError(error);
  }

  #drawRandom(): number {
    return this.#ports.random.u32() / 2 ** 32;
  }
}
