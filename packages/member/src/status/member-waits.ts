/*
 * Describes what a member's calls may be waiting for. The code that opened the member polls this, and decides when they
 * have waited too long.
 */
import type { Logger } from "@holdfast/environment";

/** One reason to wait. */
export interface Obstacle {
  /** What the member's calls are waiting for, worded to follow "calls wait for". */
  readonly text: string;
  /** Identifies the wait: it is the same at each poll while this wait lasts. */
  readonly mark: string;
  /** True if the wait will end by itself, because there is progress. */
  readonly isMoving?: true;
}

/** The waits of one member, from the start of its opening. */
export interface MemberWaits {
  readonly log: Logger;
  /** The member's time limit for closing, in milliseconds. */
  readonly closeMs: number;
  /** Rises while a slow disk makes progress. */
  slowWritesCount(): number;
  hasJoined(): boolean;
  /** False before the member has joined, and once its membership has ended. */
  isMember(): boolean;
  /** The latest error of a device that keeps answering with errors. */
  failure(): Error | undefined;
  /** All that is awaited at this moment, however briefly. The likeliest cause comes first. */
  obstacles(): readonly Obstacle[];
  /** Ends the membership. All its calls fail with this error, or with an unknown outcome. */
  giveUp(error: Error): void;
}

/** Observes the waits of the successive members of a process that rejoins. */
export interface WaitObserver {
  attach(member: MemberWaits): void;
  /** Called at each error of the device. */
  deviceFailed(): void;
}
