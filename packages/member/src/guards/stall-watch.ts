/*
 * Follows the requests to this member's device, and tells the server while they make no progress (docs/internals/protocols/patience.md).
 *
 * Time is counted in ticks, so a pause of the process is no stall. The timer runs only while requests are under way.
 */
import {
  type BlockDevice,
  type Cancel,
  deviceWith,
  DONE,
  endsWithin,
  hasCode,
} from "@holdfast/environment/internal";
import { Command, StallNotice } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";
import { DeviceFailure, type FailureOptions } from "./device-failure.ts";

/**
 * The interval, in milliseconds, at which the progress of device requests is checked, and at which the server is told
 * of a stall.
 */
const STALL_TICK_MS = 250;

/** The server is told of a stall after this many timer ticks in which no device request has ended. */
const NOTICE_TICKS = 2;

/** A probe that takes longer than this many milliseconds counts as stalled. */
const PROBE_MS = 200;

/** Options of {@link StallWatch}. */
export interface StallWatchOptions extends Omit<FailureOptions, "hasServer"> {
  readonly link: () => Pick<ServerLink, "call" | "isCountedIn">;
  /**
   * True if the member has timers only while it waits for something (it rests). Its few reads are then not timed for a
   * stall, because all members use the same local device.
   */
  readonly rests: boolean;
  /** The time in milliseconds after which a device request counts as hung; see {@link StallNotice.limitMs}. */
  readonly limitMs: () => number;
  /** Reads a block that every member needs. It tells a bad sector from a device that reads nothing. */
  readonly probe: () => Promise<unknown>;
}

/** Tracks the pending device requests of one kind. */
class Progress {
  pendingCount = 0;
  /** Timer ticks since a device request last ended, or since the first pending one began. */
  ticksCount = 0;
  /** The number of device requests that have succeeded. */
  doneCount = 0;
  readonly failure: DeviceFailure;
  readonly #onError: (error: unknown) => void;

  constructor(failure: DeviceFailure, onError = (error: unknown): void => failure.failed(error)) {
    this.failure = failure;
    this.#onError = onError;
  }

  /** @param onLateSuccess - Called if the request succeeds, unless it has ended at once. */
  follow(request: Promise<void>, onLateSuccess?: () => void): void {
    this.pendingCount += 1;
    if (request === DONE) this.#succeed();
    else request.then(onLateSuccess ? () => (onLateSuccess(), this.#succeed()) : this.#succeed, this.#fail);
  }

  readonly #succeed = (): void => {
    this.pendingCount -= 1;
    this.ticksCount = 0;
    this.doneCount += 1;
    if (this.failure.isOpen) this.failure.succeeded();
  };

  readonly #fail = (error: unknown): void => {
    this.pendingCount -= 1;
    this.ticksCount = 0;
    this.#onError(error);
  };

  tick(): void {
    if (this.pendingCount > 0) this.ticksCount += 1;
  }
}

/** Watches all requests of a member, those of its voter and its server included. */
export class StallWatch {
  /** The wrapped device, whose requests are watched. */
  readonly device: BlockDevice;
  /**
   * The writes and flushes that have succeeded after a tick or more. While this number rises, a long wait is due to a slow device that
   * works. Heartbeats do not count, and neither do quick writes for other members: both go on beside a wait that never ends.
   */
  slowWritesCount = 0;
  readonly #options: StallWatchOptions;
  readonly #requests: Progress;
  /**
   * The progress of device writes alone. They are tracked apart from all requests, because they may hang while a cache
   * still answers reads. A single slow read, by contrast, is only a bad sector.
   */
  readonly #writes: Progress;
  #stallsCount = 0;
  #isTelling = false;
  #isProbing = false;
  #isJudging = false;
  #cancelTimer: Cancel | undefined;

