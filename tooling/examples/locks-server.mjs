import { NamedLockServer } from "@holdfast/lock-server";
import { startServerSessions } from "@holdfast/net-reliable";
import { nodePorts } from "@holdfast/platform-node";

const identity = { key: Buffer.from(process.env.SESSION_KEY ?? "") };
const term = BigInt(Date.now());
const { handle } = new NamedLockServer({ term, clock: nodePorts.clock, leaseMaxMs: 2000 });
await startServerSessions({ identity, term, listenAddress: process.argv[2], handle }, nodePorts);
