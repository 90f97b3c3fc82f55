/*
 * Each member writes to one dataset and watches it. A watcher often goes on from the position of another one, whose process may be dead.
 * `main` is watched too, so that the other loads judge logged writes.
 */
import { type Clock, HoldfastError, sleep, utf8 } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import { type WatchEvent, WatchExpiredError } from "@holdfast/item-store";
import type { Member } from "@holdfast/member";
import { pauseMsOf, SPELL_MS } from "../plan/rest-plan.ts";
import type { ClusterWorld } from "../scenario/cluster.ts";
import { batch } from "../scenario/lane-calls.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { type Progress, WatchJudge } from "./watch-judge.ts";

const DATASET = "watched";
const THINK_MS_MAX = 200;

/** Writers have cached locks before the first watcher comes. */
const WATCH_PAUSE_MS = 300;

/** Such a value is too long to be shipped, so its writer takes the log's lock. */
const LONG_BYTES = 270_000;
const LONG_SHARE = 0.03;

const ROLLBACK_SHARE = 0.01;
const RESUME_SHARE = 0.7;
const LEAVE_SHARE = 0.05;
const READ_BACK_SHARE = 0.1;

interface Seat {
  readonly member: Member;
  readonly process: SimulatedProcess;
  readonly clock: Clock;
}

/** The watchers of one run. */
export class WatchLoad {
  readonly #world: ClusterWorld;
  readonly #random: RandomStream;
  readonly #judge: WatchJudge;
  readonly #all: Progress[] = [];
  readonly #running: Map<Seat, Progress> = new Map();
  #untilMs: number | undefined;
  #writeCount = 0;
  #isRolledBack = false;

  constructor(world: ClusterWorld) {
    this.#world = world;
    this.#random = world.random.fork("watches");
    this.#judge = new WatchJudge((message) => world.complain(message));
  }

  /** Lets a member take part until the run or its process ends. */
  join(seat: Seat): void {
    const { config, watched } = this.#world;
    if (!config.isWatched) return;
    this.#untilMs ??= watched.world.nowMs + config.chaosMs;
    this.#despiteFaults(this.#run(seat)).catch((error: unknown) =>
      this.#world.complain(`a watcher or its writer failed: ${String(error)}`),
    );
  }

  leftovers(): readonly string[] {
    return [...this.#running].flatMap(([{ process }, progress]) => {
      const missed = process.isDead ? undefined : this.#judge.missed(progress);
      return missed === undefined ? [] : [`the watcher of ${process.name} never got ${missed}`];
    });
  }

  get #isOver(): boolean {
    return this.#world.watched.world.nowMs >= (this.#untilMs ?? 0);
  }

  async #run(seat: Seat): Promise<void> {
    const { member, clock } = seat;
    const { config, watched } = this.#world;
    if (!(await member.datasets()).includes(DATASET))
      await this.#despiteFaults(member.createDataset(DATASET));
    const items = await member.dataset(DATASET);
    const write = async (): Promise<void> => {
      const ownRange = this.#random.pick(["a", "b", "c", "d"]) ?? "";
      while (!this.#isOver) {
        await this.#despiteFaults(this.#write(items, ownRange));
        const thinkMs = this.#random.range(0, config.silenceMs === undefined ? THINK_MS_MAX : SPELL_MS);
        await sleep(clock, pauseMsOf(config, watched.world.nowMs, thinkMs));
      }
    };
    const watch = async (): Promise<void> => {
      do {
        await sleep(clock, WATCH_PAUSE_MS);
        await this.#despiteFaults(this.#watch(seat, items));
      } while (!this.#isOver);
    };
    const watchDefault = async (): Promise<void> => {
      await this.#despiteFaults((await member.dataset()).watch().ready);
    };
    await Promise.all([write(), watch(), watchDefault()]);
  }

  /** The main load judges which operating errors a member may have. */
  async #despiteFaults(call: Promise<unknown>): Promise<void> {
    const { counters } = this.#world;
    try {
      await call;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      counters.add(`watch ${error.code}`);
      if (error.code === "ERR_HOLDFAST_LOCK_REFUSED") throw error;
      const hasLeapt = counters.count("fault wall-jump") + counters.count("fault wall-strobe") > 0;
      if (error instanceof WatchExpiredError && !this.#isRolledBack && !hasLeapt)
        this.#world.complain(`a watch expired without a cause: ${error.message}`);
    }
  }

  async #write(items: Dataset, range: string): Promise<void> {
    if (!this.#isRolledBack && this.#random.chance(ROLLBACK_SHARE)) return await this.#rollBack(items);
    this.#writeCount += 1;
    const [key, gone] = [`${range}${this.#writeCount}`, `${range}-${this.#writeCount}`];
    const value = this.#random.chance(LONG_SHARE) ? key.padEnd(LONG_BYTES) : key;
    await this.#judge.during([`put ${key} ${value.length}`, `delete ${gone}`], () =>
      this.#random.chance(0.5)
        ? batch(items, [{ key, value }, { key: gone }], this.#world.config.hasLane)
        : items.transaction(async (transaction) => {
            await transaction.get(key);
            transaction.put(key, value);
            transaction.delete(gone);
          }),
    );
  }

  async #rollBack(items: Dataset): Promise<void> {
    this.#isRolledBack = true;
    await items.snapshot("before");
    await this.#judge.during(["rollback"], () => items.rollback("before"));
    await items.destroySnapshot("before");
  }

  async #watch(seat: Seat, items: Dataset): Promise<void> {
    const former = this.#random.chance(RESUME_SHARE) ? this.#random.pick(this.#all) : undefined;
    const watcher = items.watch({ from: former?.position });
    const inherited = former && { ...former, seen: new Set(former.seen) };
    const start = await watcher.ready;
    const progress = inherited ?? this.#judge.start(start);
    this.#all.push(progress);
    this.#running.set(seat, progress);
    try {
      for await (const event of watcher) {
        this.#judge.see(progress, { name: nameOf(event), position: event.position });
        this.#world.counters.add("watch change seen");
        if (this.#random.chance(READ_BACK_SHARE)) await this.#readBack(items, event);
        if (!this.#isOver && this.#random.chance(LEAVE_SHARE)) return;
      }
    } finally {
      this.#running.delete(seat);
    }
  }

  async #readBack(items: Dataset, event: WatchEvent): Promise<void> {
    const value = await items.get(event.key);
    if (value?.length !== event.value?.length && !this.#isRolledBack)
      this.#world.complain(`a watcher saw ${nameOf(event)}, and a later read did not`);
  }
}

function nameOf({ key, value }: WatchEvent): string {
  return value === undefined ? `delete ${utf8.decode(key)}` : `put ${utf8.decode(key)} ${value.length}`;
}
