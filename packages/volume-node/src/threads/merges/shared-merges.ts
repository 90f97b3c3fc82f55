/* One thread for merges, however many volumes a thread has open. */
import type { Logger } from "@holdfast/environment";
import type { MergeRunner } from "@holdfast/member";
import { ThreadedMerges } from "./threaded-merges.ts";

/** The open members that have run merges, with their logs. The thread's events go to the log of the most recent one. */
const users: Map<MergeRunner, Logger> = new Map();

const merges = new ThreadedMerges({
  debug: (facts, message) => latestLog()?.debug(facts, message),
  warn: (facts, message) => latestLog()?.warn(facts, message),
});

/** The merges of one member. */
export function sharedMerges(log: Logger): MergeRunner {
  const runner: MergeRunner = {
    run(job, ports) {
      users.delete(runner);
      users.set(runner, log);
      return merges.run(job, ports);
    },
    release() {
      if (users.delete(runner) && users.size === 0) merges.release();
    },
  };
  return runner;
}

function latestLog(): Logger | undefined {
  return [...users.values()].at(-1);
}
