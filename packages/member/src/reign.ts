/*
 * A voter's life: campaigns, serves the terms it wins, campaigns again.
 *
 * What ends a reign need not end the voter. Where the device did not answer, no election of this voter comes to an end either
 * while that lasts, and when it is over the voter is as good as any. Where the device refused a record, the voter rests for a
 * while and then runs again: the failed write may still land, but in a term that is over, where nobody looks. Where this process
 * does not reach itself it rests until it does (voter-rest.ts). After anything else, damage above all, it never runs again.
 */
import { type Cancel, DeviceError } from "@holdfast/environment";
import {
  DeposedError,
  DeviceStalledError,
  type Leadership,
  type QuorumRegion,
  RecordWriteError,
  type Voter,
  startVoter,
} from "@holdfast/quorum";
import { DeviceOutage } from "./device-outage.ts";
import { OwnAddressError } from "@holdfast/volume";
import { ServerRole, type ServerRoleOptions } from "@holdfast/server";
import { VoterRest } from "./voter-rest.ts";
import { withinTime } from "./within-time.ts";

/** The first pause of a process that does not reach itself, in milliseconds. */
const OWN_ADDRESS_PAUSE_MS = 10_000;

/** The first pause after a device refused a record, in milliseconds: storage that was full has often been extended by then. */
const DEVICE_PAUSE_MS = 1000;

/** The head start of other voters after this process has stepped down. A hand-over takes no longer. */
const HEAD_START_HEARTBEATS = 2;

/** What a voter needs. */
export interface ReignOptions {
  readonly server: Omit<ServerRoleOptions, "onEnded" | "formerQuiet" | "isBehindOutage">;
  readonly region: QuorumRegion;
  /** Voters that must agree before one campaigns; asked each time. */
  readonly votes: () => number;
  /** This process serves: it is to be found in the newest record. */
  readonly onServing: () => void;
  /** A term is won, and nothing of it is recorded yet. */
  readonly onWon: (term: bigint) => void;
  /** This process takes part in no election any more, or not for a while. */
  readonly onHalted: (error: unknown, isForGood: boolean) => void;
}

/** Runs a voter and the servers it becomes. */
export class Reign {
  readonly #options: ReignOptions;
  readonly #addressRest: VoterRest;
  readonly #deviceRest: VoterRest;
  readonly #outage: DeviceOutage;
  #voter: Voter;
  #voterStopped: Promise<void> = Promise.resolve();
  #role: ServerRole | undefined;
  #starting: Promise<void> = Promise.resolve();
  #isStopping = false;
  #wonTerm = 0n;
  #cancelHeadStart: Cancel = () => {};
  /** Resolves when nothing of former reigns is being written any more. */
  #quiet: Promise<void> = Promise.resolve();

  private constructor(options: ReignOptions) {
    this.#options = options;
    const { clock, checkAddress, timing, device } = options.server;
    const { ownLeaseMs, recoveryMs } = timing;
    this.#outage = new DeviceOutage(device, clock, { slowMs: ownLeaseMs, memoryMs: recoveryMs });
    this.#voter = this.#vote();
    const common = { clock, lookMs: timing.session.greetingTimeoutMs, onOver: () => void this.#voteAgain() };
    this.#addressRest = new VoterRest({
      ...common,
      pauseMs: OWN_ADDRESS_PAUSE_MS,
      look: checkAddress,
    });
    this.#deviceRest = new VoterRest({
      ...common,
      pauseMs: DEVICE_PAUSE_MS,
      // Only a write could tell; the claim on the next term is one, and where it fails no term is used up.
      look: () => Promise.resolve(),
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

  /**
   * Resolves when nothing of reigns that are over is being written any more: what a farewell says is true from then on.
   *
   * @returns True if a reign is not over.
   */
  async quiet(): Promise<boolean> {
    let awaited: Promise<void> | undefined;
    // Another one may have begun, and ended, meanwhile.
    while (awaited !== this.#quiet) {
      awaited = this.#quiet;
      await awaited;
    }
    return this.isServing;
  }

  /** A frame came from the server of this term. */
  heard(term: bigint): void {
    this.#voter.heard(term);
  }

