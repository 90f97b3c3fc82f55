/*
 * The interface of a volume for commands, whether this process is a member or talks to one.
 */
import type { SignalOptions } from "@holdfast/environment";
import type { Change, Entry } from "@holdfast/item-store";
import type { LockList } from "@holdfast/lock-protocol";
import type { FenceOptions, TuneChange } from "@holdfast/member";
import type { Caller } from "@holdfast/remote";
import type { FenceReply, StatusReply } from "@holdfast/volume";

/** Which items to read; see the scan command. */
export interface AccessScan {
  readonly from?: Uint8Array | string;
  readonly to?: Uint8Array | string;
  readonly prefix?: Uint8Array | string;
  readonly limit?: number;
  readonly reverse?: boolean;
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
  get(dataset: string, key: Uint8Array | string, options?: SignalOptions): Promise<Uint8Array | undefined>;
  batch(dataset: string, changes: readonly Change[], options?: SignalOptions): Promise<void>;
  /** Items in order, page by page, as they were at one moment. */
  pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void>;
  datasets(options?: SignalOptions): Promise<readonly string[]>;
  createDataset(name: string, options?: SignalOptions): Promise<void>;
  renameDataset(name: string, newName: string, options?: SignalOptions): Promise<void>;
  destroyDataset(name: string, options?: SignalOptions): Promise<void>;
  status(options?: SignalOptions): Promise<StatusReply>;
  /** The named locks whose names begin with `prefix`. */
  locks(prefix: string, options?: SignalOptions): Promise<LockList>;
  tune(change: TuneChange, options?: SignalOptions): Promise<void>;
  fence(request: AccessFence, options?: SignalOptions): Promise<FenceReply>;
  close(): Promise<void>;
}

/** A caller that reports how it reaches its volume. */
export interface VolumeCaller<Via = Access["via"] | "remote member"> extends Caller {
  readonly via: Via;
}
