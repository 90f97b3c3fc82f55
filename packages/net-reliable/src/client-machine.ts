/*
 * The client side: one session with the current server, over one connection at a time.
 *
 * Each connection goes through the steps challenge, beacon (optional), welcome and open. The machine remembers the last server's term. The
 * same term resumes the session, a later term restarts it (see session.ts), and a server with an earlier term is rejected.
 *
 * A new server needs an introduction before it gets ordinary calls. The owner receives `greeted`, makes the calls that concern only this
 * server (join, reclaim), and then calls `introduced`.
 */
import type { Cancel, Cryptography } from "@holdfast/environment";
import { type Frame, FrameParser } from "@holdfast/wire-format";
import { BEACON_FRAME_BYTES, BeaconCall, sightingFrame } from "./beacon.ts";
import { COMMAND_BEACON, COMMAND_CHALLENGE, COMMAND_FAREWELL, COMMAND_WELCOME, REFUSAL } from "./codes.ts";
import { SessionError } from "./errors.ts";
import { type DueFrame, FirstFrame } from "./first-frame.ts";
import {
  CHALLENGE_FRAME_BYTES,
  Challenge,
  PROTOCOL_VERSION,
  type SessionIdentity,
  WELCOME_FRAME_BYTES,
  Welcome,
  decodeGreetingPart,
  greetingFrame,
  isWelcomeProven,
} from "./greeting.ts";
import { firstPartBytes } from "./early-flush.ts";
import { type Idleness, Liveness, type LivenessVerdict } from "./liveness.ts";
import type { SessionLimits } from "./limits.ts";
import type { Done } from "./pending-requests.ts";
import type { SessionEvents } from "./session-events.ts";
import { Session } from "./session.ts";
import { type ConnectionTick, tickConnection } from "./tick-connection.ts";
import type { SessionTiming } from "./timing.ts";

/** The identity and settings of a client. */
export interface ClientMachineConfig {
  readonly identity: SessionIdentity;
  /** The member, not 0. */
  readonly rid: bigint;
  readonly isVoter: boolean;
  readonly timing: SessionTiming;
  readonly cryptography: Cryptography;
  readonly limits?: Partial<SessionLimits>;
  /** If true, the client trusts a server only after the beacon lookup, whatever the server claims. Default false. */
  readonly looksForBeacons?: boolean;
}

/** The client's callbacks, called in the order of the server's bytes. */
export interface ClientMachineEvents extends SessionEvents {
  /** A server accepted us; `needsIntroduction`: ordinary calls wait for {@link ClientMachine.introduced}. */
  greeted(contact: {
    readonly term: bigint;
    readonly isNew: boolean;
    readonly needsIntroduction: boolean;
  }): void;
  /**
   * The server refused this client, or this client rejected the server. A refusal without proof may come from any process and is never
   * final. A refusal is not final either if the server should share our device and has not proved it: it may serve a copy, which has the
   * same key.
   */
  refused(code: number, isProven: boolean, isDeviceShown: boolean): void;
  /** The server has written a beacon. Look for it on the device, then report the result with {@link ClientMachine.sighted}. */
  beaconCalled?(id: bigint): void;
  /** The first half of the output for this read is ready: {@link ClientMachine.drain} it, and flush. */
  outputEarly(): void;
}

interface Link {
  readonly nonce: Uint8Array;
  readonly liveness: Liveness;
  readonly parser: FrameParser;
  step: "challenge" | "welcome" | "looking" | "open" | "refused";
  hasLooked: boolean;
  first: FirstFrame;
  serverNonce: Uint8Array;
  /** A frame of the greeting. */
  unsent: Uint8Array | undefined;
}

const WELCOME_DUE: DueFrame = { command: COMMAND_WELCOME, frameBytes: WELCOME_FRAME_BYTES };
const BEACON_DUE: DueFrame = { command: COMMAND_BEACON, frameBytes: BEACON_FRAME_BYTES };

/** A client's session and its connection. */
export class ClientMachine {
  readonly #config: ClientMachineConfig;
  readonly #events: ClientMachineEvents;
  readonly #session: Session;
  #link: Link | undefined;
  #attempt = 0;
  #term = 0n;
  #introducedTerm = 0n;
  #introducingTerm = 0n;
  #isLeaving = false;

  constructor(config: ClientMachineConfig, events: ClientMachineEvents) {
    if (config.rid === 0n) throw new RangeError("a member's rid must not be 0");
    this.#config = config;
    this.#events = events;
    this.#session = new Session(events, true, config.limits);
  }

  /** The member's id. */
  get rid(): bigint {
    return this.#config.rid;
  }

