/*
 * The server's side: a session per member, over at most one connection each.
 *
 * Admission depends on the term in the member's greeting. The server's term is T:
 *
 *   0 or below T   fresh session; if a session exists, its welcome was lost before the member could use it
 *   T              the session continues; if there is none, the member was forgotten and is refused, unless it is leaving
 *   above T        refused: this server is superseded
 *
 * A session moves from an older connection to a newer one in one step (N2, N6). No answer is lost in the move, because answers belong to
 * the session and not to a connection (N1).
 */
import { type Cancel, type Cryptography, invariant } from "@holdfast/environment";
import type { Frame } from "@holdfast/wire-format";
import { type Beacon, isSighted } from "./beacon.ts";
import { COMMAND_COME, REFUSAL } from "./codes.ts";
import { unexpectedCommand } from "./errors.ts";
import {
  Greeting,
  decodeGreetingPart,
  PROTOCOL_VERSION,
  type SessionIdentity,
  isGreetingProven,
  welcomeFrame,
} from "./greeting.ts";
import {
  EVICTED_MAX,
  GREETING_CONNECTIONS_MAX,
  GREETING_PER_ADDRESS_MAX,
  SESSIONS_MAX,
  type SessionLimits,
} from "./limits.ts";
import { type Idleness, Liveness, type LivenessVerdict } from "./liveness.ts";
import {
  type MemberGreetingResult,
  type GreetingResult,
  ServerConnection,
  type StreamOrigin,
} from "./server-connection.ts";
import type { Done } from "./pending-requests.ts";
import type { Respond } from "./session-events.ts";
import { Session } from "./session.ts";
import { StreamGreeting } from "./streams/stream-greeting-layouts.ts";
import { judgeStreamGreeting, streamWelcomeFrame } from "./streams/stream-greeting.ts";
import { tickConnection } from "./tick-connection.ts";
import { commonPace, type SessionPace, type SessionTiming } from "./timing.ts";

/** The identity and settings of a server. */
export interface ServerMachineConfig {
  readonly identity: SessionIdentity;
  /** Term of this server, at least 1. */
  readonly term: bigint;
  readonly timing: SessionTiming;
  /** The pace of a member, if it is known and may differ from `timing`. */
  readonly paceOf?: (rid: bigint) => SessionPace | undefined;
  /** Extra milliseconds beyond `greetingTimeoutMs` for a greeting whose beacon is on a slow device. Called each time. */
  readonly greetingSlackMs?: () => number;
  readonly patience?: PeerPatience | undefined;
  /** See `SleepPolicy.pingMsOf`. */
  readonly pingMsOf?: (rid: bigint) => number | undefined;
  readonly cryptography: Cryptography;
  readonly sessionsMax?: number;
  readonly greetingConnectionsMax?: number;
  readonly greetingPerAddressMax?: number;
  readonly limits?: Partial<SessionLimits>;
}

/**
 * Decides about members that are silent for longer than `peerTimeoutMs`. A member that is not excused counts as disconnected.
 * Its connection is still kept for `forgetMs`, so that it needs no greeting if it was only busy.
 */
export interface PeerPatience {
  /**
   * Decides whether the server keeps waiting for a silent member. It is called at each heartbeat, with the milliseconds
   * since the first call for this silence.
   */
  isExcused(rid: bigint, overdueMs: number): boolean;
  /** A member that was overdue has sent something. */
  heard(rid: bigint): void;
  /**
   * Returns the longer heartbeat intervals that the layer above has agreed with a member. Unlike the delays that a
   * heartbeat announces, they are not cancelled by the next request.
   */
  idlenessOf?(rid: bigint): Idleness;
}

/** The fields of an authenticated greeting that the layer above needs. */
export interface PeerGreeting {
  readonly rid: bigint;
  readonly term: bigint;
  readonly isVoter: boolean;
  readonly isLeaving: boolean;
}

/** Why the server closes a connection. */
export type EndReason = "replaced" | "forgotten" | "evicted" | "silent" | "slow-greeter" | "crowded";

