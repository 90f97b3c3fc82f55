/*
 * The interface of a volume for commands, whether this process is a member or talks to one.
 */
import type { Cancellation } from "@holdfast/environment";
import type { Change, Entry } from "@holdfast/item-store";
import type { LockList } from "@holdfast/lock-protocol";
import type { FenceOptions, TuneChange } from "@holdfast/member";
import type { Caller } from "@holdfast/remote/internal";
import type { FenceReply, StatusReply } from "@holdfast/volume";

/** Which items to read; see the scan command. */
export interface AccessScan {
  readonly from?: Uint8Array | string;
  readonly to?: Uint8Array | string;
  readonly prefix?: Uint8Array | string;
  readonly limit?: number;
  readonly reverse?: boolean;
  /** Another spelling of `reverse`. */
  readonly isReverse?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Which member to fence, and how. */
export interface AccessFence extends FenceOptions {
  readonly rid: bigint;
}

/** Access to a volume. `get` and `pages` also read snapshots: "main@monday". */
export interface Access {
  /** How the volume is reached, for display. */
  readonly via: "own membership" | "local member" | "volume at rest";
  get(dataset: string, key: Uint8Array | string, options?: Cancellation): Promise<Uint8Array | undefined>;
  batch(dataset: string, changes: readonly Change[], options?: Cancellation): Promise<void>;
  /** Items in order, page by page, as they were at one moment. */
  pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void>;
  datasets(options?: Cancellation): Promise<readonly string[]>;
  createDataset(name: string, options?: Cancellation): Promise<void>;
  renameDataset(name: string, newName: string, options?: Cancellation): Promise<void>;
  destroyDataset(name: string, options?: Cancellation): Promise<void>;
  status(options?: Cancellation): Promise<StatusReply>;
  /** The named locks whose names begin with `prefix`. */
  locks(prefix: string, options?: Cancellation): Promise<LockList>;
  tune(change: TuneChange, options?: Cancellation): Promise<void>;
  fence(request: AccessFence, options?: Cancellation): Promise<FenceReply>;
  close(): Promise<void>;
}

/** A caller that reports how it reaches its volume. */
export interface VolumeCaller<Via = Access["via"] | "remote member"> extends Caller {
  readonly via: Via;
}
