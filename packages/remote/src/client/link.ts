/*
 * A client's session with one member.
 *
 * A broken connection is resumed, and each call is then executed once. The link ends if that fails, or if another process answers at the
 * address: a call is never given to a second process.
 */
import {
  type Cancel,
  concatBytes,
  copyBytes,
  type Logger,
  type Transport,
} from "@holdfast/environment/internal";
import {
  rethrow,
  CALL_ABORTED,
  type ClientSession,
  type IdentityOptions,
  RequestError,
  type SessionTiming,
  startClientSession,
} from "@holdfast/net-reliable/internal";
import type { Call } from "../calls/call.ts";
import type { Opened } from "../calls/caller.ts";
import { after } from "../deadlines.ts";
import { SessionEndedError } from "../errors.ts";
import { decodeFailure } from "../failure.ts";
import { LEAVING_MS } from "../limits.ts";
import type { RemotePorts } from "../ports.ts";
import { Answer, Control, Handle, NO_BYTES, partsOf } from "../protocol.ts";
import { unreachable } from "./refusals.ts";

/** How a link reaches its member, and how it names failures. */
export interface Route {
  readonly identity: IdentityOptions;
  readonly timing: SessionTiming;
  readonly transport: Transport;
  /** How long the first greeting may take. */
  readonly greetingMs: number;
  /** How long a broken connection may be resumed. 0: never. */
  readonly resumeMs: number;
  /** The error that ends the link after a failed dial; undefined to dial again. */
  dialFailure(cause: unknown, state: "dialling" | "resuming"): Error | undefined;
  greetingFailure(refusal: number): Error;
}

/** The options of a client's session with one member (a link). */
export interface LinkOptions {
  readonly address: string;
  readonly route: Route;
  readonly log: Logger;
  /** Called when {@link Link.state} has changed. */
  readonly onChange: () => void;
}

/** A call that was sent. */
export interface Sent {
  readonly handle: number;
  /** Rejects with the member's error, or with {@link SessionEndedError}. */
  readonly reply: Promise<Uint8Array>;
}

/** One session of a client without the disk with one member. */
export class Link {
  readonly address: string;
  /** The error of the member's disk, if the member has given it as the reason to end this session. */
  diskFailure: Error | undefined;
  readonly #options: LinkOptions;
  readonly #ports: RemotePorts;
  readonly #session: ClientSession;
  readonly #ended: PromiseWithResolvers<Error> = Promise.withResolvers();
  #state: "dialling" | "ready" | "resuming" | "ended" = "dialling";
  #isDismissed = false;
  #leaving: Promise<void> | undefined;
  #cancelDeadline: Cancel | undefined;
  #term: bigint | undefined;
  #parts: Uint8Array[] = [];
  #callCount = 0;

