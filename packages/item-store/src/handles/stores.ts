/*
 * The two kinds of store under a handle. A handle finds out once, when it is made, which kind it has. `ItemStore` documents each call.
 */
import type { Cancel } from "@holdfast/environment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { Lookup } from "../caching/read-cache.ts";
import type { DatasetKeys } from "../keys/user-key.ts";
import type { Lifetimes } from "../lifetimes/lifetimes.ts";
import type { DatasetDirectory } from "../ports/directory.ts";
import type { ManifestView } from "@holdfast/compaction";
import type { LaneCall, LaneVerdict } from "../ports/lane-frames.ts";
import type { ProcedureCall } from "../ports/served-messages.ts";
import type { Wakes } from "./wakes.ts";
import type { Scan, ScanOptions } from "../scans/scan.ts";
import type { ScanAttempt, ShortScan } from "../scans/short-scan.ts";
import type { LivingTransaction, ReadViewReader, TrustingTransaction } from "../transactions/transaction.ts";
import type { ScanItem } from "../types/items.ts";
import type { Operation } from "../types/operation.ts";
import type { LogReader } from "../watch/log-reader.ts";
import type { DatasetGates } from "./gates.ts";
import type { IdPools } from "./id-pools.ts";

/** The calls that every store has. */
interface StoreCalls {
  get(key: Key, signal?: AbortSignal): Promise<Uint8Array | undefined>;
  view<T>(key: Key, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): Promise<T>;
  tryGet(key: Key): { readonly value: Uint8Array | undefined } | undefined;
  scan(range: KeyRange, options?: ScanOptions): AsyncGenerator<readonly ScanItem[]>;
  transact(operations: readonly Operation[], signal?: AbortSignal): Promise<void>;
  transaction<T>(run: (transaction: LivingTransaction) => Promise<T>, signal?: AbortSignal): Promise<T>;
}

/** A store without locks or a server: a volume at rest, or a snapshot. Both refuse writes. */
export interface ReadOnlyItemStore extends StoreCalls {
  /** Finds the volume's datasets by name. The store of a snapshot has no directory. */
  readonly directory?: DatasetDirectory | undefined;
  /** The one manifest that a volume at rest reads. */
  readonly fixedManifest?: { readonly version: bigint; readonly view: ManifestView };
}

/** The store of a member. */
export interface LiveItemStore extends StoreCalls {
  readonly isLive: true;
  readonly directory: DatasetDirectory | undefined;
  readonly gates: DatasetGates;
  readonly idPools: IdPools;
  readonly lifetimes: Lifetimes;
  readonly logReader: LogReader | undefined;
  readonly wakes: Wakes;

  viewSoon<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): T | Promise<T>;
  findText(keys: DatasetKeys, text: string, mayYield: boolean): Lookup;
  tryAtOneMoment<T>(reads: () => T): T | undefined;
  scanLiving(scan: Omit<Scan, "isLiving">): AsyncGenerator<readonly ScanItem[]>;
  tryScanLiving(scan: ShortScan): ScanAttempt;
  trustingTransaction<T>(
    run: (tx: TrustingTransaction) => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T>;
  takeReadView(range: KeyRange, signal: AbortSignal | undefined): Promise<ReadViewReader>;
  holdCaches(): Cancel;
  awaitMerges(signal: AbortSignal | undefined): Promise<void>;
  spare(manifest: { readonly view: ManifestView }, range: KeyRange): Promise<Cancel>;

  copyOf(operations: readonly Operation[]): readonly Operation[];
  settled(): Promise<void>;
  flushWrites(): Promise<void>;
  mayRelax(): boolean;
  obstacle(): string | undefined;

  readonly hasLane: boolean;
  tryLane(call: LaneCall): Promise<LaneVerdict> | undefined;
  isServed(key: Key): boolean;
  shipIncrement(increment: Operation, signal: AbortSignal | undefined): Promise<Operation | undefined>;
  shipCall(call: ProcedureCall, signal: AbortSignal | undefined): Promise<Uint8Array | undefined>;
  slowdown(): number;
}

/** True for the store of a member. */
export function isLive(store: StoreCalls): store is LiveItemStore {
  return "isLive" in store && store.isLive === true;
}
