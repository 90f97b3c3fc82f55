/*
 * Routes the requests of members to the services of a server, and sends their answers.
 *
 * Requests that arrive before the opening is recorded are queued, then handled in order. An error that concerns one request is sent to its
 * member. A device failure or a successor ends the reign instead, and no request is answered after that: the answer could be wrong, and the
 * member will ask the next server.
 */
import { copyBytes, DeviceError, type Logger } from "@holdfast/environment/internal";
import { COMMAND_FAREWELL, type Respond } from "@holdfast/net-reliable/internal";
import { DeposedError, DeviceStalledError, RecordWriteError } from "@holdfast/quorum";
import { Command, DamageCommand, EMPTY_BODY, Refusal } from "@holdfast/volume/internal";
import type { Membership } from "../membership/membership.ts";
import { refusalFor } from "../refusals.ts";
import { Services } from "../service.ts";

/** Options of {@link RequestRouter}. */
export interface RequestRouterOptions {
  readonly membership: Membership;
  readonly services: Services;
  readonly status: () => Promise<Uint8Array>;
  /** Ends the session of a member that has left, or of a process that is no member. */
  readonly forgetSession: (rid: bigint) => void;
  readonly onFatal: (error: unknown) => void;
  readonly log: Logger;
}

/** The router of one server. */
export class RequestRouter {
  readonly #options: RequestRouterOptions;
  /** The commands of membership and of all other services. */
  readonly #handlers: Pick<Services, "handle" | "openCommands">;
  /** Calls that arrived before the opening was recorded. */
  #early: (() => void)[] | undefined = [];
  #isClosed = false;

  constructor(options: RequestRouterOptions) {
    this.#options = options;
    this.#handlers = new Services([options.membership, options.services]);
  }

  /** True once the opening is recorded. */
  get isOpen(): boolean {
    return this.#early === undefined;
  }

  /** Handles the queued requests, and later ones as they arrive. Call it when the opening is recorded. */
  open(): void {
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const action of early) action();
  }

  /** Stops answering. */
  close(): void {
    this.#isClosed = true;
  }

  /** Takes a request. */
  receive(rid: bigint, command: number, body: Uint8Array, respond: Respond): void {
    if (this.#early === undefined) return this.#dispatch(rid, command, body, respond);
    const copy = copyBytes(body);
    this.#early.push(() => this.#dispatch(rid, command, copy, respond));
  }

  #dispatch(rid: bigint, command: number, body: Uint8Array, respond: Respond): void {
    const { membership, status, forgetSession } = this.#options;
    switch (command) {
      case Command.join:
        return this.#answer(respond, membership.join(rid, body));
      case Command.reclaim:
        return this.#answer(respond, membership.reclaim(rid, body));
      case COMMAND_FAREWELL:
        return this.#answer(
          (error, reply) => {
            respond(error, reply);
            if (error === 0) forgetSession(rid);
          },
          membership.farewell(rid, body),
        );
      case DamageCommand.checkEvictions:
        return this.#answer((error, reply) => {
          respond(error, reply);
          // Each opening asks in a session of its own. Until they expire, these would use up the server's sessions.
          if (!membership.roster.isPresent(rid)) forgetSession(rid);
        }, membership.checkEvictions());
      case Command.drained:
        return this.#answer(respond, membership.fencing.drained(body));
      case Command.status:
        return this.#answer(respond, status());
      default:
        return this.#toService(rid, command, body, respond);
    }
  }

  #toService(rid: bigint, command: number, body: Uint8Array, respond: Respond): void {
    const { membership, services } = this.#options;
    if (!membership.roster.isPresent(rid) && !this.#handlers.openCommands.has(command))
      return respond(Refusal.evicted, EMPTY_BODY);
    const direct = services.directCommands.get(command);
    if (direct !== undefined) return direct(rid, body, respond);
    this.#answer(respond, this.#handlers.handle(rid, command, body));
  }

  #answer(respond: Respond, work: Promise<Uint8Array>): void {
    work.then(
      (body) => {
        if (!this.#isClosed) respond(0, body);
      },
      (error: unknown) => {
        if (this.#isClosed) return;
        const { log, onFatal } = this.#options;
        if (endsReign(error)) return onFatal(error);
        const refusal = refusalFor(error);
        if (refusal === Refusal.internal) {
          log.error({ event: "request.failed", err: error }, "a request failed");
        }
        respond(refusal, EMPTY_BODY);
      },
    );
  }
}

/** True if the error concerns the server rather than the request: this server may not answer any more. */
function endsReign(error: unknown): boolean {
  return (
    error instanceof DeviceError ||
    error instanceof DeposedError ||
    error instanceof DeviceStalledError ||
    error instanceof RecordWriteError
  );
}
