/*
 * The program of the server's thread. It runs a deputy for each port that it is sent.
 *
 * This file must not statically import the code that starts the thread, because bundlers would follow that cycle.
 */
import { type MessagePort, parentPort } from "node:worker_threads";
import { setImmediate } from "@holdfast/environment/real-time";
import { DeputyMain } from "./deputy-main.ts";

/** Needed for origins on other volumes. It is loaded eagerly, before a deploy can remove this release's files. */
const opener = import("../../open-volume.ts");

opener.then(({ openByPlan }) => {
  return parentPort?.on(
    "message",
    (port: MessagePort) => void new DeputyMain(port, openByPlan).run().catch(crash),
  );
}, crash);

/** Ends the thread with an error, however the process treats unhandled rejections. */
function crash(error: unknown): void {
  setImmediate(() => {
    throw error;
  });
}
