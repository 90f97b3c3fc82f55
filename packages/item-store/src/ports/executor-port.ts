/* The interface through which a server executes other members' operations in its own store. */
import type { Key } from "@holdfast/wire-format/internal";
import type { LaneRequest } from "./lane-frames.ts";
import type { OutcomeSlot } from "./outcome-slots.ts";
import type { Shipment, ShipmentResult } from "./served-messages.ts";
import type { LogSpan, PlacedRow } from "../types/watch.ts";
import type { FollowReply, FollowRequest, LookReply, LookRequest } from "./follow-messages.ts";

/** The member for which an operation is executed. */
export interface OperationCaller {
  readonly rid: bigint;
  /** The term of the server that took the operation. */
  readonly term: bigint;
  /** Aborts when the member is gone or the server's term is over. */
  readonly signal: AbortSignal;
  /** Resolves if the server had no successor at the time of the call. */
  readonly confirmReign: () => Promise<void>;
  /** Counts a write of the lane. False if its range is no longer served, so that the member should ask for the lock. */
  readonly isWelcome?: (key: Key) => boolean;
  /** Called with the error that caused an operation to be declined. */
  readonly onError: (error: unknown) => void;
}

/** The stored logs of watched datasets. */
export interface LogRowsPort {
  /** Replaces the listener, which is called when a log may have grown since it was read (J4). */
  listen(onChange: (dataset: bigint) => void): void;
  read(span: LogSpan, term: bigint): AsyncGenerator<readonly PlacedRow[], void, void>;
  erase(span: Required<LogSpan>): Promise<void>;
}

/** The feed of committed writes, which followers read. */
export interface FeedPort {
  follow(rid: bigint, request: FollowRequest): Promise<FollowReply>;
  look(request: LookRequest): LookReply;
  unfollow(rid: bigint): void;
  end(): void;
}

/** The members that wait for writes. */
export interface SleepersPort {
  listen(rid: bigint, listener: () => void): void;
  take(rid: bigint): readonly bigint[];
  forget(rid: bigint): void;
  end(): void;
}

/** The interface through which a server executes operations in the store of its own member. */
export interface OperationExecutor {
  /** False once the store closes. Operations are then declined (D11). */
  readonly isOpen: boolean;
  /** The logs of watched datasets. */
  readonly logRows: LogRowsPort;
  /** The feed for followers. */
  readonly feed?: FeedPort;
  /** The members that wait for writes. */
  readonly sleepers?: SleepersPort;
  /** Executes requests of the lane, and resolves with their encoded verdicts. It throws like {@link execute}. */
  readonly lane?: { execute(request: LaneRequest, caller: OperationCaller): Promise<Uint8Array> };
  /**
   * @param slot - Where a write is recorded. A caller in this process needs none.
   * @throws the error that ended the store during a write. The outcome of that write is unknown.
   */
  execute(shipment: Shipment, caller: OperationCaller, slot?: OutcomeSlot): Promise<ShipmentResult>;
  /** Makes later operations wait for the writes that are submitted by now (D9). */
  drain(): void;
  /** Deletes the slots of all but the `members`, a set that the server keeps up to date (D8). */
  sweep(members: ReadonlySet<bigint>, caller: OperationCaller): Promise<void>;
}
