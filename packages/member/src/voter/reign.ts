/*
 * Runs a voter: it campaigns, serves each term that it wins, and campaigns again.
 *
 * The error that ends a reign decides what the voter does next:
 *
 * - The server was deposed, or the device stalled: the voter goes on. It cannot finish an election while a stall lasts.
 * - The server has handed over: the voter goes on, behind the named successor.
 * - The device refused a record: the voter pauses. The failed write may still land, but in a finished term, where it is ignored.
 * - The process cannot reach its own address: the voter pauses until it can (voter-pause.ts).
 * - Any other error, especially damage: the voter stops for good.
 */
import { type Cancel, DeviceError, endsWithin } from "@holdfast/environment/internal";
import {
  DeposedError,
  DeviceStalledError,
  type Leadership,
  type QuorumRegion,
  RecordWriteError,
  type Voter,
  type VoterOptions,
  type QuorumRemedies,
  startVoter,
} from "@holdfast/quorum";
import { DeviceOutage } from "./device-outage.ts";
import { WriteGate } from "../leaving/write-gate.ts";
import { OwnAddressError } from "@holdfast/volume";
import { ServerRole, type ServerRoleOptions, ServerStoppedError } from "@holdfast/server/internal";
import { VoterPause } from "./voter-pause.ts";
import { type WatchWrites, WriteTimers } from "./write-timers.ts";

const REMEDIES: QuorumRemedies = {
  renew: 'close or fence every member, then run "holdfast renew"',
  listen:
    'give every voter an address that the other hosts reach, with --listen auto or the option listen: "auto"',
};

/** The first pause of a process that cannot reach its own address, in milliseconds. */
const OWN_ADDRESS_PAUSE_MS = 10_000;

/**
 * How long a voter first pauses after the device refused a record, in milliseconds: storage that was full has often
 * been extended by then.
 */
const DEVICE_PAUSE_MS = 1000;

/**
 * After this process has stepped down as the server, it lets this many heartbeats pass before it campaigns, to give
 * other voters a head start. A hand-over takes no longer.
 */
const HEAD_START_HEARTBEATS = 2;

/** The settings and callbacks of a {@link Reign}. */
export interface ReignOptions extends Pick<
  VoterOptions,
  "network" | "holdMs" | "mayRest" | "knock" | "hasDeputy" | "isServerHeldUp"
> {
  readonly server: Omit<ServerRoleOptions, "onEnded" | "formerQuiet" | "isBehindOutage" | "devicePace">;
  readonly region: QuorumRegion;
  readonly watchWrites?: WatchWrites | undefined;
  /** Voters that must agree before one campaigns; asked each time. */
  readonly votes: () => number;
  /** Rises while a slow device makes progress. */
  readonly slowWritesCount: () => number;
  /** Called when this process serves and the newest record names it. */
  readonly onServing: () => void;
  /** Called when a reign has ended by itself or by a hand-over. */
  readonly onEnded: () => void;
  /** Called when a term is won, before its first record is written. */
  readonly onWon: (term: bigint) => void;
  /** Called when this process stops voting, for good or for a pause. */
  readonly onHalted: (error: unknown, isForGood: boolean) => void;
}

/** Runs a voter and the servers it becomes. */
export class Reign {
  readonly #options: ReignOptions;
  readonly #addressPause: VoterPause;
  readonly #devicePause: VoterPause;
  readonly #outage: DeviceOutage;
  readonly #upkeep: WriteTimers;
  readonly #wakeListeners: Set<() => void> = new Set();
  /**
   * The terms that this process has served whose granted blocks are not returned yet. Each promise resolves when the
   * server of that term has ended and writes no more.
   */
  readonly #unreleased: Map<bigint, Promise<void>> = new Map();
  #voter: Voter;
  #voterStopped: Promise<void> = Promise.resolve();
  #role: ServerRole | undefined;
  #starting: Promise<void> = Promise.resolve();
  #handingOver: Promise<void> | undefined;
  #isStopping = false;
  #isStandingBy = false;
  #wonTerm = 0n;
  #cancelHeadStart: Cancel = () => {};
  /** Resolves when all writes that this process made as the server of earlier terms have ended. */
  #quiet: Promise<void> = Promise.resolve();

