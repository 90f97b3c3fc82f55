/*
 * One process of a service with few requests. It opens a store and obeys orders. A wrong result ends it.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { say } from "../parent.ts";
import { Histogram } from "../mixes/histogram.ts";
import { keysOf } from "../mixes/items.ts";
import { processorUs } from "../processor-time.ts";
import type { Look, Order, Setting } from "./orders.ts";
import { openStore, sessionOf } from "./stores.ts";

const CALLS_PER_SECOND = 200;
const PUT_SHARE = 0.1;

/** Rare calls are evenly spaced, so that each short period has the same number of gets and puts. */
const RARE_PAUSE_MS = 200;

/** A synchronous store would never let an order in. */
const PUTS_PER_TURN = 16;

/** Puts that a load has under way. */
const LOAD_WIDTH = 1000;

const setting = JSON.parse(process.argv[2] ?? "") as Setting;
const numberedKey = keysOf("session");
const store = await openStore(setting);
let since = newPeriod();
let timer: NodeJS.Timeout | undefined;
process.on("message", (order: Order) => {
  void obey(order).then((answer) => say(JSON.stringify(answer ?? "done")));
});
process.once("disconnect", () => {
  clearTimeout(timer);
  void store.close();
});
say("open");

async function obey(order: Order): Promise<Look | void> {
  if (order === "look") return await look();
  if (order === "load") return await load();
  if (setting.calls === "light") callFrom(performance.now());
  else if (setting.calls === "rare") callRarely();
  else void putWithoutPause();
}

async function load(): Promise<void> {
  for (let start = 0; start < setting.keysCount; start += LOAD_WIDTH) {
    const length = Math.min(LOAD_WIDTH, setting.keysCount - start);
    const keys = Array.from({ length }, (_, offset) => numberedKey(start + offset));
    await Promise.all(keys.map((key) => store.put(key, sessionOf(key))));
  }
}

/** Requests arrive independently of each other and of the answers, so a slow store gets as many as a quick one. */
function callFrom(dueMs: number): void {
  let nextMs = dueMs;
  for (; nextMs <= performance.now(); nextMs -= (1000 / CALLS_PER_SECOND) * Math.log(1 - Math.random()))
    void call(Math.random() < PUT_SHARE);
  timer = setTimeout(callFrom, Math.ceil(nextMs - performance.now()), nextMs);
}

function callRarely(): void {
  // Processes that called in step would share the wakes of their server.
  let count = Math.floor(Math.random() / PUT_SHARE);
  const next = (): void => {
    count += 1;
    void call(count % (1 / PUT_SHARE) === 0);
  };
  timer = setTimeout(() => (timer = setInterval(next, RARE_PAUSE_MS)), Math.random() * RARE_PAUSE_MS);
}

async function putWithoutPause(): Promise<void> {
  for (let count = 0; process.connected; count += 1)
    await (count % (PUTS_PER_TURN + 1) === 0 ? nextTurn() : call(true));
}

async function call(isPut: boolean): Promise<void> {
  const key = numberedKey(Math.floor(Math.random() * setting.keysCount));
  const beganMs = performance.now();
  if (isPut) await store.put(key, sessionOf(key));
  else if ((await store.get(key))?.key !== key) throw new Error(`${key} lacks its value`);
  (isPut ? since.puts : since.gets).add(performance.now() - beganMs);
}

async function look(): Promise<Look> {
  // A period without a put has no rate.
  while (setting.calls === "single puts" && since.puts.count === 0) await sleep(1);
  const before = since;
  since = newPeriod();
  return {
    elapsedMs: since.atMs - before.atMs,
    processorUs: since.processorUs - before.processorUs,
    wakesCount: since.wakesCount - before.wakesCount,
    residentBytes: process.memoryUsage.rss(),
    gets: before.gets.durations(),
    puts: before.puts.durations(),
  };
}

function newPeriod(): {
  atMs: number;
  processorUs: number;
  wakesCount: number;
  gets: Histogram;
  puts: Histogram;
} {
  return {
    atMs: performance.now(),
    processorUs: processorUs(),
    wakesCount: process.resourceUsage().voluntaryContextSwitches,
    gets: new Histogram(),
    puts: new Histogram(),
  };
}
