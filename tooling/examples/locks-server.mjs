import { serveLocks } from "@holdfast/lock-server";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";

const identity = { key: Buffer.from(process.env.SESSION_KEY ?? "") };
const ports = { ...nodePorts, transport: createNodeTransport({ key: identity.key }) };
await serveLocks({ identity, listenAddress: process.argv[2], leaseMaxMs: 2000 }, ports);
