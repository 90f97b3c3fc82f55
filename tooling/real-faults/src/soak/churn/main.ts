/*
 * `npm run soak -- churn`: sessions and jobs come and go in two processes on one folder, while the size of the data stays the same. So the
 * memory must stay the same too.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { installPackage } from "../../install-package.ts";
import type { Memory } from "../driver/memory.ts";

const PROGRAM = fileURLToPath(new URL("churn-process.js", import.meta.url));

/** Code is compiled and caches fill until this minute. */
const WARM_MINUTE = 5;

/** The resident memory of the last minute may be this multiple of that of the warm one. */
const RISE_MAX = 1.2;

interface Report extends Memory {
  readonly requestCount: number;
  readonly jobCount: number;
  readonly processorMs: number;
}

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "30" },
    rate: { type: "string", default: "40" },
    checkout: { type: "string" },
  },
});
const minutes = Number(values.minutes);
if (!Number.isInteger(minutes) || minutes <= WARM_MINUTE || !(Number(values.rate) > 0))
  throw new Error(`--minutes takes a whole number above ${WARM_MINUTE}, and --rate a positive number`);

const directory = await mkdtemp(join(tmpdir(), "holdfast-churn-"));
const children: Child<object, Report>[] = [];
try {
  if (values.checkout === undefined) await installPackage(directory);
  await run(pathToFileURL(resolve(values.checkout ?? directory, "dist/module/index.js")).href);
} finally {
  await Promise.all(children.map((child) => child.stop("SIGKILL")));
  await rm(directory, { recursive: true, force: true });
}

async function run(module: string): Promise<void> {
  for (let count = 0; count < 2; count += 1) {
    children.push(startModule(PROGRAM, [module, join(directory, "data"), values.rate]));
    await children.at(-1)?.next();
  }
  const startMs = performance.now();
  let [warmBytes, lastBytes] = [0, 0];
  for (let minute = 1; minute <= minutes; minute += 1) {
    await sleep(Math.max(0, startMs + 60_000 * minute - performance.now()));
    const reports = await Promise.all(children.map((child) => child.ask({})));
    lastBytes = reports.reduce((sum, { residentBytes }) => sum + residentBytes, 0);
    if (minute === WARM_MINUTE) warmBytes = lastBytes;
    console.log(`minute ${minute}: ${mibOf(lastBytes)} MiB\n${reports.map(lineOf).join("\n")}`);
  }
  const rise = lastBytes / warmBytes;
  console.log(`minute ${minutes} has ${rise.toFixed(2)} times the memory of minute ${WARM_MINUTE}`);
  if (rise > RISE_MAX) process.exitCode = 1;
}

function lineOf({ residentBytes, threads, requestCount, jobCount, processorMs }: Report): string {
  const live = threads.map(({ heapBytes, bufferBytes }) => `${mibOf(heapBytes)} + ${mibOf(bufferBytes)}`);
  const work = `${requestCount} requests, ${jobCount} jobs, ${Math.round(processorMs / 1000)} s of processor time`;
  return `  ${mibOf(residentBytes)} resident; heap + buffers of each thread: ${live.join(", ")}; ${work}`;
}

function mibOf(bytes: number): string {
  return (bytes / 2 ** 20).toFixed(1);
}
