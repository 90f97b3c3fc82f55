/*
 * One side of a session with one peer: numbers, acknowledgements, unanswered requests, unsent answers.
 *
 * A session outlives its connections. The rules that make it exactly-once, by their numbers in docs/internals/protocols/sessions.md:
 *
 *   - Frames are numbered 1, 2, 3 … per direction. A connection continues exactly where the greeting said. So the network
 *     cannot cause a repeated or missing number, and such a number closes the connection (M1).
 *   - A request counts as received before its handler runs. Its answer goes to the session, not to the connection on
 *     which it arrived. So an answer is never lost with a connection (N1).
 *   - Only a new server resets the numbers. Answers owed to the old server are dropped, and unanswered requests are sent
 *     again under their old ids (N14, N15).
 *   - Handlers and callbacks run synchronously, in the order of the frames. While too much of our output is unacknowledged,
 *     frames wait in the inbox. They still count as received; otherwise two waiting sides would deadlock.
 *   - A heartbeat may announce that the next one comes late. Any numbered frame cancels the announcements of both sides (N31).
 *
 * This machine reads no clock and does no I/O. Frames go in by `receive`; bytes come out by `drain`. It calls back
 * instead of returning effects, because it is the hot path: an effect per frame would cost more than the frame.
 */
import { type Cancel, invariant } from "@holdfast/environment";
import { copyBytes } from "@holdfast/environment/stable";
import type { Frame } from "@holdfast/wire-format";
import { FRAME_FLAG_RESPONSE, FRAME_HEADER_BYTES } from "@holdfast/wire-format/stable";
import { checkAnswer, checkAsked, checkRequest } from "./check-request.ts";
import {
  CALL_ABORTED,
  CALL_ANSWER_DROPPED,
  CALL_FAILED,
  CALL_MALFORMED,
  COMMAND_HEARTBEAT,
} from "./codes.ts";
import { isPeersFault, outOfRange, overLimit, unexpectedCommand } from "./errors.ts";
import { HEARTBEAT_BITS, heartbeatFrame } from "./heartbeat.ts";
import { Inbox } from "./inbox.ts";
import {
  ACK_AFTER_BYTES,
  ACK_AFTER_FRAMES,
  DEFAULT_SESSION_LIMITS,
  SMALL_ANSWER_BYTES,
  type SessionLimits,
} from "./limits.ts";
import { IDLE_MS_MAX, type Idleness, NOT_IDLE } from "./liveness.ts";
import { type Chunk, Outbox } from "./outbox.ts";
import { type Done, type PendingRequest, PendingRequests } from "./pending-requests.ts";
import type { Respond, SessionEvents } from "./session-events.ts";

const EMPTY = new Uint8Array(0);

/** One side of a session. */
export class Session {
  readonly #events: SessionEvents;
  readonly #limits: SessionLimits;
  /** Unanswered requests of this side. */
  readonly #pending: PendingRequests = new PendingRequests();
  readonly #outbox: Outbox = new Outbox((id) => this.#pending.get(id));
  /** Received frames that wait because the peer reads answers too slowly. */
  readonly #inbox: Inbox = new Inbox();
  readonly #header = { id: 0, command: 0, error: 0, flags: 0 };
  #receivedSeq = 0;
  /**
   * The sequence number in the last acknowledgement that was sent. The next field counts the bytes received since then.
   */
  #acknowledgingSeq = 0;
  #unacknowledgedBytes = 0;
  /** Bytes of the bodies of unanswered requests. */
  #pendingBytes = 0;
  #owedCount = 0;
  /** Incremented when the peer is replaced or the session closes. Answers to earlier requests are then dropped. */
  #epoch = 0;
  #isHeld: boolean;
  #isClosed = false;
  #malformedCount = 0;
  #droppedAnswersCount = 0;
  #idleness: Idleness = NOT_IDLE;
  /**
   * The count of numbered frames in both directions at the time when a longer heartbeat interval (`#idleness`) was
   * announced. Any further frame cancels the announcement.
   */
  #idleFramesCount = 0;
  #offersSleep = false;
  #isSleepOffered = false;
  #isPinged = false;

