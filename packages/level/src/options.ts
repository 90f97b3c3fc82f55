import type { Durability } from "@holdfast/item-store";
import type { OpenVolumeOptions } from "@holdfast/volume-node";
import type { AbstractDatabaseOptions } from "abstract-level";

/** An option of all writes. */
export interface SyncOptions {
  /** If true, the write and all earlier ones are durable when it resolves, also in a relaxed database. */
  readonly sync?: boolean | undefined;
}

/** The options of abstract-level, and those of this implementation. */
export interface HoldfastLevelOptions<K = unknown, V = unknown> extends AbstractDatabaseOptions<K, V> {
  /** The dataset that holds the entries; "main" by default. */
  readonly dataset?: string | undefined;
  /**
   * "strict" (default): a write resolves when it is on the disk. "relaxed": a write to a folder resolves when the kernel has it, unless it
   * has `sync: true`. A loss of power may then take about the last second.
   */
  readonly durability?: Durability | undefined;
  /** The initial size of a volume that is created in a folder; 16 MiB by default. */
  readonly sizeBytes?: number | bigint | undefined;
  /** How to open the volume, if the location is a path or a URL. */
  readonly volume?: Omit<OpenVolumeOptions, "keepsAlive"> | undefined;
  /** If true, a batch that exceeds the size limit of a transaction is written in parts, and is not atomic. By default it is refused. */
  readonly splitsLargeBatches?: boolean | undefined;
}
