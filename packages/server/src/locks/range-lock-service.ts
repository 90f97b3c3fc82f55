/* The locks on ranges of keys, as a service of the server. */
import { Command } from "@holdfast/volume/internal";
import type { DirectHandler, Handler, Service } from "../service.ts";
import type { LockServerDriver } from "./lock-server-driver.ts";

/** Passes requests and changes of the membership to the lock table. */
export class RangeLockService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  /** A grant must be sent before the invalidation that follows it in the same iteration of the event loop. */
  readonly directCommands: ReadonlyMap<number, DirectHandler> = new Map<number, DirectHandler>([
    [Command.lock, (rid, body, respond) => this.#locks.handleRequest(rid, body, respond)],
  ]);
  readonly #locks: LockServerDriver;

  constructor({ locks }: { readonly locks: LockServerDriver }) {
    this.#locks = locks;
  }

  opened(members: readonly bigint[]): void {
    this.#locks.beginRecovery(members);
  }

  memberEntered(rid: bigint): void {
    this.#locks.reclaimed(rid);
  }

  memberRemoved(rid: bigint): void {
    this.#locks.remove(rid);
  }

  isWanted(rid: bigint): boolean {
    return this.#locks.isWanted(rid);
  }

  close(error: unknown): void {
    this.#locks.stop(error);
  }
}
