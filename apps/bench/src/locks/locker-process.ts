/*
 * Takes and releases a lock again and again, and tells when it held it. `hrtime` is one clock for all processes of a host.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parentGone, say } from "../parent.ts";
import type { Order, Turn } from "./hand-overs.ts";
import { type Locker, LOCKERS } from "./lockers.ts";

/** How long closing may take. */
const CLOSE_MS = 10_000;

const lockers = new Map<string, Locker>();
process.on("message", (line: string) => {
  void takeTurns(JSON.parse(line)).then((turns) => say(JSON.stringify(turns)));
});
say("ready");
await parentGone();
setTimeout(() => process.exit(1), CLOSE_MS).unref();
await Promise.all([...lockers.values()].map((locker) => locker.close()));
process.exit();

async function takeTurns({ system, address, count, holdMs }: Order): Promise<readonly Turn[]> {
  const locker = lockers.get(address) ?? (await LOCKERS[system](address));
  lockers.set(address, locker);
  const turns: Turn[] = [];
  while (turns.length < count) {
    const release = await locker.lock();
    const fromUs = nowUs();
    if (holdMs > 0) await sleep(holdMs);
    turns.push({ pid: process.pid, fromUs, untilUs: nowUs() });
    await release();
  }
  return turns;
}

function nowUs(): number {
  return Number(process.hrtime.bigint()) / 1000;
}
