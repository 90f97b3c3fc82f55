/* The parts of `open` that `holdfast/level` uses: the folder, its growth, the exit, and rejoining. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { checkFunction, checkSignal, Mutex, objectWith } from "@holdfast/environment/internal";
import {
  type Change,
  collectionRefusal,
  type DatasetIdentity,
  type DatasetPort,
  type DatasetScanOptions as ScanOptions,
  type Durability,
  type Entry,
  pagesOf,
  scanOptionsOf,
  writeChanges,
} from "@holdfast/item-store/internal";
import { writeByLane } from "@holdfast/datasets/internal";
import {
  FIRST_SIZE_BYTES,
  type Lasting,
  type OpenVolumeOptions,
  type VolumePort,
} from "@holdfast/volume-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { scanOrRefusal } from "../calls/call-errors.ts";
import { CallReporter } from "../calls/call-reporter.ts";
import { LocationError } from "./errors.ts";
import { LastingScan } from "../items/lasting-scan.ts";
import { openWithRoom } from "./opening-room.ts";
import { type FoundVolume, MEMORY } from "./location.ts";
import { CallLine } from "../order/call-line.ts";
import { change } from "../calls/remedies.ts";
import { SharedVolume } from "./shared-volume.ts";

/** How to open a {@link LastingDataset}. */
export interface LastingDatasetOptions {
  /** If false, a missing volume is not created. Default true. */
  readonly create?: boolean | undefined;
  /** The first size of a volume that is made in a folder. */
  readonly sizeBytes?: number | undefined;
  /** Handles of one process with equal options share a membership. `signal` concerns only this opening, and `onLost` only this handle. */
  readonly volume?: Omit<OpenVolumeOptions, "keepsAlive"> | undefined;
  /** Called before the volume is opened, with true if this call has made it. It may throw to refuse the volume. */
  readonly onFound?: ((isNew: boolean) => void) | undefined;
}

/**
 * For adapters that need a dataset itself, as `holdfast/level` does. Programs use `open`.
 *
 * @param location - A folder, a volume's path or URL, or ":memory:".
 * @param openDataset - Called for each membership.
 * @throws as `open`.
 */
export async function openLastingDataset(
  location: string,
  openDataset: (volume: VolumePort) => Promise<DatasetPort>,
  { create, sizeBytes = FIRST_SIZE_BYTES, volume = {}, onFound }: LastingDatasetOptions = {},
): Promise<LastingDataset> {
  objectWith()("options.volume", volume);
  const { signal, onLost, ...member } = volume;
  if (signal !== undefined) checkSignal("volume.signal", signal);
  if (onLost !== undefined) checkFunction("volume.onLost", onLost);
  // Level stored its data in a folder of this name up to 0.3. An empty database in its place would look like a loss.
  if (location === MEMORY && existsSync(join(MEMORY, VOLUME_NAME)))
    throw new LocationError(MEMORY, "ambiguous");
  const listener = (error: Error): void => onLost?.(error);
  const openPlain = async (joined: VolumePort): Promise<DatasetPort> => {
    const dataset = await openDataset(joined);
    if (dataset.holdsCollection) throw collectionRefusal(dataset.name);
    return dataset;
  };
  const open = async (found: FoundVolume): Promise<LastingDataset> => {
    onFound?.(found.isNew);
    const handle = new LastingDataset(() => {
      const shared = SharedVolume.takeEqual(found, member);
      shared.events.on("lost", listener);
      return { shared, listener, dataset: shared.tenure.derive(openPlain) };
    });
    try {
      await handle.open(signal);
      return handle;
    } catch (error) {
      // Opening has failed, and that error is thrown. An error from this cleanup would be less useful, and is ignored.
      await Promise.allSettled([handle.release()]);
      throw error;
    }
  };
  return await openWithRoom(location, { create, sizeBytes, signal }, open);
}

interface Share {
  readonly shared: SharedVolume;
  readonly listener: (error: Error) => void;
  readonly dataset: Lasting<DatasetPort>;
  /** A handle of the same dataset with relaxed durability. It is created at the first relaxed write. */
  relaxed?: Lasting<DatasetPort>;
}

function relaxedOf({ shared, dataset }: Share): Lasting<DatasetPort> {
  shared.noteRelaxed();
  return dataset.derive((strict) => Promise.resolve(strict.withDurability("relaxed")));
}

/** A dataset that stays usable across memberships. Only calls in progress keep the process alive. */
export class LastingDataset {
  readonly #take: () => Share;
  readonly #writing: Mutex = new Mutex();
  #share: Share;
  #identity: DatasetIdentity | undefined;
  #closing: Promise<void> | undefined;

  constructor(take: () => Share) {
    this.#take = take;
    this.#share = take();
  }

  /** Undefined while this process is not a member. */
  get dataset(): DatasetPort | undefined {
    return this.#share.dataset.now?.value;
  }

  /** The call order that all handles of this dataset share. The methods below do not enter it; the caller must do so. */
  get line(): CallLine {
    return new CallLine(this.#share.shared.line, this.#identity?.id);
  }

  async open(signal: AbortSignal | undefined): Promise<void> {
    await this.#share.shared.backup.open(undefined, signal);
    this.#identity = await this.#share.dataset.repeat(
      async (dataset) => ({ id: dataset.id, name: dataset.name }),
      signal,
    );
  }

  /** Runs an idempotent read, and retries it if the membership is lost. */
  read<R>(work: (dataset: DatasetPort) => Promise<R>): Promise<R> {
    return this.#reporter.run("read", "other", () => this.#share.dataset.repeat(work, undefined), true);
  }

  /** A scan that continues at the same point in time under the next membership. Its values are views of caches: do not write to them. */
  pages(options: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    const pages = scanOrRefusal(() =>
      pagesOf(new LastingScan({ dataset: this.#share.dataset }, scanOptionsOf(options))),
    );
    return this.#reporter.isTraced ? this.#reporter.steps("scan", pages) : pages;
  }

  /**
   * Writes changes of about `sizeBytes`, after the earlier ones of this handle. The volume of a folder grows for them. They have no fields
   * but `key` and `value`, and must stay unchanged.
   */
  write(changes: readonly Change[], sizeBytes: number, durability?: Durability): Promise<void> {
    const share = this.#share;
    const dataset = durability === "relaxed" ? (share.relaxed ??= relaxedOf(share)) : share.dataset;
    const changing = { kind: "write", growth: share.shared.growth, sizeBytes, signal: undefined } as const;
    const write = (port: DatasetPort): Promise<void> =>
      writeByLane(port, changes, () => writeChanges(port, changes, undefined));
    return this.#writing.run(() => change(dataset, write, changing));
  }

  /** Counts and traces one call that writes. {@link write} does not, because several calls may share its commit. */
  reportWrite<R>(call: string, work: () => Promise<R>): Promise<R> {
    return this.#reporter.run(call, "write", work, true);
  }

  /** Closes the handle without waiting for calls in flight. If closing fails, the handle stays open. */
  close(): Promise<void> {
    return (this.#closing ??= this.release().catch((error: unknown) => {
      this.#share = this.#take();
      this.#closing = undefined;
      throw error;
    }));
  }

  release(): Promise<void> {
    const { shared, listener } = this.#share;
    shared.events.off("lost", listener);
    return shared.release();
  }

  get #reporter(): CallReporter {
    return new CallReporter(this.#share.shared, { collection: this.#identity?.name });
  }
}