  /**
   * @param isHeld - If true, calls are queued until {@link release}, except those meant for the present server only.
   */
  constructor(events: SessionEvents, isHeld: boolean, limits?: Partial<SessionLimits>) {
    this.#events = events;
    this.#limits = limits === undefined ? DEFAULT_SESSION_LIMITS : { ...DEFAULT_SESSION_LIMITS, ...limits };
    this.#isHeld = isHeld;
  }

  /** Greatest seq received from the peer. */
  get receivedSeq(): number {
    return this.#receivedSeq;
  }

  /** Requests of the peer that its handler could not decode. */
  get malformedCount(): number {
    return this.#malformedCount;
  }

  /** Answers that were replaced by {@link CALL_ANSWER_DROPPED}. */
  get droppedAnswersCount(): number {
    return this.#droppedAnswersCount;
  }

  /** Requests of this side without an answer. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Every request of this side up to this id has its answer, or was aborted. */
  get settledId(): number {
    return this.#pending.settledId;
  }

  /** Bytes of received frames that are waiting to be handled. */
  get waitingBytes(): number {
    return this.#inbox.bytes;
  }

  /** The announced heartbeat delays that are still in effect. */
  get idleness(): Idleness {
    return this.#idleFramesCount === this.#receivedSeq + this.#outbox.lastSeq ? this.#idleness : NOT_IDLE;
  }

  /** True while both sides offer to go without heartbeats. */
  get isSleepAgreed(): boolean {
    return this.#offersSleep && this.#isSleepOffered;
  }

  /** True if the last heartbeat of this side offered to go without heartbeats. */
  get offersSleep(): boolean {
    return this.#offersSleep;
  }

