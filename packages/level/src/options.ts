import type { AbstractDatabaseOptions } from "abstract-level";
import type { OpenVolumeOptions } from "holdfast";

/** The options of abstract-level, and those of this implementation. */
export interface HoldfastLevelOptions<K = unknown, V = unknown> extends AbstractDatabaseOptions<K, V> {
  /** The dataset that holds the entries; "main" by default. */
  readonly dataset?: string | undefined;
  /** The initial size of a volume that is created in a folder; 256 MiB by default. */
  readonly sizeBytes?: number | bigint | undefined;
  /** How to open the volume, if the location is a path or a URL. */
  readonly volume?: Omit<OpenVolumeOptions, "keepsAlive"> | undefined;
  /** If true, a batch that exceeds the size limit of a transaction is written in parts, and is not atomic. By default it is refused. */
  readonly splitsLargeBatches?: boolean | undefined;
}
