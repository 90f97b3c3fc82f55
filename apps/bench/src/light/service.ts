/* Four new processes that make calls on one store, and what they use together with its server. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connectRedis, processorUsOfRedis, withRedis } from "../peers/redis.ts";
import { type Program, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Look, Order, Setting } from "./orders.ts";

/** What all processes of a store have done in one period. */
export interface Period {
  readonly looks: readonly Look[];
  /** In percent of a core. */
  readonly processorShare: number;
  readonly wakesPerSecond: number;
  readonly residentBytes: number;
}

/** Processes that are making their calls. */
export interface Service {
  /** Measures a period that begins `fromMs` after the first call, or now if that has passed. */
  measure(period: { readonly fromMs: number; readonly durationMs: number }): Promise<Period>;
}

type Load = Pick<Setting, "keysCount" | "isRelaxed" | "calls">;
type Work<T> = (service: Service) => Promise<T>;

/** The totals of a server since its start. */
type ServerUse = Pick<Look, "processorUs" | "wakesCount" | "residentBytes">;

/** A small service: 20 calls a second in all, on a few sessions. */
export const RARE_LOAD: Load = { calls: "rare", keysCount: 200, isRelaxed: false };

const PROCESSES_COUNT = 4;

/** Runs `work` beside a service whose store is in a new folder. */
export function withFolderService<T>(setting: Omit<Setting, "location">, work: Work<T>): Promise<T> {
  return withDirectory((directory) => run({ ...setting, location: join(directory, "data") }, noServer, work));
}

/** Runs `work` beside a service that uses a new Redis server. */
export function withRedisService<T>(load: Load, work: Work<T>): Promise<T> {
  return withRedis(load.isRelaxed ? "fsync-everysec" : "fsync-always", async (url = "", location = "") => {
    const redis = await connectRedis(url);
    const serverUse = async (): Promise<ServerUse> => {
      const info = await redis.info();
      return {
        processorUs: processorUsOfRedis(info),
        wakesCount: wakesOf(fieldOf(info, "process_id")),
        residentBytes: fieldOf(info, "used_memory_rss"),
      };
    };
    return await run({ ...load, store: "redis", module: "", location }, serverUse, work).finally(() =>
      redis.close(),
    );
  });
}

function noServer(): Promise<ServerUse> {
  return Promise.resolve({ processorUs: 0, wakesCount: 0, residentBytes: 0 });
}

/** Only Linux shows the wakes of another process. */
function wakesOf(pid: number): number {
  const threads = `/proc/${pid}/task`;
  return (existsSync(threads) ? readdirSync(threads) : [])
    .map((id) => fieldOf(readFileSync(join(threads, id, "status"), "utf8"), "voluntary_ctxt_switches"))
    .reduce((sum, count) => sum + count, 0);
}

function fieldOf(text: string, name: string): number {
  return Number(new RegExp(`^${name}:(.+)$`, "m").exec(text)?.[1]);
}

/** Another process loads the store, so that the measured ones are new. */
async function run<T>(setting: Setting, serverUse: () => Promise<ServerUse>, work: Work<T>): Promise<T> {
  const loader = await startProcess(setting);
  await ask([loader], "load").finally(() => loader.stop("disconnect"));
  const children: Program[] = [];
  try {
    while (children.length < PROCESSES_COUNT) children.push(await startProcess(setting));
    await ask(children, "begin");
    const beganMs = performance.now();
    return await work({
      async measure({ fromMs, durationMs }) {
        await sleep(Math.max(0, beganMs + fromMs - performance.now()));
        const [before] = await Promise.all([serverUse(), ask(children, "look")]);
        await sleep(durationMs);
        const [after, looks] = await Promise.all([serverUse(), ask<Look>(children, "look")]);
        const perMs = (name: "processorUs" | "wakesCount"): number =>
          looks.reduce(
            (sum, look) => sum + look[name] / look.elapsedMs,
            (after[name] - before[name]) / durationMs,
          );
        return {
          looks,
          processorShare: perMs("processorUs") / 10,
          wakesPerSecond: 1000 * perMs("wakesCount"),
          residentBytes: looks.reduce((sum, look) => sum + look.residentBytes, after.residentBytes),
        };
      },
    });
  } finally {
    await Promise.all(children.map((child) => child.stop("disconnect")));
  }
}

async function startProcess(setting: Setting): Promise<Program> {
  return (await startProgram("light/service-process.js", [JSON.stringify(setting)])).child;
}

function ask<T>(children: readonly Program[], order: Order): Promise<T[]> {
  return Promise.all(children.map(async (child) => JSON.parse(await child.ask(order)) as T));
}
