/* The errors of named locks. */
import { HoldfastError } from "@holdfast/environment";
import { firstCause } from "@holdfast/environment/stable";
import type { WaitStep } from "./named-messages.ts";

/** A cycle of waiting in words. */
export function describeCycle(steps: readonly WaitStep[]): string {
  return steps
    .map(
      ({ member, holds, waitsFor }) =>
        `${member} holds ${JSON.stringify(holds)} and waits for ${JSON.stringify(waitsFor)}`,
    )
    .join("; ");
}

/** Waiting for the lock would never end. The caller keeps its other locks, and should release them. */
export class DeadlockError extends HoldfastError<"ERR_HOLDFAST_DEADLOCK", { readonly lock: string }> {
  static override readonly name: string = "DeadlockError";

  /** The cycle, beginning with the caller. */
  readonly cycle: readonly WaitStep[];

  constructor(lock: string, cycle: readonly WaitStep[]) {
    super("ERR_HOLDFAST_DEADLOCK", "conflict", `deadlock: ${describeCycle(cycle)}`, { lock });
    this.cycle = cycle;
  }
}

/** The lock was not granted in time. */
export class LockTimeoutError extends HoldfastError<
  "ERR_HOLDFAST_LOCK_TIMEOUT",
  { readonly lock: string; readonly timeoutMs: number }
> {
  static override readonly name: string = "LockTimeoutError";

  constructor(lock: string, timeoutMs: number, why: string) {
    const message = `the lock ${JSON.stringify(lock)} was not granted within ${Math.round(timeoutMs)} ms: ${why}`;
    super("ERR_HOLDFAST_LOCK_TIMEOUT", "retry", message, { lock, timeoutMs });
  }
}

/** The abort reason of a lock's signal if the holder did not release the lock. If there is no `cause`, the lease expired. */
export class LockLostError extends HoldfastError<
  "ERR_HOLDFAST_LOCK_LOST",
  { readonly lock: string; readonly token: bigint }
> {
  static override readonly name: string = "LockLostError";

  constructor(lock: string, token: bigint, cause?: Error) {
    const why =
      cause === undefined
        ? " (its lease expired: this process was paused or could not reach a server)"
        : firstCause(cause);
    const message = `the lock ${JSON.stringify(lock)} is lost${why}`;
    super("ERR_HOLDFAST_LOCK_LOST", "fenced", message, { lock, token }, cause === undefined ? {} : { cause });
  }
}

/** The abort reason of a lock's signal if the holder released the lock. */
export class LockReleasedError extends HoldfastError<
  "ERR_HOLDFAST_LOCK_RELEASED",
  { readonly lock: string; readonly token: bigint }
> {
  static override readonly name: string = "LockReleasedError";

  constructor(lock: string, token: bigint) {
    super("ERR_HOLDFAST_LOCK_RELEASED", "usage", `the lock ${JSON.stringify(lock)} was released`, {
      lock,
      token,
    });
  }
}