  private constructor(options: ReignOptions) {
    this.#options = options;
    const { clock, checkAddress, timing, device } = options.server;
    const { ownLeaseMs, recoveryMs } = timing;
    this.#outage = new DeviceOutage(device, clock, { slowMs: ownLeaseMs, memoryMs: recoveryMs });
    this.#upkeep = new WriteTimers(clock, options.watchWrites);
    this.#voter = this.#vote();
    const common = { clock, probeMs: timing.session.greetingTimeoutMs, onOver: () => void this.#voteAgain() };
    this.#addressPause = new VoterPause({
      ...common,
      pauseMs: OWN_ADDRESS_PAUSE_MS,
      probe: checkAddress,
    });
    this.#devicePause = new VoterPause({
      ...common,
      pauseMs: DEVICE_PAUSE_MS,
      // A voter that paused after a device error simply resumes, without testing the device, because only a write can
      // test it. Its claim of the next term is such a write, and uses up no term if it fails.
      probe: () => Promise.resolve(),
    });
  }

  /** Starts to vote. */
  static start(options: ReignOptions): Reign {
    return new Reign(options);
  }

  /** True while this process serves. */
  get isServing(): boolean {
    return this.#role !== undefined;
  }

  /** True while no other process needs this voter's heartbeats on the device (hints). */
  get isResting(): boolean {
    return this.#voter.isResting === true;
  }

  /** True while this process is to answer the probes of other voters. */
  get isProbing(): boolean {
    return this.#voter.isProbing;
  }

  /**
   * The number of the term's newest record. Undefined while another record may be in flight, and unless this process
   * serves that term; see {@link Leadership.settledSeq}.
   */
  settledSeq(term: bigint): bigint | undefined {
    return this.#role?.term === term ? this.#role.settledSeq : undefined;
  }

  /** See {@link Voter.stallMs}. */
  get stallMs(): number {
    return this.#voter.stallMs;
  }

  /**
   * Resolves when all device writes that this process made as a server in earlier terms have ended. Only then can its
   * farewell state truthfully that it will write no more.
   * @returns True if this process still serves.
   */
  async quiet(): Promise<boolean> {
    if (this.#handingOver !== undefined) await this.#handingOver;
    let awaited: Promise<void> | undefined;
    // Waits in a loop, because this process may have served another term, with further writes, during the wait.
    while (awaited !== this.#quiet) {
      awaited = this.#quiet;
      await awaited;
    }
    return this.isServing;
  }

  /**
   * True if this process still has blocks that were granted to it as the server of the present term or an earlier one.
   */
  get hasUnreleasedGrants(): boolean {
    return this.#unreleased.size > 0;
  }

  /**
   * Returns the blocks that were granted to this process as the server of terms below `term`: waits until those servers
   * write no more, and then calls `release`, which returns whether it succeeded. Does nothing if no such term is left.
   */
  async releaseBelow(term: bigint, release: () => Promise<boolean>): Promise<void> {
    const former = [...this.#unreleased].filter(([own]) => own < term);
    if (former.length === 0) return;
    await Promise.all(former.map(([, drained]) => drained));
    if (await release()) for (const [own] of former) this.#unreleased.delete(own);
  }

  /** Makes a resting voter write its heartbeats (hints) for a few seconds; see {@link Voter.wake}. */
  wake(): void {
    this.#voter.wake?.();
  }

  /**
   * Reports that this process has a new address, or has its address again. A voter that paused for lack of an address
   * tries again at once.
   */
  addressChanged(): void {
    this.#addressPause.probeNow();
    this.wake();
  }

  /** Calls `listener` whenever the voter wakes from its idle state (rest). */
  onWake(listener: () => void): Cancel {
    this.#wakeListeners.add(listener);
    return () => void this.#wakeListeners.delete(listener);
  }

  /** While true, the voter ignores the server's silence, and has no timer if it rests; see {@link Voter.trust}. */
  trust(isTrusting: boolean): void {
    this.#voter.trust?.(isTrusting);
  }

  /**
   * While true, the voter neither writes nor reads hints, and begins no election; see {@link Voter.standBy}. The
   * setting also holds after a pause in voting.
   */
  standBy(isStandingBy: boolean): void {
    this.#isStandingBy = isStandingBy;
    this.#voter.standBy?.(isStandingBy);
  }

  /** Tells the voter that a frame came from the server of this term. */
  heard(term: bigint): void {
    this.#voter.heard(term);
  }

  /** The server of this term has reported that its reign is over and that no other one is elected. It may have named a `successor`. */
  vacated(term: bigint, successor?: bigint): void {
    if (term !== this.#wonTerm || successor !== undefined) return this.#voter.over(term, successor);
    if (this.#isStopping) return;
    // Give other voters a head start. This process hears its own server first, in memory, and would otherwise win back each role that it
    // gives up.
    const { clock, timing } = this.#options.server;
    const dueMs = clock.now() + HEAD_START_HEARTBEATS * timing.quorum.heartbeatMs;
    this.#cancelHeadStart();
    this.#cancelHeadStart = clock.at(dueMs, () => this.#voter.over(term));
  }

  /**
   * Tells the voter, when this process has just started, that the newest record shows that the server of this term has
   * resigned.
   */
  vacant(term: bigint, server: bigint, isAlone: boolean): void {
    this.#voter.vacant(term, server, isAlone);
  }

  /**
   * Resolves when the server has ended its upkeep, such as trimming the logs of watches. Undefined if it has none, or
   * this process does not serve; see {@link ServerRole.tidied}.
   */
  tidied(): Promise<unknown> | undefined {
    return this.#role?.tidied();
  }

  /**
   * Gives the server up to `waitMs` to finish its upkeep, such as freeing destroyed snapshots. Resolves at once if this
   * process does not serve; see {@link ServerRole.finishUpkeep}.
   */
  async finishUpkeep(waitMs: number): Promise<void> {
    await this.#role?.finishUpkeep(waitMs);
  }

  /**
   * Stops voting and hands over the server role in order. The role ends even if the resignation cannot be recorded. The next server
   * then recovers as after a crash.
   *
   * @returns False if the resignation was not recorded.
   */
  async resign(): Promise<boolean> {
    await this.#retire();
    if (this.#handingOver !== undefined) await this.#within(this.#handingOver);
    const role = this.#role;
    if (role === undefined) return true;
    const wasServing = !role.isEnded;
    let isRecorded = false;
    try {
      isRecorded = await this.#within(role.resign());
    } catch (error) {
      const { log, rid } = this.#options.server;
      log.warn({ event: "server.resign-failed", rid, err: error }, "this server left without a last record");
    }
    await this.#end(role);
    if (isRecorded && wasServing) this.#unreleased.delete(role.term);
    return isRecorded;
  }

  /**
   * Asks another voter to start its server thread as a successor, and resolves with that thread's rid. Undefined if
   * this process does not serve; see {@link ServerRole.prepareHeir}.
   */
  async prepareHeir(): Promise<bigint | undefined> {
    return await this.#role?.prepareHeir();
  }

  /** Gives the server role to that voter, and goes on voting. False if nothing was done: see {@link ServerRole.canHandOver}. */
  async handOver(successor: bigint): Promise<boolean> {
    const role = this.#role;
    if (this.#isStopping || role?.canHandOver(successor) !== true) return false;
    this.#handingOver = role.handOver(successor).finally(() => (this.#handingOver = undefined));
    await this.#handingOver;
    return true;
  }

  /** Stops voting and serving at once. */
  async stop(): Promise<void> {
    await this.#retire();
    if (this.#role !== undefined) await this.#end(this.#role);
  }

  #vote(): Voter {
    const { server, region, votes, network, holdMs, mayRest, knock, hasDeputy, onWon, onHalted } =
      this.#options;
    const { clock, random, log, rid, timing } = server;
    const { device } = this.#outage;
    return startVoter(
      {
        region,
        rid,
        address: () => server.listenAddress,
        votes,
        network,
        holdMs,
        mayRest,
        upkeep: this.#upkeep,
        onWake: () => this.#wakeListeners.forEach((listener) => listener()),
        knock,
        hasDeputy,
        patience: server.patience,
        isServerHeldUp: this.#options.isServerHeldUp,
        onStalling: () => this.#role?.stalling() ?? 0,
        standbys: () => this.#role?.standbys ?? [],
        timing: timing.quorum,
        remedies: REMEDIES,
        onElected: (leadership) => {
          this.#wonTerm = leadership.term;
          onWon(leadership.term);
          this.#starting = this.#serve(leadership);
        },
        onError: (error) => {
          log.error({ event: "election.failed", err: error }, "an election failed");
          onHalted(error, true);
        },
      },
      { device, clock, random, log },
    );
  }

  async #voteAgain(): Promise<void> {
    // Voting resumes only when the stopped voter has finished, because its last write may still be in flight.
    await this.#voterStopped;
    if (this.#isStopping) return;
    const { log, rid, listenAddress } = this.#options.server;
    log.info({ event: "voter.resumed", rid, address: listenAddress }, "this process votes again");
    this.#voter = this.#vote();
    if (this.#isStandingBy) this.standBy(true);
  }

  async #end(role: ServerRole): Promise<void> {
    await role.stop();
    this.#upkeep.stop();
    if (this.#role === role) this.#role = undefined;
  }

  async #retire(): Promise<void> {
    this.#isStopping = true;
    this.#cancelHeadStart();
    this.#addressPause.close();
    this.#devicePause.close();
    await this.#within(this.#voter.stop());
    await this.#within(this.#starting);
  }

  /**
   * Waits for `work` until the device has made no progress for its stall limit, so that a stalled device cannot prevent
   * leaving. False if the time ran out.
   */
  async #within(work: Promise<unknown>): Promise<boolean> {
    const { clock, log, rid } = this.#options.server;
    const { slowWritesCount } = this.#options;
    for (let count = -1; count < slowWritesCount();) {
      count = slowWritesCount();
      if (await endsWithin(work, { clock, ms: this.#voter.stallMs })) return true;
    }
    log.warn(
      { event: "voter.stop-timed-out", rid },
      "the device does not answer: this voter leaves all the same",
    );
    return false;
  }

  async #serve(leadership: Leadership): Promise<void> {
    const { log, rid } = this.#options.server;
    let role: ServerRole | undefined;
    let isOver = false;
    const gate = new WriteGate(this.#options.server.device);
    const drained = Promise.withResolvers<void>();
    this.#unreleased.set(leadership.term, drained.promise);
    const end = (error: unknown): void => {
      if (isOver) return;
      isOver = true;
      if (this.#role === role) this.#role = undefined;
      this.#trackWrites(role);
      this.#ended(error, role);
      // The ended server is cut off from writing to the device only after its start has returned, because the last
      // steps of starting may still write.
      void this.#starting.then(async () => {
        await this.quiet();
        await gate.close();
        drained.resolve();
      });
    };
    this.#voter.serving(true);
    this.#upkeep.start();
    try {
      const formerQuiet = (): Promise<void> => this.#quiet;
      const isBehindOutage = this.#outage.isRecent;
      const options = {
        ...this.#options.server,
        device: gate.device,
        onEnded: end,
        formerQuiet,
        isBehindOutage,
        devicePace: this.#voter,
        stillness: this.#upkeep,
        onWake: this.#options.mayRest && ((listener: () => void) => this.onWake(listener)),
        onPeerDown: () => this.wake(),
      };
      role = await ServerRole.start(options, leadership);
      if (role.isEnded) return this.#trackWrites(role);
      this.#role = role;
      log.info({ event: "server.elected", rid, term: leadership.term }, "this member was elected");
      this.#options.onServing();
      if (this.#isStopping) await this.#end(role);
    } catch (error) {
      end(error);
    }
  }

  #pauseAfter(error: unknown): VoterPause | undefined {
    if (error instanceof OwnAddressError) return this.#addressPause;
    return error instanceof RecordWriteError || error instanceof DeviceError ? this.#devicePause : undefined;
  }

  #trackWrites(role: ServerRole | undefined): void {
    if (role === undefined) return;
    const quiet = Promise.all([this.#quiet, role.quiet()]);
    this.#quiet = quiet.then(() => {});
  }

  #ended(error: unknown, role: ServerRole | undefined): void {
    const { log, rid } = this.#options.server;
    this.#voter.serving(false);
    this.#upkeep.stop();
    this.#options.onEnded();
    if (role?.successor !== undefined && error instanceof ServerStoppedError) {
      const { term, successor } = role;
      log.info({ event: "server.handed-over", rid, term, successor }, "this server has named its successor");
      return this.#voter.over(term, successor);
    }
    const facts = { event: "server.ended", rid, err: error };
    if (error instanceof DeposedError) return log.warn(facts, "this server was superseded");
    if (error instanceof DeviceStalledError)
      return log.error(facts, "this server stopped until its device answers again");
    const pause = this.#pauseAfter(error);
    if (pause === undefined) log.error(facts, "this server stopped, and does not run again");
    else log.error({ ...facts, pauseMs: pause.begin() }, "this server stopped, and runs again after a pause");
    this.#options.onHalted(error, pause === undefined);
    if (!this.#isStopping) {
      this.#voterStopped = this.#voter
        .stop()
        .catch((cause: unknown) =>
          log.error({ event: "voter.failed", err: cause }, "the voter did not stop"),
        );
    }
  }
}
