/* A service that overwrites 100 random keys a second. It is also the server and the sender. */
import { pathToFileURL } from "node:url";
import { AWS_SETTINGS } from "@holdfast/test-origin";
import type * as Holdfast from "holdfast";
import { Histogram } from "../mixes/histogram.ts";
import { say } from "../parent.ts";
import { processorUs } from "../processor-time.ts";
import { newValue, numberedKey } from "./content.ts";
import type { Look, Order, Setting } from "./orders.ts";

const PAUSE_MS = 10;

Object.assign(process.env, AWS_SETTINGS);
const { module, folder, backup, keysCount } = JSON.parse(process.argv[2] ?? "") as Setting;
const { open } = (await import(pathToFileURL(module).href)) as typeof Holdfast;
const db = await open(folder, { backup });
let [since, puts] = [totals(), new Histogram()];
let timer: NodeJS.Timeout | undefined;
process.on("message", (order: Order) => void obey(order).then(() => say(JSON.stringify(look()))));
process.once("disconnect", () => {
  clearTimeout(timer);
  void db.close();
});
say("open");

async function obey(order: Order): Promise<void> {
  if (order === "write") return putFrom(performance.now());
  if (order === "look") return;
  clearTimeout(timer);
  await put();
  if (backup !== undefined) await db.flushBackup();
}

/** A stall does not lower the number of puts. */
function putFrom(dueMs: number): void {
  let nextMs = dueMs;
  for (; nextMs <= performance.now(); nextMs += PAUSE_MS) void put();
  timer = setTimeout(putFrom, Math.ceil(nextMs - performance.now()), nextMs);
}

async function put(): Promise<void> {
  const [key, value] = [numberedKey(Math.floor(Math.random() * keysCount)), newValue()];
  const beganMs = performance.now();
  await db.put(key, value);
  puts.add(performance.now() - beganMs);
}

function look(): Look {
  const [before, done] = [since, puts];
  [since, puts] = [totals(), new Histogram()];
  return {
    elapsedMs: since.elapsedMs - before.elapsedMs,
    processorUs: since.processorUs - before.processorUs,
    wakesCount: since.wakesCount - before.wakesCount,
    putsCount: done.count,
    puts: done.durations(),
  };
}

function totals(): Omit<Look, "puts" | "putsCount"> {
  return {
    elapsedMs: performance.now(),
    processorUs: processorUs(),
    wakesCount: process.resourceUsage().voluntaryContextSwitches,
  };
}
