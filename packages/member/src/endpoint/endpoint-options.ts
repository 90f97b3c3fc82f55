/* The public types of a volume's endpoint, and the names that it shows. */
import type { DatasetReceiver, DatasetSender, EndpointTraits, VolumeCalls } from "@holdfast/environment";

/** A volume as a side of a replication. Closing it leaves the volume open. */
export type VolumeEndpoint = DatasetSender & DatasetReceiver & { readonly volume: VolumeCalls };

/** Which part of a volume is the side. */
export interface EndpointOptions {
  /** This dataset and those below it; the whole volume by default. At a target it need not exist. */
  readonly dataset?: string | undefined;
  /** The only object stores that the side reads and writes; all by default. Stores belong to no dataset, so `dataset` does not limit them. */
  readonly stores?: readonly string[] | undefined;
  /** The volume's URL, for messages and the commands in them; its fsid by default. */
  readonly url?: string | undefined;
  /** Bytes of items in a frame, up to 1 MiB; 256 KiB by default. */
  readonly frameBytes?: number | undefined;
  /** A larger object is received in parts of this size, and resumes behind the last whole part; 64 MiB by default. */
  readonly objectPartBytes?: number | undefined;
  /** Cancels this call. Each call of the endpoint takes its own signal. */
  readonly signal?: AbortSignal | undefined;
}

/** What every volume can do. */
export const VOLUME_TRAITS: EndpointTraits = {
  baseIsNewest: true,
  bookmarks: true,
  ranges: false,
  remedies: {
    setAside: "holdfast replicate set-aside {dataset}",
    rollBack: "holdfast replicate reset {snapshot}",
  },
};
