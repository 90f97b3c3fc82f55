/*
 * The interface of a server's services. A service is a folder with its commands and its state, and one line in service-list.ts.
 */
import {
  type ByteStream,
  type ByteStreamHandlers,
  invariant,
  settling,
} from "@holdfast/environment/internal";
import {
  type ContinuousBackupStatus,
  Refusal,
  type Respond,
  type RelaxedNotice,
} from "@holdfast/volume/internal";
import type { Objects } from "./objects/objects.ts";
import { RefusedError } from "./refusals.ts";
import type { CoreContext } from "./core-context.ts";

/** The parts of a server that every service may use. */
export interface ServiceContext extends CoreContext {
  readonly objects: Objects;
  /** Returns the hooks, each of which calls all services. Do not use it in a constructor: the other services may not exist yet. */
  readonly hooks: () => ServiceHooks;
}

/** Answers a request of the present member `rid`. `body` is valid only until the first await. */
export type Handler = (rid: bigint, body: Uint8Array) => Promise<Uint8Array>;

/** Like {@link Handler}, without a promise. Use it for answers that must stay in order with the server's own requests. */
export type DirectHandler = (rid: bigint, body: Uint8Array, respond: Respond) => void;

/** How a membership ended: by a farewell, by an eviction after the lease was over, or by an eviction with evidence of death. */
export type Removal = "left" | "evicted" | "dead";

/** The hooks that one service calls on all services. The membership service and the reign call the other hooks of {@link Service}. */
export interface ServiceHooks {
  /** Called once, when all members of earlier servers have reported or have been removed. */
  recovered(): void;
  /** A dataset may have stopped being a replica or a placeholder. */
  datasetPromoted(): void;
  /** A rollback or a receive has changed the items of a dataset. */
  datasetReplaced(dataset: bigint): void;
  /** Removes the service's data about a destroyed dataset, whose bases are already gone. A later server may call this hook again. */
  datasetDestroyed(dataset: bigint): Promise<void>;
  /** The removal of a receipt is committed. */
  receiptDropped?(): void;
  /** True while something waits for this member. A service that has this hook also calls `roster.want` when such a wait begins. */
  isWanted(rid: bigint): boolean;
}

/** One service of a server. */
export interface Service extends Partial<ServiceHooks> {
  /** The service's request handlers, by command number. */
  readonly commands: ReadonlyMap<number, Handler>;
  readonly directCommands?: ReadonlyMap<number, DirectHandler>;
  /** The commands whose sender need not be a present member. */
  readonly openCommands?: ReadonlySet<number>;
  /**
   * The opening is recorded, so commits are possible. Called before the first request. Each of `members` may hold locks of an earlier
   * server until it has entered or is removed.
   */
  opened?(members: readonly bigint[]): void;
  /** A member has joined, or has finished reporting its locks to this new server. */
  memberEntered?(rid: bigint): void;
  /** A member has connected or reconnected. */
  memberConnected?(rid: bigint): void;
  /** A member's connection is closed or silent. The member may reconnect. */
  memberDisconnected?(rid: bigint): void;
  /** A member is leaving or being evicted, and does no more work. This hook may be called several times for one member. */
  memberGone?(rid: bigint): void;
  /** A member's locks may now be granted to other members. This hook may be called several times for one member. */
  memberRemoved?(rid: bigint, how: Removal): void;
  /** May take over a new connection whose first bytes show that it is not a session. */
  divert?(stream: ByteStream, first: Uint8Array): ByteStreamHandlers | undefined;
  /** Wraps the requests of all services, and may refuse them. At most one service has this hook. */
  readonly pass?: ((command: number, handle: () => Promise<Uint8Array>) => Promise<Uint8Array>) | undefined;
  /** A change of the number of votes is committed. */
  votesChanged?(): void;
  /** Resolves when the upkeep that a leaving server waits for has ended; undefined if there is no such upkeep. */
  tidied?(): Promise<unknown> | undefined;
  /** True while an optional hand-over to another server would do harm, and should be postponed. */
  putsOffHandOver?(): boolean;
  /** Undefined unless this member has chosen relaxed durability. */
  relaxedOf?(rid: bigint): RelaxedNotice | undefined;
  /** Undefined if the volume has no continuous backup. */
  backupStatus?(): ContinuousBackupStatus | undefined;
  /** The blocks of deleted and replaced values, for the status. */
  replacedBlocks?(): Promise<number> | undefined;
  /** The reign is over. */
  close?(error: unknown): void;
}

