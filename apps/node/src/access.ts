/*
 * What the commands need of a volume, whether this process is a member or talks to one.
 */
import type { LockList } from "@holdfast/lock-protocol";
import type { Change, Entry, StatusReply, TuneRequest, FenceReply, FenceRequest } from "@holdfast/member";
import type { Call } from "./calls/call.ts";

/** Which items to read; see the scan command. */
export interface AccessScan {
  readonly from?: Uint8Array | string;
  readonly to?: Uint8Array | string;
  readonly prefix?: Uint8Array | string;
  readonly limit?: number;
  readonly reverse?: boolean;
  /** Another spelling of `reverse`. */
  readonly isReverse?: boolean;
}

/** Somebody's way to a volume. `get` and `pages` also read snapshots: "main@monday". */
export interface Access {
  /** For people: how the volume is reached. */
  readonly via: "own membership" | "local member" | "volume at rest";
  get(dataset: string, key: Uint8Array | string): Promise<Uint8Array | undefined>;
  batch(dataset: string, changes: readonly Change[]): Promise<void>;
  /** Items in order, page by page. */
  pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void>;
  datasets(): Promise<readonly string[]>;
  createDataset(name: string): Promise<void>;
  renameDataset(name: string, newName: string): Promise<void>;
  destroyDataset(name: string): Promise<void>;
  status(): Promise<StatusReply>;
  /** The named locks whose names begin with `prefix`. */
  locks(prefix: string): Promise<LockList>;
  tune(change: TuneRequest): Promise<void>;
  fence(request: FenceRequest): Promise<FenceReply>;
  close(): Promise<void>;
}

/** The same with the calls that only commands make. */
export interface CommandAccess extends Omit<Access, "via"> {
  readonly via: Access["via"] | "remote member";
  call<Request, Reply>(call: Call<Request, Reply>, request: Request): Promise<Reply>;
}
