/* A read that has given nothing to its caller need not fail when its scan expires, because it can begin again. */
import { hasCode } from "@holdfast/environment/internal";

/** Writers that take the space of so many scans in a row will go on doing so. The caller then gets the error. */
const RUNS_MAX = 10;

/** Runs `read` until its scan does not expire. A transaction must not use it, because its whole body is repeated. */
export async function beginningAgain<R>(read: () => Promise<R>): Promise<R> {
  for (let runsCount = 1; ; runsCount += 1)
    try {
      return await read();
    } catch (error) {
      if (runsCount === RUNS_MAX || !hasCode(error, "ERR_HOLDFAST_SCAN_EXPIRED")) throw error;
    }
}
