/* The public types of a volume's endpoint, and the names that it shows. */
import type { DatasetReceiver, DatasetSender, EndpointTraits, VolumeCalls } from "@holdfast/environment";

/** A volume as the source or target of a replication. Closing the endpoint leaves the volume open. */
export type VolumeEndpoint = DatasetSender &
  DatasetReceiver & {
    readonly volume: VolumeCalls;
    /**
     * Turns the objects that were received for a dataset into ordinary ones, which replication never replaces or deletes. Only local
     * endpoints have this method.
     */
    adoptObjects?(path: string, signal?: AbortSignal): Promise<void>;
  };

/** Options of an endpoint, including the part of the volume that it exposes. */
export interface EndpointOptions {
  /** Exposes only this dataset and its descendants; the whole volume by default. On a target, the dataset need not exist. */
  readonly dataset?: string | undefined;
  /** The object stores that the endpoint may read and write; all by default. Stores belong to no dataset, so `dataset` does not limit them. */
  readonly stores?: readonly string[] | undefined;
  /** The volume's URL, for messages and the commands that they suggest. By default the volume's fsid is shown. */
  readonly url?: string | undefined;
  /** Bytes of items in a frame, up to 1 MiB; 256 KiB by default. */
  readonly frameBytes?: number | undefined;
  /** Larger objects are received in parts of this size, and a transfer resumes after the last complete part; 64 MiB by default. */
  readonly objectPartBytes?: number | undefined;
  /** Cancels this call. Each call of the endpoint takes its own signal. */
  readonly signal?: AbortSignal | undefined;
}

/** The replication features that every volume supports. */
export const VOLUME_TRAITS: EndpointTraits = {
  baseIsNewest: true,
  verifiesReceive: true,
  bookmarks: true,
  ranges: false,
  remedies: {
    setAside: "holdfast replicate set-aside {dataset}",
    rollBack: "holdfast replicate reset {snapshot}",
  },
};
