/* The public types of named locks. */

/** A lock that was granted. */
export interface DatabaseLock extends AsyncDisposable {
  readonly name: string;
  readonly mode: "exclusive" | "shared";
  /**
   * The fencing token: greater than that of every earlier grant. It is too large for a number, so it is a string of 32 decimal digits.
   * Compare tokens as strings.
   */
  readonly token: string;
  /** Aborts when the lock is released or lost. */
  readonly signal: AbortSignal;
  /** True until the lock is released or lost. It checks the clock, so it is correct even after the process was paused. */
  readonly isHeld: boolean;
  /** Releases the lock. It is idempotent and never rejects. */
  release(): Promise<void>;
}

/** The work of a leader. It should end when `lock.signal` aborts. */
export type Lead = (lock: DatabaseLock) => unknown;
