import { serveLocks } from "@holdfast/lock-server";
import { nodePorts } from "@holdfast/platform-node";

const identity = { key: Buffer.from(process.env.SESSION_KEY ?? "") };
await serveLocks({ identity, listenAddress: process.argv[2], leaseMaxMs: 2000 }, nodePorts);
