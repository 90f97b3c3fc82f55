/*
 * A thread that listens at a member's socket beside the file that it is given, and says so.
 */
import { parentPort, workerData } from "node:worker_threads";
import { SILENT_LOGGER } from "@holdfast/environment";
import { createNodeTransport, NodeMemberSockets } from "@holdfast/platform-node";

const file = { ...workerData, identity: "file:1:2:3", isOnLocalDisk: true };
const sockets = await NodeMemberSockets.beside(file, createNodeTransport(), SILENT_LOGGER);
await sockets.listen(0x17n, (stream) => stream.destroy());
parentPort.postMessage("listens", []);