  constructor(device: BlockDevice, options: StallWatchOptions) {
    this.#options = options;
    const judged = { ...options, hasServer: () => options.link().isCountedIn };
    this.#requests = new Progress(new DeviceFailure(judged), (error) => this.#judge(error));
    this.#writes = new Progress(new DeviceFailure(judged));
    const watched = deviceWith(device, {
      read: (offsetBytes, into) => this.#follow(device.read(offsetBytes, into)),
      write: (offsetBytes, bytes, options) =>
        this.#followWrite(device.write(offsetBytes, bytes, options), options?.isExpendable),
      flush: () => this.#followWrite(device.flush()),
    });
    // Reads from the page cache need not be watched.
    this.device = Object.assign(watched, { pageCache: device.pageCache });
  }

  /** The latest error of a device that keeps answering with errors. */
  get failure(): Error | undefined {
    return this.#writes.failure.error ?? this.#requests.failure.error;
  }

  /**
   * A token for each kind of request that is under way. It changes when such a request succeeds, so an unchanged token
   * shows a lack of progress.
   */
  get pendingMarks(): readonly string[] {
    return Object.entries({ requests: this.#requests, writes: this.#writes }).flatMap(([kind, progress]) =>
      progress.pendingCount > 0 ? `${kind} ${progress.doneCount}` : [],
    );
  }

  /** True if no request has ended since the last tick, although one is under way. */
  get isSlow(): boolean {
    return this.#ticksCount > 0;
  }

  /** True if the device makes progress, and completes the reads of `probe` at once. */
  async isAnswered(probe: () => Promise<unknown>): Promise<boolean> {
    if (this.#isProbing || this.#ticksCount >= NOTICE_TICKS) return false;
    this.#isProbing = true;
    const probed = probe().finally(() => (this.#isProbing = false));
    // A probe read that fails counts as a device that does not answer. Its error is dropped, because the calls that
    // need those blocks report it.
    return await endsWithin(probed, { clock: this.#options.clock, ms: PROBE_MS }).catch(() => false);
  }

  /** Ends the notices. */
  close(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = () => {};
  }

  get #ticksCount(): number {
    return Math.max(this.#requests.ticksCount, this.#writes.ticksCount);
  }

  /** A member that rests makes no other request, whose success would show that a failed read is only a bad sector. So it makes one. */
  #judge(error: unknown): void {
    const [{ link, probe, rests }, { failure }] = [this.#options, this.#requests];
    if (!rests || !hasCode(error, "ERR_HOLDFAST_DEVICE_READ") || !link().isCountedIn)
      return failure.failed(error);
    if (this.#isJudging) return;
    this.#isJudging = true;
    void probe()
      .catch((cause: unknown) => failure.failed(cause))
      .finally(() => (this.#isJudging = false));
  }

  #followWrite(request: Promise<void>, isHeartbeat = false): Promise<void> {
    const { clock } = this.#options;
    const slowAt = clock.now() + STALL_TICK_MS;
    this.#writes.follow(request, () => {
      if (!isHeartbeat && clock.now() >= slowAt) this.slowWritesCount += 1;
    });
    return this.#follow(request);
  }

  #follow(request: Promise<void>): Promise<void> {
    this.#requests.follow(request);
    const isWatched = request !== DONE && (!this.#options.rests || this.#writes.pendingCount > 0);
    if (isWatched && this.#cancelTimer === undefined) this.#arm();
    return request;
  }

  #arm(): void {
    const { clock } = this.#options;
    this.#cancelTimer = clock.at(clock.now() + STALL_TICK_MS, () => this.#tick());
  }

  #tick(): void {
    this.#requests.tick();
    this.#writes.tick();
    this.#cancelTimer = undefined;
    if (this.#requests.pendingCount > 0) this.#arm();
    if (this.#ticksCount === NOTICE_TICKS) this.#stallsCount += 1;
    const link = this.#options.link();
    if (this.#ticksCount < NOTICE_TICKS || this.#isTelling || !link.isCountedIn) return;
    this.#isTelling = true;
    const notice = StallNotice.encode({
      stall: this.#stallsCount,
      limitMs: Math.ceil(this.#options.limitMs()),
    });
    // The server's answer to the notice of a stall is ignored: the next tick resends the notice, and renewing the lease
    // detects an eviction.
    link.call(Command.deviceStalls, notice, () => (this.#isTelling = false));
  }
}
