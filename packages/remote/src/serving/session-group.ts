/*
 * The server of calls. A group has the sessions of one key, or of one local socket. It knows no other secret and no other rights, so a
 * caller cannot enter the session of another key.
 */
import { endsWithin } from "@holdfast/environment/internal";
import type { Cancel, Transport } from "@holdfast/environment";
import {
  rethrow,
  type IdentityOptions,
  type Respond,
  type ServerSessions,
  startServerSessions,
} from "@holdfast/net-reliable/internal";
import { after } from "../deadlines.ts";
import { encodeFailure } from "../failure.ts";
import { LEAVING_MS, UPLOAD_WINDOW_BYTES, UPLOADS_MAX } from "../limits.ts";
import { Answer, Control, NO_BYTES, REFUSAL_CROWDED } from "../protocol.ts";
import { Rights } from "../rights.ts";
import { type ListenerState, ServedSession } from "./served-session.ts";

/** The identity, the rights and the address that the sessions of one key, or of one local socket, share. */
export interface GroupTerms {
  readonly identity: IdentityOptions;
  readonly rights: Rights;
  readonly connections: number;
  readonly transport: Transport;
  readonly address: string;
}

/** The sessions of all callers that authenticate with the same secret at this member. */
export class SessionGroup {
  readonly #terms: GroupTerms;
  readonly #shared: ListenerState;
  readonly #served: Map<bigint, ServedSession> = new Map();
  readonly #absences: Map<bigint, Cancel> = new Map();
  #sessions: ServerSessions | undefined;
  /**
   * Called when the last session has ended. It is set once the clients are asked to leave, and new clients are refused
   * then.
   */
  #onEmpty: (() => void) | undefined;

  constructor(terms: GroupTerms, shared: ListenerState) {
    this.#terms = terms;
    this.#shared = shared;
  }

  async start(): Promise<void> {
    const { log, limits, ports } = this.#shared;
    const { clock, random, cryptography } = ports;
    const {
      identity,
      rights: { client },
      transport,
      address,
    } = this.#terms;
    // Connections are logged at debug level only, because there may be thousands of clients.
    const debug = (facts: object, message: string): void => log.debug({ ...facts, client }, message);
    const warn = (facts: object, message: string): void => log.warn({ ...facts, client }, message);
    const sessions: ServerSessions = await startServerSessions(
      {
        identity,
        listenAddress: address,
        timing: limits.timing,
        paceOf: () => ({ heartbeatMs: limits.timing.heartbeatMs, peerTimeoutMs: limits.silenceMs }),
        limits: {
          inboxBytesMax: limits.clientBytesMax,
          requestBytesMax: limits.unsentBytesMax,
          outboxBytesMax: limits.unsentBytesMax,
        },
        // The limit on streams is above the client's limit on uploads, because a client may begin an upload before this
        // side has seen the end of the one before.
        streamLimits: { windowBytes: UPLOAD_WINDOW_BYTES, streamsPerPeerMax: 4 * UPLOADS_MAX },
        admit: ({ rid }) => this.#admit(rid, sessions),
        onHandlerError: rethrow,
        handle: (rid, command, body, respond) =>
          command === Control.leave
            ? this.#leave(rid, respond)
            : this.#sessionOf(rid).take(command, body, respond),
        handleStream: (request) => this.#sessionOf(request.rid).upload(request),
        onPeerUp: (rid) => this.#absences.get(rid)?.(),
        onPeerDown: (rid) => {
          if (this.#served.has(rid))
            this.#absences.set(
              rid,
              after(clock, limits.absenceMs, () => void this.#end(rid)),
            );
        },
        onPeerExpired: (rid) => void this.#end(rid),
      },
      {
        clock,
        random,
        cryptography,
        transport,
        log: { debug, info: debug, warn, error: warn },
      },
    );
    this.#sessions = sessions;
  }

  /** Asks the clients to finish their writes and to go, and waits for that a short while. */
  async dismiss(): Promise<void> {
    const empty = Promise.withResolvers<void>();
    this.#onEmpty = () => empty.resolve();
    if (this.#served.size === 0) return;
    for (const rid of this.#served.keys()) {
      if (this.#sessions?.isConnected(rid) === true)
        this.#sessions.call(rid, Control.leave, NO_BYTES, () => {});
      else void this.#end(rid);
    }
    await endsWithin(empty.promise, { clock: this.#shared.ports.clock, ms: LEAVING_MS });
  }

  /** Stops answering the calls of the current sessions. Each is ended once its client has been told of the failure. */
  abandon(failure: Error): void {
    for (const [rid, session] of this.#served) {
      // A failure to close the session is ignored here, because `#end` reports it later.
      void Promise.allSettled([session.close()]);
      const told = Promise.allSettled([this.#sessions?.request(rid, Control.leave, encodeFailure(failure))]);
      void endsWithin(told, { clock: this.#shared.ports.clock, ms: LEAVING_MS }).then(() => this.#end(rid));
    }
  }

  /** Ends all sessions before it returns. Their ephemeral items end as soon as a server answers. */
  async close(): Promise<void> {
    for (const rid of this.#served.keys()) void this.#end(rid);
    await this.#sessions?.close();
  }

  #admit(rid: bigint, sessions: ServerSessions): number {
    if (this.#served.has(rid)) return 0;
    const shared = this.#shared;
    const isFull =
      this.#served.size >= this.#terms.connections || shared.sessionsCount >= shared.limits.clientsMax;
    if (isFull || this.#onEmpty !== undefined) return REFUSAL_CROWDED;
    shared.sessionsCount += 1;
    this.#served.set(
      rid,
      new ServedSession(shared, this.#terms.rights, { rid, sessions, end: () => void this.#end(rid) }),
    );
    return 0;
  }

  #sessionOf(rid: bigint): ServedSession {
    const session = this.#served.get(rid);
    if (session === undefined) throw new RangeError("the session has ended");
    return session;
  }

  /** The answer tells the client that its ephemeral items have ended. */
  #leave(rid: bigint, respond: Respond): void {
    void this.#sessionOf(rid)
      .close()
      .then(
        () => respond(Answer.done, NO_BYTES),
        (error: unknown) => respond(Answer.failed, encodeFailure(error)),
      )
      .then(() => this.#end(rid));
  }

  async #end(rid: bigint): Promise<void> {
    const session = this.#served.get(rid);
    if (session === undefined) return;
    const { host, log } = this.#shared;
    this.#served.delete(rid);
    this.#shared.sessionsCount -= 1;
    this.#absences.get(rid)?.();
    this.#absences.delete(rid);
    this.#sessions?.forget(rid);
    if (this.#served.size === 0) this.#onEmpty?.();
    try {
      await session.close();
    } catch (error) {
      // No warning if the member is ending, because its ephemeral items end with it.
      if (host.member?.ending.aborted === true) return;
      const facts = { event: "clients.items-stay", client: this.#terms.rights.client, err: error };
      log.warn(facts, "the ephemeral items of a client may stay until this member ends");
    }
  }
}
