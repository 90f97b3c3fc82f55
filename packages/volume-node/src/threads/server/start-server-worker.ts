import { Worker } from "node:worker_threads";
import { checkRoomForThread } from "@holdfast/block-device/internal";
import { withoutProgramOptions } from "../thread-options.ts";

/** Starts the program of the server's thread. @throws Error where this process may not, or should not, have another thread. */
export function startServerWorker(): Worker {
  // Other members assume that a thread's writes end with the thread. That is known to hold only for Node.js.
  if ("bun" in process.versions || "deno" in process.versions) throw new Error("this runtime is not Node.js");
  checkRoomForThread();
  // Bundlers that support threads look for this very expression.
  return new Worker(new URL("./server-main.js", import.meta.url), {
    name: "holdfast server",
    ...withoutProgramOptions(),
    // Enough for the objects of one batch of requests to die young. A limit on the old generation could end the thread, so there is none.
    resourceLimits: { maxYoungGenerationSizeMb: 12 },
  });
}
