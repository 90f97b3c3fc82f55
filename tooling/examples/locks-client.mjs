import { NamedLockClient } from "@holdfast/lock-client";
import { startClientSession } from "@holdfast/net-reliable";
import { nodePorts } from "@holdfast/platform-node";

const identity = { key: Buffer.from(process.env.SESSION_KEY ?? "") };
const call = (command, body, done) => session.call(command, body, done);
const locks = new NamedLockClient({ call, clock: nodePorts.clock, leaseMs: 2000 });
const onServer = async ({ term }) => locks.meet(term);
const onRefused = (code) => locks.fail(new Error(`the server refused this session: ${code}`));
const session = startClientSession({ identity, address: process.argv[2], onServer, onRefused }, nodePorts);

const lock = await locks.lock("printer");
console.log(`printing with token ${lock.token}`);
await lock.release();
await locks.close();
session.close();
