/*
 * The interface of a server's services. A service is a folder with its commands and its state, and one line in service-list.ts.
 */
import {
  type BlockDevice,
  type ByteStream,
  type ByteStreamHandlers,
  type Clock,
  invariant,
  type Logger,
  type Processes,
  type Random,
  settling,
} from "@holdfast/environment/internal";
import type { ServerSessions } from "@holdfast/net-reliable";
import type { Leadership, Patience } from "@holdfast/quorum/internal";
import {
  type ContinuousBackupStatus,
  type MemberTiming,
  type ProcessRecord,
  Refusal,
  type Respond,
  type SuperBlock,
  type VolumeGeometry,
  type VolumeSizes,
  type RelaxedNotice,
} from "@holdfast/volume/internal";
import type { Committer } from "./commits/committer.ts";
import type { Operations } from "./commits/operations.ts";
import type { Datasets } from "./datasets/datasets.ts";
import type { LockServerDriver } from "./locks/lock-server-driver.ts";
import type { Compactor } from "./manifest/compactor.ts";
import type { Roster } from "./membership/roster.ts";
import type { RollCall } from "./stalls/roll-call.ts";
import type { Objects } from "./objects/objects.ts";
import type { OperationHost } from "./operations/operation-host.ts";
import { RefusedError } from "./refusals.ts";

/** The parts of a server that every service may use. */
export interface ServiceContext {
  /** The device, watched for stalled writes. */
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly superBlock: SuperBlock;
  readonly geometry: VolumeGeometry;
  /** The sizes of the volume. They increase when the volume grows. */
  readonly sizes: VolumeSizes;
  readonly leadership: Leadership;
  readonly committer: Committer;
  readonly operations: Operations;
  readonly compactor: Compactor;
  readonly objects: Objects;
  readonly datasets: Datasets;
  readonly roster: Roster;
  readonly rollCall: RollCall;
  readonly patience?: Patience | undefined;
  /** Returns the hooks, each of which calls all services. Do not use it in a constructor: the other services may not exist yet. */
  readonly hooks: () => ServiceHooks;
  /** The table of locks on ranges of keys. */
  readonly locks: LockServerDriver;
  readonly timing: MemberTiming;
  /** The server's own member. Without it, no range is served. */
  readonly operationHost?: OperationHost | undefined;
  /** Called at the opening and after each change, with true if members of other threads or processes are present. */
  readonly onCompany?: ((hasCompany: boolean) => void) | undefined;
  /** Called after each change, with true if any lease of named locks is recorded. */
  readonly onLeases?: ((hasLeases: boolean) => void) | undefined;
  /** Connects to a member's socket. Resolves with true if the member's process has received the connection. */
  readonly knock?: ((rid: bigint) => Promise<boolean>) | undefined;
  readonly sessions: ServerSessions;
  /** The server's process, and its view of the others on its host. */
  readonly process: ProcessRecord;
  readonly processes: Processes | undefined;
  readonly clock: Clock;
  /** Sets the timers of upkeep that is needed only after a write. */
  readonly stillness?: Pick<Clock, "at"> | undefined;
  readonly random: Random;
  readonly log: Logger;
  /** Ends the reign. Call it when background work fails. */
  readonly onFatal: (error: unknown) => void;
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
  /** A member has joined, or has completed its report. */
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
  /** The reign is over. */
  close?(error: unknown): void;
}

/** Several services as one. */
export class Services implements Service, ServiceHooks {
  readonly #services: readonly Service[];
  readonly commands: ReadonlyMap<number, Handler>;
  readonly directCommands: ReadonlyMap<number, DirectHandler>;
  readonly openCommands: ReadonlySet<number>;

  constructor(services: readonly Service[]) {
    this.#services = services;
    const plain = services.flatMap(({ commands }) => [...commands]);
    const direct = services.flatMap(({ directCommands = [] }) => [...directCommands]);
    const numbers = [...plain, ...direct].map(([command]) => command);
    invariant(new Set(numbers).size === numbers.length, "each command belongs to one service");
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
    if (handler !== undefined) return settling(() => handler(rid, body));
    return Promise.reject(new RefusedError(Refusal.unknownCommand, `there is no command ${command}`));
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

  tidied(): Promise<unknown> | undefined {
    const upkeep = this.#services.flatMap((service) => service.tidied?.() ?? []);
    return upkeep.length === 0 ? undefined : Promise.all(upkeep);
  }

  close(error: unknown): void {
    for (const service of this.#services) service.close?.(error);
  }
}