  /** The server of this term has said that its reign is over, and that it knows of no other one. */
  vacated(term: bigint): void {
    if (term !== this.#wonTerm) return this.#voter.over(term);
    if (this.#isStopping) return;
    // This process hears its own server first, in memory. Without a delay it would win back each role that it gives up.
    const { clock, timing } = this.#options.server;
    const dueMs = clock.now() + HEAD_START_HEARTBEATS * timing.quorum.heartbeatMs;
    this.#cancelHeadStart();
    this.#cancelHeadStart = clock.at(dueMs, () => this.#voter.over(term));
  }

  /** The newest record of this term says that its server has resigned, to a process that has just come. */
  vacant(term: bigint, server: bigint): void {
    this.#voter.vacant(term, server);
  }

  /**
   * Votes no more and hands the server role on in order. If that cannot be recorded, the role is over all the same:
   * the next server finds out as it would after a death.
   *
   * @returns False if that is so.
   */
  async resign(): Promise<boolean> {
    await this.#retire();
    const role = this.#role;
    if (role === undefined) return true;
    let isRecorded = false;
    try {
      isRecorded = await this.#within(role.resign());
    } catch (error) {
      const { log, rid } = this.#options.server;
      log.warn({ event: "server.resign-failed", rid, err: error }, "this server left without a last record");
    }
    await this.#end(role);
    return isRecorded;
  }

  /** Votes no more and stops serving at once. */
  async stop(): Promise<void> {
    await this.#retire();
    if (this.#role !== undefined) await this.#end(this.#role);
  }

  #vote(): Voter {
    const { server, region, votes, onWon, onHalted } = this.#options;
    const { clock, random, log, rid, listenAddress, timing } = server;
    const { device } = this.#outage;
    return startVoter(
      {
        region,
        rid,
        address: () => listenAddress,
        votes,
        timing: timing.quorum,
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
    // Its device may still be busy with the last write of the voter before.
    await this.#voterStopped;
    if (this.#isStopping) return;
    const { log, rid, listenAddress } = this.#options.server;
    log.info({ event: "voter.resumed", rid, address: listenAddress }, "this process votes again");
    this.#voter = this.#vote();
  }

  async #end(role: ServerRole): Promise<void> {
    await role.stop();
    if (this.#role === role) this.#role = undefined;
  }

  async #retire(): Promise<void> {
    this.#isStopping = true;
    this.#cancelHeadStart();
    this.#addressRest.close();
    this.#deviceRest.close();
    await this.#within(this.#voter.stop());
    await this.#within(this.#starting);
  }

  /** A device that does not answer keeps nobody from leaving: nothing that is under way then counts any more. */
  async #within(work: Promise<unknown>): Promise<boolean> {
    const { clock, timing, log, rid } = this.#options.server;
    if (await withinTime(clock, timing.quorum.deviceStallMs, work)) return true;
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
    const end = (error: unknown): void => {
      if (isOver) return;
      isOver = true;
      if (this.#role === role) this.#role = undefined;
      this.#follow(role);
      this.#ended(error);
    };
    this.#voter.serving(true);
    try {
      const formerQuiet = (): Promise<void> => this.#quiet;
      const isBehindOutage = this.#outage.isRecent;
      const options = { ...this.#options.server, onEnded: end, formerQuiet, isBehindOutage };
      role = await ServerRole.start(options, leadership);
      if (role.isEnded) return this.#follow(role);
      this.#role = role;
      log.info({ event: "server.elected", rid, term: leadership.term }, "this member was elected");
      this.#options.onServing();
      if (this.#isStopping) await this.#end(role);
    } catch (error) {
      end(error);
    }
  }

  #restAfter(error: unknown): VoterRest | undefined {
    if (error instanceof OwnAddressError) return this.#addressRest;
    return error instanceof RecordWriteError || error instanceof DeviceError ? this.#deviceRest : undefined;
  }

  #follow(role: ServerRole | undefined): void {
    if (role === undefined) return;
    const quiet = Promise.all([this.#quiet, role.quiet()]);
    this.#quiet = quiet.then(() => {});
  }

  #ended(error: unknown): void {
    const { log, rid } = this.#options.server;
    this.#voter.serving(false);
    const facts = { event: "server.ended", rid, err: error };
    if (error instanceof DeposedError) return log.warn(facts, "this server was superseded");
    if (error instanceof DeviceStalledError)
      return log.error(facts, "this server stopped until its device answers again");
    const rest = this.#restAfter(error);
    if (rest === undefined) log.error(facts, "this server stopped, and does not run again");
    else log.error({ ...facts, pauseMs: rest.begin() }, "this server stopped, and runs again after a pause");
    this.#options.onHalted(error, rest === undefined);
    if (!this.#isStopping) {
      this.#voterStopped = this.#voter
        .stop()
        .catch((cause: unknown) =>
          log.error({ event: "voter.failed", err: cause }, "the voter did not stop"),
        );
    }
  }
}
