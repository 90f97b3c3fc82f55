import { randomUUID } from "node:crypto";
import { hasCode } from "@holdfast/environment/internal";
import type { Dataset, Snapshot } from "@holdfast/datasets";
import type { Connection } from "./connection.ts";
import { isFenced } from "./errors.ts";

/** An ephemeral snapshot of the dataset, which is destroyed when its last user releases it. */
export class SharedSnapshot {
  /** Resolves when it is taken, and rejects if that failed. */
  readonly items: Promise<Snapshot>;
  readonly #connection: Connection;
  #settle: (items: Promise<Snapshot>) => void = () => {};
  #dataset: Dataset | undefined;
  #userCount = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.items = new Promise((resolve) => (this.#settle = resolve));
  }

  /** Resolves when it is taken or has failed. The error goes to its readers. */
  async take(): Promise<void> {
    this.#settle(
      this.#connection.read(async (dataset) => {
        const { name } = await dataset.snapshot(`level-${randomUUID()}`, { ephemeral: true });
        this.#dataset = dataset;
        return dataset.at(name);
      }),
    );
    await Promise.allSettled([this.items]);
  }

  retain(): this {
    this.#userCount += 1;
    return this;
  }

  async release(): Promise<void> {
    // Counted down afterwards, because users may join until it is taken.
    const [taken] = await Promise.allSettled([this.items]);
    this.#userCount -= 1;
    // The snapshots of an earlier membership have ended with it.
    if (this.#userCount > 0 || taken.status === "rejected" || this.#dataset !== this.#connection.dataset)
      return;
    try {
      await this.#connection.read((dataset) => dataset.destroySnapshot(taken.value.name));
    } catch (error) {
      if (!isFenced(error) && !hasCode(error, ...LEFT_TO_THE_SERVER)) throw error;
    }
  }
}

/** The snapshot is gone, or will go with its member. */
const LEFT_TO_THE_SERVER = [
  "ERR_HOLDFAST_SNAPSHOT_UNKNOWN",
  "ERR_HOLDFAST_SNAPSHOT_HELD",
  "ERR_HOLDFAST_DATASET_DESTROYED",
  "ERR_HOLDFAST_CLOSED",
];
