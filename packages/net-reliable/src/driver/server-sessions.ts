/*
 * Drives the server side of all sessions: accepts connections, moves bytes between them and the machine, and runs the timer. A connection
 * that turns out to carry a byte stream is handed over to the streams.
 *
 * One timer serves all connections. All output for a member from one turn of the event loop is sent in one write.
 */
import type { ByteStream, ByteStreamHandlers, Cancel, Listener, OptionChecks } from "@holdfast/environment";
import {
  bigintIn,
  checkFunction,
  checkOptions,
  checkText,
  checkUnknownFields,
  LogLimit,
  objectWith,
  secretly,
  U64_MAX,
} from "@holdfast/environment/stable";
import type { Beacon } from "../beacon.ts";
import {
  CALL_ABORTED,
  CALL_NO_SESSION,
  CALL_OVERLOADED,
  COMMAND_COME,
  REFUSAL,
  refusalName,
} from "../codes.ts";
import { type CutCounts, cutCounts, cutReason, isPeersFault } from "../errors.ts";
import { NONCE_BYTES, completeIdentity } from "../greeting.ts";
import type { Done } from "../pending-requests.ts";
import type { ServerConnection, StreamOrigin } from "../server-connection.ts";
import { type EndReason, ServerMachine } from "../server-machine.ts";
import { DEFAULT_SESSION_TIMING, checkSessionTiming } from "../timing.ts";
import { handlerFailure } from "./request-handler.ts";
import { Requests } from "./requests.ts";
import type { ServerSessions, ServerSessionsOptions, ServerSessionsStats } from "./server-options.ts";
import {
  checkPorts,
  type SessionPorts,
  failLater,
  refuseUnknown,
  withLog,
  WARNINGS_PER_MINUTE_MAX,
} from "./session-ports.ts";
import { TUNING_OPTIONS } from "./tuning-options.ts";
import type { ReceivedStream, StreamRequestOptions } from "./stream-ports.ts";
import { ServerStreams } from "./stream-server.ts";

const OPTIONS: OptionChecks<ServerSessionsOptions> = {
  identity: secretly(objectWith(), "an object with a key"),
  listenAddress: checkText,
  term: bigintIn(0n, U64_MAX),
  ...TUNING_OPTIONS,
  paceOf: checkFunction,
  idleMsOf: checkFunction,
  sleep: objectWith("maySleep", "asleep"),
  greetingSlackMs: checkFunction,
  patience: objectWith("isExcused", "heard"),
  leaveBeacon: checkFunction,
  admit: checkFunction,
  onLaterTerm: checkFunction,
  handle: checkFunction,
  onHandlerError: checkFunction,
  handleStream: checkFunction,
  divert: checkFunction,
  onPeerUp: checkFunction,
  onPeerDown: checkFunction,
  onPeerExpired: checkFunction,
};

/**
 * Listens and serves sessions.
 *
 * @throws TransportError `ERR_HOLDFAST_ADDRESS_IN_USE`, `ERR_HOLDFAST_LISTEN` when it cannot listen; RangeError when
 *   the key is too short or the term below 1.
 * @example
 * const listenAddress = "tcp://127.0.0.1:7700";
 * const handle: RequestHandler = (rid, command, body, respond) => respond(0, body);
 * const server = await startServerSessions({ identity: { key }, listenAddress, handle }, ports);
 */
export async function startServerSessions(
  options: ServerSessionsOptions,
  ports: SessionPorts,
): Promise<ServerSessions> {
  checkOptions<ServerSessionsOptions>("options", options, OPTIONS);
  checkUnknownFields("options", options, OPTIONS);
  OPTIONS.identity("identity", options.identity);
  OPTIONS.listenAddress("listenAddress", options.listenAddress);
  checkPorts(ports);
  const server = new ServerDriver(options, ports);
  await server.listen();
  return server;
}

