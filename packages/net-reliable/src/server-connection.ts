import { invariant } from "@holdfast/environment";
import { type Frame, FrameParser } from "@holdfast/wire-format";
import { type Beacon, SIGHTING_FRAME_BYTES, beaconFrame } from "./beacon.ts";
import { COMMAND_GREETING, COMMAND_SIGHTING, COMMAND_STREAM_GREETING } from "./codes.ts";
import { SessionError } from "./errors.ts";
import { type DueFrame, FirstFrame } from "./first-frame.ts";
import { GREETING_FRAME_BYTES, challengeFrame } from "./greeting.ts";
import { firstPartBytes } from "./early-flush.ts";
import type { Liveness } from "./liveness.ts";
import type { Session } from "./session.ts";
import type { StreamGreeting } from "./streams/stream-greeting-layouts.ts";
import { STREAM_GREETING_FRAME_BYTES } from "./streams/stream-greeting.ts";

/** The result of a greeting: the answer and, if it was accepted, the session or the stream's member. */
export interface GreetingResult<Accepted> {
  readonly welcome: Uint8Array;
  readonly accepted: Accepted | undefined;
}

/** The result of a member's greeting. */
export type MemberGreetingResult = GreetingResult<{ readonly rid: bigint; readonly session: Session }>;

/** Decides on greetings. `opened` or `handedOver` is called afterwards, when the connection is ready to send. */
export interface GreetingHandler {
  /** Undefined: the answer waits until the client has looked for a beacon; see {@link ServerConnection.beaconLeft}. */
  receive(connection: ServerConnection, frame: Frame): MemberGreetingResult | undefined;
  /** The client has looked for the beacon. */
  receiveSighting(connection: ServerConnection, frame: Frame, beacon: Beacon): MemberGreetingResult;
  receiveStream(connection: ServerConnection, frame: Frame): GreetingResult<StreamOrigin>;
  opened(connection: ServerConnection, rid: bigint): void;
  handedOver(connection: ServerConnection, visit: StreamOrigin): void;
  /** The first half of the output for this read is ready: {@link ServerConnection.drain} it, and flush. */
  outputEarly(connection: ServerConnection): void;
}

/** The member that opened a stream connection, and its ticket (0 for none). */
export type StreamOrigin = Pick<StreamGreeting, "rid" | "ticket">;

/** The frames that may begin a connection. */
const GREETINGS: readonly DueFrame[] = [
  { command: COMMAND_GREETING, frameBytes: GREETING_FRAME_BYTES },
  { command: COMMAND_STREAM_GREETING, frameBytes: STREAM_GREETING_FRAME_BYTES },
];

/** Where a connection comes from. */
export interface ConnectionOrigin {
  /** Random, used once. */
  readonly nonce: Uint8Array;
  /** The host that dialled, if the transport reports it. */
  readonly address: string | undefined;
  /** When, in milliseconds of the driver's clock. */
  readonly acceptedAt: number;
}

/** One connection as the server sees it: greeting, then open, then ended; a stream's is handed over after its greeting. */
export class ServerConnection {
  /** When it was accepted, in milliseconds of the driver's clock. */
  readonly acceptedAt: number;
  /** The nonce of this connection. */
  readonly nonce: Uint8Array;
  /** The host that dialled, if the transport reports it. */
  readonly address: string | undefined;
  readonly #greetingHandler: GreetingHandler;
  readonly #liveness: Liveness;
  #step: "greeting" | "beacon" | "open" | "refused" | "ended" = "greeting";
  #beacon: Beacon | undefined;
  #first: FirstFrame | undefined = new FirstFrame(...GREETINGS);
  #parser: FrameParser | undefined;
  #unsent: Uint8Array | undefined;
  #session: Session | undefined;
  #rid = 0n;

  constructor(greetingHandler: GreetingHandler, origin: ConnectionOrigin, liveness: Liveness) {
    const { nonce, address, acceptedAt } = origin;
    this.#greetingHandler = greetingHandler;
    this.nonce = nonce;
    this.address = address;
    this.acceptedAt = acceptedAt;
    this.#liveness = liveness;
    this.#unsent = challengeFrame(nonce);
  }

  /** The member at the other end; 0 before its greeting is accepted. */
  get rid(): bigint {
    return this.#rid;
  }

  /** True between an accepted greeting and the end. */
  get isOpen(): boolean {
    return this.#step === "open";
  }

  /** True if the greeting was refused. Close the connection after its unsent bytes are written. */
  get isRefused(): boolean {
    return this.#step === "refused";
  }

  /** Decides when to send a heartbeat and when the peer is dead. */
  get liveness(): Liveness {
    return this.#liveness;
  }

