/*
 * The program of the server's thread. It runs a deputy for each port that it is sent.
 *
 * It must not import statically what starts it: bundlers would follow that circle.
 */
import { type MessagePort, parentPort } from "node:worker_threads";
import { setImmediate } from "@holdfast/environment/real-time";
import { DeputyMain } from "./deputy-main.ts";

/** For origins on other volumes. It is loaded at once, while the files of this release are known to be there. */
const opener = import("../../open-volume.ts");

opener.then(({ openVolume }) => {
  return parentPort?.on(
    "message",
    (port: MessagePort) => void new DeputyMain(port, openVolume).run().catch(crash),
  );
}, crash);

/** Ends the thread with an error, however the process treats unhandled rejections. */
function crash(error: unknown): void {
  setImmediate(() => {
    throw error;
  });
}