/** The server's callbacks. */
export interface ServerMachineEvents {
  /** Makes the final decision on a greeting that passed all other checks: 0 or a refusal code. */
  admit(greeting: PeerGreeting): number;
  /**
   * A client that knows the key has greeted. Write a beacon and call {@link ServerMachine.beaconLeft}, or call
   * {@link ServerMachine.noBeacon} if that fails. Without this callback, clients need not prove that they share the server's device.
   */
  beaconWanted?(connection: ServerConnection): void;
  /** A member sent a request; see `SessionEvents.request`. */
  request(rid: bigint, command: number, body: Uint8Array, respond: Respond, id: number): void;
  /** See `SessionEvents.failed`. */
  failed?(error: unknown, command: number): void;
  /** The member is connected and was not before. */
  up(rid: bigint): void;
  /** The member is not connected any more; its session is kept unless it was forgotten or evicted. */
  down(rid: bigint): void;
  /** The member has been disconnected for `forgetMs`; its session is still kept. Called once per absence. */
  expired(rid: bigint): void;
  /** A member that knows the key has had a server of this later term, and is refused. */
  laterTerm?(term: bigint): void;
  /** A greeting was refused. */
  refused(rid: bigint, code: number): void;
  /** The connection has something to {@link ServerConnection.drain}. */
  output(connection: ServerConnection): void;
  /**
   * Much output has accumulated while a chunk of received frames is still being handled. Call
   * {@link ServerConnection.drain} and flush now, without waiting for the rest of the chunk.
   */
  outputEarly(connection: ServerConnection): void;
  /** Close the connection: for `forgotten` after its unsent bytes are written, otherwise at once. */
  end(connection: ServerConnection, reason: EndReason): void;
  /** Byte streams of members that have a session; without it they are refused. */
  readonly streams?: StreamAcceptor;
}

/** Admits and takes over the connections of byte streams. */
export interface StreamAcceptor {
  /** The secret of a member's ticket; undefined if the member has no such ticket. */
  secretOf(visit: StreamOrigin): Uint8Array | undefined;
  /** Makes the final decision on a greeting that passed all other checks: 0 or a refusal code. */
  admit(rid: bigint): number;
  /** The connection belongs to a stream. Call {@link ServerConnection.drain} once; the session layer does not use it afterwards. */
  handedOver(connection: ServerConnection, visit: StreamOrigin): void;
}

const NO_SECRET = new Uint8Array(0);

/** Totals over all sessions of a server, including ended ones. */
export interface ServerMachineCounts {
  /** Bytes of received frames that are waiting to be handled. */
  readonly waitingBytes: number;
  /** Answers replaced by `CALL_ANSWER_DROPPED`. */
  readonly droppedAnswersCount: number;
  /** Requests that their handler could not decode. */
  readonly malformedRequestsCount: number;
}

interface Peer {
  readonly rid: bigint;
  readonly session: Session;
  attempt: number;
  connection: ServerConnection | undefined;
  /** True while it counts as disconnected although it has a connection. */
  isSilent: boolean;
  awaySince: number;
  isExpired: boolean;
}

/** All sessions of one server. */
export class ServerMachine {
  readonly #config: ServerMachineConfig;
  readonly #events: ServerMachineEvents;
  readonly #exempt: WeakSet<ServerConnection> = new WeakSet();
  readonly #peers: Map<bigint, Peer> = new Map();
  /** Connections without an accepted greeting, and the greeting that waits for a beacon. */
  readonly #greeting: Map<ServerConnection, Greeting | undefined> = new Map();
  readonly #evicted: Set<bigint> = new Set();
  /** The number of dropped answers in sessions that have ended. The next field does the same for malformed requests. */
  #droppedAnswersCount = 0;
  #malformedRequestsCount = 0;

  constructor(config: ServerMachineConfig, events: ServerMachineEvents) {
    if (config.term < 1n) throw new RangeError(`a server's term must be at least 1, not ${config.term}`);
    this.#config = config;
    this.#events = events;
  }

  /** Sessions held, connected or not. */
  get sessionsCount(): number {
    return this.#peers.size;
  }

  /** Connections without an accepted greeting. */
  get greetingCount(): number {
    return this.#greeting.size;
  }