  constructor(options: LinkOptions, ports: RemotePorts) {
    const { clock, random, cryptography } = ports;
    const { address, route, log } = options;
    const debug = (facts: object, message: string): void => log.debug(facts, message);
    this.address = address;
    this.#options = options;
    this.#ports = ports;
    this.#endIn(route.greetingMs);
    this.#session = startClientSession(
      {
        identity: route.identity,
        address,
        timing: route.timing,
        onHandlerError: rethrow,
        handle: (_rid, command, body, respond) => {
          respond(Answer.done, NO_BYTES);
          if (command === Control.part) this.#parts.push(copyBytes(body));
          if (command === Control.leave) this.#dismissed(body);
        },
        onServer: ({ term }) => this.#meet(term),
        onHeard: (term) => term === this.#term && this.#enter("ready"),
        onDisconnected: () =>
          route.resumeMs > 0 ? this.#enter("resuming") : this.end(unreachable(address, "has disconnected")),
        onRefused: (code) => this.end(route.greetingFailure(code)),
      },
      {
        clock,
        random,
        cryptography,
        transport: this.#transport(),
        log: { debug, info: debug, warn: debug, error: debug },
      },
    );
  }

  /** "dismissed": the member still answers the calls that it has received, but has asked the client to leave. */
  get state(): "dialling" | "ready" | "resuming" | "dismissed" | "ended" {
    return this.#state === "ready" && this.#isDismissed ? "dismissed" : this.#state;
  }

  /** Resolves with the reason of the end. */
  get ended(): Promise<Error> {
    return this.#ended.promise;
  }

  send(command: number, body: Uint8Array): Sent {
    const reply = Promise.withResolvers<Uint8Array>();
    const parts = partsOf(body);
    const last = parts.pop() ?? NO_BYTES;
    for (const part of parts) this.#tell(Control.part, part);
    this.#session.call(command, last, (error, bytes) => {
      if (error === Answer.done) return reply.resolve(copyBytes(bytes));
      if (error === Answer.long) return reply.resolve(joined(this.#parts.splice(0)));
      if (error === Answer.failed) return reply.reject(decodeFailure(bytes));
      reply.reject(new SessionEndedError(this.address));
      this.#failed(command, error);
    });
    this.#callCount += 1;
    return { handle: this.#callCount, reply: reply.promise };
  }

  /** Makes a call that bypasses the client's queue. */
  async ask<Request, Reply>(call: Call<Request, Reply>, request: Request): Promise<Reply> {
    return call.reply.decode(await this.send(call.command, call.request.encode(request)).reply);
  }

  /** Sends a call whose bytes follow on a connection of their own. */
  async stream(
    command: number,
    request: Uint8Array,
    options: { readonly source: AsyncIterable<Uint8Array>; readonly signal?: AbortSignal },
  ): Promise<Uint8Array> {
    const { body, stream } = await this.#session.requestStream(command, request, options);
    await stream.return?.();
    if (body[0] !== Answer.done) throw decodeFailure(body.subarray(1));
    return body.subarray(1);
  }

  /** Cancels a call, or closes what it has opened. */
  drop(handle: number): void {
    this.#tell(Control.drop, Handle.encode({ handle }));
  }

  /**
   * Wraps the handle of something that a call has opened in the member, so that it can be closed. `handle` is that
   * call's number.
   */
  opened(handle: number): Opened {
    return { handle, session: this, close: () => this.drop(handle) };
  }

  /** Ends the session at the member too, if that answers in time. Idempotent. */
  leave(): Promise<void> {
    this.#leaving ??= this.#leave();
    return this.#leaving;
  }

  /** Ends the session here. Idempotent. */
  end(reason: Error): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#cancelDeadline?.();
    this.#session.close();
    this.#ended.resolve(reason);
    this.#options.onChange();
  }

  async #leave(): Promise<void> {
    const end = (): void => this.end(unreachable(this.address, "has been left"));
    if (this.#state !== "ready") return end();
    const cancel = after(this.#ports.clock, LEAVING_MS, end);
    this.#session.call(Control.leave, NO_BYTES, () => void Promise.resolve().then(end));
    await this.ended;
    cancel();
  }

  #tell(command: number, body: Uint8Array): void {
    this.#session.call(command, body, (error) => error !== Answer.done && this.#failed(command, error));
  }

  /**
   * Ends the link after an error of the session layer, because the client and the member may then disagree about the
   * numbers of calls.
   */
  #failed(command: number, error: number): void {
    if (error !== CALL_ABORTED) this.end(new RequestError(command, error, NO_BYTES));
  }

  /**
   * Ends the link if the member has restarted, which shows as another term. Otherwise the session would repeat its calls
   * at the new process as soon as this resolves.
   */
  async #meet(term: bigint): Promise<void> {
    this.#term ??= term;
    // Waits for a microtask, because the session is still in the middle of its handshake.
    await Promise.resolve();
    if (term === this.#term) this.#enter("ready");
    else this.end(unreachable(this.address, "has been started again"));
  }

  #dismissed(reason: Uint8Array): void {
    if (reason.length > 0) this.diskFailure = decodeFailure(reason);
    this.#isDismissed = true;
    this.#options.onChange();
  }

  #enter(state: "ready" | "resuming"): void {
    if (this.#state === state || this.#state === "ended") return;
    this.#state = state;
    this.#cancelDeadline?.();
    if (state === "resuming") this.#endIn(this.#options.route.resumeMs);
    this.#options.onChange();
  }

  #endIn(ms: number): void {
    this.#cancelDeadline = after(this.#ports.clock, ms, () =>
      this.end(unreachable(this.address, "does not answer")),
    );
  }

  /**
   * Wraps the transport so that a dial failure which retrying cannot cure ends the link. The session layer alone would
   * redial forever.
   */
  #transport(): Transport {
    const { route } = this.#options;
    return {
      listen: (address, accept) => route.transport.listen(address, accept),
      dial: (address, signal) =>
        route.transport.dial(address, signal).catch((error: unknown) => {
          const state = this.#state;
          const reason =
            state === "dialling" || state === "resuming" ? route.dialFailure(error, state) : undefined;
          if (reason !== undefined) this.end(reason);
          throw error;
        }),
    };
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const [first = NO_BYTES] = parts;
  return parts.length > 1 ? concatBytes(parts) : first;
}
