/*
 * One process of an application. It opens a store and obeys orders. A wrong result ends it.
 */
import { say } from "../parent.ts";
import { nextTurn } from "../contest.ts";
import { processorUs } from "../processor-time.ts";
import { CheckedCalls } from "./calls.ts";
import { Histogram } from "./histogram.ts";
import type { Order, Outcome, Run, Setting } from "./orders.ts";
import { SecondsCounter } from "./seconds.ts";
import { openStore } from "./stores.ts";

/** A server lets its event loop turn between requests. */
const CALLS_PER_TURN = 16;

const BLOCK_MS = 200;
const BLOCK_PERIOD_MS = 1000;

const setting = JSON.parse(process.argv[2] ?? "") as Setting;
const store = await openStore(setting);
/** They last from run to run, because a later run sees the values of an earlier one. */
let runCalls: CheckedCalls | undefined;
let runSeconds: SecondsCounter | undefined;
process.on("message", (line: string) => {
  void obey(JSON.parse(line) as Order).then((answer) => say(JSON.stringify(answer)));
});
process.once("disconnect", () => void store.close());
say("open");

async function obey(order: Order): Promise<unknown> {
  if (order.type === "run") return await run(order);
  const calls = new CheckedCalls(store, setting.keys, 0);
  return (await calls[order.type]()) ?? "done";
}

async function run({ work, writer, isBlocker, originMs, countFromMs, durationMs }: Run): Promise<Outcome> {
  const calls = runCalls ?? new CheckedCalls(store, setting.keys, writer);
  if (runCalls === undefined && work.read === "scan") calls.prepareScans();
  runCalls = calls;
  const seconds = (runSeconds ??= new SecondsCounter(performance.now() + originMs - Date.now()));
  const [read, write] = [calls[work.read].bind(calls), calls[work.write].bind(calls)];
  const [reads, writes] = [new Histogram(), new Histogram()];
  const fromMs = performance.now() + countFromMs - Date.now();
  let startUs: number | undefined;
  const lacksCalls = (): boolean =>
    (work.writeShare < 1 && reads.count === 0) || (work.writeShare > 0 && writes.count === 0);

  async function loop(): Promise<void> {
    let nowMs = performance.now();
    for (let count = 1; nowMs < fromMs + durationMs || lacksCalls(); count += 1) {
      const [beganMs, isWrite] = [nowMs, Math.random() < work.writeShare];
      await (isWrite ? write() : read());
      nowMs = performance.now();
      seconds.add(nowMs);
      if (nowMs >= fromMs) {
        startUs ??= processorUs();
        (isWrite ? writes : reads).add(nowMs - beganMs);
      }
      if (count % CALLS_PER_TURN !== 0) continue;
      await nextTurn();
      nowMs = performance.now();
    }
  }

  const blocking = isBlocker ? setInterval(block, BLOCK_PERIOD_MS) : undefined;
  await Promise.all(Array.from({ length: work.loopsCount }, loop));
  clearInterval(blocking);
  return {
    callsCount: reads.count + writes.count,
    elapsedMs: performance.now() - fromMs,
    processorUs: processorUs() - (startUs ?? 0),
    residentBytes: process.memoryUsage.rss(),
    reads: reads.durations(),
    writes: writes.durations(),
    callsBySecond: seconds.counts,
    updatesCount: calls.updatesCount,
  };
}

function block(): void {
  const endMs = performance.now() + BLOCK_MS;
  while (performance.now() < endMs);
}
