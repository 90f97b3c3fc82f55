/*
 * The lanes of one reign: their sockets, and the last request of each member (docs/internals/protocols/lane.md).
 *
 * A request may arrive twice, by the socket and by the session. It is executed once, and both copies get the same answer (D44).
 */
import { type ByteStream, type ByteStreamHandlers, isRangeError } from "@holdfast/environment/internal";
import {
  decodeRequest,
  encodeAnswer,
  FrameReader,
  LANE_SECRET_BYTES,
  type LaneRequest,
} from "@holdfast/item-store/internal";
import type { ServiceContext } from "../service.ts";

/** Options of {@link Lanes}. */
export interface LanesOptions extends Pick<ServiceContext, "random" | "log"> {
  readonly term: bigint;
  readonly isPresent: (rid: bigint) => boolean;
  /** Resolves with the encoded verdicts. A rejection has ended the reign. */
  readonly execute: (rid: bigint, request: LaneRequest) => Promise<Uint8Array>;
}

interface Lane {
  readonly rid: bigint;
  /** The secrets for the lane's next socket: the member's as text, and the server's. */
  ticket?: { readonly name: string; readonly reply: Uint8Array } | undefined;
  stream?: ByteStream | undefined;
  sequence: bigint;
  answer: Promise<Uint8Array>;
  isBusy: boolean;
}

/** The answer to a request that this server will never execute. */
const NOT_HERE = Promise.resolve(new Uint8Array(0));

/** The server's ends of all lanes. */
export class Lanes {
  readonly #options: LanesOptions;
  readonly #byMember: Map<bigint, Lane> = new Map();
  readonly #byTicket: Map<string, Lane> = new Map();

  constructor(options: LanesOptions) {
    this.#options = options;
  }

  /** Creates the two secrets that authenticate a member's next lane socket (D47). They are sent through the member's session. */
  ticketFor(rid: bigint): Uint8Array {
    const lane = this.#laneOf(rid);
    const secrets = this.#options.random.bytes(2 * LANE_SECRET_BYTES);
    this.#disconnect(lane);
    lane.ticket = {
      name: secrets.subarray(0, LANE_SECRET_BYTES).toHex(),
      reply: secrets.subarray(LANE_SECRET_BYTES),
    };
    this.#byTicket.set(lane.ticket.name, lane);
    return secrets;
  }

  /** Takes a new connection if its first bytes are an unused secret. */
  accept(stream: ByteStream, first: Uint8Array): ByteStreamHandlers | undefined {
    const lane = first.length === LANE_SECRET_BYTES ? this.#byTicket.get(first.toHex()) : undefined;
    if (lane?.ticket === undefined) return undefined;
    stream.write(lane.ticket.reply);
    this.#disconnect(lane);
    lane.stream = stream;
    const { rid } = lane;
    const reader = new FrameReader((frame) => {
      // The member then retries through its session, where it gets the reason.
      if (lane.stream !== stream || !this.#options.isPresent(rid)) return stream.destroy();
      const request = decodeRequest(frame);
      const answer = (verdicts: Uint8Array): void => {
        const bytes = encodeAnswer(request.sequence, verdicts);
        // A full stream means that the member does not read its answers, so it is closed.
        if (verdicts.length === 0 || !(stream.writeNow?.(bytes) ?? stream.write(bytes))) stream.destroy();
      };
      this.take(rid, request).then(answer, () => stream.destroy());
    });
    const data = (bytes: Uint8Array): void => {
      try {
        reader.push(bytes);
      } catch (err) {
        stream.destroy();
        if (!isRangeError(err)) throw err;
        this.#options.log.warn(
          { event: "lane.malformed", rid, err },
          "a lane is closed: its peer violated the protocol",
        );
      }
    };
    return { data, closed: () => {}, drained: () => {} };
  }

  /** Executes a request of a present member, unless it has come before. @throws RangeError if that member has another one under way. */
  take(rid: bigint, request: LaneRequest): Promise<Uint8Array> {
    const lane = this.#laneOf(rid);
    if (request.term !== this.#options.term || request.sequence < lane.sequence) return NOT_HERE;
    if (request.sequence === lane.sequence) return lane.answer;
    if (lane.isBusy) throw new RangeError("a lane has one request under way at a time");
    lane.isBusy = true;
    lane.sequence = request.sequence;
    lane.answer = this.#options.execute(rid, request).then((verdicts) => {
      lane.isBusy = false;
      return verdicts;
    });
    return lane.answer;
  }

  /** A member is gone. */
  forget(rid: bigint): void {
    const lane = this.#byMember.get(rid);
    if (lane !== undefined) this.#disconnect(lane);
    this.#byMember.delete(rid);
  }

  /** The reign is over. */
  close(): void {
    for (const lane of this.#byMember.values()) this.#disconnect(lane);
  }

  #disconnect(lane: Lane): void {
    if (lane.ticket !== undefined) this.#byTicket.delete(lane.ticket.name);
    lane.stream?.destroy();
    lane.ticket = undefined;
    lane.stream = undefined;
  }

  #laneOf(rid: bigint): Lane {
    return this.#byMember.getOrInsertComputed(rid, () => ({
      rid,
      sequence: 0n,
      answer: NOT_HERE,
      isBusy: false,
    }));
  }
}
