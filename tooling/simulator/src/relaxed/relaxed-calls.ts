/*
 * The calls on the dataset with relaxed writes. Each runs in the process of a member, and tells the judge what it has done and seen.
 */
import { invariant, utf8 } from "@holdfast/environment";
import { type Dataset, portOf, withDurability } from "@holdfast/datasets/internal";
import type { Durability } from "@holdfast/item-store/internal";
import type { ObjectStage } from "../objects/store-access.ts";
import type { DatasetMember } from "../scenario/cluster.ts";
import type { Host } from "../scenario/fleet.ts";
import { batch } from "../scenario/lane-calls.ts";
import { openOrCreate } from "../snapshots/side-dataset.ts";
import { type Found, LossJudge } from "./loss-judge.ts";

const DATASET = "relaxed";

/** One write to make. */
export interface WriteWish {
  readonly keys: readonly string[];
  readonly durability: Durability;
  readonly valueBytes: number;
}

interface Cut {
  readonly name: string;
  readonly beganAt: number;
  readonly endedAt: number;
  /** What its first reader has found. */
  content?: string;
}

/** The judged calls of one run. Each resolves with false if it has failed. */
export class RelaxedCalls {
  readonly judge: LossJudge;
  readonly #stage: ObjectStage;
  readonly #handles: WeakMap<DatasetMember, Dataset> = new WeakMap();
  readonly #cuts: Cut[] = [];
  readonly #ids: Set<bigint> = new Set();

  constructor(stage: ObjectStage, isPunctual: boolean) {
    this.#stage = stage;
    this.judge = new LossJudge({
      isPunctual,
      nowMs: () => stage.world.nowMs,
      complain: (message) => this.#complain(message),
      count: (point) => stage.counters.add(point),
    });
  }

  write(host: Host, { keys, durability, valueBytes }: WriteWish): Promise<boolean> {
    return this.#call(host, `${durability} write`, async (dataset, { hasLane }) => {
      const write = this.judge.begin(keys, durability);
      const [handle, value] = [withDurability(dataset, durability), write.name.padEnd(valueBytes)];
      const [only] = keys;
      if (only !== undefined && keys.length === 1 && !hasLane) await handle.put(only, value);
      else
        await batch(
          handle,
          keys.map((key) => ({ key, value })),
          hasLane,
        );
      this.judge.acknowledged(write);
    });
  }

  transact(
    host: Host,
    reads: readonly string[],
    { keys, durability, valueBytes }: WriteWish,
  ): Promise<boolean> {
    return this.#call(host, `${durability} transaction`, async (dataset) => {
      const beganAt = this.judge.now();
      const last = await withDurability(dataset, durability).transaction(async (transaction) => {
        const found = await find(transaction, reads);
        const write = this.judge.begin(keys, durability, found);
        for (const key of keys) transaction.put(key, write.name.padEnd(valueBytes));
        return { found, write };
      });
      this.judge.read(beganAt, last.found);
      this.judge.acknowledged(last.write);
    });
  }

  read(host: Host, keys: readonly string[]): Promise<boolean> {
    return this.#call(host, "relaxed read", async (dataset) => {
      const beganAt = this.judge.now();
      this.judge.read(beganAt, await find(dataset, keys));
    });
  }

  flush(host: Host): Promise<boolean> {
    return this.#call(host, "relaxed flush", async (dataset) => {
      const beganAt = this.judge.now();
      await portOf(dataset).live?.flushWrites();
      this.judge.flushed(beganAt);
    });
  }

  /** Closes the member, and starts another in its place. */
  async close(host: Host): Promise<boolean> {
    const { fleet } = this.#stage;
    const beganAt = this.judge.now();
    const { type } = await fleet.leave(host);
    if (type === "value") this.judge.flushed(beganAt);
    fleet.startLater(host, 0);
    return type === "value";
  }

  allocateId(host: Host): Promise<boolean> {
    return this.#call(host, "relaxed id", async (dataset) => {
      const id = await withDurability(dataset, "relaxed").allocateIds(1);
      if (this.#ids.has(id)) this.#complain(`the id ${id} was given out twice`);
      this.#ids.add(id);
    });
  }

  snapshot(host: Host): Promise<boolean> {
    return this.#call(host, "relaxed snapshot", async (dataset) => {
      const beganAt = this.judge.now();
      const { name } = await dataset.snapshot(`at-${beganAt}`);
      this.judge.cut(beganAt);
      this.#cuts.push({ name, beganAt, endedAt: this.judge.now() });
    });
  }

  /** @param keys - The same in each call. */
  readSnapshots(host: Host, keys: readonly string[]): Promise<boolean> {
    return this.#call(host, "relaxed snapshots read", async (dataset) => {
      for (const cut of this.#cuts) {
        const found = await find(dataset.at(cut.name), keys);
        this.judge.readSnapshot(cut.beganAt, cut.endedAt, found);
        const content = [...found.values()].join();
        cut.content ??= content;
        if (content !== cut.content)
          this.#complain(`a snapshot has changed from ${cut.content} to ${content}`);
      }
    });
  }

  async #call(
    host: Host,
    point: string,
    action: (dataset: Dataset, at: DatasetMember) => Promise<void>,
  ): Promise<boolean> {
    const { type } = await this.#stage.fleet.call(host, async ({ datasets: at }) => {
      invariant(at !== undefined, "only a cluster with datasets gets relaxed writes");
      const dataset = this.#handles.get(at) ?? (await openOrCreate(at.member, DATASET));
      this.#handles.set(at, dataset);
      invariant(portOf(dataset).live?.mayRelax() === true, "a member on a cached device honours the option");
      await action(dataset, at);
    });
    if (type === "value") this.#stage.counters.add(point);
    return type === "value";
  }

  #complain(message: string): void {
    this.#stage.onViolation({ type: "not-durable", message });
  }
}

async function find(
  source: { get(key: string): Promise<Uint8Array | undefined> },
  keys: readonly string[],
): Promise<Found> {
  const found = new Map<string, string | undefined>();
  for (const key of keys) {
    const value = await source.get(key);
    found.set(key, value && utf8.decode(value).trimEnd());
  }
  return found;
}
