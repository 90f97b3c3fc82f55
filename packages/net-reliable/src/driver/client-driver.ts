/*
 * Drives the member's side of a session: finds the server, dials, moves bytes between stream and machine, dials again.
 *
 * Frames are written at most once per turn of the event loop. Calls of one turn collect in the machine, and a microtask writes them
 * together. Answers to the requests in a received chunk are written when that chunk has been processed.
 */
import type { ByteStream, Cancel } from "@holdfast/environment";
import { LogLimit, makeAborter } from "@holdfast/environment/stable";
import { Backoff } from "../backoff.ts";
import { ClientMachine } from "../client-machine.ts";
import {
  CALL_ABORTED,
  CALL_OVERLOADED,
  COMMAND_COME,
  COMMAND_FAREWELL,
  REFUSAL,
  isFinalRefusal,
  refusalName,
} from "../codes.ts";
import { type CutCounts, cutCounts, cutReason, isPeersFault } from "../errors.ts";
import { NONCE_BYTES, completeIdentity } from "../greeting.ts";
import type { Done } from "../pending-requests.ts";
import { cut, refused } from "../streams/stream-errors.ts";
import { DEFAULT_SESSION_TIMING, type SessionTiming, checkSessionTiming } from "../timing.ts";
import type { ClientSession, ClientSessionOptions, ClientSessionStats } from "./client-options.ts";
import { FailingDials } from "./failing-dials.ts";
import { Introductions } from "./introductions.ts";
import { handlerFailure } from "./request-handler.ts";
import { Requests } from "./requests.ts";
import { AttemptPace } from "./attempt-pace.ts";
import {
  type SessionPorts,
  failLater,
  randomRid,
  refuseUnknown,
  withLog,
  WARNINGS_PER_MINUTE_MAX,
} from "./session-ports.ts";
import { ClientStreams } from "./stream-client.ts";
import type { ReceivedStream, StreamRequestOptions } from "./stream-ports.ts";

/** Drives one client machine. */
export class ClientDriver implements ClientSession {
  readonly rid: bigint;
  readonly #options: ClientSessionOptions;
  readonly #timing: SessionTiming;
  readonly #findServer: () => Promise<string | undefined>;
  readonly #ports: Required<SessionPorts>;
  readonly #machine: ClientMachine;
  readonly #pace: AttemptPace = new AttemptPace();
  readonly #backoff: Backoff;
  readonly #requests: Requests;
  readonly #streams: ClientStreams;
  readonly #introductions: Introductions;
  readonly #warnings: LogLimit;
  readonly #dials: FailingDials;
  readonly #write: (bytes: Uint8Array) => boolean;
  #stream: ByteStream | undefined;
  /** The server's address on the newest connection. */
  #address = "";
  #attempt = 0;
  #refusal: number | undefined;
  #isBlocked = false;
  #isFlushDue = false;
  #isClosed = false;
  #cancelTimer: Cancel = () => {};
  #giveUpDialling: Cancel = () => {};
  #cancelSearch: Cancel = () => {};
  readonly #counts = { greetedCount: 0, refusedCount: 0, cutSilentCount: 0, greetingTimedOutCount: 0 };
  readonly #cut: CutCounts = cutCounts();

  /** True while the client neither dials nor has a connection: it is searching for a server, or will after a pause. */
  #isLooking = false;
  /** Set while the connection goes without heartbeats (sleeps). */
  #endSleep: (() => void) | undefined;

