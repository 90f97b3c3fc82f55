/*
 * Moves the server off the event loop of the application, once others depend on it (docs/internals/protocols/leaving.md).
 *
 * The member of the application is the principal. It names a member in the server's thread as its deputy, and hands the role to it.
 * The deputy outlasts an eviction of the principal: the others go on, and the next membership names the same deputy.
 *
 * No guarantee depends on this file. After any failure here, some voter serves.
 */
import { doubledPause, type Logger, sleep } from "@holdfast/environment/internal";
import { clearTimeout, monotonicMs, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { Member, OpenMemberOptions, Standing } from "@holdfast/member";
import { failureFacts } from "@holdfast/monitoring";
import { backgroundClock, nodeRandom } from "@holdfast/platform-node/internal";
import { lackOfDescriptors } from "../../descriptor-room.ts";
import { Deputy } from "./deputy.ts";
import { DeputyHost } from "./deputy-host.ts";
import type { DeputySettings } from "./messages.ts";

/**
 * The thread starts once other members have depended on this process for this long. Short commands have ended by then, and a later
 * hand-over would coincide with a service's first load.
 */
const START_MS = 200;

/** The start delay doubles with each short-lived thread, up to this limit. A thread that lives this long resets it. */
const START_MS_MAX = 60_000;

/** The delay before retrying a hand-over that the server has postponed. */
const HAND_OVER_AGAIN_MS = 250;

/** One membership of the application. */
export interface Principal {
  readonly member: Pick<Member, "appoint" | "handOver" | "ending">;
  readonly settings: DeputySettings;
  readonly log: Logger;
  /** Called when the deputy lacks blocks. */
  readonly onShortage?: (() => void) | undefined;
  /** Resolves when the growth that `onShortage` has begun is over. */
  readonly grown?: (() => Promise<void>) | undefined;
  /** Runs the deputy's opening. If that finds no space, it grows the volume and retries. */
  readonly withRoom: (open: () => Promise<boolean>) => Promise<boolean>;
}

const HOST = new DeputyHost();

/** Manages one volume's successive deputies in the server's thread. */
export class ServerThread {
  readonly #host: DeputyHost;
  #principal: Principal | undefined;
  #standing: Standing = "member";
  #thread: Deputy | undefined;
  #deputy: bigint | undefined;
  /** True once the present thread may serve. */
  #isHandedOver = false;
  /** Present while the server of another process waits for this thread. */
  #awaited: PromiseWithResolvers<void> | undefined;
  #hasWarnedOfNoThread = false;
  #startMs = START_MS;
  #timer: Timer | undefined;

  constructor(host: DeputyHost = HOST) {
    this.#host = host;
  }

  /** The options of the next membership. */
  prepare(): Pick<OpenMemberOptions, "deputy" | "onStanding" | "onHeir"> {
    this.detach();
    const onStanding = (standing: Standing): void => {
      this.#standing = standing;
      this.#review();
    };
    return { deputy: this.#deputy, onStanding, onHeir: () => this.#inherit() };
  }

  /** A membership has begun, and has named that deputy. */
  attach(principal: Principal, named: bigint | undefined): void {
    this.#principal = principal;
    if (named !== this.#deputy) void principal.member.appoint(this.#deputy);
    this.#review();
  }

  /** The membership is lost, and another one follows. */
  detach(): void {
    this.#principal = undefined;
    this.#standing = "member";
    this.#endWait();
    this.#review();
  }

  /**
   * Ends the thread and, with `leave`, the membership. Whichever of the two members serves leaves last, so that neither waits for an
   * election.
   */
  async close(signal: AbortSignal | undefined, leave?: () => Promise<void>): Promise<void> {
    const thread = this.#thread;
    this.detach();
    try {
      if (thread !== undefined && !this.#isHandedOver) await thread.close(signal);
      await leave?.();
    } finally {
      await thread?.close(signal);
    }
  }

  async #inherit(): Promise<void> {
    if (this.#principal === undefined || this.#thread !== undefined || this.#standing !== "member") return;
    const { promise } = (this.#awaited = Promise.withResolvers());
    void this.#run(this.#principal);
    await promise;
  }

  #endWait(): void {
    this.#awaited?.resolve();
    this.#awaited = undefined;
  }

  #review(): void {
    const principal = this.#principal;
    const isWanted = this.#standing === "needed" && this.#thread === undefined;
    if (isWanted && principal !== undefined) {
      this.#timer ??= setTimeout(() => void this.#run(principal), this.#startMs).unref();
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  async #run(principal: Principal): Promise<void> {
    const { log } = principal;
    const beganMs = monotonicMs();
    const failed = (err: unknown): void =>
      log.warn(
        { event: "server.thread-failed", ...failureFacts(err) },
        "the server's thread has failed; another voter serves",
      );
    const thread = await this.#load(log);
    if (thread !== undefined) {
      await this.#host.queueHandOver(async () => {
        const isHandedOver =
          this.#hasDescriptors(log) && (await this.#handOver(principal, thread).catch(failed));
        this.#endWait();
        await (isHandedOver === true ? thread.expectRole() : thread.close());
      });
      const cause = await thread.ended;
      if (cause !== undefined) failed(cause);
      log.info({ event: "server.thread-ended", rid: this.#deputy }, "the server's thread has ended");
    }
    this.#endWait();
    if (this.#deputy !== undefined) void this.#principal?.member.appoint(undefined);
    const hasLasted = monotonicMs() - beganMs >= START_MS_MAX;
    this.#startMs = hasLasted ? START_MS : doubledPause(this.#startMs, START_MS_MAX);
    [this.#thread, this.#deputy, this.#timer, this.#isHandedOver] = [undefined, undefined, undefined, false];
    this.#review();
  }

  /** Starts a thread. Undefined if it has ended before its program ran. */
  async #load(log: Logger): Promise<Deputy | undefined> {
    let cause: unknown;
    try {
      const thread = new Deputy(this.#host, log, () => this.#principal?.onShortage?.());
      this.#thread = thread;
      if (await thread.loaded) return thread;
      cause = await thread.ended;
    } catch (error) {
      cause = error;
    }
    // No error means that the deputy was closed on purpose.
    if (cause !== undefined) this.#warnOfNoThread(log, cause);
    return undefined;
  }

  #hasDescriptors(log: Logger): boolean {
    const { placesCount } = this.#host;
    const lack = placesCount > 1 ? lackOfDescriptors(placesCount) : undefined;
    if (lack !== undefined) this.#warnOfNoThread(log, new Error(lack));
    return lack === undefined;
  }

  /**
   * Warns that no thread is available. The cause may be transient, such as a lack of file descriptors, so the start is retried. Later
   * failures are logged only if the thread dies.
   */
  #warnOfNoThread(log: Logger, cause: unknown): void {
    if (this.#hasWarnedOfNoThread && !failureFacts(cause).hasDied) return;
    this.#hasWarnedOfNoThread = true;
    log.warn(
      { event: "server.no-thread", ...failureFacts(cause) },
      "no thread is available; the server runs in the event loop",
    );
  }

  /**
   * Makes the deputy join, and hands it the server role. False if the thread is not needed any more. @throws the error of the deputy's
   * opening.
   */
  async #handOver(principal: Principal, thread: Deputy): Promise<boolean> {
    const { member, settings, log, withRoom } = principal;
    const isOpen = (): boolean => !thread.isOver && !member.ending.aborted;
    const isWanted = (): boolean => this.#standing === "needed" && isOpen();
    let rid = 0n;
    const hasJoined = await withRoom(async () => {
      if (!(this.#awaited === undefined ? isWanted() : isOpen())) return false;
      rid = nodeRandom.u64() | 1n;
      this.#deputy = rid;
      return (await member.appoint(rid)) && (await thread.join(rid, settings));
    });
    if (!hasJoined) return false;
    log.info({ event: "server.thread-started", rid }, "the server's thread has joined");
    // The deputy may have filled a small volume, so grow it first. Calls continue during a growth, but would stall if the election had to
    // share the disk with it.
    principal.onShortage?.();
    await principal.grown?.();
    while (isWanted()) {
      this.#isHandedOver = true;
      if (await member.handOver(rid)) return true;
      this.#isHandedOver = false;
      await sleep(backgroundClock, HAND_OVER_AGAIN_MS);
    }
    // If this member does not serve, a closing server or an election may choose the deputy.
    this.#isHandedOver = this.#standing === "member" && !thread.isOver;
    return this.#isHandedOver;
  }
}
