/*
 * Stops all writes of a volume that has handed over or lost the address of its backup, because no restore would have them.
 *
 * Items are stopped as those of a read-only dataset are: no WRITE lock is granted, and the granted ones are taken back.
 * The other changes are requests to the server. In a hand-over, the writes go on until the programs have ended their handlers.
 */
import { DATASET_ZONE, partOfLock } from "@holdfast/item-store/internal";
import { ObjectCommand } from "@holdfast/object-store/internal";
import {
  BackupCommand,
  type BackupStop,
  DatasetCommand,
  ReceiveCommand,
  Refusal,
} from "@holdfast/volume/internal";
import { unpackKey } from "@holdfast/wire-format/internal";
import { RefusedError } from "../refusals.ts";
import type { ServiceContext } from "../service.ts";
import type { Subscribers } from "./subscribers.ts";

/** The requests that change what a backup holds. */
const CHANGES: ReadonlySet<number> = new Set([
  BackupCommand.mayWrite,
  ...(["create", "rename", "destroy", "setProperties", "promote", "allocateIds"] as const).map(
    (name) => DatasetCommand[name],
  ),
  ...(["putStore", "dropStore", "record", "publish", "delete", "adopt"] as const).map(
    (name) => ObjectCommand[name],
  ),
  ...(["beginStream", "beginRestore", "accept"] as const).map((name) => ReceiveCommand[name]),
]);

/** The stop of one server. */
export class WriteStop {
  /** Resolves when the programs have obeyed the stop, and no write that began before it can take effect any more. */
  settled: Promise<unknown> = Promise.resolve();
  /** Present once writes are refused. It resolves when no earlier one can take effect any more. */
  banned: Promise<unknown> | undefined;
  readonly #context: ServiceContext;
  readonly #known: () => Promise<unknown>;
  readonly #subscribers: Subscribers;
  readonly #running: Set<Promise<unknown>> = new Set();
  #stop: BackupStop | undefined;

  /** @param known - Resolves when the server knows all locks and subscribers. */
  constructor(context: ServiceContext, known: () => Promise<unknown>, subscribers: Subscribers) {
    this.#context = context;
    this.#known = known;
    this.#subscribers = subscribers;
  }

  set(stop: BackupStop | undefined): void {
    if (stop === this.#stop) return;
    const { committer } = this.#context;
    this.#stop = stop;
    this.#subscribers.announce({ stop });
    if (stop === undefined) {
      [committer.bansAll, this.banned, this.settled] = [false, undefined, Promise.resolve()];
      return;
    }
    const obeyed = this.#known().then(() => this.#subscribers.obeyed());
    const settled: Promise<unknown> =
      stop === "handing" && !committer.bansAll
        ? obeyed.then(() => (this.settled === settled ? this.#ban() : this.settled))
        : Promise.all([obeyed, this.#ban()]);
    this.settled = settled;
    // It fails only when the reign ends.
    void Promise.allSettled([settled]);
  }

  /** Runs a request, or refuses it. */
  pass(command: number, handle: () => Promise<Uint8Array>): Promise<Uint8Array> {
    if (!CHANGES.has(command)) return handle();
    if (this.#context.committer.bansAll)
      return Promise.reject(new RefusedError(Refusal.superseded, "the backup has another owner"));
    const running = handle().finally(() => this.#running.delete(running));
    this.#running.add(running);
    return running;
  }

  #ban(): Promise<unknown> {
    this.#context.committer.bansAll = true;
    return (this.banned ??= Promise.all([this.#recall(), Promise.allSettled(this.#running)]));
  }

  async #recall(): Promise<void> {
    const { locks, datasets } = this.#context;
    await this.#known();
    const written = new Set<bigint>();
    for (const { range } of locks.writeLocks()) {
      const { zone, first } = unpackKey((partOfLock(range)?.whole ?? range).start);
      if (zone === DATASET_ZONE) written.add(first);
    }
    // One after another, because a transaction over several datasets may hold one lock while it waits for the next.
    for (const dataset of written) await datasets.bar(dataset, () => Promise.resolve());
  }
}
