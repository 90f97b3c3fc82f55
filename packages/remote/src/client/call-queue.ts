/*
 * The calls of a client. They leave in their order, as far as the member's limits allow.
 *
 * When a session ends, its unanswered reads go to the next one. Its unanswered writes never do: they fail with an unknown outcome.
 */
import {
  type Cancel,
  CancelledError,
  checkLive,
  type Clock,
  Line,
  onAbort,
} from "@holdfast/environment/internal";
import { TransactionTooLargeError } from "@holdfast/item-store";
import type { Call, CallKind } from "../calls/call.ts";
import type { Caller, CallOptions } from "../calls/caller.ts";
import { outcomeUnknown, overLimit, SessionEndedError } from "../errors.ts";
import { CLIENT_BYTES_MAX, QUEUED_CALLS_MAX, REQUESTS_MAX, WATCHES_MAX } from "../limits.ts";
import { Link } from "./link.ts";
import type { SessionOwners } from "./session-owners.ts";

/** The options of one call from a client to a member. */
export interface AskOptions {
  readonly signal?: AbortSignal | undefined;
  /** The session of the handle that the request names. If it ends, the call fails with {@link SessionEndedError}. */
  readonly link?: Link | undefined;
  /** The call is one step of a write that runs in {@link CallQueue.inSteps}. */
  readonly isStep?: boolean;
  /**
   * True if the call continues a running operation. Watches, steps and calls on a handle always count as continuing.
   */
  readonly isContinued?: boolean;
}

/** A reply, and the handle under which a session keeps what the call has opened. */
export interface Answered<Reply> {
  readonly reply: Reply;
  readonly link: Link;
  readonly handle: number;
}

interface Waiting extends AskOptions {
  readonly command: number;
  readonly kind: CallKind;
  readonly body: Uint8Array;
  readonly isEphemeral: boolean;
  readonly sinceMs: number;
  readonly outcome: PromiseWithResolvers<Answered<Uint8Array>>;
  drop: Cancel | undefined;
}

/** The queue of one client. */
export class CallQueue implements Pick<Caller, "call"> {
  readonly clock: Clock;
  /**
   * The calls that an ended session left unanswered, and that are to be sent again. They go before all other waiting
   * calls.
   */
  readonly #repeated: Line<Waiting> = new Line();
  readonly #waiting: Line<Waiting> = new Line();
  readonly #sentCounts: Record<CallKind, number> = { read: 0, write: 0, watch: 0, lock: 0 };
  readonly #writes: Set<Promise<unknown>> = new Set();
  readonly #owners: SessionOwners | undefined;
  readonly #bytesMax: number;
  #sentBytes = 0;
  #link: Link | undefined;
  #isPaused = false;
  /** Whether the client knows the owner of this session's ephemeral items. */
  #owner: "unknown" | "asked" | "known" = "unknown";
  /** The error with which further calls are refused. */
  #refusal: Error | undefined;
  #isOver = false;

  /**
   * @param owners - Undefined for a local caller, whose ephemeral items belong to the member.
   * @param bytesMax - The limit for the bytes of unanswered calls.
   */
  constructor(owners: SessionOwners | undefined, clock: Clock, bytesMax: number = CLIENT_BYTES_MAX) {
    this.#bytesMax = bytesMax;
    this.clock = clock;
    this.#owners = owners;
  }