  /** True if a sleep must end, because the member has withdrawn its offer or a numbered frame is to be sent. */
  get mustWake(): boolean {
    return this.#session !== undefined && (!this.#session.isSleepAgreed || this.#session.unsentBytes > 0);
  }

  /**
   * Takes the connection's next bytes; ignores them once it has ended.
   *
   * @throws {@link SessionError}, FrameError: the connection must be cut.
   */
  receive(bytes: Uint8Array, now: number): void {
    this.#liveness.heard(now);
    let offset = 0;
    if (this.#first !== undefined && (this.#step === "greeting" || this.#step === "beacon")) {
      offset = this.#first.take(bytes);
      const frame = this.#first.frame();
      if (frame === undefined) return;
      this.#first = undefined;
      if (frame.command === COMMAND_GREETING) this.#answer(this.#greetingHandler.receive(this, frame));
      else if (frame.command === COMMAND_SIGHTING) this.#takeSighting(frame);
      else this.#greetStream(frame, bytes.length - offset);
    }
    if (this.#step === "beacon" && offset < bytes.length) throw tooEarly(bytes.length - offset, "the beacon");
    const session = this.#session;
    if (session === undefined || this.#parser === undefined || offset === bytes.length) return;
    const earlyBytes = firstPartBytes(bytes.length);
    this.#parser.push(offset === 0 ? bytes : bytes.subarray(offset), (frame) => {
      if (this.#step !== "open") return false;
      session.receive(frame);
      if (session.unsentBytes >= earlyBytes) this.#greetingHandler.outputEarly(this);
      return this.#step === "open";
    });
  }

  /** The beacon for this greeting is written. Asks the client to look for it. */
  beaconLeft(beacon: Beacon): void {
    if (this.#step !== "beacon" || this.#beacon !== undefined) return;
    this.#beacon = beacon;
    this.#first = new FirstFrame({ command: COMMAND_SIGHTING, frameBytes: SIGHTING_FRAME_BYTES });
    this.#unsent = beaconFrame(beacon);
  }

  /** Refuses a greeting whose beacon could not be written. */
  refuse(welcome: Uint8Array): void {
    if (this.#step === "beacon") this.#answer({ welcome, accepted: undefined });
  }

  /** Gives unsent bytes to `write` until that returns false. */
  drain(write: (bytes: Uint8Array) => boolean, now: number): void {
    if (this.#unsent !== undefined) {
      write(this.#unsent);
      this.#unsent = undefined;
    }
    if (this.#session?.hasOutput !== true) return;
    this.#liveness.sent(now);
    this.#session.drain(write);
  }

  /** The frame to send when {@link liveness} wants a heartbeat. `idleMs` delays the next ones, unless the member owes an answer. */
  heartbeat(idleMs = 0, maySleep = false): Uint8Array {
    const session = this.#session;
    if (session === undefined) return new Uint8Array(0);
    return session.heartbeat(session.pendingCount > 0 ? 0 : idleMs, maySleep);
  }

  /** Stops receiving. */
  end(): void {
    this.#step = "ended";
  }

  /** Stops receiving and sending, because the session has moved to another connection. */
  detach(): void {
    this.#step = "ended";
    this.#session = undefined;
  }

  #takeSighting(frame: Frame): void {
    invariant(this.#beacon !== undefined, "a sighting is expected only after a beacon");
    this.#answer(this.#greetingHandler.receiveSighting(this, frame, this.#beacon));
  }

  #answer(reception: MemberGreetingResult | undefined): void {
    if (reception === undefined) {
      this.#step = "beacon";
      return;
    }
    const { welcome, accepted } = reception;
    this.#unsent = welcome;
    if (accepted === undefined) {
      this.#step = "refused";
      return;
    }
    this.#rid = accepted.rid;
    this.#session = accepted.session;
    this.#parser = new FrameParser();
    this.#step = "open";
    this.#greetingHandler.opened(this, accepted.rid);
  }

  #greetStream(frame: Frame, followingBytes: number): void {
    if (followingBytes > 0) throw tooEarly(followingBytes, "a stream's welcome");
    const { welcome, accepted } = this.#greetingHandler.receiveStream(this, frame);
    this.#unsent = welcome;
    this.#step = accepted === undefined ? "refused" : "ended";
    if (accepted !== undefined) this.#greetingHandler.handedOver(this, accepted);
  }
}

function tooEarly(bytes: number, before: string): SessionError {
  return new SessionError("ERR_HOLDFAST_SESSION_GREETING", `${bytes} bytes arrived before ${before}`, bytes);
}
