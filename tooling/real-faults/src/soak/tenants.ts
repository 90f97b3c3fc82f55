/*
 * Two processes open many small databases. Measures what they cost while they are idle, then kills each process in turn and judges the counts.
 *
 *     npm run soak -- tenants --counts 1,20,200
 */
import { readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { type Database, open } from "holdfast";

type Order = "measure" | "count";
type Service = Child<Order>;

interface Use {
  readonly residentMiB: number;
  readonly descriptorsCount: number;
  readonly processorPercent: number;
}

const MEASURE_MS = 20_000;

const { values } = parseArgs({
  options: {
    counts: { type: "string", default: "1,20,200" },
    // The upkeep after the writes takes half a minute, and V8 gives memory back about a minute after the last load.
    "settle-seconds": { type: "string", default: "120" },
    workers: { type: "boolean", default: false },
    service: { type: "string" },
  },
});
const counts = values.counts.split(",").map(Number);
if (!counts.every((count) => Number.isInteger(count) && count > 0))
  throw new RangeError("--counts must be whole numbers from 1 up, with commas between them");
if (values.service === undefined) for (const count of counts) await report(count);
else serve(values.service, counts[0] ?? 1);

async function report(count: number): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-tenants-"));
  const services: Service[] = [];
  let expected = 0;
  const countOn = async (service: Service, what: string): Promise<void> => {
    const beganMs = performance.now();
    const seen = String(await service.ask("count", { patienceMs: 600_000 }));
    expected += 1;
    if (seen !== String(expected)) throw new Error(`${what}: the counts are ${seen}, not ${expected}`);
    console.log(`${count} databases, ${what}: ${Math.round(performance.now() - beganMs)} ms`);
  };
  const begin = async (what: string): Promise<Service> => {
    const words = ["--service", folder, "--counts", String(count), ...(values.workers ? ["--workers"] : [])];
    const service: Service = startModule(new URL(import.meta.url), words);
    services.push(service);
    await service.next();
    await countOn(service, what);
    return service;
  };
  try {
    const first = await begin("made by the first process");
    const second = await begin("opened by the second process");
    await sleep(1000 * Number(values["settle-seconds"]));
    const uses = await Promise.all(
      [first, second].map((service) => service.ask("measure", { patienceMs: 600_000 })),
    );
    for (const [index, use] of uses.entries()) {
      const { residentMiB, descriptorsCount, processorPercent } = use as Use;
      console.log(
        `${count} databases, process ${index + 1}, idle: ${residentMiB} MiB, ${descriptorsCount} descriptors, ${processorPercent.toFixed(2)} % of a core`,
      );
    }
    await second.stop("SIGKILL");
    await countOn(first, "all written after a kill of the second process");
    const third = await begin("opened by a third process");
    await first.stop("SIGKILL");
    await countOn(third, "all written after a kill of the first process");
  } finally {
    await Promise.all(services.map((service) => service.stop("SIGKILL")));
    await rm(folder, { recursive: true });
  }
}

function serve(folder: string, count: number): void {
  const databases: Database[] = [];
  const countAll = async (): Promise<readonly number[]> => {
    const seen = await Promise.all(databases.map((db) => db.increment("count")));
    while (databases.length < count) {
      const db = await open(join(folder, `tenant-${databases.length}`));
      databases.push(db);
      if (values.workers) (await db.queue("jobs")).work(() => {});
      seen.push(await db.increment("count"));
    }
    return [...new Set(seen)];
  };
  process.on("disconnect", () => process.exit(0));
  process.on("message", (order: Order) => {
    void (order === "count" ? countAll() : measure()).then((answer) => process.send?.(answer));
  });
  process.send?.("started");
}

async function measure(): Promise<Use> {
  const before = process.cpuUsage();
  await sleep(MEASURE_MS);
  const { user, system } = process.cpuUsage(before);
  return {
    residentMiB: Math.round(process.memoryUsage.rss() / 2 ** 20),
    descriptorsCount: readdirSync("/dev/fd").length,
    processorPercent: (user + system) / MEASURE_MS / 10,
  };
}
