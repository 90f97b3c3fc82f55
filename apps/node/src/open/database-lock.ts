/* What the holder of a named lock has. */

/** A lock that was granted. */
export interface DatabaseLock extends AsyncDisposable {
  readonly name: string;
  readonly mode: "exclusive" | "shared";
  /** The fencing token: greater than that of every earlier grant. It exceeds a number, so it is 32 decimal digits, which compare as text. */
  readonly token: string;
  /** Aborts when the lock is released or lost. */
  readonly signal: AbortSignal;
  /** True until the lock is released or lost. It reads the clock, so it is right after a pause too. */
  readonly isHeld: boolean;
  /** Gives the lock up. It is idempotent and never rejects. */
  release(): Promise<void>;
}

/** The work of a leader. It should end when `lock.signal` aborts. */
export type Lead = (lock: DatabaseLock) => unknown;
