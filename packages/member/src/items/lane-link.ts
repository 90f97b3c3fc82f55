/*
 * Carries the requests of the lane to the server (docs/internals/protocols/lane.md).
 *
 * The socket only saves time. A request goes by the session while there is no socket, and again by the session if the socket ends or its
 * answer is late (D44). So only the session has to detect that a server is silent, replaced, or has evicted this member.
 */
import {
  type ByteStream,
  type Cancel,
  type Clock,
  concatBytes,
  copyBytes,
  HoldfastError,
  isRangeError,
  type Logger,
} from "@holdfast/environment/internal";
import {
  decodeVerdicts,
  encodeRequest,
  FrameReader,
  type ItemStoreLane,
  LANE_SECRET_BYTES,
  type LaneRequest,
  type LaneVerdict,
  verdictsFor,
} from "@holdfast/item-store/internal";
import { CHALLENGE_FRAME_BYTES } from "@holdfast/net-reliable/internal";
import { Command } from "@holdfast/volume/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import type { ServerLink } from "../link/server-link.ts";

/** The socket is opened only after this many requests, so a member with few writes needs none. The count doubles after each failed attempt. */
const REQUESTS_BEFORE_SOCKET = 4;

/** The timer's interval. A request that is pending at two consecutive ticks is resent through the session. */
const TICK_MS = 50;

/** An unused socket is closed after this time, because a process may have hundreds of volumes open. */
const IDLE_MS = 10_000;

/** Options of {@link LaneLink}. */
export interface LaneLinkOptions {
  readonly link: Pick<ServerLink, "request" | "term">;
  readonly clock: Clock;
  readonly log: Logger;
  readonly operations: { readonly server: unknown };
  /** Connects to the server's socket on this host; undefined if it has none here. */
  readonly dial: () => Promise<ByteStream | undefined>;
}

type Answer = readonly LaneVerdict[] | undefined;

interface Pending {
  readonly request: LaneRequest;
  readonly resolve: (answer: Answer | Promise<Answer>) => void;
  wasSeen: boolean;
}

/** The member's end of the lane. */
export class LaneLink implements ItemStoreLane {
  readonly #options: LaneLinkOptions;
  #stream: ByteStream | undefined;
  /** The term of the server that has authenticated itself on `#stream`. */
  #term: bigint | undefined;
  /** The request that waits for an answer from `#stream`. */
  #pending: Pending | undefined;
  #requestsCount = 0;
  #connectAtCount = REQUESTS_BEFORE_SOCKET;
  #cancelTimer: Cancel | undefined;
  #isTicking = false;
  #isClosed = false;

  constructor(options: LaneLinkOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#options.operations.server === undefined;
  }

  send(request: LaneRequest): Promise<Answer> {
    const stream = this.#term === request.term ? this.#stream : undefined;
    if (stream === undefined) {
      this.#requestsCount += 1;
      if (this.#requestsCount === this.#connectAtCount) void this.#connect();
      return this.#bySession(request);
    }
    const frame = encodeRequest(request);
    if (stream.writeNow === undefined) stream.write(frame);
    else stream.writeNow(frame);
    if (!this.#isTicking) this.#arm(TICK_MS, this.#tick);
    return new Promise((resolve) => (this.#pending = { request, resolve, wasSeen: false }));
  }

  /** Closes the socket, because the session has reconnected to a server. */
  reset(): void {
    this.#disconnect();
    this.#connectAtCount = this.#requestsCount + REQUESTS_BEFORE_SOCKET;
  }

  /** The membership has ended. */
  close(): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  async #bySession(request: LaneRequest): Promise<Answer> {
    const encoded = await this.#options.link.request(Command.laneRequest, copyBytes(encodeRequest(request)));
    return encoded.length === 0 ? undefined : decodeVerdicts(encoded, request.calls.length);
  }

  #repeat(): void {
    const pending = this.#pending;
    this.#pending = undefined;
    pending?.resolve(this.#bySession(pending.request));
  }

  readonly #tick = (): void => {
    if (this.#pending?.wasSeen === true) this.#repeat();
    if (this.#pending === undefined) return this.#arm(IDLE_MS, this.#disconnect);
    this.#pending.wasSeen = true;
    this.#arm(TICK_MS, this.#tick);
  };

  #arm(ms: number, action: () => void): void {
    const { clock } = this.#options;
    this.#cancelTimer?.();
    this.#isTicking = action === this.#tick;
    this.#cancelTimer = clock.at(clock.now() + ms, action);
  }

  readonly #disconnect = (): void => {
    this.#cancelTimer?.();
    this.#stream?.destroy();
    this.#stream = undefined;
    this.#term = undefined;
    this.#repeat();
  };

  async #connect(): Promise<void> {
    const { link, dial, log } = this.#options;
    const { term } = link;
    this.#connectAtCount *= 2;
    try {
      const secrets = await link.request(Command.openLane, new Uint8Array(0));
      const stream = await dial();
      if (this.#isClosed || link.term !== term) stream?.destroy();
      else if (stream !== undefined) this.#greet(stream, { secrets, term });
    } catch (err) {
      if (!(err instanceof HoldfastError)) throw err;
      log.debug({ event: "lane.unreachable", err }, "the requests of the lane go by the session");
    }
  }

  /** Authenticates both ends with the secrets (D47). The listener opens each connection with the challenge for a session, which is skipped. */
  #greet(
    stream: ByteStream,
    { secrets, term }: { readonly secrets: Uint8Array; readonly term: bigint },
  ): void {
    this.#disconnect();
    this.#stream = stream;
    this.#arm(IDLE_MS, this.#disconnect);
    const reader = new FrameReader(this.#answered);
    let proof: Uint8Array = new Uint8Array(0);
    const prove = (bytes: Uint8Array): void => {
      proof = concatBytes([proof, bytes]);
      if (proof.length < CHALLENGE_FRAME_BYTES + LANE_SECRET_BYTES) return;
      if (!equalBytes(proof.subarray(CHALLENGE_FRAME_BYTES), secrets.subarray(LANE_SECRET_BYTES)))
        throw new RangeError("the peer of the lane is not the server");
      this.#term = term;
      this.#requestsCount = 0;
      this.#connectAtCount = REQUESTS_BEFORE_SOCKET;
    };
    const data = (bytes: Uint8Array): void => {
      if (this.#stream !== stream) return;
      try {
        if (this.#term === undefined) prove(bytes);
        else reader.push(bytes);
      } catch (err) {
        this.#disconnect();
        if (!isRangeError(err)) throw err;
        this.#options.log.warn(
          { event: "lane.malformed", err },
          "a lane is closed: its peer violated the protocol",
        );
      }
    };
    stream.start({
      data,
      closed: () => (this.#stream === stream ? this.#disconnect() : undefined),
      drained: () => {},
    });
    stream.write(secrets.subarray(0, LANE_SECRET_BYTES));
  }

  readonly #answered = (frame: Uint8Array): void => {
    const pending = this.#pending;
    const encoded = pending && verdictsFor(pending.request.sequence, frame);
    if (pending === undefined || encoded === undefined) return;
    // Malformed verdicts throw here, while the session can still repeat the request.
    const verdicts = decodeVerdicts(encoded, pending.request.calls.length);
    this.#pending = undefined;
    pending.resolve(verdicts);
  };
}