  /**
   * Makes a call to the member, and resolves with its reply. The request is encoded before this returns, so the caller
   * may reuse its buffers.
   */
  async ask<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    options?: AskOptions,
  ): Promise<Reply> {
    return (await this.open(call, request, options)).reply;
  }

  /**
   * Makes a call to the member through the interface that all callers share, in place of {@link ask} and {@link open}.
   * `onOpened` receives the handle that the call has opened.
   */
  async call<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    { signal, onOpened, within }: CallOptions = {},
  ): Promise<Reply> {
    const session = within?.session instanceof Link ? within.session : undefined;
    const { reply, link, handle } = await this.open(call, request, { signal, link: session });
    onOpened?.(link.opened(handle));
    return reply;
  }

  /**
   * Makes a call that opens a handle in the member. Unlike {@link ask}, it resolves with that handle as well as the
   * reply.
   */
  async open<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    { signal, link, isStep = false, isContinued = false }: AskOptions = {},
  ): Promise<Answered<Reply>> {
    const { command, kind } = call;
    checkLive(signal, "the call");
    if (this.#refusal !== undefined && (!isStep || this.#isOver)) throw this.#refusal;
    const isNew = !isContinued && !isStep && link === undefined && kind !== "watch";
    // Calls that continue a running operation have twice the limit, so that new calls are refused first.
    const countMax = isNew ? QUEUED_CALLS_MAX : 2 * QUEUED_CALLS_MAX;
    if (this.#waiting.size >= countMax) throw overLimit(countMax, "waiting calls");
    const body = call.request.encode(request);
    if (body.length > this.#bytesMax) throw new TransactionTooLargeError(body.length, this.#bytesMax);
    const outcome = Promise.withResolvers<Answered<Uint8Array>>();
    const waiting: Waiting = {
      command,
      kind,
      body,
      signal,
      link,
      outcome,
      isEphemeral: call.isEphemeral?.(request) ?? false,
      sinceMs: this.clock.now(),
      drop: undefined,
    };
    const unwatch = onAbort(signal, () => {
      waiting.drop?.();
      outcome.reject(new CancelledError("the call", { cause: signal?.reason }));
    });
    if (kind === "write") this.#writes.add(outcome.promise);
    this.#waiting.push(waiting);
    this.advance();
    try {
      const answered = await outcome.promise;
      return { ...answered, reply: call.reply.decode(answered.reply) };
    } finally {
      unwatch();
      this.#writes.delete(outcome.promise);
    }
  }

  /** Runs a write of several steps. {@link finish} waits for it from its first step on. */
  async inSteps<T>(write: () => Promise<T>): Promise<T> {
    if (this.#refusal !== undefined) throw this.#refusal;
    const writing = write();
    this.#writes.add(writing);
    try {
      return await writing;
    } finally {
      this.#writes.delete(writing);
    }
  }

  /** Counts a stream among the writes that are finished before the client leaves a member. */
  async asWrite<T>(stream: Promise<T>): Promise<T> {
    this.#sentCounts.write += 1;
    try {
      return await stream;
    } finally {
      this.#sentCounts.write -= 1;
      this.advance();
    }
  }

  /** Calls go through this session, after {@link resume}. */
  use(link: Link): void {
    this.#link = link;
    this.#owner = this.#owners === undefined ? "known" : "unknown";
    this.#isPaused = true;
    this.advance();
  }

  /** Begins to send through the present session. */
  resume(): void {
    this.#isPaused = false;
    this.advance();
  }

  /** Sends waiting calls in their order, as long as the session's limits have room for the next one. */
  advance(): void {
    const link = this.#link;
    if (link === undefined) return;
    if (link.state === "dismissed" && this.#sentCounts.write === 0) void link.leave();
    while (link.state === "ready" && !this.#isPaused) {
      const line = this.#repeated.size > 0 ? this.#repeated : this.#waiting;
      const next = line.first;
      if (next === undefined || !this.#hasRoom(next)) return;
      if (next.isEphemeral && this.#owner !== "known") return void this.#learnOwner(link);
      line.shift();
      if (next.link !== undefined && next.link !== link)
        next.outcome.reject(new SessionEndedError(next.link.address));
      else if (next.signal?.aborted !== true) void this.#send(next, link);
    }
  }

  /** Fails the calls that have waited since `sinceMs`. Watches wait on. */
  expire(sinceMs: number, error: Error): void {
    this.#failWaiting(error, (waiting) => waiting.kind !== "watch" && waiting.sinceMs <= sinceMs);
  }

  /** Refuses further calls, and resolves when the writes so far have ended. */
  async finish(error: Error): Promise<void> {
    this.#refusal ??= error;
    await Promise.allSettled(this.#writes);
  }

  /** Fails all calls that have not been sent, now and later. */
  fail(error: Error): void {
    this.#refusal ??= error;
    this.#isOver = true;
    this.#failWaiting(error, () => true);
  }

  #failWaiting(error: unknown, isDue: (waiting: Waiting) => boolean): void {
    for (const line of [this.#repeated, this.#waiting])
      for (const waiting of line.takeAll()) {
        if (isDue(waiting)) waiting.outcome.reject(error);
        else if (waiting.signal?.aborted !== true) line.push(waiting);
      }
  }

  #hasRoom({ kind, body }: Waiting): boolean {
    const { read, write, watch } = this.#sentCounts;
    // Unanswered watch calls are limited by their own count. Even the call of a closed watch counts at the member until
    // it is answered.
    if (kind === "watch") return watch < WATCHES_MAX;
    return read + write < REQUESTS_MAX && this.#sentBytes + body.length <= this.#bytesMax;
  }

  async #learnOwner(link: Link): Promise<void> {
    if (this.#owner === "asked") return;
    this.#owner = "asked";
    try {
      await this.#owners?.enlist(link);
      if (link === this.#link) this.#owner = "known";
    } catch (error) {
      // If the session has ended meanwhile, the ephemeral writes that wait for its owner id do not fail. They have not
      // been sent, so they go to the next session.
      if (error instanceof SessionEndedError || link !== this.#link) return;
      this.#owner = "unknown";
      this.#failWaiting(error, ({ isEphemeral }) => isEphemeral);
    }
    this.advance();
  }

  async #send(waiting: Waiting, link: Link): Promise<void> {
    const { command, kind, body, outcome } = waiting;
    const bytes = kind === "watch" ? 0 : body.length;
    const { handle, reply } = link.send(command, body);
    waiting.drop = () => link.drop(handle);
    this.#sentCounts[kind] += 1;
    this.#sentBytes += bytes;
    try {
      outcome.resolve({ reply: await reply, link, handle });
    } catch (error) {
      if (!(error instanceof SessionEndedError)) outcome.reject(error);
      else if (kind === "write") outcome.reject(outcomeUnknown(link));
      else if (this.#isOver) outcome.reject(this.#refusal);
      else this.#repeated.push(waiting);
    }
    waiting.drop = undefined;
    this.#sentCounts[kind] -= 1;
    this.#sentBytes -= bytes;
    this.advance();
  }
}
