/*
 * Named locks through a member that relays the requests (K9, K10 in docs/internals/protocols/named-locks.md).
 *
 * The lease is between this client and the server, so K3 holds whatever becomes of the member. The client learns of a new server from the
 * term in an answer.
 */
import type { Cancel } from "@holdfast/environment";
import type { RelayedReply, RoutedRequest } from "@holdfast/lock-protocol";
import { NamedLockClient } from "./named-lock-client.ts";
import type { Done, NamedLockClientOptions } from "./named-lock-options.ts";
import { SESSION_ERRORS_MIN } from "./round.ts";

/** Sends requests to one member, in order. `done` is called later, or never if the member is gone. */
export type Relay = (request: RoutedRequest, done: (reply: RelayedReply) => void) => void;

/** A client of named locks that reaches the server through a member. */
export class RelayedLocks {
  /** The client. Its calls wait until there is a relay. Listing locks is not supported through a relay. */
  readonly client: Omit<NamedLockClient, "locks" | "meet" | "meetEarlier">;
  readonly #client: NamedLockClient;
  #relay: Relay | undefined;
  #route = 0;
  /** A guess, which the first answer corrects. */
  #term = 1n;

  constructor(options: Omit<NamedLockClientOptions, "call">) {
    this.#client = new NamedLockClient({
      ...options,
      call: (command, body, done) => this.#call(command, body, done),
    });
    this.#client.meet(this.#term);
    this.client = this.#client;
  }

  /** Switches to another member. Held locks stay held; waiting calls queue again. */
  turnTo(relay: Relay): void {
    this.#relay = relay;
    this.#route += 1;
    this.#client.reportAgain();
  }

  #call(command: number, body: Uint8Array, done: Done): Cancel {
    let isWanted = true;
    this.#relay?.({ route: this.#route, command, body }, (reply) => {
      if (reply.term > this.#term) {
        this.#term = reply.term;
        // This cancels the requests that were meant for the former server.
        this.#client.meet(reply.term);
      }
      const isSuperseded = reply.term > 0n && reply.term < this.#term;
      // A client outlives a restore of the volume, which lowers the terms. The turn cancels this request.
      if (isWanted && isSuperseded && this.#client.meetEarlier(reply.term)) this.#term = reply.term;
      if (isWanted) done(isSuperseded ? SESSION_ERRORS_MIN : reply.error, reply.body);
    });
    return () => {
      isWanted = false;
    };
  }
}
