/*
 * Serves the requests of one client. They are admitted within the client's limits, and started in order when the fair
 * scheduler picks the client.
 *
 * A long answer travels as requests to the client, and counts against the client until they are answered. So a client
 * that reads slowly delays only its own calls.
 */
import {
  type Aborter,
  checkLive,
  concatBytes,
  copyBytes,
  type Logger,
  makeAborter,
  messageOf,
} from "@holdfast/environment/internal";
import type { Respond, ServerSessions, StreamMessage, StreamRequest } from "@holdfast/net-reliable";
import { CALLS } from "../calls/call-table.ts";
import type { Call, CallKind, Execution } from "../calls/call.ts";
import { putObject } from "../calls/object-calls.ts";
import { ClientError, overLimit } from "../errors.ts";
import { encodeFailure, isForClients } from "../failure.ts";
import {
  ANSWER_RESERVE_BYTES,
  type ListenerLimits,
  LOCK_REQUESTS_MAX,
  MEMBER_UPLOADS_MAX,
  REQUESTS_MAX,
  SMALL_BYTES,
  WATCHES_MAX,
} from "../limits.ts";
import type { RemotePorts } from "../ports.ts";
import { Answer, Control, Handle, NO_BYTES } from "../protocol.ts";
import type { Rights } from "../rights.ts";
import { Allowance, type Pool } from "../state/allowance.ts";
import { OpenScans, type ScanPool } from "../state/open-scans.ts";
import { CallRunner, type RunnerHost } from "./call-runner.ts";
import { KnownClients } from "./known-clients.ts";
import { LongAnswers } from "./long-answers.ts";
import { TURN_COST, FairScheduler, type TurnTaker } from "./fair-scheduler.ts";

/** What all sessions of a listener share. */
export interface ListenerState {
  readonly host: RunnerHost;
  readonly limits: ListenerLimits;
  readonly ports: RemotePorts;
  readonly log: Logger;
  readonly turns: FairScheduler;
  readonly pools: Readonly<Record<"requests" | "answers" | "transactions", Pool>>;
  readonly scans: ScanPool;
  readonly clients: KnownClients;
  /** The number of open sessions, including those whose clients have not introduced themselves yet. */
  sessionsCount: number;
  uploadsCount: number;
  /** The error of the disk that has ended the membership. It answers the calls of each later session. */
  failure?: Error | undefined;
}

/** The other end of a session. */
interface Peer {
  readonly rid: bigint;
  readonly sessions: ServerSessions;
  /** Ends the session. */
  readonly end: () => void;
}

interface Admitted {
  readonly call: Call<unknown, unknown>;
  readonly body: Uint8Array;
  readonly handle: number;
  readonly aborter: Aborter;
  readonly respond: Respond;
}

const KIND_LIMITS: Readonly<Record<CallKind, readonly [number, string]>> = {
  read: [REQUESTS_MAX, "reads of one client"],
  write: [REQUESTS_MAX, "writes of one client"],
  watch: [WATCHES_MAX, "watches of one client"],
  lock: [LOCK_REQUESTS_MAX, "requests for locks of one client"],
};

/** Bytes of a request or an answer that cost about as much as a small call. */
const BYTES_PER_COST = 1024;

/** The state of a listener that has no session yet. */
export function newListenerState(
  given: Pick<ListenerState, "host" | "limits" | "ports" | "log">,
): ListenerState {
  return {
    ...given,
    pools: {
      requests: { what: "requests", bytes: 0 },
      answers: { what: "answers", bytes: 0 },
      transactions: { what: "reads of transactions", bytes: 0 },
    },
    turns: new FairScheduler(given.ports.clock),
    scans: { count: 0, heapBytes: given.ports.heapBytes },
    clients: new KnownClients(),
    sessionsCount: 0,
    uploadsCount: 0,
  };
}

