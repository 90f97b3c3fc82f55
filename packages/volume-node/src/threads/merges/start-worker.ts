import { Worker } from "node:worker_threads";
import { checkRoomForThread } from "@holdfast/block-device/internal";
import { withoutProgramOptions } from "../thread-options.ts";

/** Starts the merge thread's program. @throws Error where this process may not, or should not, have another thread. */
export function startWorker(memory: SharedArrayBuffer): Worker {
  checkRoomForThread();
  // Bundlers that support threads look for this very expression.
  return new Worker(new URL("./thread-main.js", import.meta.url), {
    workerData: memory,
    name: "holdfast merges",
    ...withoutProgramOptions(),
    // A merge keeps few objects alive. A small young generation only causes more collections, whereas a limit on the old one could end
    // the thread.
    resourceLimits: { maxYoungGenerationSizeMb: 3 },
  });
}