  /** Term of the last server; 0 before the first. */
  get term(): bigint {
    return this.#term;
  }

  /** True while a connection is open and its server has accepted the greeting. */
  get isOpen(): boolean {
    return this.#link?.step === "open";
  }

  /** True while ordinary calls are sent: the server is connected and the introduction is complete. */
  get isIntroduced(): boolean {
    return this.isOpen && this.#introducedTerm === this.#term;
  }

  /** The session itself, for its counters. */
  get session(): Session {
    return this.#session;
  }

  /** The liveness of the connection, if there is one. */
  get liveness(): Liveness | undefined {
    return this.#link?.liveness;
  }

  /** A new connection was made; `nonce` is random and used once. */
  begin(nonce: Uint8Array, now: number): void {
    this.#attempt += 1;
    this.#link = {
      nonce,
      liveness: new Liveness(this.#config.timing, now),
      parser: new FrameParser(),
      step: "challenge",
      hasLooked: false,
      first: new FirstFrame({ command: COMMAND_CHALLENGE, frameBytes: CHALLENGE_FRAME_BYTES }),
      serverNonce: nonce,
      unsent: undefined,
    };
  }

  /** The connection is gone, or is not wanted any more. */
  end(): void {
    this.#link = undefined;
  }

  /**
   * Takes the connection's next bytes.
   *
   * @throws {@link SessionError}, FrameError: the connection must be cut.
   */
  receive(bytes: Uint8Array, now: number): void {
    const link = this.#link;
    if (link === undefined) return;
    link.liveness.heard(now);
    let offset = 0;
    if (link.step === "challenge") {
      offset = link.first.take(bytes);
      this.#takeChallenge(link);
    }
    if (link.step === "welcome") {
      offset += link.first.take(bytes.subarray(offset));
      this.#takeAnswer(link);
    }
    if (link.step === "looking" && offset < bytes.length) throw tooEarly(bytes.length - offset);
    if (link.step !== "open" || this.#link !== link || offset === bytes.length) return;
    const session = this.#session;
    const earlyBytes = firstPartBytes(bytes.length);
    link.parser.push(offset === 0 ? bytes : bytes.subarray(offset), (frame) => {
      session.receive(frame);
      if (session.unsentBytes >= earlyBytes) this.#events.outputEarly();
      return this.#link === link;
    });
  }

  /** Reports the result of the beacon lookup that the server requested: the secret, or undefined. */
  sighted(secret: Uint8Array | undefined): void {
    const link = this.#link;
    if (link?.step !== "looking") return;
    const { identity, cryptography } = this.#config;
    const nonces = { client: link.nonce, server: link.serverNonce };
    link.unsent = sightingFrame(secret, nonces, identity.key, cryptography);
    link.hasLooked = true;
    link.first = new FirstFrame(WELCOME_DUE);
    link.step = "welcome";
  }

  /** Gives unsent bytes to `write` until that returns false. */
  drain(write: (bytes: Uint8Array) => boolean, now: number): void {
    const link = this.#link;
    if (link === undefined) return;
    if (link.unsent !== undefined) {
      write(link.unsent);
      link.unsent = undefined;
    }
    if (link.step !== "open" || !this.#session.hasOutput) return;
    link.liveness.sent(now);
    this.#session.drain(write);
  }

  /** Returns the action that the open connection needs. Call it every `heartbeatMs`. */
  tick(
    now: number,
    isExcused?: (overdueMs: number) => boolean,
    idleness?: Idleness,
    sleep?: Pick<ConnectionTick, "maySleep" | "pingMs">,
  ): LivenessVerdict {
    if (this.#link?.step !== "open") return "quiet";
    const { maySleep = this.#session.offersSleep, pingMs = (): number => 0 } = sleep ?? {};
    const tick = { now, pace: this.#config.timing, idleness, isExcused, maySleep, pingMs };
    return tickConnection(this.#session, this.#link.liveness, tick);
  }

  /** The frame to send when {@link tick} wants a heartbeat. The client is as idle as the server, but decides by itself about a sleep. */
  heartbeat(maySleep = false): Uint8Array {
    return this.#session.heartbeat(this.#session.idleness.peerMs, maySleep);
  }

  /** Begins a sleep if both sides offer it. Returns the liveness of the connection then, which must be woken before the next {@link tick}. */
  sleep(): Liveness | undefined {
    if (this.#link?.step !== "open" || !this.#session.isSleepAgreed) return undefined;
    this.#link.liveness.sleep();
    return this.#link.liveness;
  }

  /** Sends a request; see {@link Session.call}. A bound call is for the present server only and does not wait. */
  call(command: number, body: Uint8Array, done: Done, isBound = false): Cancel | undefined {
    return this.#session.call(command, body, done, isBound);
  }

  /** The introduction to the server of `term` is complete. Ordinary calls are sent from now on. */
  introduced(term: bigint): void {
    if (term !== this.#introducingTerm || term !== this.#term) return;
    this.#introducingTerm = 0n;
    this.#introducedTerm = term;
    this.#session.release();
  }

  /** The introduction failed: bound calls are aborted, the next greeting starts another. */
  introductionFailed(term: bigint): void {
    if (term !== this.#introducingTerm || term !== this.#term) return;
    this.#introducingTerm = 0n;
    this.#session.abortBound();
  }

  /** Marks all later greetings as leaving. A server that has forgotten this member then accepts it once more (N30). */
  leave(): void {
    this.#isLeaving = true;
  }

  #takeChallenge(link: Link): void {
    const frame = link.first.frame();
    if (frame === undefined) return;
    const challenge = decodeGreetingPart(Challenge, frame.body);
    if (challenge.version !== PROTOCOL_VERSION) {
      this.#refuse(link, REFUSAL.WRONG_VERSION, false);
      return;
    }
    const { identity, rid, isVoter, cryptography } = this.#config;
    link.serverNonce = challenge.nonce;
    link.unsent = greetingFrame(
      {
        version: PROTOCOL_VERSION,
        fsid: identity.fsid,
        formatHash: identity.formatHash,
        rid,
        term: this.#term,
        attempt: this.#attempt,
        recvSeq: this.#session.receivedSeq,
        isVoter,
        isLeaving: this.#isLeaving,
        nonce: link.nonce,
      },
      challenge.nonce,
      identity.key,
      cryptography,
    );
    link.first =
      this.#config.looksForBeacons === true
        ? new FirstFrame(WELCOME_DUE, BEACON_DUE)
        : new FirstFrame(WELCOME_DUE);
    link.step = "welcome";
  }

  #takeAnswer(link: Link): void {
    const frame = link.first.frame();
    if (frame === undefined) return;
    if (frame.command === COMMAND_BEACON) {
      link.step = "looking";
      this.#events.beaconCalled?.(decodeGreetingPart(BeaconCall, frame.body).id);
    } else this.#takeWelcome(link, frame);
  }

  #takeWelcome(link: Link, frame: Frame): void {
    const { identity, cryptography } = this.#config;
    const welcome = decodeGreetingPart(Welcome, frame.body);
    const nonces = { client: link.nonce, server: link.serverNonce };
    const isProven = isWelcomeProven(frame.body, nonces, identity.key, cryptography);
    if (!isProven) this.#refuse(link, welcome.refusal === 0 ? REFUSAL.BAD_PROOF : welcome.refusal, false);
    else if (welcome.refusal !== 0) this.#refuse(link, welcome.refusal, true);
    else if (!this.#isDeviceShown(link)) this.#refuse(link, REFUSAL.OTHER_DEVICE, true);
    else if (welcome.term < this.#term) this.#refuse(link, REFUSAL.STALE_TERM, true);
    else this.#open(link, welcome);
  }

  #refuse(link: Link, code: number, isProven: boolean): void {
    link.step = "refused";
    this.#events.refused(code, isProven, this.#isDeviceShown(link));
  }

  #isDeviceShown(link: Link): boolean {
    return link.hasLooked || this.#config.looksForBeacons !== true;
  }

  #open(link: Link, { term, recvSeq, isFresh }: Welcome): void {
    const isNew = term !== this.#term;
    this.#term = term;
    // A server that has forgotten a member accepts it again only if it is leaving. The server has also forgotten which requests it carried
    // out, so only the farewell may be sent again.
    const isForgotten = !isNew && isFresh;
    if (isNew || isFresh) this.#session.restart(isForgotten ? COMMAND_FAREWELL : undefined);
    this.#session.connected(recvSeq);
    link.step = "open";
    if (isForgotten) {
      this.#introducedTerm = term;
      this.#introducingTerm = 0n;
      this.#session.release();
    }
    const needsIntroduction = this.#introducedTerm !== term && this.#introducingTerm !== term;
    if (needsIntroduction) this.#introducingTerm = term;
    this.#events.greeted({ term, isNew, needsIntroduction });
  }
}

function tooEarly(bytes: number): SessionError {
  const text = `${bytes} bytes arrived before the beacon lookup had finished`;
  return new SessionError("ERR_HOLDFAST_SESSION_GREETING", text, bytes);
}
