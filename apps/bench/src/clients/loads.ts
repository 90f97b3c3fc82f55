/* The calls that the crowd of clients makes. */
import { setTimeout as sleep } from "node:timers/promises";
import type { RemoteDataset } from "holdfast";
import { ITEMS_COUNT } from "./orders.ts";

/** Calls of the crowd in a second; a tenth are puts. */
const RATE = 1000;

type Kind = "get" | "put";

/** Each client makes one call after the other. `fairness` divides the most calls of a client by the fewest. */
export async function saturate(
  datasets: readonly RemoteDataset[],
  kind: Kind,
  durationMs: number,
): Promise<{ rate: number; timesMs: readonly number[]; fairness: number }> {
  const timesMs: number[] = [];
  const startMs = performance.now();
  const shares = await Promise.all(
    datasets.map(async (_, index) => {
      let callsCount = 0;
      do {
        timesMs.push(await timeCall(datasets, kind, index));
        callsCount += 1;
      } while (performance.now() < startMs + durationMs);
      return callsCount;
    }),
  );
  const rate = (1000 * timesMs.length) / (performance.now() - startMs);
  return { rate, timesMs, fairness: Math.max(...shares) / Math.min(...shares) };
}

/** The clients call at a fixed rate, whether answers come or not. Resolves with the times of the calls. */
export async function pace(
  datasets: readonly RemoteDataset[],
  durationMs: number,
): Promise<Record<Kind, readonly number[]>> {
  const calls: Record<Kind, Promise<number>[]> = { get: [], put: [] };
  const startMs = performance.now();
  for (let index = 0; index < (durationMs * RATE) / 1000; index += 1) {
    while (performance.now() < startMs + (1000 * index) / RATE) await sleep(1);
    const kind = index % 10 === 0 ? "put" : "get";
    calls[kind].push(timeCall(datasets, kind, index));
  }
  return { get: await Promise.all(calls.get), put: await Promise.all(calls.put) };
}

/** The time below which this part of the times lies. */
export function percentile(timesMs: readonly number[], part: number): number {
  return timesMs.toSorted((a, b) => a - b)[Math.floor(part * timesMs.length)] ?? Number.NaN;
}

async function timeCall(datasets: readonly RemoteDataset[], kind: Kind, index: number): Promise<number> {
  const client = index % datasets.length;
  const dataset = datasets[client];
  const startMs = performance.now();
  await (kind === "get" ? dataset?.get(`item/${index % ITEMS_COUNT}`) : dataset?.put(`own/${client}`, "v"));
  return performance.now() - startMs;
}
