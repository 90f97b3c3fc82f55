/*
 * Relaxed writes, mixed with strict ones, flushes, closes, snapshots and ids.
 *
 * Each host has a client with a lock range of its own, and all share one more range. A lock that moves makes all writes durable, so each
 * seed draws how often clients leave their range, and how often they make a call that flushes.
 */
import type { ObjectStage } from "../objects/store-access.ts";
import type { RunPlan } from "../plan/run-plan.ts";
import type { Host } from "../scenario/fleet.ts";
import type { KernelCache } from "../world/kernel-cache.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { RelaxedCalls } from "./relaxed-calls.ts";

const KEYS_PER_RANGE = 8;
const SHARED_KEYS = keysOf("shared");

/** A client makes about so many steps in a run, however long that is. */
const STEP_COUNT = 200;

/** Writes that begin together share a journal entry. */
const BURST_MAX = 3;

/** An entry with such a value has several pages. */
const LONG_BYTES = 6000;

const SNAPSHOTS_MAX = 4;
const RETRY_MS = 100;

/** The clients of a run with `--cache relaxed`. In other runs it does nothing. */
export class RelaxedLoad {
  readonly calls: RelaxedCalls;
  readonly #stage: ObjectStage;
  readonly #isOn: boolean;
  readonly #thinkMsMax: number;
  readonly #keys: readonly string[];
  readonly #shares: Readonly<Record<"shared" | "strict" | "rare" | "long", number>>;
  #snapshotCount = 0;
  #runningCount = 0;
  #isStopping = false;

  constructor(stage: ObjectStage, { config, faults }: RunPlan, cache: KernelCache | undefined) {
    const random = stage.world.random("relaxed");
    const hasOtherClients = config.load.clientCount + config.load.visitorCount > 0;
    const isPunctual = faults.length > 0 && faults.every(({ kind }) => kind === "power-loss");
    this.calls = new RelaxedCalls(stage, isPunctual && !hasOtherClients);
    this.#stage = stage;
    this.#isOn = config.cache === "relaxed";
    this.#thinkMsMax = (2 * config.chaosMs) / STEP_COUNT;
    this.#keys = [...SHARED_KEYS, ...stage.fleet.hosts.flatMap((_, index) => keysOf(index))];
    this.#shares = {
      shared: random.pick([0, 0, 0.05, 0.5, 1]) ?? 0,
      strict: random.pick([0, 0.01, 0.1]) ?? 0,
      rare: random.pick([0, 0.02, 0.06]) ?? 0,
      long: random.pick([0, 0.02, 0.2]) ?? 0,
    };
    cache?.onLoss((loss) => this.calls.judge.struck(loss));
  }

  /** Clients that have not ended. */
  get runningCount(): number {
    return this.#runningCount;
  }

  start(): void {
    if (this.#isOn) this.#stage.fleet.hosts.forEach((host, index) => void this.#client(host, keysOf(index)));
  }

  /** No client begins another step. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Reads all keys and snapshots through each host. */
  async readAll(hosts: readonly Host[]): Promise<void> {
    if (!this.#isOn) return;
    for (const host of hosts)
      while (
        !(await this.calls.read(host, this.#keys)) ||
        !(await this.calls.readSnapshots(host, this.#keys))
      )
        await this.#stage.world.sleep(RETRY_MS);
  }

  async #client(host: Host, own: readonly string[]): Promise<void> {
    const { world } = this.#stage;
    const random = world.random(`relaxed/${host.name}`);
    let known: SimulatedProcess | undefined;
    this.#runningCount += 1;
    while (!this.#isStopping) {
      const { process } = host;
      // A new process reads first, because its writes would cover what was lost.
      if (process !== undefined && process === known) await this.#step(host, own, random);
      else if (await this.calls.read(host, [...own, ...SHARED_KEYS])) known = process;
      await world.sleep(random.range(0, this.#thinkMsMax));
    }
    this.#runningCount -= 1;
  }

  #step(host: Host, own: readonly string[], random: RandomStream): Promise<unknown> {
    const { shared, strict, rare, long } = this.#shares;
    if (random.chance(rare)) return this.#rareStep(host, random);
    const someKeys = (): readonly string[] =>
      random.shuffle([...(random.chance(shared) ? SHARED_KEYS : own)]).slice(0, random.between(1, 2));
    const call = (): Promise<boolean> => {
      const durability = random.chance(strict) ? "strict" : "relaxed";
      const wish = {
        keys: someKeys(),
        durability,
        valueBytes: random.chance(long) ? LONG_BYTES : 0,
      } as const;
      const dice = random.unit();
      if (dice < 0.2) return this.calls.read(host, wish.keys);
      return dice < 0.5 ? this.calls.transact(host, someKeys(), wish) : this.calls.write(host, wish);
    };
    return Promise.all(Array.from({ length: random.between(1, BURST_MAX) }, call));
  }

  #rareStep(host: Host, random: RandomStream): Promise<boolean> {
    const dice = random.unit();
    if (dice < 0.1) return this.calls.close(host);
    if (dice < 0.4) return this.calls.flush(host);
    if (dice < 0.7) return this.calls.allocateId(host);
    if (dice < 0.8 || this.#snapshotCount === SNAPSHOTS_MAX)
      return this.calls.readSnapshots(host, this.#keys);
    this.#snapshotCount += 1;
    return this.calls.snapshot(host);
  }
}

function keysOf(range: string | number): readonly string[] {
  return Array.from({ length: KEYS_PER_RANGE }, (_, index) => `${range}-key-${index}`);
}
