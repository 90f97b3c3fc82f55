/*
 * Each member adds, changes and works on the jobs of one queue. In half of the runs the queue is plain. In the others it has limits and a
 * schedule, keeps most of its jobs, and members wait for their outcomes.
 */
import { type Clock, HoldfastError, sleep } from "@holdfast/environment";
import { type Dataset, textReadsOf } from "@holdfast/datasets/internal";
import { askQueue, COMPLETED_PREFIX, endOf, FAILED_PREFIX, resultKey } from "@holdfast/job-queue/internal";
import type { Member } from "@holdfast/member";
import type { ClusterWorld } from "../scenario/cluster.ts";
import type { SimulatedProcess } from "../world/process.ts";
import { type Court, LimitJudge, LIMITS } from "./limit-judge.ts";
import { QueueFollower } from "./queue-follower.ts";
import { QueueJudge } from "./queue-judge.ts";
import {
  addAwaitedJob,
  addOrder,
  addPlainJob,
  addSchedule,
  auditOrder,
  KEEP,
  tick,
} from "./queue-producer.ts";
import { PAUSE_MS, type QueueRun } from "./queue-run.ts";
import { QueueWorker } from "./queue-worker.ts";

const DATASET = "jobs";
const THINK_MS_MAX = 150;

/** Under limits, more jobs than this would only prolong the run. */
const BACKLOG_MAX = 6;

const COUNT_EVERY_MS = 1000;

const PLAIN_RUN_SHARE = 0.5;
const AWAITED_SHARE = 0.8;
const ORDER_SHARE = 0.4;
const TICK_SHARE = 0.2;

interface Seat {
  readonly member: Member;
  readonly process: SimulatedProcess;
  readonly clock: Clock;
}

/** The queue of one run. */
export class QueueLoad {
  readonly #world: ClusterWorld;
  readonly #shared: Omit<QueueRun, "items" | "clock">;
  /** The workers that have had no error. */
  readonly #workers: Map<string, SimulatedProcess> = new Map();
  readonly #followers: Map<Seat, QueueFollower> = new Map();
  /** The keys of kept jobs and results at the last count. */
  #keptKeys: readonly string[] = [];
  /** The orders that were begun, and that nobody has compared with their jobs since they have ended. */
  readonly #orders: Map<string, { readonly process: SimulatedProcess; isOver: boolean }> = new Map();
  #countAtMs = 0;
  #untilMs: number | undefined;
  #namesCount = 0;

