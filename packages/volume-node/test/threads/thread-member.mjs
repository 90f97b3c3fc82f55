/*
 * A member in a worker thread: writes without a pause until it is terminated.
 */
import { parentPort, workerData } from "node:worker_threads";
import { openVolume } from "../../dist/index.js";

const volume = await openVolume(workerData.url, { name: workerData.name });
const items = await volume.dataset();
await items.put(workerData.name, "first");
parentPort.postMessage(volume.rid);
for (let count = 0; ; count += 1) await items.put(workerData.name, "x".repeat(1 + (count % 60_000)));
