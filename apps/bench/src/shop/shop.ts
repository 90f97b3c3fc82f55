/* Four new processes on one store, and the requests that arrive there. */
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { type Program, startProgram } from "../programs.ts";
import type { Order, Setting, Use } from "./orders.ts";

/** Processes that wait for requests. Call one method at a time. */
export interface Shop {
  /** Sends the next requests, and resolves with the wait of each, in milliseconds. */
  play(requestsCount: number): Promise<readonly number[]>;
  /** What each process has used. */
  uses(): Promise<readonly Use[]>;
}

const PROCESSES_COUNT = 4;
const MEAN_PAUSE_MS = 200;
const REQUESTS_PER_PURCHASE = 5;

/** Runs `work` on a shop. Another process fills the store, so that the measured ones are new. */
export async function withShop<T>(setting: Setting, work: (shop: Shop) => Promise<T>): Promise<T> {
  const filler = await startProcess(setting);
  await filler.ask(lineOf({ type: "fill" })).finally(() => filler.stop("disconnect"));
  const children: Program[] = [];
  try {
    while (children.length < PROCESSES_COUNT) children.push(await startProcess(setting));
    return await work(shopOf(children, setting));
  } finally {
    await Promise.all(children.map((child) => child.stop("disconnect")));
  }
}

function shopOf(children: readonly Program[], { customersCount }: Setting): Shop {
  const random = new SeededRandom(customersCount);
  let serial = 0;
  const visit = async (): Promise<number> => {
    serial += 1;
    const customer = Math.floor(customersCount * (random.u32() / 2 ** 32) ** 2);
    const line = lineOf({ type: "visit", serial, customer, buys: serial % REQUESTS_PER_PURCHASE === 0 });
    const sentMs = performance.now();
    await children[serial % children.length]?.ask(line, { isAnswer: (answer) => answer === line });
    return performance.now() - sentMs;
  };
  return {
    // No request waits for an earlier answer. The times have no seed, because stores that run side by side must not be called in step.
    play: (length) =>
      Promise.all(Array.from({ length }, () => sleep(Math.random() * length * MEAN_PAUSE_MS).then(visit))),
    async uses() {
      const answers = await Promise.all(children.map((child) => child.ask(lineOf({ type: "look" }))));
      return answers.map((answer) => JSON.parse(answer) as Use);
    },
  };
}

async function startProcess(setting: Setting): Promise<Program> {
  return (await startProgram("shop/shop-process.js", [JSON.stringify(setting)])).child;
}

function lineOf(order: Order): string {
  return JSON.stringify(order);
}
