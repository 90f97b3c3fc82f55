/* The connection between a server and the store of its own member, which outlives reigns. */
import type { OperateReply, OperationExecutor, Shipment } from "@holdfast/item-store";
import type { LockRange } from "@holdfast/lock-protocol";
import type { ServedRangeStatus } from "@holdfast/volume";

/** The interface through which the server's own member calls the server directly, without messages. */
export interface NearServer {
  isServed(range: LockRange): boolean;
  servedRanges(): readonly ServedRangeStatus[];
  /** Executes an operation of a member. */
  execute(rid: bigint, shipment: Shipment): Promise<OperateReply>;
}

/** The server's own member. */
export interface OperationHost {
  readonly rid: bigint;
  /** The attached server. */
  readonly server: NearServer | undefined;
  /** Resolves when the member has its store and is counted in for `term` (D12). */
  executor(term: bigint): Promise<OperationExecutor>;
  /** Called when the destruction of a dataset is committed, and its items wait for a sweep. */
  onDatasetDestroyed?(): void;
  /** Called when the server of this term has found a segment whose items have lifetimes. */
  onLifetimes?(term: bigint): void;
  /** Called when an owner of ephemeral items may have ended. */
  onOwnerEnded?(): void;
  attach(server: NearServer): void;
  detach(server: NearServer): void;
}
