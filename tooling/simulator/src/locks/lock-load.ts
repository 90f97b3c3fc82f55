/*
 * Tasks in each member that take named locks during the chaos: shared and exclusive, with and without deadlines, nested in any order.
 * All of them must end afterwards, so a lost wake-up or a deadlock that is not told shows as a lack of progress.
 */
import { HoldfastError, sleep } from "@holdfast/environment";
import { pauseMsOf, SPELL_MS } from "../plan/rest-plan.ts";
import type { ClusterWorld } from "../scenario/cluster.ts";
import { isVisitor } from "../scenario/fleet.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { type Lock, LockJudge } from "./lock-judge.ts";
import type { Locker } from "./locker.ts";

const NAMES = ["a", "b", "c"];

/** From shorter than an election to longer than an eviction. Unequal leases let a superseded server keep some of its clients. */
const LEASES_MS = [400, 1200, 1200, 4000];

const THINK_MAX_MS = 100;
const SHORT_HOLD_MS = 40;

/** Some locks are held through a whole fault. */
const LONG_HOLD_MS = 4000;
const LONG_HOLD_PROBABILITY = 0.06;
const LOOK_MS = 100;

/** In a calm run each member keeps one of these, or waits for it. */
const KEPT_NAMES = ["kept-a", "kept-b"];
const KEPT_LOOK_MS = 500;

/** The load of one run. */
export class LockLoad {
  readonly #world: ClusterWorld;
  readonly #judge: LockJudge;
  readonly #running: Set<Locker> = new Set();
  #endMs = Infinity;

  constructor(world: ClusterWorld) {
    this.#world = world;
    this.#judge = new LockJudge(world.complain);
  }

  /** The lease for the member of a process. */
  leaseOf(process: SimulatedProcess): number | undefined {
    const { isCalm, silenceMs } = this.#world.config;
    return isCalm || silenceMs !== undefined ? undefined : process.random.fork("lock-lease").pick(LEASES_MS);
  }

  /** Starts the tasks of a member. Call it within its process. */
  start(locker: Locker): void {
    const { chaosMs, lockerCount, isCalm } = this.#world.config;
    const { world, random } = locker.process;
    this.#endMs = Math.min(this.#endMs, world.nowMs + chaosMs);
    this.#running.add(locker);
    const tasks = Array.from({ length: lockerCount }, (_, index) =>
      this.#task(locker, random.fork(`locker-${index}`), (own) => this.#use(locker, own, [])),
    );
    // The close of a visitor would count as the loss of the lock that it keeps.
    if (isCalm && !isVisitor(locker.process))
      tasks.push(this.#task(locker, random.fork("keeper"), (own) => this.#keep(locker, own)));
    void Promise.all(tasks).then(() => this.#running.delete(locker));
  }

  /** The living members whose tasks have not ended. */
  leftovers(): readonly string[] {
    return [...this.#running]
      .filter(({ process }) => !process.isDead)
      .map(({ process }) => `${process.name} waits for a named lock`);
  }

  async #task(
    locker: Locker,
    random: RandomStream,
    use: (random: RandomStream) => Promise<void>,
  ): Promise<void> {
    const { config, counters, complain } = this.#world;
    while (locker.process.world.nowMs < this.#endMs) {
      const thinkMs = random.range(0, config.silenceMs === undefined ? THINK_MAX_MS : SPELL_MS);
      await sleep(locker.clock, pauseMsOf(config, locker.process.world.nowMs, thinkMs));
      try {
        await use(random);
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        // Other errors are deadlines, deadlocks, or the end of the membership, which the fleet judges.
        if (error.category === "protocol" && error.code === "ERR_HOLDFAST_LOCK_REFUSED")
          complain(error.message);
        counters.add(`named lock ${error.code}`);
      }
    }
  }

  async #keep({ process, clock, locks }: Locker, random: RandomStream): Promise<void> {
    const lock = await locks.lock(random.pick(KEPT_NAMES) ?? "");
    this.#judge.granted(process, lock);
    while (this.#judge.look(lock) && process.world.nowMs < this.#endMs) await sleep(clock, KEPT_LOOK_MS);
    await this.#release(lock);
  }

  async #release(lock: Lock): Promise<void> {
    this.#world.counters.add(this.#judge.look(lock) ? "named lock released" : "named lock lost");
    await lock.release();
  }

  async #use(locker: Locker, random: RandomStream, holding: readonly Lock[]): Promise<void> {
    const { process, clock, locks } = locker;
    const name = random.pick(NAMES) ?? "";
    const mode = random.chance(0.3) ? "shared" : "exclusive";
    const timeoutMs = random.chance(0.3) ? random.range(0, 300) : undefined;
    const lock = await (random.chance(0.15)
      ? locks.tryLock(name, { mode })
      : locks.lock(name, { mode, timeoutMs, holding }));
    if (lock === undefined) return;
    this.#judge.granted(process, lock);
    try {
      if (random.chance(0.2)) await this.#use(locker, random, [...holding, lock]);
      const holdMs = random.range(0, random.chance(LONG_HOLD_PROBABILITY) ? LONG_HOLD_MS : SHORT_HOLD_MS);
      const { nowMs } = process.world;
      const untilMs = Math.min(nowMs + pauseMsOf(this.#world.config, nowMs, holdMs), this.#endMs);
      while (this.#judge.look(lock) && process.world.nowMs < untilMs)
        await sleep(
          clock,
          untilMs - process.world.nowMs > LONG_HOLD_MS ? KEPT_LOOK_MS : Math.min(holdMs, LOOK_MS),
        );
    } finally {
      await this.#release(lock);
    }
  }
}