  /** Counters for tests and metrics. */
  counts(): ServerMachineCounts {
    let waitingBytes = 0;
    let droppedAnswersCount = this.#droppedAnswersCount;
    let malformedRequestsCount = this.#malformedRequestsCount;
    for (const { session } of this.#peers.values()) {
      waitingBytes += session.waitingBytes;
      droppedAnswersCount += session.droppedAnswersCount;
      malformedRequestsCount += session.malformedCount;
    }
    return { waitingBytes, droppedAnswersCount, malformedRequestsCount };
  }

  /**
   * A connection came in; `nonce` is random and used once.
   *
   * @param address - The host that dialled, if the transport reports it. It limits the greetings of one host.
   */
  accept(nonce: Uint8Array, now: number, address?: string): ServerConnection {
    this.#makeRoom(address);
    const connection = new ServerConnection(
      {
        receive: (from, frame) => this.#receive(from, frame),
        receiveSighting: (from, frame, beacon) => this.#receiveSighting(from, frame, beacon),
        receiveStream: (from, frame) => this.#receiveStream(from, frame),
        opened: (from, rid) => this.#opened(from, rid),
        handedOver: (from, visit) => this.#events.streams?.handedOver(from, visit),
        outputEarly: (from) => this.#events.outputEarly(from),
      },
      { nonce, address, acceptedAt: now },
      new Liveness(this.#config.timing, now),
    );
    this.#greeting.set(connection, undefined);
    return connection;
  }

  /** Exempts the connection from heartbeats and from the timeout for silence. */
  exempt(connection: ServerConnection): void {
    this.#exempt.add(connection);
  }

  /** Reports that the beacon requested by {@link ServerMachineEvents.beaconWanted} is written. */
  beaconLeft(connection: ServerConnection, beacon: Beacon): void {
    connection.beaconLeft(beacon);
    this.#events.output(connection);
  }

  /** Reports that the requested beacon could not be written. The client is told to retry. */
  noBeacon(connection: ServerConnection): void {
    const greeting = this.#greeting.get(connection);
    if (greeting === undefined) return;
    connection.refuse(this.#refuse(connection, greeting, REFUSAL.SERVER_BUSY).welcome);
    this.#events.output(connection);
  }

  /** The connection is gone. */
  ended(connection: ServerConnection, now: number): void {
    this.#greeting.delete(connection);
    connection.end();
    const peer = this.#peers.get(connection.rid);
    if (peer === undefined || peer.connection !== connection) return;
    peer.connection = undefined;
    if (!peer.isSilent) this.#down(peer, now);
    peer.isSilent = false;
  }

  /**
   * Reports that a client whose heartbeat was overdue has sent bytes again. Call it before the connection handles those
   * bytes.
   */
  heardAgain(connection: ServerConnection): void {
    const peer = this.#peers.get(connection.rid);
    if (peer?.connection !== connection) return;
    this.#config.patience?.heard(peer.rid);
    if (!peer.isSilent) return;
    peer.isSilent = false;
    this.#events.up(peer.rid);
  }

  /** The time from one {@link tick} to the next: the shortest heartbeat of this server and its members, if any needs one. */
  get tickMs(): number {
    if (this.#areAllExempt()) return this.#config.timing.forgetMs;
    let { heartbeatMs } = this.#config.timing;
    for (const rid of this.#peers.keys())
      heartbeatMs = Math.min(heartbeatMs, this.#paceWith(rid).heartbeatMs);
    return heartbeatMs;
  }

  /** Call it every {@link tickMs}. Ends dead, slow and overflowed connections, and returns those that need a heartbeat. */
  tick(now: number, maySleep = false): readonly ServerConnection[] {
    const { forgetMs } = this.#config.timing;
    const greetingTimeoutMs = this.#config.timing.greetingTimeoutMs + (this.#config.greetingSlackMs?.() ?? 0);
    for (const connection of this.#greeting.keys()) {
      // A refused connection closes by itself once its answer is sent.
      if (!connection.isRefused && now - connection.acceptedAt >= greetingTimeoutMs)
        this.#end(connection, "slow-greeter");
    }
    const beating: ServerConnection[] = [];
    for (const peer of this.#peers.values()) {
      const { connection } = peer;
      if (connection === undefined) {
        if (peer.isExpired || now - peer.awaySince < forgetMs) continue;
        peer.isExpired = true;
        this.#events.expired(peer.rid);
      } else if (peer.isSilent) {
        // The server sends no heartbeats to a silent member. So if the member lives and its bytes are being lost on the
        // way, it times out and dials again.
        if (now - peer.awaySince >= forgetMs) this.#cutSilent(connection, now);
      } else if (!this.#exempt.has(connection) && this.#tickPeer(peer, connection, now, maySleep) === "beat")
        beating.push(connection);
    }
    return beating;
  }

  /** Sends a request to a member, connected or not; undefined when it has no session or a limit forbids it. */
  call(rid: bigint, command: number, body: Uint8Array, done: Done): Cancel | undefined {
    return this.#peers.get(rid)?.session.call(command, body, done);
  }

  /** True if the member has a session. */
  has(rid: bigint): boolean {
    return this.#peers.has(rid);
  }

  /** True if the member has a connection. */
  isConnected(rid: bigint): boolean {
    const peer = this.#peers.get(rid);
    return peer?.connection !== undefined && !peer.isSilent;
  }

  /** Drops the member's session after a farewell; answers already given still go out. Calls to it are aborted. */
  forget(rid: bigint): void {
    this.#drop(rid, "forgotten");
  }

  /** Drops the member's session and refuses it from now on. */
  evict(rid: bigint): void {
    this.#evicted.add(rid);
    if (this.#evicted.size > EVICTED_MAX) {
      const [oldest] = this.#evicted;
      if (oldest !== undefined) this.#evicted.delete(oldest);
    }
    this.#drop(rid, "evicted");
  }

  /** Ends all sessions: calls to members are aborted. */
  close(): void {
    for (const rid of this.#peers.keys()) this.#drop(rid, "forgotten");
    for (const connection of this.#greeting.keys()) this.#end(connection, "forgotten");
  }

  #tickPeer(peer: Peer, connection: ServerConnection, now: number, maySleep: boolean): LivenessVerdict {
    const { patience, pingMsOf } = this.#config;
    const { rid, session } = peer;
    const verdict = tickConnection(session, connection.liveness, {
      now,
      pace: this.#paceWith(rid),
      idleness: patience?.idlenessOf?.(rid),
      isExcused: (overdueMs) => patience?.isExcused(rid, overdueMs) === true,
      maySleep,
      pingMs: () => (session.pendingCount > 0 ? 0 : (pingMsOf?.(rid) ?? Number.POSITIVE_INFINITY)),
    });
    if (verdict !== "dead") return verdict;
    if (patience === undefined) this.#cutSilent(connection, now);
    else {
      peer.isSilent = true;
      this.#down(peer, now);
    }
    return verdict;
  }

  #cutSilent(connection: ServerConnection, now: number): void {
    this.#events.end(connection, "silent");
    this.ended(connection, now);
  }

  #down(peer: Peer, now: number): void {
    peer.awaySince = now;
    peer.isExpired = false;
    this.#events.down(peer.rid);
  }

  #drop(rid: bigint, reason: EndReason): void {
    const peer = this.#peers.get(rid);
    if (peer === undefined) return;
    this.#peers.delete(rid);
    this.#droppedAnswersCount += peer.session.droppedAnswersCount;
    this.#malformedRequestsCount += peer.session.malformedCount;
    if (peer.connection !== undefined) this.#end(peer.connection, peer.isSilent ? "silent" : reason);
    peer.session.close();
    if (peer.connection !== undefined && !peer.isSilent) this.#events.down(rid);
  }

  /**
   * Enforces the limits on connections that have not finished their greeting, per host and in total. If a limit is
   * reached, the oldest connection that counts against it is closed, to make room for a new one.
   */
  #makeRoom(address: string | undefined): void {
    const { greetingConnectionsMax, greetingPerAddressMax } = this.#config;
    const sameHost: ServerConnection[] = [];
    if (address !== undefined)
      for (const connection of this.#greeting.keys())
        if (connection.address === address) sameHost.push(connection);
    const isHostCrowded = sameHost.length >= (greetingPerAddressMax ?? GREETING_PER_ADDRESS_MAX);
    const isCrowded = this.#greeting.size >= (greetingConnectionsMax ?? GREETING_CONNECTIONS_MAX);
    if (!isHostCrowded && !isCrowded) return;
    const [oldest] = isHostCrowded ? sameHost : this.#greeting.keys();
    if (oldest !== undefined) this.#end(oldest, "crowded");
  }

  #areAllExempt(): boolean {
    let hasExempt = false;
    for (const { connection } of this.#peers.values()) {
      if (connection === undefined) continue;
      if (!this.#exempt.has(connection) && !connection.liveness.isAsleep) return false;
      hasExempt = true;
    }
    return hasExempt && this.#greeting.size === 0;
  }

  #paceWith(rid: bigint): SessionPace {
    return commonPace(this.#config.timing, this.#config.paceOf?.(rid));
  }

  #end(connection: ServerConnection, reason: EndReason): void {
    this.#greeting.delete(connection);
    connection.end();
    this.#events.end(connection, reason);
  }

  #receiveStream(connection: ServerConnection, frame: Frame): GreetingResult<StreamOrigin> {
    const greeting = decodeGreetingPart(StreamGreeting, frame.body);
    const { rid, ticket, nonce } = greeting;
    const refusal = this.#judgeStream(connection, greeting, frame.body);
    if (refusal === 0) this.#greeting.delete(connection);
    else this.#events.refused(rid, refusal);
    const welcome = streamWelcomeFrame(refusal, this.#config, { client: nonce, server: connection.nonce });
    return { welcome, accepted: refusal === 0 ? { rid, ticket } : undefined };
  }

  #judgeStream(connection: ServerConnection, greeting: StreamGreeting, body: Uint8Array): number {
    const { streams } = this.#events;
    const { rid, term, ticket } = greeting;
    const refusal = judgeStreamGreeting(greeting, body, this.#config, connection.nonce, () =>
      ticket === 0 ? NO_SECRET : streams?.secretOf({ rid, ticket }),
    );
    if (refusal !== 0) return refusal;
    if (this.#evicted.has(rid)) return REFUSAL.EVICTED;
    if (term !== this.#config.term) return REFUSAL.STALE_TERM;
    if (!this.#peers.has(rid)) return REFUSAL.FORGOTTEN;
    return streams?.admit(rid) ?? REFUSAL.BAD_GREETING;
  }

  #receive(connection: ServerConnection, frame: Frame): MemberGreetingResult | undefined {
    const greeting = decodeGreetingPart(Greeting, frame.body);
    const refusal = this.#authenticate(connection, greeting, frame.body);
    if (refusal !== 0) return this.#refuse(connection, greeting, refusal);
    if (this.#events.beaconWanted === undefined) return this.#decide(connection, greeting);
    this.#greeting.set(connection, greeting);
    this.#events.beaconWanted(connection);
    return undefined;
  }

  /**
   * Checks the client's proof that it has read the server's beacon from the device. A client without that proof uses
   * another device, so it is refused before its id is looked up among our members.
   */
  #receiveSighting(connection: ServerConnection, frame: Frame, beacon: Beacon): MemberGreetingResult {
    const greeting = this.#greeting.get(connection);
    invariant(greeting !== undefined, "a greeting waits for its sighting");
    const { identity, cryptography } = this.#config;
    const nonces = { client: greeting.nonce, server: connection.nonce };
    return isSighted(frame.body, beacon, nonces, { key: identity.key, cryptography })
      ? this.#decide(connection, greeting)
      : this.#refuse(connection, greeting, REFUSAL.OTHER_DEVICE);
  }

  #refuse(connection: ServerConnection, greeting: Greeting, refusal: number): MemberGreetingResult {
    const [{ identity, term, cryptography }, { rid, nonce }] = [this.#config, greeting];
    this.#events.refused(rid, refusal);
    if (refusal === REFUSAL.STALE_TERM && greeting.term > term) this.#events.laterTerm?.(greeting.term);
    const welcome = { refusal, term, recvSeq: 0, isFresh: false };
    const nonces = { client: nonce, server: connection.nonce };
    return { welcome: welcomeFrame(welcome, nonces, identity.key, cryptography), accepted: undefined };
  }

  #decide(connection: ServerConnection, greeting: Greeting): MemberGreetingResult {
    const refusal = this.#judge(greeting);
    if (refusal !== 0) return this.#refuse(connection, greeting, refusal);
    const known = this.#peers.get(greeting.rid);
    const { identity, term, cryptography } = this.#config;
    const nonces = { client: greeting.nonce, server: connection.nonce };
    this.#greeting.delete(connection);
    const peer = known ?? this.#newPeer(greeting.rid);
    const isResumed = known !== undefined && greeting.term === term;
    peer.session.connected(isResumed ? greeting.recvSeq : 0);
    peer.attempt = greeting.attempt;
    const welcome = {
      refusal: 0,
      term,
      recvSeq: peer.session.receivedSeq,
      isFresh: known === undefined,
    };
    return {
      welcome: welcomeFrame(welcome, nonces, identity.key, cryptography),
      accepted: { rid: peer.rid, session: peer.session },
    };
  }

  /** Moves the session to the newer connection in one synchronous step. */
  #opened(connection: ServerConnection, rid: bigint): void {
    const peer = this.#peers.get(rid);
    invariant(peer !== undefined, "an accepted member has a session");
    const older = peer.connection;
    peer.connection = connection;
    const wasDown = older === undefined || peer.isSilent;
    peer.isSilent = false;
    older?.detach();
    if (older !== undefined) this.#events.end(older, "replaced");
    this.#config.patience?.heard(rid);
    if (wasDown) this.#events.up(rid);
  }

  /** Returns 0 if the client has the volume's key and our formats, otherwise a refusal code. The cheapest checks come first. */
  #authenticate(connection: ServerConnection, greeting: Greeting, body: Uint8Array): number {
    const { identity, cryptography } = this.#config;
    if (greeting.version !== PROTOCOL_VERSION) return REFUSAL.WRONG_VERSION;
    if (greeting.fsid !== identity.fsid) return REFUSAL.WRONG_VOLUME;
    if (!isGreetingProven(body, connection.nonce, identity.key, cryptography)) return REFUSAL.BAD_PROOF;
    return greeting.formatHash === identity.formatHash ? 0 : REFUSAL.WRONG_FORMAT;
  }

  /** Returns 0 if the greeting is accepted, otherwise a refusal code. The client has passed the beacon check, or needs none. */
  #judge(greeting: Greeting): number {
    const { term, sessionsMax } = this.#config;
    if (greeting.rid === 0n) return REFUSAL.BAD_GREETING;
    if (this.#evicted.has(greeting.rid)) return REFUSAL.EVICTED;
    if (greeting.term > term) return REFUSAL.STALE_TERM;
    const peer = this.#peers.get(greeting.rid);
    if (peer !== undefined) {
      if (greeting.attempt <= peer.attempt) return REFUSAL.OLD_ATTEMPT;
      // The client has a session here, but greets with an older term. That is valid only if our welcome was lost, and
      // then it cannot have sent us a frame.
      if (greeting.term !== term && peer.session.receivedSeq > 0) return REFUSAL.BAD_GREETING;
    } else {
      if (greeting.term === term && !greeting.isLeaving) return REFUSAL.FORGOTTEN;
      if (this.#peers.size >= (sessionsMax ?? SESSIONS_MAX)) return REFUSAL.SERVER_FULL;
    }
    const { rid, isVoter, isLeaving } = greeting;
    return this.#events.admit({ rid, term: greeting.term, isVoter, isLeaving });
  }

  #newPeer(rid: bigint): Peer {
    const session = new Session(
      {
        request: (command, body, respond, id) => {
          // Only a server may send this command.
          if (command === COMMAND_COME) throw unexpectedCommand(command);
          return this.#events.request(rid, command, body, respond, id);
        },
        ...(this.#events.failed && { failed: this.#events.failed.bind(this.#events) }),
        output: () => {
          if (peer.connection !== undefined) this.#events.output(peer.connection);
        },
      },
      false,
      this.#config.limits,
    );
    const peer: Peer = {
      rid,
      session,
      attempt: 0,
      connection: undefined,
      isSilent: false,
      awaySince: 0,
      isExpired: false,
    };
    this.#peers.set(rid, peer);
    return peer;
  }
}
