/* The messages about slow processes and devices (docs/internals/protocols/patience.md). */
import { bool, type MessageCodec, openMessage, uint53, uint64 } from "@holdfast/wire-format/internal";

/** A member's device makes no progress. */
export interface StallNotice {
  /** Counts the member's stalls. Notices with the same number concern one stall. */
  readonly stall: number;
  /** After this long a request counts as hung for that member, in milliseconds. It is longer on a slow device. */
  readonly limitMs: number;
}

export const StallNotice: MessageCodec<StallNotice> = openMessage("StallNotice", {
  stall: uint53,
  limitMs: uint53,
});

/** A member's answer to a roll call. */
export interface RollCallReply {
  /** The latest term that it has won; 0 if none. */
  readonly wonTerm: bigint;
  /** True if it could read what the server's check reads. */
  readonly isDeviceWorking: boolean;
}

export const RollCallReply: MessageCodec<RollCallReply> = openMessage("RollCallReply", {
  wonTerm: uint64,
  isDeviceWorking: bool,
});

/** A server tells a member the pace of their heartbeats. */
export interface PaceOrder {
  /** Extra milliseconds between two heartbeats of either side; 0 for the usual pace. */
  readonly idleMs: number;
}

export const PaceOrder: MessageCodec<PaceOrder> = openMessage("PaceOrder", { idleMs: uint53 });