  constructor(options: ClientSessionOptions, ports: SessionPorts) {
    const { address, handle = refuseUnknown, limits, timing = DEFAULT_SESSION_TIMING } = options;
    const findServer = options.findServer?.bind(options);
    if ((address === undefined) === (findServer === undefined))
      throw new TypeError("a session needs exactly one of the options address and findServer");
    const { rid = randomRid(ports.random) } = options;
    this.rid = rid;
    this.#options = options;
    // The timing is checked without a limit on the recovery time. Only the layer above knows that limit, and repeats
    // the check with it.
    checkSessionTiming(timing, Number.POSITIVE_INFINITY);
    this.#timing = timing;
    this.#findServer = findServer ?? (() => Promise.resolve(address));
    this.#ports = withLog(ports);
    this.#backoff = new Backoff(timing);
    this.#warnings = new LogLimit(this.#ports, WARNINGS_PER_MINUTE_MAX);
    this.#dials = new FailingDials(ports.clock, this.#ports.log, 2 * timing.greetingTimeoutMs);
    const identity = completeIdentity(options.identity);
    this.#streams = new ClientStreams(
      rid,
      { identity, cryptography: ports.cryptography },
      { handle: options.handleStream, limits: options.streamLimits, timing },
      this.#ports,
    );
    this.#machine = new ClientMachine(
      {
        identity,
        rid,
        isVoter: options.isVoter ?? false,
        timing,
        cryptography: ports.cryptography,
        looksForBeacons: options.findBeacon !== undefined,
        ...(limits === undefined ? {} : { limits }),
      },
      {
        request: (command, body, respond, id) =>
          command === COMMAND_COME
            ? this.#streams.called(body, respond)
            : handle(rid, command, body, respond, id),
        failed: handlerFailure(options, this.#warnings),
        output: () => this.#flushSoon(),
        outputEarly: () => this.#flush(true),
        greeted: ({ term, isNew, needsIntroduction }) => this.#greeted(term, isNew, needsIntroduction),
        refused: (...refusal) => this.#refused(...refusal),
        beaconCalled: (id) => this.#look(id),
      },
    );
    this.#requests = new Requests((command, body, done) =>
      this.#isClosed ? failLater(done, CALL_ABORTED) : this.#machine.call(command, body, done),
    );
    this.#introductions = new Introductions({
      introduce: (contact) => options.onServer?.(contact),
      callBound: (command, body, done) => this.#submit(command, body, done, true),
      introduced: (term) => this.#introduced(term),
      failed: (term, error) => this.#introductionFailed(term, error),
    });
    this.#write = (bytes) => {
      if (this.#stream?.write(bytes) === false) this.#isBlocked = true;
      return !this.#isBlocked;
    };
  }

  get term(): bigint {
    return this.#machine.term;
  }

  get isConnected(): boolean {
    return this.#machine.isOpen;
  }

  get settledId(): number {
    return this.#machine.session.settledId;
  }

  oldestId(counts: (command: number) => boolean): number | undefined {
    return this.#machine.session.oldestId(counts);
  }

  start(): void {
    this.#attempt += 1;
    const attempt = this.#attempt;
    this.#cancelTimer();
    this.#isLooking = true;
    this.#cancelSearch();
    if (this.#pace.begin() === "redial") return this.#dial(this.#address, attempt);
    const { clock } = this.#ports;
    const sinceMs = clock.now();
    this.#findServer().then(
      (address) => {
        if (attempt !== this.#attempt) return;
        this.#pace.searched(clock.now() - sinceMs);
        if (address === undefined) this.#startLater();
        else this.#dial(address, attempt);
      },
      (error: unknown) => {
        if (attempt !== this.#attempt) return;
        this.#ports.log.warn(
          { event: "session.find-failed", err: error },
          "the search for the server failed",
        );
        this.#startLater();
      },
    );
  }

  call(command: number, body: Uint8Array, done: Done): Cancel {
    return this.#submit(command, body, done, false);
  }

  request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#requests.request(command, body, signal);
  }

  requestStream(command: number, body: Uint8Array, options?: StreamRequestOptions): Promise<ReceivedStream> {
    return this.#streams.request(command, body, options);
  }

  async farewell(body: Uint8Array, signal?: AbortSignal): Promise<void> {
    this.#streams.end(cut("the member is leaving"));
    this.#machine.leave();
    if (this.#machine.term !== 0n) await this.request(COMMAND_FAREWELL, body, signal);
  }

  expectServer(): void {
    this.#backoff.hurry();
  }

  seek(): void {
    this.#pace.settled();
    if (this.#isLooking && !this.#isClosed) this.start();
  }

  supersede(term: bigint): void {
    if (this.#stream === undefined || !this.isConnected || this.term >= term) return;
    this.#hangUp(this.#stream);
    this.seek();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#endSleep?.();
    this.#flush();
    this.#attempt += 1;
    this.#cancelTimer();
    this.#cancelSearch();
    this.#giveUpDialling();
    this.#machine.end();
    this.#stream?.close();
    this.#stream = undefined;
    this.#machine.session.close();
    this.#requests.resume();
    this.#streams.end(cut("the session was closed"));
  }

  stats(): ClientSessionStats {
    const { droppedAnswersCount, malformedCount, pendingCount, waitingBytes } = this.#machine.session;
    return {
      ...this.#counts,
      ...(this.#refusal !== undefined && { refusal: this.#refusal }),
      cutMalformedCount: Object.values(this.#cut).reduce((sum, count) => sum + count, 0),
      cut: { ...this.#cut },
      droppedAnswersCount,
      malformedRequestsCount: malformedCount,
      waitingBytes,
      pendingCount,
      waitingCount: this.#requests.waitingCount,
      streams: this.#streams.stats(),
    };
  }

  #submit(command: number, body: Uint8Array, done: Done, isBound: boolean): Cancel {
    if (this.#isClosed) return failLater(done, CALL_ABORTED);
    return this.#machine.call(command, body, done, isBound) ?? failLater(done, CALL_OVERLOADED);
  }

  #startLater(): void {
    if (this.#isClosed) return;
    const { clock, random } = this.#ports;
    this.#cancelTimer();
    this.#isLooking = true;
    const pauseMs = this.#backoff.next(random.u32()) * this.#pace.backoffFactor;
    this.#cancelTimer = clock.at(clock.now() + pauseMs, () => this.start());
  }

  /** Dials. The greeting must be accepted within `greetingTimeoutMs` from now. */
  #dial(address: string, attempt: number): void {
    const { transport } = this.#ports;
    this.#isLooking = false;
    this.#address = address;
    const giveUp = makeAborter();
    this.#giveUpDialling = () => giveUp.abort();
    this.#cancelTimer();
    this.#awaitGreeting(address);
    this.#searchAgain(address, attempt, this.#timing.heartbeatMs / 2);
    transport.dial(address, giveUp.signal).then(
      (stream) => {
        if (attempt === this.#attempt) this.#begin(stream);
        else stream.destroy();
      },
      (error: unknown) => {
        if (attempt !== this.#attempt) return;
        this.#dials.failed({ event: "session.dial-failed", address, err: error }, "server does not answer");
        this.#startLater();
      },
    );
  }

  /** @param overdueAt - When this greeting first timed out. */
  #awaitGreeting(address: string, overdueAt?: number): void {
    const { clock } = this.#ports;
    this.#cancelTimer = clock.at(clock.now() + this.#timing.greetingTimeoutMs, () => {
      const sinceMs = overdueAt ?? clock.now();
      const overdueMs = clock.now() - sinceMs;
      // The greeting gets extra time for a slow device only if the server has already answered. A silent server cannot
      // be waiting for the device.
      const isSlow = this.#pace.isServerThere && overdueMs < (this.#options.greetingSlackMs?.() ?? 0);
      if (isSlow || this.#options.isServerExcused?.(overdueMs, this.#pace.isServerThere) === true)
        return this.#awaitGreeting(address, sinceMs);
      this.#counts.greetingTimedOutCount += 1;
      this.#dials.failed(
        { event: "session.greeting-timed-out", address },
        "server did not complete the greeting in time",
      );
      if (this.#stream !== undefined && this.#pace.timedOut() === "wait")
        return this.#awaitGreeting(address, sinceMs);
      this.#attempt += 1;
      this.#giveUpDialling();
      if (this.#stream === undefined) this.#startLater();
      else this.#hangUp(this.#stream);
    });
  }

  /**
   * Searches for the server again after a pause, while the dialled one has not answered. It may be frozen, and another
   * server may have replaced it meanwhile.
   */
  #searchAgain(address: string, attempt: number, afterMs: number): void {
    const { clock, log } = this.#ports;
    this.#cancelSearch();
    const { reconnectMaxMs, greetingTimeoutMs } = this.#timing;
    const pauseMs = Math.max(
      Math.min(afterMs, reconnectMaxMs),
      Math.min(this.#pace.searchPauseMs, 2 * greetingTimeoutMs),
    );
    this.#cancelSearch = clock.at(clock.now() + pauseMs, () => {
      if (attempt !== this.#attempt || this.#pace.isServerThere) return;
      this.#findServer().then(
        (found) => {
          if (attempt !== this.#attempt || this.isConnected) return;
          if (found === undefined || found === address) this.#searchAgain(address, attempt, 2 * afterMs);
          else this.#turnTo(found);
        },
        // A failed search for the server is only logged here. If the greeting times out, the client searches again and
        // reports the error then.
        (error: unknown) =>
          log.debug({ event: "session.find-failed", err: error }, "the search for the server failed"),
      );
    });
  }

  #turnTo(address: string): void {
    this.#pace.settled();
    this.#attempt += 1;
    this.#giveUpDialling();
    this.#cancelTimer();
    const stream = this.#stream;
    this.#stream = undefined;
    this.#machine.end();
    stream?.destroy();
    this.#dial(address, this.#attempt);
  }

  #begin(stream: ByteStream): void {
    const { clock, random } = this.#ports;
    this.#stream = stream;
    this.#isBlocked = false;
    this.#machine.begin(random.bytes(NONCE_BYTES), clock.now());
    stream.start({
      data: (bytes) => this.#received(stream, bytes),
      closed: () => this.#lost(stream),
      drained: () => {
        if (this.#stream !== stream) return;
        this.#isBlocked = false;
        this.#flush();
      },
    });
  }

  #received(stream: ByteStream, bytes: Uint8Array): void {
    if (this.#stream !== stream) return;
    const now = this.#ports.clock.now();
    // The frames sent in response to the received bytes are flushed at the end of this call, so no microtask is
    // scheduled for them.
    this.#isFlushDue = true;
    if (!this.#machine.isOpen) this.#pace.answered();
    try {
      this.#machine.receive(bytes, now);
    } catch (error) {
      this.#isFlushDue = false;
      this.#pace.settled();
      this.#hangUp(stream);
      if (!isPeersFault(error)) throw error;
      const reason = cutReason(error);
      this.#cut[reason] += 1;
      const facts = { event: "session.malformed", peer: stream.peer, reason, err: error };
      this.#warnings.warn(facts, "connection closed: the server violated the protocol");
      return;
    }
    if (this.#endSleep !== undefined && !this.#machine.session.isSleepAgreed) this.#wake(0);
    if (this.#machine.isOpen) this.#options.onHeard?.(this.#machine.term);
    if (this.#requests.waitingCount > 0) this.#requests.resume();
    this.#flush(false, now);
  }

  #look(id: bigint): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    const found = this.#options.findBeacon?.(id) ?? Promise.resolve(undefined);
    found.then(
      (secret) => {
        if (this.#stream !== stream) return;
        this.#machine.sighted(secret);
        this.#flush();
      },
      (error: unknown) => {
        if (this.#stream !== stream) return;
        const facts = { event: "session.beacon-unreadable", address: this.#address, err: error };
        this.#warnings.warn(facts, "cannot check whether the server shares our device");
        this.#pace.settled();
        this.#hangUp(stream);
      },
    );
  }

  #greeted(term: bigint, isNew: boolean, needsIntroduction: boolean): void {
    this.#counts.greetedCount += 1;
    this.#refusal = undefined;
    this.#backoff.accepted();
    this.#pace.settled();
    this.#dials.ended();
    this.#cancelTimer();
    this.#cancelSearch();
    this.#armTick();
    this.#ports.log.info({ event: "session.greeted", term, isNew }, "server accepted us");
    this.#tellStreams();
    if (needsIntroduction) this.#introductions.begin(term, isNew);
  }

  #introduced(term: bigint): void {
    this.#machine.introduced(term);
    if (this.#machine.isOpen) this.#tellStreams();
  }

  #tellStreams(): void {
    this.#streams.connected({ address: this.#address, term: this.term }, this.#machine.isIntroduced);
  }

  #introductionFailed(term: bigint, error: unknown): void {
    if (this.#isClosed) return;
    const facts = { event: "session.introduction-failed", term, err: error };
    this.#ports.log.warn(facts, "the introduction to the server failed and will be repeated");
    this.#machine.introductionFailed(term);
    if (this.#stream !== undefined) this.#hangUp(this.#stream);
  }

  #refused(code: number, isProven: boolean, isDeviceShown: boolean): void {
    this.#counts.refusedCount += 1;
    this.#refusal = code;
    this.#pace.settled();
    const facts = { event: "session.refused", refusal: refusalName(code), isProven };
    if (isProven && isDeviceShown && isFinalRefusal(code)) {
      this.#ports.log.error(facts, "server refused this member permanently");
      const stream = this.#stream;
      this.#streams.end(refused(refusalName(code)));
      this.#options.onRefused?.(code);
      this.close();
      stream?.destroy();
      return;
    }
    if (code === REFUSAL.BAD_PROOF)
      this.#warnings.warn(facts, "server refused this connection, and may have another key");
    else if (code === REFUSAL.STALE_TERM)
      this.#warnings.warn(
        facts,
        "the server has an earlier term than the last one: it was deposed, or its clock was set back",
      );
    else this.#warnings.warn(facts, "server refused this connection");
    if (isProven && code === REFUSAL.OTHER_DEVICE) this.#options.onOtherDevice?.(this.#address);
    else if (isProven && isFinalRefusal(code)) this.#options.onDoubtfulRefusal?.(code, this.#address);
    if (this.#stream !== undefined) this.#hangUp(this.#stream);
  }

  /** Closes the connection from this side. */
  #hangUp(stream: ByteStream): void {
    stream.destroy();
    this.#lost(stream);
  }

  #lost(stream: ByteStream): void {
    if (this.#stream !== stream) return;
    const wasOpen = this.#machine.isOpen;
    this.#endSleep?.();
    this.#stream = undefined;
    this.#machine.end();
    this.#streams.disconnected();
    this.#startLater();
    if (!wasOpen) return;
    this.#ports.log.info({ event: "session.disconnected", term: this.term }, "connection to the server lost");
    this.#options.onDisconnected?.();
  }

  #armTick(): void {
    if (this.#stream?.needsNoHeartbeat === true) return;
    const { clock } = this.#ports;
    this.#cancelTimer = clock.at(clock.now() + this.#timing.heartbeatMs, () => this.#tick());
  }

  readonly #isExcused = (overdueMs: number): boolean =>
    this.#options.isServerExcused?.(overdueMs, false) === true;

  readonly #pingMs = (): number =>
    this.#machine.session.pingMs((...request) => this.#options.sleep?.pingMsFor?.(...request) ?? 0);

  #tick(): void {
    const [stream, { liveness, session }] = [this.#stream, this.#machine];
    if (stream === undefined || liveness === undefined) return;
    const { sleep } = this.#options;
    const [now, wasAsleep] = [this.#ports.clock.now(), liveness.isAsleep];
    this.#endSleep?.();
    const maySleep = sleep?.maySleep() === true;
    const idleMs = this.#options.idleMs?.() ?? 0;
    const idleness = { ownMs: idleMs, peerMs: idleMs };
    const verdict = this.#machine.tick(now, this.#isExcused, idleness, { maySleep, pingMs: this.#pingMs });
    if (liveness.isAsleep) return this.#sleepUntil(liveness.pingAt);
    if (verdict === "dead") {
      this.#counts.cutSilentCount += 1;
      this.#hangUp(stream);
      return;
    }
    const isAgreed = maySleep && session.isSleepAgreed;
    if (!isAgreed || (verdict === "beat" && !wasAsleep)) sleep?.watching?.(isAgreed);
    if (verdict === "beat" && !this.#isBlocked) this.#write(this.#machine.heartbeat(maySleep));
    this.#armTick();
  }

  #sleepUntil(pingAt: number): void {
    const ended = this.#options.sleep?.asleep(() => this.#wake(0));
    this.#endSleep = () => {
      this.#endSleep = undefined;
      ended?.();
    };
    if (Number.isFinite(pingAt)) this.#cancelTimer = this.#ports.clock.at(pingAt, () => this.#tick());
  }

  /**
   * Resumes heartbeats if the connection was going without them (sleeping). The time-out for the server's silence runs
   * again, and the timer next fires in `tickInMs`.
   */
  #wake(tickInMs: number): void {
    if (this.#endSleep === undefined) return;
    const { clock } = this.#ports;
    this.#endSleep();
    this.#machine.liveness?.wake(clock.now());
    this.#cancelTimer();
    this.#cancelTimer = clock.at(clock.now() + tickInMs, () => this.#tick());
  }

  #flushSoon(): void {
    if (this.#endSleep !== undefined && this.#machine.session.unsentBytes > 0)
      this.#wake(this.#timing.heartbeatMs);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    void Promise.resolve().then(() => this.#flush());
  }

  /**
   * Writes the session's pending frames to the connection.
   * @param isEarly - True while received bytes are still being processed. The remaining output is flushed afterwards.
   */
  #flush(isEarly = false, now: number = this.#ports.clock.now()): void {
    this.#isFlushDue = isEarly;
    if (this.#stream === undefined || this.#isBlocked) return;
    this.#machine.drain(this.#write, now);
    if (isEarly) this.#stream.flush?.();
  }
}