  /**
   * How often the peer must be pinged while heartbeats are suspended: the shortest interval that `pingMsFor` gives for
   * any unanswered request.
   */
  pingMs(pingMsFor: (command: number, hasArrived: boolean) => number): number {
    const hasArrived = this.#outbox.acknowledgedSeq === this.#outbox.lastSeq;
    let leastMs = Number.POSITIVE_INFINITY;
    for (const { command } of this.#pending.list())
      leastMs = Math.min(leastMs, pingMsFor(command, hasArrived));
    return leastMs;
  }

  /** The id of the oldest unanswered request whose command `counts` accepts. */
  oldestId(counts: (command: number) => boolean): number | undefined {
    return this.#pending.list().find(({ command, done }) => done !== undefined && counts(command))?.id;
  }

  /** True if {@link drain} would write something. */
  get hasOutput(): boolean {
    return this.#outbox.unsentBytes > 0 || this.#isAcknowledgementDue();
  }

  /** Bytes of frames that {@link drain} would write. */
  get unsentBytes(): number {
    return this.#outbox.unsentBytes;
  }

  /**
   * Sends a request; `body` is copied before this returns. `done` is called exactly once: in the order of the peer's frames, or by
   * {@link close}. The returned function cancels the call: `done` is then not called, but the peer may still carry out the request.
   *
   * @returns undefined when a limit forbids it; `done` is not called then.
   * @throws RangeError when the command is reserved or the body longer than a frame allows.
   */
  call(command: number, body: Uint8Array, done: Done, isBound = false): Cancel | undefined {
    checkRequest(command, body);
    // A bound call is meant for the present server only, and is exempt from the limits on pending calls. A member
    // introduces itself to a new server with such calls, and could never finish if the ordinary calls that wait for
    // that had used up the limits.
    if (this.#isClosed || (!isBound && !this.#hasRoom(body.length))) return undefined;
    const request = this.#pending.add(command, done, isBound);
    const { id } = request;
    request.bodyBytes = body.length;
    this.#pendingBytes += body.length;
    if (this.#isHeld && !isBound) request.ownBody = copyBytes(body);
    else this.#send(request, body);
    return () => this.#cancel(id);
  }

  /**
   * Takes the next frame of the peer's stream.
   *
   * @throws {@link SessionError} `ERR_HOLDFAST_SESSION_SEQUENCE`, `_COMMAND`, `_LIMIT`: the connection must be cut.
   * @throws what a `done` callback throws; the connection must be cut then, too.
   */
  receive(frame: Frame): void {
    this.#outbox.acknowledge(frame.recvSeq);
    if (this.#inbox.bytes > 0) this.#takeWaiting();
    if (frame.seq === 0) return this.#takeHeartbeat(frame);
    if (frame.seq !== this.#receivedSeq + 1) throw outOfRange("sent", frame.seq, this.#receivedSeq);
    while (this.#inbox.bytes > this.#limits.inboxBytesMax) this.#takeOverdue();
    if (this.#isClosed) return;
    this.#check(frame);
    this.#receivedSeq = frame.seq;
    this.#unacknowledgedBytes += FRAME_HEADER_BYTES + frame.body.length;
    if (this.#inbox.bytes > 0 || (frame.flags === 0 && this.#isBusy())) this.#inbox.add(frame);
    else this.#take(frame);
    if (this.#outbox.unsentBytes === 0 && this.#isAcknowledgementDue()) this.#events.output();
  }

  /**
   * A new connection to the peer is open. Frames that the peer has not received are sent again.
   *
   * @param peerReceivedSeq - The last seq that the peer says it has received.
   * @throws {@link SessionError} `ERR_HOLDFAST_SESSION_SEQUENCE` when that number is impossible.
   */
  connected(peerReceivedSeq: number): void {
    const { acknowledgedSeq, lastSeq } = this.#outbox;
    if (peerReceivedSeq < acknowledgedSeq) throw outOfRange("acknowledged", peerReceivedSeq, lastSeq);
    this.#outbox.acknowledge(peerReceivedSeq);
    this.#outbox.rewind();
    this.#idleness = NOT_IDLE;
    this.#offersSleep = false;
    this.#isSleepOffered = false;
    this.#acknowledged();
  }

  /**
   * Restarts the session for another server, or for a server that has forgotten us. Numbers start at 1, answers owed to the old server are
   * dropped, and bound calls are aborted. The other unanswered calls (only those of `command`, if given) keep their ids and order, and wait
   * for {@link release}.
   */
  restart(command?: number): void {
    this.#epoch += 1;
    this.#owedCount = 0;
    this.#inbox.clear();
    this.#receivedSeq = 0;
    this.#acknowledged();
    this.#isHeld = true;
    const aborted: number[] = [];
    for (const request of this.#pending.list()) {
      const isWanted = request.done !== undefined && !request.isBound;
      if (isWanted && (command === undefined || request.command === command)) {
        this.#outbox.detach(request);
        request.isSent = false;
      } else {
        this.#outbox.drop(request);
        aborted.push(request.id);
      }
    }
    this.#outbox.clear();
    this.#abort(aborted);
  }

  /**
   * Aborts the calls that are meant for the present server only, and are never sent again to another. Their late
   * answers are dropped.
   */
  abortBound(): void {
    const bound = this.#pending.list().filter(({ isBound }) => isBound);
    for (const id of bound.map((request) => request.id)) {
      const done = this.#pending.get(id)?.done;
      this.#cancel(id);
      done?.(CALL_ABORTED, EMPTY);
    }
  }

  /** Allows ordinary calls. The waiting calls are sent first, in order. */
  release(): void {
    if (!this.#isHeld || this.#isClosed) return;
    this.#isHeld = false;
    for (const request of this.#pending.list()) {
      if (!request.isSent) this.#send(request, request.ownBody ?? EMPTY);
    }
  }

  /** Ends the session: every unanswered call gets {@link CALL_ABORTED}, every owed answer is dropped. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#epoch += 1;
    this.#inbox.clear();
    this.#abort(this.#pending.list().map(({ id }) => id));
  }

  /** Gives unsent frames to `write` until that returns false; a due acknowledgement goes alone if nothing else does. */
  drain(write: (bytes: Uint8Array) => boolean): void {
    if (this.#outbox.unsentBytes > 0) {
      this.#outbox.drain(this.#receivedSeq, write);
      this.#acknowledged();
    }
    if (this.#outbox.unsentBytes === 0 && this.#isAcknowledgementDue()) write(this.#acknowledgement());
  }

  /**
   * Builds a heartbeat: a frame without a sequence number that shows liveness and acknowledges received frames. It is
   * sent only when the session is idle, so this call also releases spare memory.
   *
   * @param idleMs - How much later than usual the next heartbeat is to come.
   * @param maySleep - True to offer that both sides stop their heartbeats. If both have already agreed to that, the
   *   frame is a ping, which the peer answers.
   */
  heartbeat(idleMs = 0, maySleep = false): Uint8Array {
    const isPing = maySleep && this.isSleepAgreed;
    this.#offersSleep = maySleep;
    this.#trim();
    const isIdle = idleMs > 0 && !isPing && this.#outbox.unsentBytes === 0;
    return this.#acknowledgement(isIdle ? Math.min(Math.ceil(idleMs), IDLE_MS_MAX) : 0, isPing);
  }

  #acknowledgement(idleMs = 0, isPing = false): Uint8Array {
    this.#acknowledged();
    this.#announced(idleMs, this.idleness.peerMs);
    const bits = (this.#offersSleep ? HEARTBEAT_BITS.sleep : 0) | (isPing ? HEARTBEAT_BITS.ping : 0);
    return heartbeatFrame(this.#receivedSeq, idleMs, bits);
  }

  #takeHeartbeat({ command, recvSeq, id, error: bits }: Frame): void {
    if (command !== COMMAND_HEARTBEAT) throw unexpectedCommand(command);
    // A heartbeat may announce that the peer's next one will come late. That counts only if the peer has received all
    // our frames, because a frame that is still in transit will cancel the announcement.
    this.#announced(this.idleness.ownMs, recvSeq === this.#outbox.lastSeq ? Math.min(id, IDLE_MS_MAX) : 0);
    this.#isSleepOffered = (bits & HEARTBEAT_BITS.sleep) !== 0;
    if (this.isSleepAgreed) this.#trim();
    if ((bits & HEARTBEAT_BITS.ping) === 0) return;
    this.#isPinged = true;
    if (this.#outbox.unsentBytes === 0) this.#events.output();
  }

  #trim(): void {
    this.#pending.trim();
    this.#outbox.trim();
  }

  #announced(ownMs: number, peerMs: number): void {
    this.#idleness = ownMs + peerMs === 0 ? NOT_IDLE : { ownMs, peerMs };
    this.#idleFramesCount = this.#receivedSeq + this.#outbox.lastSeq;
  }

  /**
   * True if an acknowledgement must be sent now. Like {@link #isBusy} it is a method, because a private getter would
   * make V8 call into its runtime once per frame.
   */
  #isAcknowledgementDue(): boolean {
    return (
      this.#isPinged ||
      this.#unacknowledgedBytes >= ACK_AFTER_BYTES ||
      this.#receivedSeq - this.#acknowledgingSeq >= ACK_AFTER_FRAMES
    );
  }

  #acknowledged(): void {
    this.#acknowledgingSeq = this.#receivedSeq;
    this.#unacknowledgedBytes = 0;
    this.#isPinged = false;
  }

  /** True while so much output is unacknowledged that the peer's requests must wait. */
  #isBusy(): boolean {
    return this.#outbox.keptBytes > this.#limits.outboxBusyBytes;
  }

  #hasRoom(bodyBytes: number): boolean {
    const { requestsInFlightMax, requestBytesMax, outboxBytesMax } = this.#limits;
    return (
      this.#pending.size < requestsInFlightMax &&
      this.#pendingBytes + bodyBytes <= requestBytesMax &&
      this.#outbox.keptBytes <= outboxBytesMax
    );
  }

  /**
   * Handles the frames in the inbox until the session is busy again. They are taken one at a time, because a handler
   * may close the session, which empties the inbox.
   */
  #takeWaiting(): void {
    while (!this.#isBusy()) {
      const frame = this.#inbox.take();
      if (frame === undefined) return;
      this.#take(frame);
    }
  }

  /** A frame that breaks the rules is not counted as received: it changes nothing. */
  #check({ flags, id, command }: Frame): void {
    if (flags === FRAME_FLAG_RESPONSE) return void this.#awaited(id);
    checkAsked(command);
    if (this.#owedCount >= this.#limits.requestsInFlightMax)
      throw overLimit("unanswered requests", this.#limits.requestsInFlightMax);
    this.#owedCount += 1;
  }

  /** The pending request for an answer. If two answers with one id waited in the inbox, the second finds none. */
  #awaited(id: number): PendingRequest {
    const request = this.#pending.get(id);
    if (request?.isSent !== true) throw outOfRange("answered", id, this.#pending.nextId - 1);
    return request;
  }

  /**
   * Handles the oldest waiting frame because the inbox is over its limit, although the answer to it may be dropped.
   * Throws if the peer is not reading at all.
   */
  #takeOverdue(): void {
    const keptBytesMax = 2 * this.#limits.outboxBytesMax;
    if (this.#outbox.keptBytes > keptBytesMax) throw overLimit("unacknowledged bytes", keptBytesMax);
    const frame = this.#inbox.take();
    if (frame !== undefined) this.#take(frame);
  }

  #take(frame: Frame): void {
    if (frame.flags === FRAME_FLAG_RESPONSE) this.#takeAnswer(frame);
    else this.#takeRequest(frame);
  }

  #takeAnswer(frame: Frame): void {
    const request = this.#awaited(frame.id);
    const { done } = request;
    this.#remove(request);
    done?.(frame.error, frame.body);
  }

  #takeRequest(frame: Frame): void {
    const { id, command } = frame;
    const epoch = this.#epoch;
    let state: "open" | "answered" | "failed" = "open";
    const respond: Respond = (error, body) => {
      // A handler that has thrown may still call `respond` later. That answer is ignored.
      if (state === "failed") return;
      invariant(state === "open", "a request is answered once");
      checkAnswer(error, body);
      state = "answered";
      if (epoch === this.#epoch) this.#answer(id, command, error, body);
    };
    const fail = (error: unknown): void => {
      if (this.#events.failed === undefined) throw error;
      this.#events.failed(error, command);
      if (state === "open") respond(CALL_FAILED, EMPTY);
      state = "failed";
    };
    try {
      const work: unknown = this.#events.request(command, frame.body, respond, id);
      if (work instanceof Promise) work.catch(fail);
    } catch (error) {
      if (state !== "open" || !isPeersFault(error)) return fail(error);
      this.#malformedCount += 1;
      respond(CALL_MALFORMED, EMPTY);
    }
  }

  #answer(id: number, command: number, error: number, body: Uint8Array): void {
    this.#owedCount -= 1;
    if (
      body.length > SMALL_ANSWER_BYTES &&
      this.#outbox.keptBytes + body.length > this.#limits.outboxBytesMax
    ) {
      this.#droppedAnswersCount += 1;
      this.#append(id, command, CALL_ANSWER_DROPPED, FRAME_FLAG_RESPONSE, EMPTY);
      return;
    }
    this.#append(id, command, error, FRAME_FLAG_RESPONSE, body);
  }

  #send(request: PendingRequest, body: Uint8Array): void {
    const chunk = this.#append(request.id, request.command, 0, 0, body);
    this.#outbox.keep(request, chunk, body.length);
    request.isSent = true;
  }

  #append(id: number, command: number, error: number, flags: number, body: Uint8Array): Chunk {
    const wasQuiet = this.#outbox.unsentBytes === 0;
    const header = this.#header;
    header.id = id;
    header.command = command;
    header.error = error;
    header.flags = flags;
    const chunk = this.#outbox.append(header, body);
    if (wasQuiet) this.#events.output();
    return chunk;
  }

  /** A request that was sent stays pending, because its answer will arrive. An unsent request is removed. */
  #cancel(id: number): void {
    const request = this.#pending.get(id);
    if (request === undefined) return;
    request.done = undefined;
    if (request.isSent) this.#outbox.drop(request);
    else this.#remove(request);
  }

  /**
   * Aborts these pending requests. It takes ids, not request objects: a callback may cancel a later call, and another
   * request may then reuse that object.
   */
  #abort(ids: readonly number[]): void {
    for (const id of ids) {
      const request = this.#pending.get(id);
      if (request === undefined) continue;
      const { done } = request;
      this.#remove(request);
      done?.(CALL_ABORTED, EMPTY);
    }
  }

  #remove(request: PendingRequest): void {
    this.#outbox.drop(request);
    this.#pendingBytes -= request.bodyBytes;
    this.#pending.remove(request);
  }
}