interface Wire {
  readonly connection: ServerConnection;
  readonly stream: ByteStream;
  readonly write: (bytes: Uint8Array) => boolean;
  isBlocked: boolean;
  isDirty: boolean;
  hasSpoken: boolean;
  /** The handlers of the byte stream, if the connection was handed over to one. */
  inside: ByteStreamHandlers | undefined;
}

class ServerDriver implements ServerSessions {
  readonly term: bigint;
  readonly #options: ServerSessionsOptions;
  readonly #ports: Required<SessionPorts>;
  /**
   * Limits the rate of warnings about refused peers. Warnings about members have their own limit, so that
   * unauthenticated peers cannot suppress them.
   */
  readonly #refusalWarnings: LogLimit;
  readonly #memberWarnings: LogLimit;
  readonly #heartbeatMs: number;
  readonly #machine: ServerMachine;
  readonly #streams: ServerStreams;
  readonly #wires: Map<ServerConnection, Wire> = new Map();
  #dirty: Wire[] = [];
  #isFlushDue = false;
  #isClosed = false;
  #listener: Listener | undefined;
  #tickAt: number = Number.POSITIVE_INFINITY;
  /** The time of accepting the latest connection that ended without sending a byte (a knock). */
  #endedKnockMs = Number.NEGATIVE_INFINITY;
  #cancelTick: Cancel = () => {};
  /** Set while any connection goes without heartbeats (sleeps). */
  #endSleep: Cancel | undefined;
  readonly #refused: Record<string, number> = {};
  readonly #cut: CutCounts = cutCounts();
  readonly #ended: Record<EndReason, number> = {
    replaced: 0,
    forgotten: 0,
    evicted: 0,
    silent: 0,
    "slow-greeter": 0,
    crowded: 0,
  };

  constructor(options: ServerSessionsOptions, ports: SessionPorts) {
    const { handle = refuseUnknown, limits, timing = DEFAULT_SESSION_TIMING } = options;
    const leaveBeacon = options.leaveBeacon?.bind(options);
    const term = options.term ?? BigInt(Math.max(1, Math.floor(ports.clock.wallMs())));
    this.term = term;
    this.#options = options;
    // The timing is checked without a limit on the recovery time. Only the layer above knows that limit, and repeats
    // the check with it.
    checkSessionTiming(timing, Number.POSITIVE_INFINITY);
    this.#heartbeatMs = timing.heartbeatMs;
    this.#ports = withLog(ports);
    this.#refusalWarnings = new LogLimit(this.#ports, WARNINGS_PER_MINUTE_MAX);
    this.#memberWarnings = new LogLimit(this.#ports, WARNINGS_PER_MINUTE_MAX);
    this.#streams = new ServerStreams(
      { handle: options.handleStream, limits: options.streamLimits, timing },
      (rid, ticket) => this.request(rid, COMMAND_COME, ticket),
      this.#ports,
    );
    this.#machine = new ServerMachine(
      {
        identity: completeIdentity(options.identity),
        term,
        timing,
        paceOf: (rid) => options.paceOf?.(rid),
        greetingSlackMs: () => options.greetingSlackMs?.() ?? 0,
        patience: options.patience,
        pingMsOf: (rid) => options.sleep?.pingMsOf?.(rid),
        cryptography: ports.cryptography,
        ...(limits === undefined ? {} : { limits }),
      },
      {
        admit: (greeting) => options.admit?.(greeting) ?? 0,
        ...(leaveBeacon === undefined
          ? {}
          : { beaconWanted: (connection) => this.#leaveBeacon(connection, leaveBeacon) }),
        request: handle,
        failed: handlerFailure(options, this.#memberWarnings),
        laterTerm: (later) => options.onLaterTerm?.(later),
        up: (rid) => this.#peerChanged(rid, "session.peer-up", "member connected"),
        down: (rid) => this.#peerChanged(rid, "session.peer-down", "member disconnected"),
        expired: (rid) => this.#peerChanged(rid, "session.peer-expired", "member did not reconnect in time"),
        refused: (rid, code) => this.#countRefusal(rid, code),
        output: (connection) => this.#markDirty(connection),
        outputEarly: (connection) => this.#drainEarly(connection),
        end: (connection, reason) => this.#end(connection, reason),
        streams: {
          secretOf: (visit) => this.#streams.secretOf(visit),
          admit: (rid) => this.#streams.admit(rid),
          handedOver: (connection, visit) => this.#handOver(connection, visit),
        },
      },
    );
  }

  get address(): string {
    return this.#listener?.address ?? this.#options.listenAddress;
  }

  async listen(): Promise<void> {
    const { transport } = this.#ports;
    this.#listener = await transport.listen(this.#options.listenAddress, (stream) => this.#accept(stream));
    this.#armTick();
  }

  call(rid: bigint, command: number, body: Uint8Array, done: Done): Cancel {
    if (this.#isClosed) return failLater(done, CALL_ABORTED);
    const cancel = this.#machine.call(rid, command, body, done);
    return cancel ?? failLater(done, this.#machine.has(rid) ? CALL_OVERLOADED : CALL_NO_SESSION);
  }

  request(rid: bigint, command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    // The server never queues a request to a member: if that member's session has no room, the request fails.
    const requests = new Requests((...args) => this.call(rid, ...args));
    return requests.request(command, body, signal);
  }

  requestStream(
    rid: bigint,
    command: number,
    body: Uint8Array,
    options?: StreamRequestOptions,
  ): Promise<ReceivedStream> {
    return this.#streams.request(rid, command, body, options);
  }

  isConnected(rid: bigint): boolean {
    return this.#machine.isConnected(rid);
  }

  reviewPace(rid: bigint): void {
    this.#tickWithin(this.#options.paceOf?.(rid)?.heartbeatMs ?? Infinity);
  }

  forget(rid: bigint): void {
    this.#machine.forget(rid);
    this.#streams.cut(rid);
  }

  evict(rid: bigint): void {
    this.#machine.evict(rid);
    this.#streams.cut(rid);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#endSleep?.();
    this.#endSleep = undefined;
    this.#cancelTick();
    this.#flush();
    this.#machine.close();
    this.#streams.close();
    for (const wire of this.#wires.values()) wire.stream.close();
    await this.#listener?.close();
  }

  stats(): ServerSessionsStats {
    let lastKnockMs = this.#endedKnockMs;
    for (const { hasSpoken, connection } of this.#wires.values())
      if (!hasSpoken) lastKnockMs = Math.max(lastKnockMs, connection.acceptedAt);
    return {
      ...(Number.isFinite(lastKnockMs) && { lastKnockMs }),
      sessionsCount: this.#machine.sessionsCount,
      greetingCount: this.#machine.greetingCount,
      refusedCount: sumOf(this.#refused),
      refused: { ...this.#refused },
      cutMalformedCount: sumOf(this.#cut),
      cut: { ...this.#cut },
      ended: { ...this.#ended },
      streams: this.#streams.stats(),
      ...this.#machine.counts(),
    };
  }

  #peerChanged(
    rid: bigint,
    event: "session.peer-up" | "session.peer-down" | "session.peer-expired",
    message: string,
  ): void {
    if (this.#isClosed) return;
    this.#ports.log.info({ event, rid, term: this.term }, message);
    switch (event) {
      case "session.peer-up":
        return this.#options.onPeerUp?.(rid);
      case "session.peer-down":
        return this.#options.onPeerDown?.(rid);
      case "session.peer-expired":
        if (this.#options.onPeerExpired === undefined) this.forget(rid);
        else this.#options.onPeerExpired(rid);
    }
  }

  #accept(stream: ByteStream): void {
    if (this.#isClosed) {
      stream.destroy();
      return;
    }
    const { clock, random } = this.#ports;
    const nonce = random.bytes(NONCE_BYTES);
    const connection = this.#machine.accept(nonce, clock.now(), hostOf(stream.peer));
    const wire: Wire = {
      connection,
      stream,
      isBlocked: false,
      isDirty: false,
      hasSpoken: false,
      inside: undefined,
      write(bytes) {
        if (!stream.write(bytes)) wire.isBlocked = true;
        return !wire.isBlocked;
      },
    };
    this.#wires.set(connection, wire);
    if (stream.needsNoHeartbeat === true) this.#machine.exempt(connection);
    this.#tickWithin(this.#heartbeatMs);
    stream.start({
      data: (bytes) => (wire.inside === undefined ? this.#received(wire, bytes) : wire.inside.data(bytes)),
      closed: (error) => (wire.inside === undefined ? this.#lost(wire) : wire.inside.closed(error)),
      drained: () => {
        wire.isBlocked = false;
        wire.inside?.drained();
        this.#drain(wire);
      },
      place: () => wire.inside?.place?.(),
    });
    this.#drain(wire);
  }

  #leaveBeacon(connection: ServerConnection, leave: () => Promise<Beacon>): void {
    leave().then(
      (beacon) => this.#machine.beaconLeft(connection, beacon),
      (error: unknown) => {
        const facts = { event: "session.beacon-failed", term: this.term, err: error };
        this.#memberWarnings.warn(facts, "cannot write the beacon for a connecting client");
        this.#machine.noBeacon(connection);
      },
    );
  }

  #handOver(connection: ServerConnection, visit: StreamOrigin): void {
    const wire = this.#wires.get(connection);
    if (wire === undefined) return;
    this.#wires.delete(connection);
    // The server's answer to the greeting is written regardless of back-pressure: it is short, and must precede the
    // data of the stream that takes over this connection.
    connection.drain((bytes) => wire.stream.write(bytes), this.#ports.clock.now());
    wire.inside = this.#streams.enter(wire.stream, visit);
  }

  #received(wire: Wire, bytes: Uint8Array): void {
    const { connection, stream } = wire;
    if (this.#isClosed) return;
    if (!wire.hasSpoken) wire.inside = this.#options.divert?.(stream, bytes);
    wire.hasSpoken = true;
    if (wire.inside !== undefined) return this.#lost(wire);
    const now = this.#ports.clock.now();
    // The frames sent in response to the received bytes are flushed at the end of this call, so no microtask is
    // scheduled for them.
    this.#isFlushDue = true;
    if (connection.liveness.isOverdue) this.#machine.heardAgain(connection);
    try {
      connection.receive(bytes, now);
    } catch (error) {
      stream.destroy();
      this.#lost(wire);
      if (!isPeersFault(error)) {
        this.#flush();
        throw error;
      }
      const reason = cutReason(error);
      this.#cut[reason] += 1;
      const facts = {
        event: "session.malformed",
        peer: stream.peer,
        rid: connection.rid,
        reason,
        err: error,
      };
      if (connection.rid === 0n)
        this.#ports.log.debug(facts, "connection closed: an unauthenticated peer violated the protocol");
      else this.#memberWarnings.warn(facts, "connection closed: the member violated the protocol");
    }
    if (connection.liveness.isAsleep) this.#wakeIfNeeded(connection);
    // Sends the connection's pending output now, unless the connection is already listed for the next flush.
    if (!wire.isDirty) this.#drain(wire, now);
    this.#flush(now);
  }

  #countRefusal(rid: bigint, code: number): void {
    const refusal = refusalName(code);
    const key = refusal in REFUSAL ? refusal : "OTHER";
    this.#refused[key] = (this.#refused[key] ?? 0) + 1;
    this.#refusalWarnings.warn({ event: "session.refused", rid, refusal }, "member refused");
  }

  #lost(wire: Wire): void {
    if (!wire.hasSpoken) this.#endedKnockMs = Math.max(this.#endedKnockMs, wire.connection.acceptedAt);
    this.#wires.delete(wire.connection);
    this.#machine.ended(wire.connection, this.#ports.clock.now());
  }

  #end(connection: ServerConnection, reason: EndReason): void {
    this.#ended[reason] += 1;
    const wire = this.#wires.get(connection);
    if (wire === undefined) return;
    if (reason === "forgotten") {
      this.#drain(wire);
      wire.stream.close();
    } else {
      wire.stream.destroy();
    }
  }

  #armTick(): void {
    let dueAt = this.#ports.clock.now() + this.#machine.tickMs;
    for (const { liveness } of this.#wires.keys()) dueAt = Math.min(dueAt, liveness.pingAt);
    this.#tickBy(dueAt);
  }

  #tickWithin(ms: number): void {
    this.#tickBy(this.#ports.clock.now() + ms);
  }

  #tickBy(dueAt: number): void {
    if (this.#isClosed || this.#tickAt <= dueAt) return;
    this.#cancelTick();
    this.#tickAt = dueAt;
    this.#cancelTick = this.#ports.clock.at(dueAt, () => this.#tick());
  }

  #tick(): void {
    const { sleep } = this.#options;
    const maySleep = sleep?.maySleep() === true;
    this.#tickAt = Number.POSITIVE_INFINITY;
    for (const connection of this.#machine.tick(this.#ports.clock.now(), maySleep)) {
      const wire = this.#wires.get(connection);
      if (wire !== undefined && !wire.isBlocked)
        wire.write(connection.heartbeat(this.#options.idleMsOf?.(connection.rid), maySleep));
    }
    if (this.#isClosed) return;
    this.#endSleep?.();
    const hasSleepers = maySleep && [...this.#wires.keys()].some(({ liveness }) => liveness.isAsleep);
    this.#endSleep = hasSleepers ? sleep.asleep(() => this.#tickWithin(0)) : undefined;
    this.#armTick();
  }

  /**
   * Resumes the heartbeats of a connection that went without them, if the member has withdrawn its consent or a frame
   * is to be sent. An answer counts too, because its request may have changed what the sleep policy needs.
   */
  #wakeIfNeeded(connection: ServerConnection): void {
    if (!connection.mustWake) return;
    connection.liveness.wake(this.#ports.clock.now());
    this.#tickWithin(this.#heartbeatMs);
    this.reviewPace(connection.rid);
  }

  #markDirty(connection: ServerConnection): void {
    const wire = this.#wires.get(connection);
    if (connection.liveness.isAsleep) this.#wakeIfNeeded(connection);
    if (wire === undefined || wire.isDirty) return;
    wire.isDirty = true;
    this.#dirty.push(wire);
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    void Promise.resolve().then(() => this.#flush());
  }

  #flush(now: number = this.#ports.clock.now()): void {
    this.#isFlushDue = false;
    if (this.#dirty.length === 0) return;
    const dirty = this.#dirty;
    this.#dirty = [];
    for (const wire of dirty) {
      wire.isDirty = false;
      this.#drain(wire, now);
    }
  }

  #drainEarly(connection: ServerConnection): void {
    const wire = this.#wires.get(connection);
    if (wire === undefined) return;
    this.#drain(wire);
    wire.stream.flush?.();
  }

  #drain(wire: Wire, now: number = this.#ports.clock.now()): void {
    const { connection, stream } = wire;
    if (wire.isBlocked || !this.#wires.has(connection)) return;
    connection.drain(wire.write, now);
    if (connection.isRefused) stream.close();
  }
}

function sumOf(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

/** The host in a peer's address. A client of a Unix socket has none. */
function hostOf(peer: string): string | undefined {
  return /^[a-z+]+:\/\/(.+):\d+$/.exec(peer)?.[1];
}
