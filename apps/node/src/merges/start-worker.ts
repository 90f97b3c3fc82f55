import { existsSync, readFileSync } from "node:fs";
import { Worker } from "node:worker_threads";

const LIMITS_PATH = "/proc/self/limits";

/** Starts the merge thread's program. @throws Error where this process may not, or should not, have another thread. */
export function startWorker(memory: SharedArrayBuffer): Worker {
  // V8 aborts the whole process if it cannot reserve addresses for a new thread.
  if (existsSync(LIMITS_PATH) && /^Max address space +\d/m.test(readFileSync(LIMITS_PATH, "utf8")))
    throw new Error("the address space of this process is limited (ulimit -v)");
  // Bundlers that support threads look for this very expression.
  return new Worker(new URL("./thread-main.js", import.meta.url), {
    workerData: memory,
    name: "holdfast merges",
    // Options for the user's program, such as --input-type or --import, do not fit this one.
    execArgv: [],
  });
}
