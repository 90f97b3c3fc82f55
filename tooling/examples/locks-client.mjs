import { connectLocks } from "@holdfast/lock-client";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";

const identity = { key: Buffer.from(process.env.SESSION_KEY ?? "") };
const ports = { ...nodePorts, transport: createNodeTransport({ key: identity.key }) };
const locks = connectLocks({ identity, address: process.argv[2], leaseMs: 2000 }, ports);

const lock = await locks.lock("printer");
console.log(`printing with token ${lock.token}`);
await lock.release();
await locks.close();
