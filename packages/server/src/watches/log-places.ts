/*
 * At the limit of watched datasets, the log of a job queue is ended to make room (J10). The followers of jobs keep no position, and can do
 * without a log.
 *
 * A server does not learn that a watcher has ended. So it makes a roll call: it answers the waiting requests, and sees which are sent
 * again.
 */
import { Mutex, sleep } from "@holdfast/environment/internal";
import type { LogAnswer } from "@holdfast/item-store";
import type { ServiceContext } from "../service.ts";
import type { ChangeLog } from "./change-log.ts";

/** The beginning of the names of the datasets of job queues. */
const QUEUES_PREFIX = "queues/";

/** The time in which members must ask again. */
const ROLL_CALL_MS = 1000;

/** Makes room for new logs at the limit of watched datasets. */
export class LogPlaces {
  readonly #context: ServiceContext;
  readonly #logs: ReadonlyMap<bigint, ChangeLog>;
  readonly #mutex: Mutex = new Mutex();
  /** The logs of the last roll call, the oldest first. */
  #called: readonly ChangeLog[] = [];
  #rollCallsCount = 0;

  constructor(context: ServiceContext, logs: ReadonlyMap<bigint, ChangeLog>) {
    this.#context = context;
    this.#logs = logs;
  }

  /** Calls `open`, and retries while the limit is reached and another log can be ended. */
  async open(dataset: bigint, open: () => Promise<LogAnswer>): Promise<LogAnswer> {
    for (;;) {
      const answer = await open();
      if (answer.problem !== "too-many") return answer;
      const count = this.#rollCallsCount;
      if (!(await this.#mutex.run(() => this.#freeFor(dataset, count)))) return answer;
    }
  }

  /** Requests that wait together share a roll call. One queue never displaces another that is followed. */
  async #freeFor(dataset: bigint, formerCount: number): Promise<boolean> {
    if (this.#unused() === undefined && this.#rollCallsCount === formerCount) await this.#callRoll();
    const log =
      this.#unused() ??
      ((await this.#isQueue(dataset)) ? undefined : this.#called.findLast(({ isOn }) => isOn));
    await log?.end();
    return log !== undefined;
  }

  #unused(): ChangeLog | undefined {
    return this.#called.find(({ isOn, wasAsked }) => isOn && !wasAsked);
  }

  async #callRoll(): Promise<void> {
    const called: ChangeLog[] = [];
    for (const [dataset, log] of Array.from(this.#logs))
      if (log.isOn && (await this.#isQueue(dataset))) called.push(log);
    for (const log of called) {
      log.wasAsked = false;
      log.tail.wake();
    }
    // The waiting requests are answered only after the tails have caught up.
    await Promise.all(called.map(({ tail }) => tail.catchUp()));
    if (called.length > 0) await sleep(this.#context.clock, ROLL_CALL_MS);
    this.#called = called;
    this.#rollCallsCount += 1;
  }

  async #isQueue(dataset: bigint): Promise<boolean> {
    const found = await this.#context.committer.read(({ datasets }) => datasets.get(dataset));
    return found?.name.startsWith(QUEUES_PREFIX) === true;
  }
}
