/*
 * `npm run soak -- joins`: one process serves a folder while others join it, write and leave. Its memory must be level.
 *
 * Most joins are openings of two processes that stay, since a new process costs more than its join. A second long-lived member keeps the
 * server in its thread.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { installPackage } from "../../install-package.ts";
import type { Memory } from "../driver/memory.ts";
import type { Order } from "./program.ts";

const PROGRAM = fileURLToPath(new URL("program.js", import.meta.url));
const MIB = 2 ** 20;
const REPORTS = 8;

/** Code is compiled and caches fill until this report. */
const WARM_REPORT = 2;

/** How far memory may rise after that. The young generations of two threads alone move the resident size by 64 MiB. */
const LIVE_RISE_MAX = 8 * MIB;
const RESIDENT_RISE_MAX = 80 * MIB;

type Program = Child<Order, { readonly answer?: unknown }>;

const { values } = parseArgs({
  options: { count: { type: "string", default: "2000" }, "script-every": { type: "string", default: "10" } },
});
const [count, scriptEvery] = [Number(values.count), Number(values["script-every"])];
if (!Number.isInteger(count / REPORTS) || count < 1 || !Number.isInteger(scriptEvery) || scriptEvery < 1)
  throw new Error(`--count takes a multiple of ${REPORTS}, and --script-every a number of joins`);

const directory = await mkdtemp(join(tmpdir(), "holdfast-joins-"));
const children = new Set<Program>();
const lines = new WeakMap<Program, Promise<unknown>>();
let [joinCount, writeCount] = [0, 0];
try {
  await installPackage(directory);
  await run();
} finally {
  await Promise.all([...children].map((child) => child.stop("SIGKILL")));
  await rm(directory, { recursive: true, force: true });
}

async function run(): Promise<void> {
  const [server, companion, ...visitors] = await Promise.all([start(), start(), start(), start()]);
  await write(server, "open");
  await write(companion, "open");
  const reports: Memory[] = [];
  for (let report = 1; report <= REPORTS; report += 1) {
    await Promise.all(visitors.map((visitor) => joinUntil((report * count) / REPORTS, visitor, server)));
    // A forced collection also shrinks the heaps, so it would hide what a user sees between the two.
    const isMeasured = report === WARM_REPORT || report === REPORTS;
    const memory = isMeasured ? ((await ask(server, { type: "measure" })) as Memory) : undefined;
    const residentBytes = memory?.residentBytes ?? Number(await ask(server, { type: "resident" }));
    if (memory !== undefined) reports.push(memory);
    const live = memory && `, ${mibOf(memory.liveBytes)} live`;
    process.stdout.write(`${joinCount} joins: ${mibOf(residentBytes)} resident${live ?? ""}\n`);
  }
  const counted = await ask(server, { type: "count" });
  if (counted !== writeCount) throw new Error(`the counter is ${String(counted)}, not ${writeCount}`);
  judge(reports);
}

/** Every second script exits without closing, and the others are killed. */
async function joinUntil(lastJoin: number, visitor: Program, server: Program): Promise<void> {
  while (joinCount < lastJoin) {
    joinCount += 1;
    const scriptNumber = joinCount / scriptEvery;
    if (Number.isInteger(scriptNumber)) {
      const script = await start();
      await write(script, "open");
      await script.stop(scriptNumber % 2 === 0 ? "SIGKILL" : "disconnect");
      await write(server, "open");
    } else await write(visitor, "visit");
  }
}

function judge([warm, last]: readonly Memory[]): void {
  if (warm === undefined || last === undefined) throw new Error("there are too few reports");
  if (last.threads.length < 2) throw new Error("the measured process does not serve in a thread");
  const [live, resident] = [last.liveBytes - warm.liveBytes, last.residentBytes - warm.residentBytes];
  const rise = `${mibOf(resident)} resident, ${mibOf(live)} live`;
  if (live > LIVE_RISE_MAX || resident > RESIDENT_RISE_MAX) throw new Error(`memory has risen by ${rise}`);
  process.stdout.write(`memory is level: it has changed by ${rise}\n`);
}

async function start(): Promise<Program> {
  const module = pathToFileURL(join(directory, "dist/module/index.js")).href;
  const child: Program = startModule(PROGRAM, [module, join(directory, "data")]);
  children.add(child);
  void child.ended.then(() => children.delete(child));
  await child.next();
  return child;
}

async function write(child: Program, type: "open" | "visit"): Promise<void> {
  writeCount += 1;
  await ask(child, { type, key: `job/${writeCount % 100}` });
}

/** A process gets one order at a time. */
function ask(child: Program, order: Order): Promise<unknown> {
  const asked = (lines.get(child) ?? Promise.resolve()).then(async () => (await child.ask(order)).answer);
  lines.set(child, asked);
  return asked;
}

function mibOf(bytes: number): string {
  return `${(bytes / MIB).toFixed(1)} MiB`;
}
