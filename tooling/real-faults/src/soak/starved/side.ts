/* The processes of one store in one phase. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { PATIENCE_MS, until } from "../../until.ts";
import { type Counters, type Note, type Order, type Setting, sharedNowMs } from "./orders.ts";
import type { Quota } from "./shortage.ts";
import { Tally } from "./tally.ts";

const PROGRAM = fileURLToPath(new URL("service-process.js", import.meta.url));

const WORKERS_COUNT = 4;
const REQUEST_EVERY_MS = 1000 / 3;
const SCRIPT_EVERY_MS = 5000;

/** Between two requests to a store. */
export const REQUEST_GAP_MS: number = REQUEST_EVERY_MS / WORKERS_COUNT;

export class Side {
  readonly tally: Tally = new Tally();
  readonly #setting: Omit<Setting, "role">;
  readonly #workers: Child<Order>[] = [];
  /** The living processes. Each promise tells whether its process has ended well. */
  readonly #ends = new Map<Child<Order>, Promise<boolean>>();
  #quota: Quota | undefined;

  constructor(setting: Omit<Setting, "role">) {
    this.#setting = setting;
  }

  /** One after the other, because SQLite refuses to switch to WAL twice at once. */
  async open(): Promise<void> {
    while (this.#workers.length < WORKERS_COUNT) {
      this.#workers.push(this.#start("worker"));
      await until(
        `a worker opens ${this.#setting.store}`,
        () => this.tally.openedCount === this.#workers.length,
      );
    }
  }

  /** Puts the present and all later processes under a quota. */
  limit(quota: Quota | undefined): void {
    this.#quota = quota;
    for (const { process } of this.#ends.keys()) if (process.pid !== undefined) quota?.add(process.pid);
  }

  /** Requests come from `firstMs` on, and scripts from `startMs` on, until `endMs`. A script is left out while the previous one runs. */
  async serve(
    { firstMs, startMs, endMs }: Record<"firstMs" | "startMs" | "endMs", number>,
    signal: AbortSignal,
  ): Promise<void> {
    const count = Math.round((endMs - firstMs) / REQUEST_EVERY_MS);
    const sleepUntil = (ms: number): Promise<void> =>
      sleep(Math.max(0, ms - sharedNowMs()), undefined, { signal });
    for (const [index, worker] of this.#workers.entries()) {
      const schedule = {
        firstNumber: index * count,
        count,
        firstMs: firstMs + index * REQUEST_GAP_MS,
        everyMs: REQUEST_EVERY_MS,
      };
      this.tally.planRequests(count);
      worker.tell({ type: "serve", ...schedule });
    }
    let script: Child<Order> | undefined;
    for (let atMs = startMs + SCRIPT_EVERY_MS / 2; atMs < endMs; atMs += SCRIPT_EVERY_MS) {
      await sleepUntil(atMs);
      if (script !== undefined && this.#ends.has(script)) continue;
      const end = this.tally.beginScript();
      script = this.#start("script");
      if (script.process.pid !== undefined) this.#quota?.add(script.process.pid);
      void this.#ends.get(script)?.then((isWell) => end(isWell ? sharedNowMs() - atMs : undefined));
    }
    await sleepUntil(endMs);
  }

  /** Closes the workers, and reads the counters in a new process. */
  async audit(): Promise<Counters | undefined> {
    for (const worker of this.#workers) worker.tell({ type: "close" });
    await this.#awaitEnds();
    this.#start("auditor");
    await this.#awaitEnds();
    return this.tally.counters;
  }

  async kill(): Promise<void> {
    for (const child of this.#ends.keys()) child.signal("SIGKILL");
    await Promise.all(this.#ends.values());
  }

  async #awaitEnds(): Promise<void> {
    await Promise.race([Promise.all(this.#ends.values()), sleep(PATIENCE_MS, undefined, { ref: false })]);
    await this.kill();
  }

  #start(role: Setting["role"]): Child<Order> {
    const child = startModule<Order>(PROGRAM, [JSON.stringify({ ...this.#setting, role })]);
    child.process.on("message", (note: Note) => this.tally.hear(note, role));
    const ended = once(child.process, "close").then(() => {
      this.#ends.delete(child);
      return child.ending === 0;
    });
    this.#ends.set(child, ended);
    return child;
  }
}
