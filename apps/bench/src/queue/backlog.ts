/* A filled queue, and the rate at which processes work on it. A figure counts only if as many jobs wait afterwards as before. */
import type { Database } from "holdfast";
import type { Program } from "../programs.ts";
import { DATA, type Order, type Outcome } from "./orders.ts";

/** Jobs that are added at once while a queue is filled. */
const FILL_COUNT = 1000;

/** A filled queue. */
export interface Backlog {
  readonly store: Order["store"];
  readonly name: string;
  readonly waitingCount: number;
  count(): Promise<number>;
}

/** Who works, and how. */
export interface Crew extends Required<Pick<Order, "concurrency" | "durationMs">> {
  readonly children: readonly Program[];
}

/** Makes a queue with so many waiting jobs. */
export async function fillOurs(db: Database, name: string, waitingCount: number): Promise<Backlog> {
  const queue = await db.queue(name);
  for (const length of portions(waitingCount))
    await Promise.all(Array.from({ length }, () => queue.add(DATA)));
  return { store: "holdfast", name, waitingCount, count: async () => (await queue.counts()).waiting };
}

/** The sizes of the groups in which so many jobs are added. */
export function* portions(count: number): Generator<number> {
  for (let leftCount = count; leftCount > 0; leftCount -= FILL_COUNT) yield Math.min(leftCount, FILL_COUNT);
}

async function work(backlog: Backlog, { children, ...how }: Crew): Promise<Outcome> {
  const order: Order = { store: backlog.store, queue: backlog.name, ...how };
  const answers = await Promise.all(children.map((child) => child.ask(JSON.stringify(order))));
  const outcomes = answers.map((answer) => JSON.parse(answer) as Outcome);
  const leftCount = await backlog.count();
  if (leftCount !== backlog.waitingCount)
    throw new Error(`${backlog.waitingCount} jobs should wait in ${backlog.store}, and ${leftCount} do`);
  return {
    count: outcomes.reduce((sum, { count }) => sum + count, 0),
    // One span for all: processes that work one after the other must not count as concurrent.
    firstMs: Math.min(...outcomes.map(({ firstMs }) => firstMs)),
    lastMs: Math.max(...outcomes.map(({ lastMs }) => lastMs)),
  };
}

/** Jobs a second. */
export async function rate(backlog: Backlog, crew: Crew): Promise<number> {
  const { count, firstMs, lastMs } = await work(backlog, crew);
  // The first jobs of a worker end together, at the start of the span.
  return (1000 * (count - crew.concurrency)) / (lastMs - firstMs);
}
