/*
 * What each fence that ships provides.
 *
 * A member enrols before its first write and gets a tag, which says what must be cut to stop its writes. The volume keeps the tag. The
 * server's fence is given the tag of a dead member, and only a tag that a fence of its own kind has made.
 */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import type { FenceAgent, FenceScope, FenceTarget, Logger } from "@holdfast/environment";

/** Where a fence works. */
export interface FencePlace {
  readonly device: OpenedBlockDevice;
  readonly log: Logger;
  /** Cancels the enrolment or the examination. */
  readonly signal: AbortSignal;
}

/** How to open a device for a process that enrols. */
export interface FencedOpening extends Omit<FencePlace, "device"> {
  readonly open: () => Promise<OpenedBlockDevice>;
}

/** An open device, and the agent of this process. */
export interface FencedDevice {
  readonly device: OpenedBlockDevice;
  readonly fenceAgent: FenceAgent | undefined;
}

/** `NAME[:ARGUMENT][?OPTION=VALUE&…]`, taken apart. */
export interface FenceSetting {
  /** Empty without one. */
  readonly argument: string;
  readonly options: ReadonlyMap<string, string>;
  /** The time limit of each call, in milliseconds. It is applied through the call's signal. */
  readonly timeoutMs: number;
}

/** One result of an examination. */
export interface FenceFinding {
  readonly text: string;
  /** What to do about it; absent if all is well. */
  readonly remedy?: string;
}

/** A kind of fence. */
export interface FenceKind {
  /** Its options, beside `timeout` and `grace`. */
  readonly optionNames: readonly string[];
  /** Default time limit of each call below, in milliseconds. */
  readonly timeoutMs: number;
  /** Default of {@link FenceAgent.graceMs}. */
  readonly graceMs: number;
  /** True if it needs no tag of its own kind, and is asked about every member. */
  readonly isForAnyMember?: boolean;
  /** True if the device must not be open during the enrolment. It is closed after `open`, and another one is opened after `enrol`. */
  readonly enrolsClosed?: boolean;
  /** Changes nothing. @throws {@link FenceSetupError} */
  open(setting: FenceSetting, place: FencePlace): Promise<OpenedFence>;
}

/** A cut is left undone on purpose, because the member's host lives. It never leaves the fence agent. */
export class SparedSignal extends Error {}

/** A fence on one device. Each call ends soon after its signal has aborted. Tags are without the name of the kind here. */
export interface OpenedFence {
  readonly scope: FenceScope;
  /** Makes sure that a cut of the tag stops the writes of this process, and resolves with the tag. @throws {@link FenceSetupError} */
  enrol(signal: AbortSignal): Promise<string>;
  /** See {@link FenceAgent.checkTag}. A rejection counts as "unknown". */
  readonly checkTag?: (tag: string, signal: AbortSignal) => Promise<"holds" | "unknown" | Error>;
  /** Cuts a member off. Resolves, with a line for people, only when the cut is proven. Rejects with {@link SparedSignal} or a failure otherwise. */
  cut(tag: string, target: FenceTarget, signal: AbortSignal): Promise<string>;
  /** Changes nothing, and needs no enrolment. A {@link FenceSetupError} that it throws becomes a finding. */
  examine(signal: AbortSignal): Promise<readonly FenceFinding[]>;
}
