/*
 * Each member adds, removes and works on the jobs of one queue. An idle worker waits only to be woken, so a wake that is lost leaves a
 * job behind. Some jobs are added in a transaction, or are too long to be shipped, so that other members take the lock from the server.
 */
import { type Clock, deferred, HoldfastError, sleep } from "@holdfast/environment";
import { type Dataset, procedureItemsOf } from "@holdfast/item-store/internal";
import {
  askQueue,
  type Change,
  changeJobs,
  Changes,
  type Claim,
  claimKey,
  parsed,
  type Step,
  type StepRequest,
  type TakenJob,
} from "@holdfast/job-queue/internal";
import type { Member } from "@holdfast/member";
import type { ClusterWorld } from "../scenario/cluster.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { QueueJudge } from "./queue-judge.ts";

const DATASET = "jobs";
const THINK_MS_MAX = 150;
const WORK_MS_MAX = 40;
const DELAY_MS_MAX = 300;

/** The pause after an error, and between two looks at a worker that is gone. */
const PAUSE_MS = 300;

const LONG_LENGTH = 270_000;
const LONG_SHARE = 0.02;
const TRANSACTION_SHARE = 0.2;
const DELAYED_SHARE = 0.2;
const REMOVED_SHARE = 0.3;
const THROWN_SHARE = 0.2;

const CLAIMANT = {
  process: { hostName: "", bootId: "", namespace: "0", pid: 0, startTime: "0" },
  leaseMs: 0,
};

interface Seat {
  readonly member: Member;
  readonly process: SimulatedProcess;
  readonly clock: Clock;
}

/** The queue of one run. */
export class QueueLoad {
  readonly #world: ClusterWorld;
  readonly #random: RandomStream;
  readonly #judge: QueueJudge;
  /** The workers that have had no error. */
  readonly #workers: Map<string, SimulatedProcess> = new Map();
  #untilMs: number | undefined;
  #namesCount = 0;

  constructor(world: ClusterWorld) {
    this.#world = world;
    this.#random = world.random.fork("queue");
    this.#judge = new QueueJudge((message) => world.complain(message));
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
    const { left } = this.#judge;
    const { counters } = this.#world;
    // Jobs are delayed by the wall clock, which may have been set back by years.
    if (counters.count("fault wall-jump") + counters.count("fault wall-strobe") > 0) return [];
    return left.length === 0 ? [] : [`no worker ends the jobs ${left.slice(0, 5).join(", ")}`];
  }

  async #run(seat: Seat): Promise<void> {
    const { member, clock } = seat;
    const open = async (): Promise<Dataset> =>
      (await member.datasets()).includes(DATASET)
        ? await member.dataset(DATASET)
        : await member.createDataset(DATASET);
    let found: Dataset | undefined;
    while ((found = await this.#despiteFaults(open())) === undefined) await sleep(clock, PAUSE_MS);
    const items = found;
    const produce = async (): Promise<void> => {
      while (this.#world.watched.world.nowMs < (this.#untilMs ?? 0)) {
        await this.#despiteFaults(this.#produce(items, clock));
        await sleep(clock, this.#random.range(0, THINK_MS_MAX));
      }
    };
    const work = async (): Promise<void> => {
      for (;;) {
        const worker = `worker-${(this.#namesCount += 1)}`;
        this.#workers.set(worker, seat.process);
        await this.#despiteFaults(this.#work(items, clock, worker));
        this.#workers.delete(worker);
        await sleep(clock, PAUSE_MS);
      }
    };
    await Promise.all([produce(), work()]);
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

  async #produce(items: Dataset, clock: Clock): Promise<void> {
    const random = this.#random;
    const id = `job-${(this.#namesCount += 1)}`;
    const isDelayed = random.chance(DELAYED_SHARE);
    const add = {
      id,
      // The id stays taken, so that a second execution shows.
      rules: { attempts: 1000, backoffMs: 1, keepIdMs: 1e12, priority: random.pick([0, 0, 1, -1]) },
      dueAtMs: Math.ceil(clock.wallMs() + (isDelayed ? random.range(0, DELAY_MS_MAX) : 0)),
      text: JSON.stringify(random.chance(LONG_SHARE) ? id.padEnd(LONG_LENGTH) : id),
      isDelayed,
      isNamed: true,
    };
    const ship = async (change: Change): Promise<boolean> =>
      (await changeJobs(askQueue(items), [change]))[0] === true;
    const transact = (): Promise<boolean> =>
      items.as("text").transaction(async (transaction) => {
        const changes = new Changes(
          procedureItemsOf(transaction, { nowMs: clock.wallMs(), useReserve: () => {} }),
        );
        const isNew = await changes.make({ add });
        await changes.finish();
        return isNew;
      });
    await this.#judge.adding(id, () => (random.chance(TRANSACTION_SHARE) ? transact() : ship({ add })));
    if (random.chance(REMOVED_SHARE)) await this.#judge.removing(id, () => ship({ remove: id }));
  }

  async #work(items: Dataset, clock: Clock, worker: string): Promise<never> {
    let woken = deferred<void>();
    const waker = { wake: () => woken.resolve(), signal: undefined };
    let held: readonly TakenJob[] = [];
    let solo: StepRequest["solo"] = "pass";
    for (let number = 1; ; number += 1) {
      woken = deferred();
      const done = held.filter(() => !this.#random.chance(THROWN_SHARE));
      const ended = held.map((job) => ({
        key: job.key,
        outcome: done.includes(job)
          ? ({ type: "done" } as const)
          : ({ type: "threw", reason: { error: "" } } as const),
      }));
      const claimant = { ...CLAIMANT, beat: number };
      const request: StepRequest = {
        worker,
        number,
        claimant,
        ended,
        running: [],
        wantedCount: 3,
        solo,
        isRenewalDue: false,
      };
      const { reply, wasShipped } = await this.#judge.ending(
        done.map(({ id }) => id),
        () => askQueue(items)("step", request, { waker }),
      );
      held = reply.taken;
      for (const { id, attempt } of held) this.#judge.taken(id, attempt);
      this.#world.counters.add(held.length > 0 ? "queue jobs taken" : "queue worker idle");
      await this.#reclaim(items, reply);
      const isSure = wasShipped && solo === "pass" && !reply.hasSolo && reply.others.length === 0;
      solo = reply.hasSolo ? "take" : "pass";
      const waitMs = held.length > 0 ? this.#random.range(0, WORK_MS_MAX) : (reply.dueInMs ?? Infinity);
      const limitMs = isSure ? waitMs : Math.min(waitMs, PAUSE_MS);
      const cancel =
        limitMs === Infinity ? undefined : clock.at(clock.now() + limitMs, () => woken.resolve());
      await woken.promise.finally(cancel);
    }
  }

  async #reclaim(items: Dataset, { others }: Step): Promise<void> {
    for (const worker of others) {
      if (this.#workers.get(worker)?.isDead === false) continue;
      const claim = parsed<Claim>(await items.as("text").get(claimKey(worker)));
      if (claim !== undefined) await askQueue(items)("reclaim", { worker, beat: claim.beat, error: "gone" });
    }
  }
}
