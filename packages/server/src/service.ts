/*
 * The interface of a server's services. A service is a folder with its commands and its state, and one line in service-list.ts.
 */
import { type BlockDevice, type Clock, invariant, type Logger } from "@holdfast/environment";
import type { ServerSessions } from "@holdfast/net-reliable";
import type { Leadership } from "@holdfast/quorum";
import { Refusal, type VolumeSizes } from "@holdfast/volume";
import type { Committer } from "./commits/committer.ts";
import type { Operations } from "./commits/operations.ts";
import type { Compactor } from "./manifest/compactor.ts";
import { RefusedError } from "./refusals.ts";

/** The parts of a server that every service may use. */
export interface ServiceContext {
  /** The device, watched for stalled writes. */
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly sizes: VolumeSizes;
  readonly leadership: Leadership;
  readonly committer: Committer;
  readonly operations: Operations;
  readonly compactor: Compactor;
  readonly sessions: ServerSessions;
  readonly clock: Clock;
  readonly log: Logger;
  /** Ends the reign. Call it when background work fails. */
  readonly onFatal: (error: unknown) => void;
}

/** Answers a request of the present member `rid`. `body` is valid only until the first await. */
export type Handler = (rid: bigint, body: Uint8Array) => Promise<Uint8Array>;

/** One service of a server. */
export interface Service {
  /** Its requests, by command number. */
  readonly commands: ReadonlyMap<number, Handler>;
  /** The opening is recorded, so commits are possible. Called before the first request. */
  opened?(): void;
  /** A member is leaving or was evicted. It may be called several times for one member. */
  memberGone?(rid: bigint): void;
  /** The reign is over. */
  close?(error: unknown): void;
}

/** Several services as one. */
export class Services implements Service {
  readonly #services: readonly Service[];
  readonly commands: ReadonlyMap<number, Handler>;

  constructor(services: readonly Service[]) {
    this.#services = services;
    const entries = services.flatMap(({ commands }) => [...commands]);
    this.commands = new Map(entries);
    invariant(this.commands.size === entries.length, "each command belongs to one service");
  }

  /** The opening is recorded. */
  opened(): void {
    for (const service of this.#services) service.opened?.();
  }

  /**
   * Answers a request of a present member.
   *
   * @throws {@link RefusedError} and whatever `refusalFor` has a code for.
   */
  async handle(rid: bigint, command: number, body: Uint8Array): Promise<Uint8Array> {
    const handler = this.commands.get(command);
    if (handler === undefined)
      throw new RefusedError(Refusal.unknownCommand, `there is no command ${command}`);
    return await handler(rid, body);
  }

  /** A member has left, or was evicted. */
  memberGone(rid: bigint): void {
    for (const service of this.#services) service.memberGone?.(rid);
  }

  /** The reign is over. */
  close(error: unknown): void {
    for (const service of this.#services) service.close?.(error);
  }
}
