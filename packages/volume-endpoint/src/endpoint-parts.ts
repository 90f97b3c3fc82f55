/* The dependencies and helpers that the parts of a volume's endpoint share. */
import type { Clock } from "@holdfast/environment";
import type { PlainStore, StoreSettings } from "@holdfast/object-store/internal";
import type { EndpointMember } from "./endpoint-member.ts";

/** The member behind an endpoint. */
export interface EndpointParts {
  readonly member: EndpointMember;
  readonly clock: Clock;
  readonly sizeBytes: number;
  readonly stores: (signal: AbortSignal | undefined) => Promise<ReadonlyMap<string, PlainStore>>;
  readonly putStore: (
    name: string,
    settings: StoreSettings,
    signal: AbortSignal | undefined,
  ) => Promise<void>;
  /** Absent for a volume that is only read. */
  readonly backedUp?: (signal: AbortSignal | undefined) => Promise<void>;
  /** The stores that the endpoint may use; undefined means all. */
  readonly givenStores?: ReadonlySet<string> | undefined;
}

/** The codes that say that a dataset, a snapshot or a bookmark does not exist. */
export const GONE: readonly string[] = [
  "ERR_HOLDFAST_DATASET_UNKNOWN",
  "ERR_HOLDFAST_DATASET_DESTROYED",
  "ERR_HOLDFAST_SNAPSHOT_UNKNOWN",
  "ERR_HOLDFAST_SNAPSHOT_DESTROYED",
  "ERR_HOLDFAST_BOOKMARK_UNKNOWN",
];
