import type { Clock } from "@holdfast/environment";
import type { NamedLocks } from "@holdfast/member";
import type { SimulatedProcess } from "../world/process.ts";

/** A member or a client that takes locks. */
export interface Locker {
  readonly process: SimulatedProcess;
  readonly clock: Clock;
  readonly locks: Pick<NamedLocks, "lock" | "tryLock">;
}