  constructor(world: ClusterWorld) {
    const { counters, random } = world;
    const court: Court = {
      complain: (message) => world.complain(message),
      nowMs: () => world.watched.world.nowMs,
      hasTrueClocks: () => counters.count("fault wall-jump") + counters.count("fault wall-strobe") === 0,
      isAlive: (worker) => this.#workers.get(worker)?.isDead === false,
    };
    this.#world = world;
    this.#shared = {
      court,
      random: random.fork("queue"),
      judge: new QueueJudge(court.complain),
      limits: random.fork("plain queue").chance(PLAIN_RUN_SHARE) ? undefined : new LimitJudge(court),
      count: (event) => counters.add(event),
    };
  }

  /** Lets a member take part until its process ends. */
  join(seat: Seat): void {
    const { config, watched } = this.#world;
    if (!config.hasQueue) return;
    this.#untilMs ??= watched.world.nowMs + config.chaosMs;
    this.#run(seat).catch((error: unknown) =>
      this.#world.complain(`a caller of the queue failed: ${String(error)}`),
    );
  }

  leftovers(): readonly string[] {
    // Jobs are delayed by the wall clock, which may have been set back by years.
    if (!this.#shared.court.hasTrueClocks()) return [];
    const lists = {
      "no worker ends the jobs": this.#shared.judge.left,
      "a waiter gets no outcome of": [...this.#followers].flatMap(([{ process }, { awaited }]) =>
        process.isDead ? [] : awaited,
      ),
      "the idle queue keeps": this.#keptKeys,
    };
    return Object.entries(lists).flatMap(([words, names]) =>
      names.length === 0 ? [] : `${words} ${names.slice(0, 5).join(", ")}`,
    );
  }

  get #isOver(): boolean {
    return this.#shared.court.nowMs() >= (this.#untilMs ?? 0);
  }

  async #run(seat: Seat): Promise<void> {
    const { clock } = seat;
    let found: QueueRun | undefined;
    while ((found = await this.#despiteFaults(this.#open(seat))) === undefined) await sleep(clock, PAUSE_MS);
    const run = found;
    const produce = async (): Promise<void> => {
      while (!this.#isOver) {
        await this.#despiteFaults(this.#produce(run, seat));
        await sleep(clock, run.random.range(0, THINK_MS_MAX));
      }
    };
    const repeat = async (task: () => Promise<void>): Promise<never> => {
      for (;;) {
        await this.#despiteFaults(task());
        await sleep(clock, PAUSE_MS);
      }
    };
    const further =
      run.limits === undefined
        ? []
        : [repeat(() => this.#follow(run, seat)), repeat(() => this.#countKept(run))];
    await Promise.all([produce(), repeat(() => this.#work(run, seat)), ...further]);
  }

  async #open({ member, clock }: Seat): Promise<QueueRun> {
    const items: Dataset = (await member.datasets()).includes(DATASET)
      ? await member.dataset(DATASET)
      : await member.createDataset(DATASET);
    const run = { ...this.#shared, items, clock };
    if (run.limits === undefined) return run;
    await askQueue(items)("limit", LIMITS);
    await addSchedule(run);
    return run;
  }

  /** The main load judges which operating errors a member may have. */
  async #despiteFaults<T>(call: Promise<T>): Promise<T | undefined> {
    try {
      return await call;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      this.#world.counters.add(`queue ${error.code}`);
      return undefined;
    }
  }

  async #produce(run: QueueRun, seat: Seat): Promise<void> {
    const [id, follower] = [`job-${(this.#namesCount += 1)}`, this.#followers.get(seat)];
    if (follower === undefined)
      return await (run.random.chance(ORDER_SHARE) ? this.#order(run, seat, id) : addPlainJob(run, id));
    if (run.judge.left.length >= BACKLOG_MAX) return;
    if (run.random.chance(TICK_SHARE)) return await tick(run);
    await (run.random.chance(AWAITED_SHARE) ? addAwaitedJob(run, id, follower) : addPlainJob(run, id));
  }

  async #order(run: QueueRun, { process }: Seat, id: string): Promise<void> {
    const order = { process, isOver: false };
    this.#orders.set(id, order);
    await addOrder(run, id).finally(() => (order.isOver = true));
    for (const [other, { isOver, process: its }] of this.#orders)
      if ((isOver || its.isDead) && this.#orders.delete(other)) await auditOrder(run, other);
  }

  #work(run: QueueRun, { process }: Seat): Promise<void> {
    const name = `worker-${(this.#namesCount += 1)}`;
    this.#workers.set(name, process);
    return new QueueWorker(run, name).work().finally(() => this.#workers.delete(name));
  }

  #follow(run: QueueRun, seat: Seat): Promise<void> {
    const follower = new QueueFollower(run);
    this.#followers.set(seat, follower);
    return follower.watch();
  }

  /** One member counts for all. The commit that keeps a job deletes the one that it displaces. */
  async #countKept({ items, court }: QueueRun): Promise<void> {
    if (this.#isOver ? this.#keptKeys.length === 0 : court.nowMs() < this.#countAtMs) return;
    this.#countAtMs = court.nowMs() + COUNT_EVERY_MS;
    const keys: string[] = [];
    for (const from of [COMPLETED_PREFIX, FAILED_PREFIX, resultKey("")]) {
      const rows = await textReadsOf(items.as("text")).scan({ from, to: endOf(from), limit: KEEP.count + 1 });
      if (rows.length > KEEP.count)
        court.complain(`the queue keeps more than ${KEEP.count} items in ${from}`);
      keys.push(...rows.map(({ key }) => key));
    }
    this.#keptKeys = keys;
  }
}