/** One session at a member. */
export class ServedSession implements TurnTaker {
  readonly #shared: ListenerState;
  readonly #rights: Rights;
  readonly #runner: CallRunner;
  readonly #requestBytes: Allowance;
  readonly #answerBytes: Allowance;
  readonly #longAnswers: LongAnswers;
  readonly #counts: Record<CallKind, number> = { read: 0, write: 0, watch: 0, lock: 0 };
  readonly #queue: Admitted[] = [];
  /** The aborters of unanswered calls and open handles, by handle. */
  readonly #aborters: Map<number, Aborter> = new Map();
  /** The first parts of the next call, or why they were refused. */
  #parts: Uint8Array[] | ClientError = [];
  #callCount = 0;
  /**
   * The average size of recent answers. It is added to the estimated cost of a call when clients take turns. A read's
   * real cost is known only afterwards, and 16 values of 1 MiB would make other clients wait long.
   */
  #expectedBytes = 0;
  #leaveClients: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(shared: ListenerState, rights: Rights, peer: Peer) {
    const { host, limits, pools, clients } = shared;
    this.#shared = shared;
    this.#rights = rights;
    this.#runner = new CallRunner(host, rights, {
      limits,
      transactionBytes: new Allowance(pools.transactions, limits),
      scans: new OpenScans(shared.scans),
      onIntroduced: (lessee, number) => {
        const known = { number, end: peer.end };
        this.#leaveClients = () => clients.leave(lessee, known);
        clients.enter(lessee, known);
      },
    });
    this.#requestBytes = new Allowance(pools.requests, limits);
    this.#answerBytes = new Allowance(pools.answers, limits);
    this.#longAnswers = new LongAnswers({
      // Long answers may use half of the limit of unsent bytes. The other half is left for short answers.
      windowBytes: limits.unsentBytesMax / 2,
      sendPart: (part, done) => void peer.sessions.call(peer.rid, Control.part, part, done),
      onFreed: (bytes) => this.#freeAnswer(bytes),
      onLost: peer.end,
    });
  }

  /** Handles a request. `body` is valid only during this call. */
  take(command: number, body: Uint8Array, respond: Respond): void {
    if (this.#closing !== undefined) return;
    if (command === Control.part) this.#takePart(body);
    else if (command === Control.drop) this.#drop(Handle.decode(body).handle);
    else return this.#takeCall(command, body, respond);
    respond(Answer.done, NO_BYTES);
  }

  /** Takes an object that comes as a stream. The first byte of the answer is its error field. */
  async upload({ body, stream, signal }: StreamRequest): Promise<StreamMessage> {
    const shared = this.#shared;
    shared.uploadsCount += 1;
    try {
      if (shared.uploadsCount > MEMBER_UPLOADS_MAX)
        throw overLimit(MEMBER_UPLOADS_MAX, "uploads of all clients");
      const reply = await this.#execute(putObject, body, { signal, stream, handle: 0 });
      return { body: concatBytes([Uint8Array.of(Answer.done), reply]) };
    } catch (error) {
      return { body: concatBytes([Uint8Array.of(Answer.failed), this.#failure(error, signal)]) };
    } finally {
      shared.uploadsCount -= 1;
    }
  }

  beginNext(): number {
    const [next] = this.#queue;
    if (next === undefined || (next.call.kind !== "write" && !this.#answerBytes.hasRoom)) return 0;
    this.#queue.shift();
    void this.#run(next);
    return next.call.isBulk === true
      ? TURN_COST
      : 1 + (next.body.length + this.#expectedBytes) / BYTES_PER_COST;
  }

  /** Cancels the calls, closes the handles, and resolves when the ephemeral items have ended. Idempotent. */
  close(): Promise<void> {
    for (const handle of this.#aborters.keys()) this.#drop(handle);
    this.#endParts();
    this.#leaveClients?.();
    this.#closing ??= this.#runner.close();
    return this.#closing;
  }

  #takePart(part: Uint8Array): void {
    if (this.#parts instanceof ClientError) return;
    try {
      // A long request arrives in parts. Tiny parts are refused, because many of them would take far more memory than
      // the bytes that are counted against the client's limit.
      if (part.length < SMALL_BYTES) throw new RangeError("a part of a request is too short");
      this.#requestBytes.take(part.length);
      this.#parts.push(copyBytes(part));
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      this.#endParts();
      this.#parts = error;
    }
  }

  #endParts(): Uint8Array[] | ClientError {
    const parts = this.#parts;
    this.#parts = [];
    if (Array.isArray(parts)) for (const { length } of parts) this.#requestBytes.giveBack(length);
    return parts;
  }

  #takeCall(command: number, last: Uint8Array, respond: Respond): void {
    this.#callCount += 1;
    let admitted: Admitted;
    try {
      admitted = this.#admit(command, last, respond);
    } catch (error) {
      return respond(Answer.failed, encodeFailure(error));
    }
    this.#aborters.set(admitted.handle, admitted.aborter);
    if (admitted.call.kind === "lock") return void this.#run(admitted);
    this.#queue.push(admitted);
    this.#shared.turns.want(this);
  }

  #admit(command: number, last: Uint8Array, respond: Respond): Admitted {
    const parts = this.#endParts();
    if (parts instanceof ClientError) throw parts;
    if (this.#shared.failure !== undefined) throw this.#shared.failure;
    const call = CALLS.get(command);
    if (call === undefined)
      throw new ClientError(
        "ERR_HOLDFAST_CLIENT_DENIED",
        `no key allows the call ${command}, which this member does not know: it may need a later release`,
      );
    const [countMax, what] = KIND_LIMITS[call.kind];
    if (this.#counts[call.kind] >= countMax) throw overLimit(countMax, what);
    const body = concatBytes([...parts, last]);
    this.#requestBytes.take(countedBytes({ call, body }));
    this.#counts[call.kind] += 1;
    return { call, body, handle: this.#callCount, aborter: makeAborter(), respond };
  }

  async #run(admitted: Admitted): Promise<void> {
    const { call, body, handle, aborter, respond } = admitted;
    const { signal } = aborter;
    const reserveBytes = call.reserveBytes ?? (call.kind === "read" ? ANSWER_RESERVE_BYTES : 0);
    this.#answerBytes.add(reserveBytes);
    try {
      checkLive(signal, "the call");
      this.#answer(await this.#execute(call, body, { signal, handle }), respond);
      if (!this.#runner.keeps(handle)) this.#aborters.delete(handle);
    } catch (error) {
      // No failure is sent while the session closes. A write that the closing has cancelled may still take effect, so
      // it must not be answered as failed.
      if (this.#closing === undefined) respond(Answer.failed, this.#failure(error, signal));
      this.#drop(handle);
    } finally {
      this.#counts[call.kind] -= 1;
      this.#requestBytes.giveBack(countedBytes(admitted));
      this.#freeAnswer(reserveBytes);
    }
  }

  /** Decodes a client's request, executes the call, and resolves with the encoded reply. */
  async #execute(
    call: Call<unknown, unknown>,
    body: Uint8Array,
    execution: Omit<Execution, "client">,
  ): Promise<Uint8Array> {
    return call.reply.encode(await this.#runner.run(call, call.request.decode(body), execution));
  }

  #answer(reply: Uint8Array, respond: Respond): void {
    this.#expectedBytes = (this.#expectedBytes + reply.length) / 2;
    if (reply.length <= SMALL_BYTES) return respond(Answer.done, reply);
    this.#answerBytes.add(reply.length);
    this.#longAnswers.send(reply, respond);
  }

  #freeAnswer(bytes: number): void {
    this.#answerBytes.giveBack(bytes);
    if (this.#queue.length > 0) this.#shared.turns.want(this);
  }

  #drop(handle: number): void {
    this.#aborters.get(handle)?.abort(DROPPED);
    this.#aborters.delete(handle);
  }

  #failure(error: unknown, signal: AbortSignal): Uint8Array {
    if (!isForClients(error) && !signal.aborted) {
      const facts = { event: "clients.call-failed", client: this.#rights.client, err: error };
      this.#shared.log.warn(facts, "a call of a client failed unexpectedly");
    }
    // A local caller gets the error's full message, because it could read the log anyway.
    return this.#rights.isLocal ? encodeFailure(error, messageOf(error)) : encodeFailure(error);
  }
}

/** One abort reason for all dropped calls. Every transaction ends with a drop, and a new error would cost a stack trace each time. */
const DROPPED = new Error("the client has dropped the call");

/**
 * The bytes that a request counts against the client's limit. Short watch and lock requests count as 0 and are limited
 * by their number, so that large writes cannot crowd out the renewal of a lease.
 */
function countedBytes({ call, body }: Pick<Admitted, "call" | "body">): number {
  const isExempt = (call.kind === "lock" || call.kind === "watch") && body.length <= 2 * BYTES_PER_COST;
  return isExempt ? 0 : body.length;
}
