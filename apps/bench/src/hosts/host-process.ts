/*
 * Members of a volume with default times: `host-process URL INDEX`. Any error, also an eviction, ends it, and so the suite.
 */
import { openVolume, type Volume } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { nextTurn } from "../contest.ts";
import { processorUs } from "../processor-time.ts";
import { type Load, type Order, STORED_BYTES, storedKey } from "./orders.ts";

/** Far less than the stored items, so that gets among all of them read the disk. */
const CACHE_BYTES = 1 << 20;

/** Members that join at a time. */
const JOINS_AT_ONCE = 4;

/** Calls from the cache do not leave the event loop its turn. */
const CALLS_PER_TURN = 256;

const VALUE = new Uint8Array(100);

const [url = "", index = ""] = process.argv.slice(2);
const members: Volume[] = [];
let callsCount = 0;
let isLoaded = false;
let running: Promise<unknown> = Promise.resolve();

process.on("message", (line: string) => {
  obey(JSON.parse(line) as Order).then(
    () => say(JSON.stringify({ callsCount, processorUs: processorUs() })),
    fail,
  );
});
say("ready");
await parentGone();
// The volume is thrown away, so nothing is worth a wait for the server.
process.exit();

async function obey(order: Order): Promise<void> {
  switch (order.type) {
    case "join":
      while (members.length < order.count) {
        const length = Math.min(JOINS_AT_ONCE, order.count - members.length);
        // Polling would take the processors from the other hosts.
        const options = { cacheBytes: CACHE_BYTES, pollMaxUs: 0, onLost: fail };
        members.push(...(await Promise.all(Array.from({ length }, () => openVolume(url, options)))));
      }
      return;
    case "start":
      isLoaded = true;
      running = Promise.all(
        members.flatMap((member) => Array.from({ length: order.concurrency }, () => work(member, order))),
      ).catch(fail);
      return;
    case "stop":
      isLoaded = false;
      await running;
      return;
    case "tell":
      return;
  }
}

async function work(member: Volume, { call, itemsCount }: Load): Promise<void> {
  const data = await member.dataset();
  for (let count = 1; ; count += 1) {
    if (!isLoaded) return;
    // The first byte of a key names its lock, so each host has its own.
    if (call === "put") await data.put(`${index}/${Math.random()}`, VALUE);
    else if ((await data.get(storedKey(Math.floor(Math.random() * itemsCount))))?.length !== STORED_BYTES)
      throw new Error("a stored item is missing");
    callsCount += 1;
    if (count % CALLS_PER_TURN === 0) await nextTurn();
  }
}

function fail(error: unknown): never {
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
}
