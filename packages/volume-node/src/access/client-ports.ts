/* The ports of Node.js for a client without the disk. */
import { hostname } from "node:os";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";
import type { ClientPorts } from "@holdfast/remote";
import { takeDialSlot } from "./dial-slots.ts";

/** The client's ports. Connections use TLS with the client's key. */
export const clientPorts: ClientPorts = {
  ...nodePorts,
  get processName() {
    return `${hostname()}/${process.pid}`;
  },
  transportOf: ({ name, secret }) => createNodeTransport({ key: secret, identity: name, pollMaxUs: 0 }),
  takeDialTurn: takeDialSlot,
};