/** Several services as one. */
export class Services implements Service, ServiceHooks {
  readonly #services: readonly Service[];
  readonly commands: ReadonlyMap<number, Handler>;
  readonly directCommands: ReadonlyMap<number, DirectHandler>;
  readonly openCommands: ReadonlySet<number>;
  readonly pass: Service["pass"];

  constructor(services: readonly Service[]) {
    this.#services = services;
    const plain = services.flatMap(({ commands }) => [...commands]);
    const direct = services.flatMap(({ directCommands = [] }) => [...directCommands]);
    const numbers = [...plain, ...direct].map(([command]) => command);
    invariant(new Set(numbers).size === numbers.length, "each command belongs to one service");
    this.pass = services.find(({ pass }) => pass !== undefined)?.pass;
    this.commands = new Map(plain);
    this.directCommands = new Map(direct);
    this.openCommands = new Set(services.flatMap(({ openCommands = [] }) => [...openCommands]));
  }

  opened(members: readonly bigint[]): void {
    for (const service of this.#services) service.opened?.(members);
  }

  /**
   * Answers a request of a present member.
   *
   * @throws {@link RefusedError} and whatever `refusalFor` has a code for.
   */
  handle(rid: bigint, command: number, body: Uint8Array): Promise<Uint8Array> {
    const handler = this.commands.get(command);
    if (handler === undefined)
      return Promise.reject(new RefusedError(Refusal.unknownCommand, `there is no command ${command}`));
    const handle = (): Promise<Uint8Array> => settling(() => handler(rid, body));
    return this.pass?.(command, handle) ?? handle();
  }

  memberEntered(rid: bigint): void {
    for (const service of this.#services) service.memberEntered?.(rid);
  }

  memberConnected(rid: bigint): void {
    for (const service of this.#services) service.memberConnected?.(rid);
  }

  memberDisconnected(rid: bigint): void {
    for (const service of this.#services) service.memberDisconnected?.(rid);
  }

  memberGone(rid: bigint): void {
    for (const service of this.#services) service.memberGone?.(rid);
  }

  memberRemoved(rid: bigint, how: Removal): void {
    for (const service of this.#services) service.memberRemoved?.(rid, how);
  }

  divert(stream: ByteStream, first: Uint8Array): ByteStreamHandlers | undefined {
    let handlers: ByteStreamHandlers | undefined;
    for (const service of this.#services) handlers ??= service.divert?.(stream, first);
    return handlers;
  }

  votesChanged(): void {
    for (const service of this.#services) service.votesChanged?.();
  }

  isWanted(rid: bigint): boolean {
    return this.#services.some((service) => service.isWanted?.(rid) === true);
  }

  recovered(): void {
    for (const service of this.#services) service.recovered?.();
  }

  datasetPromoted(): void {
    for (const service of this.#services) service.datasetPromoted?.();
  }

  datasetReplaced(dataset: bigint): void {
    for (const service of this.#services) service.datasetReplaced?.(dataset);
  }

  async datasetDestroyed(dataset: bigint): Promise<void> {
    for (const service of this.#services) await service.datasetDestroyed?.(dataset);
  }

  receiptDropped(): void {
    for (const service of this.#services) service.receiptDropped?.();
  }

  putsOffHandOver(): boolean {
    return this.#services.some((service) => service.putsOffHandOver?.() === true);
  }

  relaxedOf(rid: bigint): RelaxedNotice | undefined {
    return this.#services.flatMap((service) => service.relaxedOf?.(rid) ?? [])[0];
  }

  backupStatus(): ContinuousBackupStatus | undefined {
    return this.#services.flatMap((service) => service.backupStatus?.() ?? [])[0];
  }

  replacedBlocks(): Promise<number> | undefined {
    return this.#services.flatMap((service) => service.replacedBlocks?.() ?? [])[0];
  }

  tidied(): Promise<unknown> | undefined {
    const upkeep = this.#services.flatMap((service) => service.tidied?.() ?? []);
    return upkeep.length === 0 ? undefined : Promise.all(upkeep);
  }

  close(error: unknown): void {
    for (const service of this.#services) service.close?.(error);
  }
}
