// Holdfast 0.2.0-dev, commit 15a42f4a: the types of documented names. Made by `npm run surface`.
import { RequestListener as RequestListener } from "node:http";
import { MessagePort as MessagePort$2 } from "node:worker_threads";
// @boundaries-ignore A dependency of the recorded package.
import { AbstractLevel as AbstractLevel } from "abstract-level";
// @boundaries-ignore A dependency of the recorded package.
import { AbstractDatabaseOptions as AbstractDatabaseOptions } from "abstract-level";
import { Readable as Readable } from "node:stream";
import { Writable as Writable } from "node:stream";
// @boundaries-ignore A dependency of the recorded package.
import { AbstractSnapshot as AbstractSnapshot } from "abstract-level";
type Bytes = Uint8Array | string;
interface Change extends LifetimeOptions {
    readonly key: Bytes;
    readonly value?: Bytes | undefined;
}
interface Codec<T> {
    encode(value: T): Bytes;
    decode(bytes: Uint8Array): T;
}
declare class CounterError extends HoldfastError<"ERR_HOLDFAST_NOT_A_COUNTER" | "ERR_HOLDFAST_COUNTER_OVERFLOW", {
    readonly key: string;
}> {
    protected constructor();
}
declare class DecodingError extends HoldfastError<"ERR_HOLDFAST_DECODING", {
    readonly key: string;
}> {
    protected constructor();
}
interface EncodedChange<T> extends LifetimeOptions {
    readonly key: string;
    readonly value?: T | undefined;
}
declare class EncodedDataset<T> {
    protected constructor();
    get(key: string, signal?: AbortSignal): Promise<T | undefined>;
    getMany(keys: readonly string[], signal?: AbortSignal): Promise<(T | undefined)[]>;
    put(key: string, value: T, options?: WriteOptions | AbortSignal): Promise<void>;
    delete(key: string, signal?: AbortSignal): Promise<void>;
    batch(changes: readonly EncodedChange<T>[], signal?: AbortSignal): Promise<void>;
    compareAndSet(key: string, expected: T | undefined, value: T | undefined, options?: WriteOptions | AbortSignal): Promise<boolean>;
    increment(key: string, by?: number, options?: WriteOptions | AbortSignal): Promise<number>;
    lifetime(key: string, signal?: AbortSignal): Promise<ItemLifetime | undefined>;
    count(options?: ItemRangeOptions): Promise<number>;
    deleteRange(options: ItemRangeOptions): Promise<number>;
    scan(options?: ScanOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
    watch(options?: WatchOptions): Watcher<WatchEvent<string, T>>;
    transaction<R>(run: (transaction: EncodedTransaction<T>) => Promise<R>, signal?: AbortSignal): Promise<R>;
}
interface EncodedEntry<T> extends EntryLifetime {
    readonly key: string;
    readonly value: T;
}
interface EncodedTransaction<T> {
    get(key: string): Promise<T | undefined>;
    getMany(keys: readonly string[]): Promise<(T | undefined)[]>;
    put(key: string, value: T, options?: LifetimeOptions): void;
    delete(key: string): void;
}
interface ItemLifetime extends EntryLifetime {
    readonly expiresMs?: number | undefined;
    readonly ephemeral: boolean;
}
interface ItemOwner {
    close(): Promise<void>;
}
interface ItemRangeOptions extends Pick<ScanOptions, "from" | "to" | "prefix" | "signal"> {
    readonly onProgress?: ((count: number) => void) | undefined;
}
interface LifetimeOptions {
    readonly expiresMs?: number | undefined;
    readonly expiresAtMs?: number | undefined;
    readonly ephemeral?: boolean | ItemOwner | undefined;
}
interface WriteOptions extends LifetimeOptions {
    readonly signal?: AbortSignal | undefined;
}
declare class ClosedError extends HoldfastError<"ERR_HOLDFAST_CLOSED", Record<string, never>> {
    protected constructor();
}
interface CloseOptions {
    readonly signal?: AbortSignal | undefined;
}
declare class CloseTimeoutError extends HoldfastError<"ERR_HOLDFAST_CLOSE_TIMEOUT", {
    readonly step: string;
    readonly waitedMs: number;
}> {
    protected constructor();
}
declare class Dataset {
    readonly name: string;
    protected constructor();
    info(options?: DatasetCallOptions): Promise<DatasetInfo>;
    setProperties(properties: DatasetProperties, options?: DatasetCallOptions): Promise<void>;
    promote(options?: DatasetCallOptions): Promise<void>;
    allocateIds(count: number, options?: DatasetCallOptions): Promise<bigint>;
    get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined>;
    getMany(keys: readonly Bytes[], signal?: AbortSignal): Promise<(Uint8Array | undefined)[]>;
    view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): Promise<T>;
    tryGet(key: Bytes): {
        readonly value: Uint8Array | undefined;
    } | undefined;
    lifetime(key: Bytes, signal?: AbortSignal): Promise<ItemLifetime | undefined>;
    as(encoding: "text"): EncodedDataset<string>;
    as<T = unknown>(encoding: "json" | Codec<T>): EncodedDataset<T>;
    put(key: Bytes, value: Bytes, options?: WriteOptions | AbortSignal): Promise<void>;
    compareAndSet(key: Bytes, expected: Bytes | undefined, value: Bytes | undefined, options?: WriteOptions | AbortSignal): Promise<boolean>;
    increment(key: Bytes, by?: number, options?: WriteOptions | AbortSignal): Promise<number>;
    count(options?: ItemRangeOptions): Promise<number>;
    deleteRange(options: ItemRangeOptions): Promise<number>;
    delete(key: Bytes, signal?: AbortSignal): Promise<void>;
    batch(changes: readonly Change[], signal?: AbortSignal): Promise<void>;
    transaction<T>(run: (transaction: TransactionPart) => Promise<T>, signal?: AbortSignal): Promise<T>;
    pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
    scan(options?: ScanOptions): AsyncGenerator<Entry, void, void>;
    watch(options?: WatchOptions): Watcher;
    snapshot(name: string, options?: SnapshotOptions): Promise<SnapshotInfo>;
    snapshots(options?: PastOptions): Promise<readonly SnapshotInfo[]>;
    destroySnapshot(name: string, options?: DestroySnapshotOptions): Promise<void>;
    bookmark(snapshot: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo>;
    bookmarks(options?: PastOptions): Promise<readonly BookmarkInfo[]>;
    destroyBookmark(name: string, options?: IdentityOptions): Promise<void>;
    hold(snapshot: string, tag: string, options?: IdentityOptions): Promise<void>;
    release(snapshot: string, tag: string, options?: IdentityOptions): Promise<void>;
    at(snapshot: string, options?: Pick<IdentityOptions, "guid">): Snapshot;
    changes(options: ChangesOptions): AsyncGenerator<ChangedEntry, void, void>;
    changePages(options: ChangesOptions): AsyncGenerator<readonly ChangedEntry[], void, void>;
    estimateChanges(options: ChangesOptions): Promise<ChangesEstimate>;
    rollback(snapshot: string, options?: RollbackOptions): Promise<void>;
    clone(snapshot: string, newName: string, options?: CloneOptions): Promise<Dataset>;
}
declare class DatasetDestroyedError extends HoldfastError<"ERR_HOLDFAST_DATASET_DESTROYED", {
    readonly dataset: string;
}> {
    protected constructor();
}
declare class DatasetError extends HoldfastError<"ERR_HOLDFAST_DATASET_UNKNOWN" | "ERR_HOLDFAST_DATASET_EXISTS", {
    readonly dataset: string;
}> {
    protected constructor();
}
interface CreateDatasetOptions extends DatasetCallOptions {
    readonly parents?: boolean;
    readonly properties?: DatasetProperties;
}
interface DatasetInfo {
    readonly name: string;
    readonly id: bigint;
    readonly createdMs: number;
    readonly isReadOnly: boolean;
    readonly isPlaceholder: boolean;
    readonly isReceiving: boolean;
    readonly isRestoring: boolean;
    readonly nextId: bigint;
    readonly user: Readonly<Record<string, string>>;
}
interface DatasetInfosOptions extends DatasetCallOptions {
    readonly under?: string | undefined;
}
interface DatasetCallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface DestroyDatasetOptions extends DatasetCallOptions {
    readonly recursive?: boolean;
}
interface RenameDatasetOptions extends DatasetCallOptions {
    readonly parents?: boolean;
}
interface DatasetProperties {
    readonly isReadOnly?: boolean;
    readonly isPlaceholder?: boolean;
    readonly user?: Readonly<Record<string, string | undefined>>;
}
declare class DatasetReadOnlyError extends HoldfastError<"ERR_HOLDFAST_DATASET_READ_ONLY", {
    readonly dataset: string;
    readonly reason: WriteBan;
}> {
    protected constructor();
}
declare class DatasetStateError extends HoldfastError<DatasetStateCode, {
    readonly dataset: string;
}> {
    protected constructor();
}
type WriteBan = "read-only" | "placeholder" | "receiving" | "restoring";
interface VolumeStatfs {
    readonly blockBytes: number;
    readonly totalBlocks: bigint;
    readonly freeBlocks: bigint;
    readonly availableBlocks: bigint;
}
declare const VolumeStatfs: MessageCodec<VolumeStatfs>;
interface DatasetTransaction {
    get(key: Bytes): Promise<Uint8Array | undefined>;
    put(key: Bytes, value: Bytes, options?: LifetimeOptions): void;
    delete(key: Bytes): void;
}
interface TransactionPart extends DatasetTransaction {
    getMany(keys: readonly Bytes[]): Promise<(Uint8Array | undefined)[]>;
}
interface VolumeChange extends Change {
    readonly dataset: Dataset;
}
interface VolumeTransaction {
    in(dataset: Dataset): TransactionPart;
}
declare const DEFAULT_MEMBER_TIMING: MemberTiming;
interface Entry extends EntryLifetime {
    readonly key: Uint8Array;
    readonly value: Uint8Array;
}
declare class EvictedError extends HoldfastError<"ERR_HOLDFAST_EVICTED", {
    readonly rid: bigint;
}> {
    protected constructor();
}
interface FenceOptions {
    readonly isForced?: boolean;
    readonly operator: string;
    readonly signal?: AbortSignal;
}
declare class FenceRefusedError extends HoldfastError<FenceRefusedCode, {
    readonly rid: bigint;
}> {
    protected constructor();
}
interface FenceReply {
    readonly blocks: number;
    readonly wasMember: boolean;
}
declare const FenceReply: MessageCodec<FenceReply>;
declare class GrowRefusedError extends HoldfastError<"ERR_HOLDFAST_GROW_REFUSED", Record<string, never>> {
    protected constructor();
}
interface MemberReport {
    readonly rid: bigint;
    readonly fsid: bigint;
    readonly label: string;
    readonly term: bigint;
    readonly isConnected: boolean;
    readonly isServing: boolean;
}
interface MemberTiming {
    readonly session: SessionTiming;
    readonly quorum: QuorumTiming;
    readonly recoveryMs: number;
    readonly recoveryMaxMs?: number;
    readonly memberTimeoutMs: number;
    readonly courtesyMs?: number;
    readonly leaseMs: number;
    readonly ownLeaseMs: number;
    readonly watchMs: number;
    readonly farewellMs: number;
    readonly closeMs: number;
}
declare class NoRestError extends HoldfastError<"ERR_HOLDFAST_NO_REST", Record<string, never>> {
    protected constructor();
}
declare class NoSpaceError extends HoldfastError<NoSpaceErrorCode, {
    readonly blocks: number;
}> {
    protected constructor();
}
declare class ReadOnlyError extends HoldfastError<"ERR_HOLDFAST_READ_ONLY", Record<string, never>> {
    protected constructor();
}
declare class OpenTimeoutError extends HoldfastError<"ERR_HOLDFAST_OPEN_TIMEOUT", {
    readonly waitedMs: number;
}> {
    protected constructor();
}
interface CloneOptions extends IdentityOptions {
    readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
}
declare class ReceiveError extends HoldfastError<ReceiveErrorCode, {
    readonly dataset: string;
}> {
    protected constructor();
}
interface RestoreProgress {
    readonly itemCount: number;
    readonly sizeBytes: number;
}
interface RollbackOptions extends CloneOptions {
    readonly demote?: boolean | undefined;
}
declare class RenewRefusedError extends HoldfastError<"ERR_HOLDFAST_RENEW_REFUSED", {
    readonly members: string;
}> {
    readonly suspects: readonly Suspect[];
    readonly isUnderWay: boolean;
    protected constructor();
}
interface RenewReport {
    readonly fsid: bigint;
    readonly generation: number;
    readonly firstTerm: bigint;
    readonly lastTerm: bigint;
    readonly wasResumed: boolean;
    readonly strangers: readonly bigint[];
}
interface ScanOptions {
    readonly from?: Bytes;
    readonly to?: Bytes;
    readonly prefix?: Bytes;
    readonly limit?: number;
    readonly isReverse?: boolean;
    readonly signal?: AbortSignal;
}
interface BookmarkInfo {
    readonly dataset: string;
    readonly name: string;
    readonly guid: string;
    readonly creation: number;
    readonly createdMs: number;
}
interface ChangedEntry extends EntryLifetime {
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
}
interface ChangesEstimate {
    readonly itemCount: number;
    readonly sizeBytes: number;
}
interface ChangesOptions extends PastOptions {
    readonly from?: string | undefined;
    readonly to: string;
    readonly after?: Bytes | undefined;
    readonly prefix?: Bytes | undefined;
    readonly limit?: number | undefined;
    readonly fromGuid?: string | undefined;
    readonly toGuid?: string | undefined;
}
interface DestroySnapshotOptions extends Omit<SnapshotOptions, "ephemeral">, IdentityOptions {
}
interface IdentityOptions extends PastOptions {
    readonly guid?: string | undefined;
}
interface PastOptions {
    readonly signal?: AbortSignal | undefined;
}
declare class Snapshot {
    readonly name: string;
    protected constructor();
    info(options?: PastOptions): Promise<SnapshotInfo>;
    get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined>;
    getMany(keys: readonly Bytes[], signal?: AbortSignal): Promise<(Uint8Array | undefined)[]>;
    scan(options?: ScanOptions): AsyncGenerator<Entry, void, void>;
    pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
}
declare class SnapshotError extends HoldfastError<SnapshotErrorCode, SnapshotFacts> {
    protected constructor();
}
interface Watcher<Event = WatchEvent> extends AsyncIterableIterator<Event, void, void> {
    readonly ready: Promise<string>;
    readonly position: string | undefined;
    pages(): AsyncIterable<readonly Event[]>;
    close(): void;
    return(): Promise<IteratorResult<Event, void>>;
}
interface WatchEvent<Key = Uint8Array, Value = Uint8Array> {
    readonly key: Key;
    readonly value: Value | undefined;
    readonly position: string;
}
declare class WatchExpiredError extends HoldfastError<"ERR_HOLDFAST_WATCH_EXPIRED", {
    readonly dataset: string;
    readonly reason: WatchExpiry;
}> {
    protected constructor();
}
interface WatchOptions {
    readonly prefix?: Uint8Array | string | undefined;
    readonly from?: string | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface SnapshotInfo extends BookmarkInfo {
    readonly holds: readonly string[];
    readonly isEphemeral?: true;
}
interface SnapshotOptions extends PastOptions {
    readonly recursive?: boolean | undefined;
    readonly ephemeral?: boolean | undefined;
}
interface StatusReply {
    readonly term: bigint;
    readonly server: bigint;
    readonly termsMax: number;
    readonly termsUsed: number;
    readonly freeBlocks: bigint;
    readonly reservedBlocks: bigint;
    readonly itemBlocks: bigint;
    readonly snapshotBlocks: bigint;
    readonly stagedBlocks: bigint;
    readonly objectBlocks: bigint;
    readonly journalBlocks: bigint;
    readonly grantedBlocks: bigint;
    readonly metadataBlocks: bigint;
    readonly quarantinedBlocks: bigint;
    readonly isQuarantineAlarming: boolean;
    readonly quarantine: readonly QuarantineStatus[];
    readonly totalBlocks: bigint;
    readonly manifestVersion: bigint;
    readonly votes: number;
    readonly levels: readonly number[];
    readonly snapshotSegments: number;
    readonly commits: number;
    readonly served: readonly ServedRangeStatus[];
    readonly formatVersion: number;
    readonly release: string;
    readonly members: readonly MemberStatus[];
}
declare const StatusReply: MessageCodec<StatusReply>;
declare class TooFewVotersError extends HoldfastError<"ERR_HOLDFAST_TOO_FEW_VOTERS", {
    readonly votes: number;
}> {
    protected constructor();
}
interface TuneRequest {
    readonly votes: number;
    readonly isForced: boolean;
}
declare const TuneRequest: MessageCodec<TuneRequest>;
interface EndpointOptions {
    readonly dataset?: string | undefined;
    readonly stores?: readonly string[] | undefined;
    readonly url?: string | undefined;
    readonly frameBytes?: number | undefined;
    readonly objectPartBytes?: number | undefined;
}
type VolumeEndpoint = DatasetSender & DatasetReceiver & {
    readonly volume: VolumeCalls;
};
declare class VolumeEndpointError extends HoldfastError<VolumeEndpointErrorCode> {
    protected constructor();
}
declare class VolumeError extends HoldfastError<VolumeErrorCode, {
    readonly device: string;
}> {
    protected constructor();
}
declare class VolumeTooSmallError extends HoldfastError<"ERR_HOLDFAST_VOLUME_TOO_SMALL", {
    readonly sizeBytes: bigint;
    readonly minimumBytes: bigint;
}> {
    protected constructor();
}
interface DatasetSpace {
    readonly name: string;
    readonly isEstimate: boolean;
    readonly usedBytes: number;
    readonly aloneBytes: number;
    readonly sharedBytes: number;
    readonly snapshotBytes: number;
    readonly stagedBytes: number;
    readonly snapshots: readonly SnapshotSpace[];
}
interface SnapshotSpace {
    readonly name: string;
    readonly guid: string;
    readonly aloneBytes: number;
    readonly sharedBytes: number;
}
interface SpaceOptions extends DatasetCallOptions {
    readonly isExact?: boolean | undefined;
}
interface StoreSpace {
    readonly name: string;
    readonly usedBytes: number;
}
interface VolumeSpace {
    readonly totalBytes: number;
    readonly reservedBytes: number;
    readonly freeBytes: number;
    readonly datasetBytes: number;
    readonly objectBytes: number;
    readonly stagedBytes: number;
    readonly freeingBytes: number;
    readonly otherBytes: number;
    readonly journalBytes: number;
    readonly grantedBytes: number;
    readonly metadataBytes: number;
    readonly quarantinedBytes: number;
    readonly datasets: readonly DatasetSpace[];
    readonly stores: readonly StoreSpace[];
}
declare const VolumeSpace: MessageCodec<VolumeSpace>;
declare class DeviceError extends HoldfastError<DeviceErrorCode, {
    readonly device: string;
    readonly offsetBytes: bigint;
    readonly lengthBytes: number;
}> {
    protected constructor();
}
declare abstract class HoldfastError<Code extends string = string, F extends Facts = Facts> extends Error {
    readonly code: Code;
    readonly category: ErrorCategory;
    readonly facts: F;
    constructor(code: Code, category: ErrorCategory, message: string, facts: F, options?: ErrorOptions);
}
interface Logger {
    debug(facts: object, message: string): void;
    info(facts: object, message: string): void;
    warn(facts: object, message: string): void;
    error(facts: object, message: string): void;
}
declare class TransportError extends HoldfastError<TransportErrorCode, {
    readonly address: string;
}> {
    protected constructor();
}
interface LeaderOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
}
interface ListLocksOptions {
    readonly prefix?: string | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Lock$2 extends AsyncDisposable {
    readonly name: string;
    readonly mode: NamedLockMode;
    readonly token: bigint;
    readonly signal: AbortSignal;
    readonly isHeld: boolean;
    release(): Promise<void>;
}
interface LockOptions$2 extends TryLockOptions {
    readonly holding?: readonly (Lock$2 | bigint)[] | "all" | undefined;
}
interface TryLockOptions {
    readonly mode?: NamedLockMode | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
}
declare class DeadlockError extends HoldfastError<"ERR_HOLDFAST_DEADLOCK", {
    readonly lock: string;
}> {
    readonly cycle: readonly WaitStep[];
    protected constructor();
}
interface LockList {
    readonly locks: readonly ListedLock[];
    readonly omittedCount: number;
    readonly cycles: readonly WaitCycle[];
    readonly recoveryMs: number;
}
declare const LockList: MessageCodec<LockList>;
declare class LockLostError extends HoldfastError<"ERR_HOLDFAST_LOCK_LOST", {
    readonly lock: string;
    readonly token: bigint;
}> {
    protected constructor();
}
declare class LockTimeoutError extends HoldfastError<"ERR_HOLDFAST_LOCK_TIMEOUT", {
    readonly lock: string;
    readonly timeoutMs: number;
}> {
    protected constructor();
}
interface AppendOptions extends TransferOptions {
    readonly size?: number | bigint | undefined;
    readonly contentType?: string | undefined;
    readonly ifVersion?: string | undefined;
}
interface CacheStatus {
    readonly origin: string | undefined;
    readonly limitBytes: number | undefined;
    readonly maxAgeMs: number | undefined;
    readonly usedBytes: number;
    readonly objectsCount: number;
    readonly fillersCount: number;
    readonly fetchingCount: number;
    readonly waitingCount: number;
    readonly oldestWaitMs: number;
    readonly fetchedBytes: number;
    readonly evictedBytes: number;
    readonly retriesCount: number;
    readonly takeOversCount: number;
    readonly damagedCount: number;
    readonly troubles: readonly CacheTrouble[];
}
interface CacheWait {
    readonly reason: CacheWaitReason;
    readonly message: string;
    readonly waitedMs: number;
}
interface DeleteOptions extends WaitOptions {
    readonly ifVersion?: string | undefined;
}
interface FetchOptions extends WaitOptions {
    readonly onWait?: ((wait: CacheWait) => void) | undefined;
}
interface FillOptions extends WaitOptions {
    readonly onFetched?: ((range: {
        readonly name: string;
        readonly start: number;
        readonly end: number;
    }) => void) | undefined;
}
type FolderEntry = ({
    readonly type: "object";
} & ObjectInfo) | {
    readonly type: "folder";
    readonly name: string;
};
interface ListFolderOptions extends FetchOptions {
    readonly after?: string | undefined;
    readonly limit?: number | undefined;
    readonly cached?: boolean | undefined;
}
interface ListObjectsOptions extends ListFolderOptions {
    readonly prefix?: string | undefined;
}
interface ObjectInfo {
    readonly name: string;
    readonly size: number;
    readonly version: string;
    readonly modifiedMs: number;
    readonly contentType?: string;
    readonly sha256?: string;
    readonly filledBytes: number;
}
interface ObjectProgress {
    readonly doneBytes: number;
    readonly totalBytes: number | undefined;
}
interface ObjectReference {
    readonly store: string;
    readonly name: string;
    readonly version: string;
}
type ObjectSource = Uint8Array | string | Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string>;
interface ObjectStore {
    readonly name: string;
    put(name: string, source: ObjectSource, options?: PutOptions): Promise<ObjectInfo>;
    append(name: string, source: ObjectSource, options?: AppendOptions): Promise<ObjectInfo>;
    stat(name: string, options?: FetchOptions): Promise<ObjectInfo | undefined>;
    list(options?: ListObjectsOptions): AsyncIterableIterator<ObjectInfo>;
    listFolder(prefix: string, options?: ListFolderOptions): AsyncIterableIterator<FolderEntry>;
    canList(options?: FetchOptions): Promise<boolean>;
    open(name: string, options?: OpenObjectOptions): Promise<OpenObject>;
    read(name: string, options?: ReadOptions): Promise<Uint8Array>;
    stream(name: string, options?: ReadOptions): AsyncIterableIterator<Uint8Array>;
    delete(name: string, options?: DeleteOptions): Promise<boolean>;
    usage(options?: WaitOptions): Promise<ObjectStoreInfo>;
    warm(name: string, options?: WarmOptions): Promise<ObjectInfo>;
    fill(options?: FillOptions): Promise<void>;
    cacheStatus(options?: WaitOptions): Promise<CacheStatus>;
}
interface ObjectStoreInfo {
    readonly name: string;
    readonly objectsCount: number;
    readonly filledBytes: number;
    readonly usedBytes: number;
    readonly freeBytes: number;
    readonly limitBytes?: number;
    readonly isCache: boolean;
    readonly origin?: string;
}
interface ObjectStoreOptions extends WaitOptions {
    readonly create?: boolean | undefined;
    readonly limitBytes?: number | bigint | undefined;
    readonly origin?: Origin | string | undefined;
    readonly maxAgeMs?: number | undefined;
    readonly verify?: "at-end" | "first" | undefined;
    readonly fetch?: boolean | undefined;
}
interface OpenObject extends ObjectInfo, AsyncDisposable {
    read(offset: number | bigint, into: Uint8Array, options?: FetchOptions): Promise<number>;
    stream(options?: RangeOptions): AsyncIterableIterator<Uint8Array>;
    close(): Promise<void>;
}
interface OpenObjectOptions extends FetchOptions {
    readonly version?: string | undefined;
}
interface PutOptions extends AppendOptions {
    readonly sha256?: string | boolean | undefined;
    readonly ifAbsent?: boolean | undefined;
}
interface RangeOptions extends FetchOptions {
    readonly start?: number | bigint | undefined;
    readonly end?: number | bigint | undefined;
    readonly allocate?: ((length: number) => Uint8Array) | undefined;
}
interface ReadOptions extends RangeOptions, OpenObjectOptions {
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface WarmOptions extends RangeOptions, TransferOptions {
}
declare class ObjectDamagedError extends HoldfastError<"ERR_HOLDFAST_OBJECT_DAMAGED", DamagedRange> {
    protected constructor();
}
declare class ObjectError extends HoldfastError<ObjectErrorCode, ObjectPlace> {
    protected constructor();
}
declare function objectReference(store: string, object: Omit<ObjectReference, "store">): Uint8Array;
declare function parseObjectReference(value: Uint8Array): ObjectReference | undefined;
interface Origin {
    readonly address?: string | undefined;
    describe(name: string, signal: AbortSignal, onProgress?: () => void): Promise<OriginObject>;
    read(name: string, version: string, start: number, end: number, signal: AbortSignal): AsyncIterable<Uint8Array>;
    list?(folder: string, signal: AbortSignal): AsyncIterable<OriginEntry>;
    close?(): Promise<void>;
}
type OriginEntry = {
    readonly type: "folder";
    readonly name: string;
} | {
    readonly type: "object";
    readonly name: string;
    readonly size: number;
    readonly modifiedMs?: number | undefined;
};
declare class OriginError extends HoldfastError<OriginErrorCode, OriginFacts> {
    protected constructor();
}
interface OriginObject {
    readonly size: number;
    readonly version: string;
    readonly hasRanges?: boolean | undefined;
    readonly sha256?: string | undefined;
    readonly contentType?: string | undefined;
    readonly modifiedMs?: number | undefined;
    readonly freshMs?: number | undefined;
}
declare function directoryOrigin(path: string, options?: DirectoryOriginOptions): Origin;
interface DirectoryOriginOptions {
    readonly isPublicOnly?: boolean | undefined;
}
declare function httpOrigin(url: string, options?: HttpOriginOptions): Origin;
interface HttpOriginOptions {
    readonly headers?: Readonly<Record<string, string>> | undefined;
    readonly caFile?: string | undefined;
    readonly tokenServer?: string | undefined;
    readonly silenceMs?: number | undefined;
    readonly spoolBytes?: number | undefined;
    readonly agent?: object | undefined;
}
declare function s3Origin(url: string, options?: S3OriginOptions): Origin;
interface S3OriginOptions {
    readonly endpoint?: string | undefined;
    readonly region?: string | undefined;
    readonly credentials?: {
        readonly accessKeyId: string;
        readonly secretAccessKey: string;
        readonly sessionToken?: string;
    } | undefined;
    readonly silenceMs?: number | undefined;
}
declare function openOrigin(address: string, options?: HttpOriginOptions): Origin;
declare function volumeOrigin(url: string, store: string): Origin;
declare function volumeOrigin(store: ObjectStore): Origin;
declare function createObjectHandler(volume: StoreSource, options?: ObjectHandlerOptions): RequestListener;
interface ObjectHandlerOptions extends RouteOptions {
    readonly allowedHosts?: readonly string[] | undefined;
    readonly requestsMax?: number | undefined;
    readonly waitMs?: number | undefined;
    readonly stallMs?: number | undefined;
    readonly log?: Logger | undefined;
}
interface Overview {
    readonly timeMs: number;
    readonly fsid: string;
    readonly label: string;
    readonly warnings: readonly string[];
    readonly server: ServerOverview;
    readonly elections: readonly Election$2[];
    readonly members: readonly MemberOverview[];
    readonly locks: LocksOverview;
    readonly space: SpaceOverview;
    readonly levels: readonly number[];
    readonly tally: Tally;
    readonly rates: Rates | undefined;
    readonly history: readonly Rates[];
    readonly holdings: Holdings | undefined;
}
declare function createStatusHandler(volume: ShownVolume | (() => ShownVolume | undefined), options?: StatusHandlerOptions): RequestListener;
interface StatusHandlerOptions {
    readonly basePath?: string | undefined;
    readonly allowedHosts?: readonly string[] | undefined;
    readonly log?: Logger | undefined;
}
interface CheckCounts {
    readonly bytes: number;
    readonly treeNodes: number;
    readonly segments: number;
    readonly journals: number;
    readonly objectExtents: number;
    readonly replaced: number;
}
interface CheckOptions {
    readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface CheckProgress {
    readonly doneBytes: number;
    readonly totalBytes: number | undefined;
}
interface CheckReport {
    readonly isSound: boolean;
    readonly isComplete: boolean;
    readonly damageCount: number;
    readonly warningCount: number;
    readonly findings: readonly Finding[];
    readonly checked: CheckCounts;
}
interface DamagedItems {
    readonly dataset: string;
    readonly from?: Uint8Array | undefined;
    readonly to?: Uint8Array | undefined;
    readonly isLive: boolean;
    readonly snapshots: readonly string[];
}
interface DamagedObject {
    readonly store: string;
    readonly name: string;
    readonly start?: number;
    readonly end?: number;
}
interface Finding {
    readonly severity: "damage" | "warning";
    readonly part: "device" | "super" | "terms" | "tree" | "space" | "segment" | "journal" | "object";
    readonly message: string;
    readonly remedy: string;
    readonly block?: number | undefined;
    readonly items?: readonly DamagedItems[];
    readonly object?: DamagedObject;
}
declare function checkVolume(url: string, options?: CheckOptions): Promise<CheckReport>;
interface GrowOptions {
    readonly sizeBytes?: bigint | number | undefined;
    readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface GrowReport {
    readonly formerSizeBytes: number;
    readonly sizeBytes: number;
}
interface MakeVolumeOptions {
    readonly sizeBytes?: bigint;
    readonly label?: string;
    readonly votes?: number;
    readonly isForced?: boolean;
    readonly onProgress?: (share: number) => void;
    readonly signal?: AbortSignal;
}
declare function makeVolume(url: string, options?: MakeVolumeOptions): Promise<SuperBlock>;
declare function restoreVolume(source: AsyncIterable<Uint8Array>, url: string, options?: RestoreVolumeOptions): Promise<BackupInfo>;
type RestoreVolumeOptions = Omit<MakeVolumeOptions, "onProgress">;
declare function verifyBackup(source: AsyncIterable<Uint8Array>, options?: Pick<RestoreVolumeOptions, "signal">): Promise<BackupInfo>;
declare class BackupError extends HoldfastError<BackupErrorCode> {
    protected constructor();
}
interface BackupInfo {
    readonly createdMs: number;
    readonly fsid: bigint;
    readonly label: string;
    readonly sizeBytes: number;
    readonly votes: number;
    readonly restoreBytes: number;
    readonly datasetsCount: number;
    readonly storesCount: number;
    readonly objectsCount: number;
}
interface BackupOptions {
    readonly onBegin?: ((info: BackupInfo) => void) | undefined;
    readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare const DEFAULT_LISTEN_ADDRESS = "tcp://127.0.0.1:0";
declare function renewTerms(url: string, options?: RenewTermsOptions): Promise<RenewReport>;
interface RenewTermsOptions {
    readonly fenced?: ReadonlySet<bigint>;
    readonly fenceAgent?: FenceAgent;
    readonly signal?: AbortSignal;
}
declare function openVolume(url: string, options?: OpenVolumeOptions): Promise<Volume>;
interface OpenVolumeOptions {
    readonly listen?: string | false;
    readonly isReadOnly?: boolean;
    readonly log?: Logger;
    readonly fsid?: bigint;
    readonly device?: string;
    readonly name?: string;
    readonly timing?: MemberTiming;
    readonly lockLeaseMs?: number;
    readonly votes?: number;
    readonly fenceAgent?: string;
    readonly pollMaxUs?: number;
    readonly cacheBytes?: number;
    readonly usesPageCache?: boolean;
    readonly keepsAlive?: boolean;
    readonly usesTelemetry?: boolean;
    readonly signal?: AbortSignal;
    readonly openTimeoutMs?: number;
    readonly onLost?: (error: Error) => void;
}
declare class Volume implements AsyncDisposable {
    protected constructor();
    get fsid(): bigint;
    get isReadOnly(): boolean;
    get rid(): bigint;
    get mayStillWrite(): boolean;
    get hasEnded(): boolean;
    dataset(name?: string, signal?: AbortSignal): Promise<Dataset>;
    createDataset(name: string, options?: CreateDatasetOptions | AbortSignal): Promise<Dataset>;
    datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
    statfs(options?: DatasetCallOptions): Promise<VolumeStatfs>;
    itemOwner(): ItemOwner;
    renameDataset(name: string, newName: string, options?: RenameDatasetOptions | AbortSignal): Promise<void>;
    destroyDataset(name: string, options?: DestroyDatasetOptions | AbortSignal): Promise<void>;
    transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, signal?: AbortSignal): Promise<T>;
    batch(changes: readonly VolumeChange[], signal?: AbortSignal): Promise<void>;
    datasets(signal?: AbortSignal): Promise<readonly string[]>;
    snapshot(datasets: readonly string[], name: string, options?: SnapshotOptions): Promise<readonly SnapshotInfo[]>;
    objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
    objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
    dropObjectStore(name: string, options?: WaitOptions): Promise<boolean>;
    lock(name: string, options?: LockOptions$2): Promise<Lock$2>;
    tryLock(name: string, options?: TryLockOptions): Promise<Lock$2 | undefined>;
    leader(name: string, options?: LeaderOptions): Promise<Lock$2>;
    locks(options?: ListLocksOptions): Promise<LockList>;
    serveClients(options: ServeClientsOptions): Promise<ClientService>;
    endpoint(options?: EndpointOptions): Promise<VolumeEndpoint>;
    backup(options?: BackupOptions): AsyncGenerator<Uint8Array, void, void>;
    report(): MemberReport;
    space(options?: SpaceOptions): Promise<VolumeSpace>;
    overview(options?: DatasetCallOptions): Promise<Overview>;
    status(signal?: AbortSignal): Promise<StatusReply>;
    fence(rid: bigint, options: FenceOptions): Promise<FenceReply>;
    check(options?: CheckOptions): Promise<CheckReport>;
    grow(options?: GrowOptions): Promise<GrowReport>;
    tune(change: TuneRequest, signal?: AbortSignal): Promise<void>;
    close(options?: CloseOptions): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface Access {
    readonly via: "own membership" | "local member" | "volume at rest";
    get(dataset: string, key: Uint8Array | string): Promise<Uint8Array | undefined>;
    batch(dataset: string, changes: readonly Change[]): Promise<void>;
    pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void>;
    datasets(): Promise<readonly string[]>;
    createDataset(name: string): Promise<void>;
    renameDataset(name: string, newName: string): Promise<void>;
    destroyDataset(name: string): Promise<void>;
    status(): Promise<StatusReply>;
    locks(prefix: string): Promise<LockList>;
    tune(change: TuneRequest): Promise<void>;
    fence(request: FenceRequest): Promise<FenceReply>;
    close(): Promise<void>;
}
interface AccessScan {
    readonly from?: Uint8Array | string;
    readonly to?: Uint8Array | string;
    readonly prefix?: Uint8Array | string;
    readonly limit?: number;
    readonly isReverse?: boolean;
}
declare class MemberGoneError extends HoldfastError<"ERR_HOLDFAST_MEMBER_GONE", Record<string, never>> {
    protected constructor();
}
declare class RemoteError extends HoldfastError<string, Record<string, never>> {
    protected constructor();
}
declare function connectToMember(url: string, socket: string): Promise<Access>;
declare function connect(address: string | readonly string[], options: ConnectOptions): Promise<RemoteVolume>;
interface ConnectOptions {
    readonly key: string | Uint8Array;
    readonly name?: string;
    readonly connectTimeoutMs?: number;
    readonly lockLeaseMs?: number;
    readonly onNewSession?: (address: string) => void;
    readonly log?: Logger;
    readonly signal?: AbortSignal;
}
declare class RemoteDataset implements ByteItems {
    readonly name: string;
    protected constructor();
    static nameIn(connection: Connection, what: string, dataset: unknown): DatasetName;
    as(encoding: "text"): EncodedDataset<string>;
    as<T = unknown>(encoding: "json" | Codec<T>): EncodedDataset<T>;
    get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined>;
    getMany(keys: readonly Bytes[], signal?: AbortSignal): Promise<(Uint8Array | undefined)[]>;
    scan(options?: ScanOptions): AsyncGenerator<Entry, void, void>;
    pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
    lifetime(key: Bytes, signal?: AbortSignal): Promise<ItemLifetime | undefined>;
    put(key: Bytes, value: Bytes, options?: WriteOptions | AbortSignal): Promise<void>;
    delete(key: Bytes, signal?: AbortSignal): Promise<void>;
    batch(changes: readonly Change[], signal?: AbortSignal): Promise<void>;
    compareAndSet(key: Bytes, expected: Bytes | undefined, value: Bytes | undefined, options?: WriteOptions | AbortSignal): Promise<boolean>;
    increment(key: Bytes, by?: number, options?: WriteOptions | AbortSignal): Promise<number>;
    count(options?: ItemRangeOptions): Promise<number>;
    deleteRange(options: ItemRangeOptions): Promise<number>;
    transaction<T>(run: (transaction: TransactionPart) => Promise<T>, signal?: AbortSignal): Promise<T>;
    watch(options?: WatchOptions): Watcher;
    snapshot(name: string, options?: Omit<SnapshotOptions, "ephemeral">): Promise<SnapshotInfo>;
    snapshots(options?: DatasetCallOptions): Promise<readonly SnapshotInfo[]>;
    at(name: string, options?: {
        readonly guid?: string | undefined;
    }): RemoteItems;
}
declare class RemoteItems {
    protected constructor();
    get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined>;
    getMany(keys: readonly Bytes[], signal?: AbortSignal): Promise<(Uint8Array | undefined)[]>;
    pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
    scan(options?: ScanOptions): AsyncGenerator<Entry, void, void>;
}
interface RemoteChange extends Change {
    readonly dataset: RemoteDataset;
}
interface RemoteTransaction {
    in(dataset: RemoteDataset): TransactionPart;
}
declare class RemoteVolume implements AsyncDisposable {
    readonly fsid: bigint;
    protected constructor();
    static connect(address: string | readonly string[], options: ConnectOptions): Promise<RemoteVolume>;
    get address(): string | undefined;
    get rights(): Grants;
    dataset(name?: string, signal?: AbortSignal): Promise<RemoteDataset>;
    createDataset(name: string, options?: (WaitOptions & {
        readonly parents?: boolean | undefined;
    }) | AbortSignal): Promise<RemoteDataset>;
    datasets(signal?: AbortSignal): Promise<readonly string[]>;
    datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
    transaction<T>(run: (transaction: RemoteTransaction) => Promise<T>, signal?: AbortSignal): Promise<T>;
    batch(changes: readonly RemoteChange[], signal?: AbortSignal): Promise<void>;
    objects(name: string, options?: Pick<ObjectStoreOptions, "create" | "signal">): Promise<ObjectStore>;
    objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
    lock(name: string, options?: LockOptions$2): Promise<Lock$2>;
    tryLock(name: string, options?: TryLockOptions): Promise<Lock$2 | undefined>;
    leader(name: string, options?: LeaderOptions): Promise<Lock$2>;
    locks(options?: ListLocksOptions): Promise<LockList>;
    status(signal?: AbortSignal): Promise<StatusReply>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare class ClientError extends HoldfastError<ClientErrorCode> {
    protected constructor();
}
declare function makeClientKey(name: string): string;
interface AllowedClient extends Partial<Grants> {
    readonly key: string | Uint8Array;
    readonly connections?: number;
}
interface ClientService extends AsyncDisposable {
    readonly address: string;
    readonly clientsCount: number;
    setClients(clients: readonly AllowedClient[]): Promise<void>;
    close(): Promise<void>;
}
interface ServeClientsOptions {
    readonly listen: string;
    readonly clients: readonly AllowedClient[];
    readonly log?: Logger;
}
declare class FenceAgentError extends HoldfastError<"ERR_HOLDFAST_FENCE_AGENT", {
    readonly path: string;
}> {
    protected constructor();
}
declare function sealBlock(identity: BlockIdentity, payload: Uint8Array): Uint8Array;
declare function openBlock(block: Uint8Array, expected: BlockExpectation): OpenedBlock;
declare const BlockType: {
    readonly super: 1;
    readonly hint: 2;
    readonly pristine: 3;
    readonly splitterX: 4;
    readonly splitterY: 5;
    readonly record: 6;
    readonly treeNode: 7;
    readonly segmentFooter: 8;
    readonly journal: 9;
    readonly election: 10;
    readonly ticket: 11;
    readonly limitedRecord: 12;
};
interface BlockRef {
    readonly address: bigint;
    readonly seq: bigint;
    readonly hash: Uint8Array;
}
declare const BlockRef: StructCodec<BlockRef>;
declare function bytes(count: number): Field<Uint8Array>;
declare const u16: Field<number>;
declare const u64: Field<bigint>;
declare function formatHash(formats: readonly Format[]): bigint;
declare class FrameParser {
    get pendingBytes(): number;
    push(chunk: Uint8Array, onFrame: (frame: Frame) => boolean): void;
}
declare const uint: Kind<number>;
declare function makeLanes(mixing: LanesMixing, host: WebAssemblyHost | undefined, sizeBytes?: number): Lanes;
declare function message<V>(name: string, shape: {
    readonly [K in keyof V]-?: Kind<V[K]>;
}): MessageCodec<V>;
declare function struct<V>(name: string, layout: {
    readonly [K in keyof V]-?: Field<V[K]>;
}): StructCodec<V>;
interface StructCodec<V> extends Field<V> {
    readonly name: string;
    readonly signature: string;
    readonly table: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
}
declare const VOLUME_FORMAT_HASH: bigint;
declare function readSuper(device: BlockDevice, formatHash: bigint, expectedFsid?: bigint): Promise<SuperReading>;
interface ServiceContext {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly superBlock: SuperBlock;
    readonly geometry: VolumeGeometry;
    readonly sizes: VolumeSizes;
    readonly leadership: Leadership;
    readonly committer: Committer;
    readonly operations: Operations;
    readonly compactor: Compactor;
    readonly objects: Objects;
    readonly datasets: Datasets;
    readonly roster: Roster;
    readonly hooks: () => ServiceHooks;
    readonly locks: LockServerDriver;
    readonly timing: MemberTiming;
    readonly operationHost?: OperationHost | undefined;
    readonly sessions: ServerSessions;
    readonly process: ProcessRecord;
    readonly processes: Processes | undefined;
    readonly clock: Clock;
    readonly log: Logger;
    readonly onFatal: (error: unknown) => void;
}
interface Service extends Partial<ServiceHooks> {
    readonly commands: ReadonlyMap<number, Handler>;
    readonly directCommands?: ReadonlyMap<number, DirectHandler>;
    readonly openCommands?: ReadonlySet<number>;
    opened?(members: readonly bigint[]): void;
    memberEntered?(rid: bigint): void;
    memberConnected?(rid: bigint): void;
    memberDisconnected?(rid: bigint): void;
    memberGone?(rid: bigint): void;
    memberRemoved?(rid: bigint, how: Removal): void;
    isWanted?(rid: bigint): boolean;
    tidied?(): Promise<unknown> | undefined;
    close?(error: unknown): void;
}
declare const BLOCK_CACHE_BYTES = 67108864;
declare class BlockCache {
    constructor(limitBytes?: number);
    get limitBytes(): number;
    get usedBytes(): number;
    resize(limitBytes: number): void;
    admits(blockBytes: number): boolean;
    insert(entry: CachedBlock): boolean;
    remove(entry: CachedBlock): void;
}
declare function cutsOf({ cuts }: SegmentSummary, seq: bigint): ItemCuts;
declare function seqOfCuts({ cut, since }: ItemCuts): bigint;
declare const DATA_BLOCK_BYTES = 16384;
declare const SEGMENT_BLOCKS: number;
declare const SEGMENT_BLOCKS_MIN = 32;
declare const SEGMENT_REF_BYTES_MAX: number;
declare const VALUE_BYTES_MAX: number;
declare function leastSegmentBlocks(itemBytes: number): number;
declare class KeyProbe {
    hash: number;
    tailLength: number;
    protected constructor();
    get view(): DataView;
    get key(): Key;
    set(key: Key): this;
}
declare function concatenateCursors(open: Iterable<OpenCursor>): PositionedCursor;
declare function mergeCursors(cursors: readonly ItemCursor[], options: MergeOptions): MergedCursor;
declare class SegmentReader {
    readonly ref: SegmentRef;
    protected constructor();
    static open(device: BlockDevice, fsid: bigint, ref: SegmentRef, cache?: BlockCache): Promise<SegmentReader>;
    get residentBytes(): number;
    locate(probe: KeyProbe, position: ItemPosition): Located;
    tryGet(probe: KeyProbe): SegmentItem | "absent" | "unread";
    tryRead(probe: KeyProbe): SegmentItem | "absent" | "unread";
    get(key: Key): Promise<SegmentItem | undefined>;
    cursor(range: KeyRange, isReverse?: boolean): PositionedCursor;
    stream(range: KeyRange): PositionedCursor;
    changed(range: KeyRange, { from, to }: CutWindow): PositionedCursor;
    blocksIn(range: KeyRange, from: number, to?: number): readonly number[];
    streamWithCuts(range: KeyRange): PositionedCursor;
    get blockCount(): number;
    cachedBlock(number: number): DataBlock | undefined;
    loadBlock(number: number): Promise<DataBlock>;
    readBlocks(from: number, to: number, buffer?: Uint8Array): Promise<readonly DataBlock[]>;
    keep(number: number, block: DataBlock): void;
    blockBytes(number: number): number;
    close(): void;
}
declare class SegmentWriter {
    constructor(options: SegmentWriterOptions);
    get itemCount(): number;
    get unused(): SegmentExtent | undefined;
    add(key: Key, seq: bigint, value: Uint8Array | undefined): boolean;
    addAt(position: ItemPosition): boolean;
    finish(): Promise<SegmentRef>;
    abandon(): Promise<void>;
}
declare function checkPartial(name: string, value: unknown): asserts value is PartialReceive | undefined;
declare function checkVersions(name: string, value: unknown): asserts value is readonly DatasetVersion[];
declare function parseDatasetFilter(rules: Readonly<Record<string, "ok" | "!" | boolean>>): (path: string) => boolean;
declare function checkDatasetMapping(mapping: DatasetMapping, paths: readonly string[]): void;
declare function parseDatasetMapping(rules: Readonly<Record<string, string>>): DatasetMapping;
declare function endpointBelow(endpoint: Endpoint, path: string): Endpoint;
declare function planDataset(input: PlanInput): DatasetPlan;
declare function connectEndpoint(session: EndpointSession, signal?: AbortSignal): Promise<DatasetSender & DatasetReceiver>;
declare function serveEndpoint(access: EndpointAccess): EndpointService;
declare function parseKeepRules(texts: readonly string[]): readonly KeepRule[];
declare function planPruning(input: PruningInput): readonly PruningDecision[];
declare class ReplicationError extends HoldfastError<ReplicationErrorCode> {
    protected constructor();
}
declare function replicate(options: ReplicationOptions): ReplicationRun;
declare function startLeadership(options: LeadershipOptions, ports: IoPorts): Leadership;
declare function readNewestRecord(region: QuorumRegion, ports: IoPorts, fromTerm?: bigint): Promise<CommitRecord | undefined>;
declare class Campaign {
    protected constructor();
    get deadline(): number;
    handle(event: CampaignEvent, now: number): readonly CampaignEffect[];
}
declare class Check {
    readonly keepsNoBlocks = true;
    protected constructor();
    get hasReachedEnd(): boolean;
    handle(event: {
        readonly type: "start";
    } | BlocksRead): readonly CheckEffect[];
}
declare class Commit {
    readonly keepsNoBlocks = true;
    protected constructor();
    handle(event: CommitEvent): readonly CommitEffect[];
}
declare function formatElection(ports: FormatElectionPorts, state?: Uint8Array): Promise<void>;
declare function renewElection(ports: IoPorts): Promise<void>;
declare function lead(options: LeadOptions): Promise<Leader>;
declare function readRecordToRenew(region: QuorumRegion, ports: IoPorts): Promise<CommitRecord>;
declare function renewQuorum(region: QuorumRegion, ports: IoPorts, renewed?: (payload: Uint8Array) => Promise<Uint8Array>, isEndless?: boolean): Promise<CommitRecord>;
declare class TermKeeper {
    protected constructor();
    step(): Promise<KeepingState>;
    get mayStillLand(): boolean;
    get isPreparing(): boolean;
}
declare function readTermStatus(region: QuorumRegion, ports: ReadPorts, term: bigint): Promise<TermStatus>;
declare function startVoter(options: VoterOptions, ports: QuorumPorts): Voter;
declare class Election {
    readonly keepsNoBlocks = true;
    constructor(config: ElectionConfig);
    handle(event: ElectionEvent): readonly ElectionEffect[];
}
declare function formatQuorum(region: QuorumRegion, payload: Uint8Array, terms?: TermLimits): Generator<FormattedBlock>;
declare class Preparation {
    protected constructor();
    handle(event: PreparationEvent): readonly PreparationEffect[];
}
declare function termUsage(region: QuorumRegion, term: bigint, terms?: TermLimits): TermUsage;
declare const nodeClock: Clock;
declare const nodeCryptography: Cryptography;
declare function executableFenceAgent(path: string, limitMs?: number): FenceAgent;
declare const nodeProcesses: Processes;
declare class NodeMemberSockets implements MemberSockets {
    readonly processes: Processes;
    protected constructor();
    static beside(file: VolumeFile, transport: NodeTransport, log: Logger): Promise<NodeMemberSockets | undefined>;
    listen(rid: bigint, accept: (stream: ByteStream) => void): Promise<MemberSocket | undefined>;
    addressOf(rid: bigint): Promise<string | undefined>;
    tidy(isNeeded: (rid: bigint) => boolean): Promise<void>;
}
declare const nodePorts: NodePorts;
declare const processWarnings: Logger;
declare function pipeStream(ends: PipeEnds): ByteStream;
declare function messagePortStream(port: MessagePort$2, peer: string): ByteStream;
declare const nodeRandom: Random;
declare class Switchboard implements Transport {
    constructor(connect?: Connect);
    offer(address: string, stream: ByteStream): boolean;
    dial(address: string, signal?: AbortSignal): Promise<ByteStream>;
    listen(address: string, accept: (stream: ByteStream) => void): Promise<Listener>;
}
declare function createNodeTransport(options?: NodeTransportOptions): NodeTransport;
declare const nodeTransport: Transport;
declare function lazyOrigin(address: string | undefined, open: (signal: AbortSignal) => Promise<Origin>): Required<Origin>;
declare function planPieces(shape: ObjectShape, wish: RangeWish, capacityBytes: number): PiecePlan;
declare class Claims {
    get deadline(): number;
    get claimedBytes(): number;
    get tasksCount(): number;
    held(rid: bigint, claim: number): Claim | undefined;
    remaining(rid: bigint, claim: number): Claim | undefined;
    activity(now: number): Omit<CacheActivity, "evictedBytes" | "damagedCount">;
    handle(event: ClaimsEvent, now: number): readonly ClaimsEffect[];
}
declare const ClaimCommand: {
    readonly wait: 60;
    readonly withdraw: 61;
    readonly offer: 62;
    readonly renew: 63;
    readonly report: 64;
    readonly used: 65;
    readonly verified: 66;
    readonly refuted: 67;
    readonly damaged: 68;
    readonly activity: 69;
};
declare class ReadAhead {
    protected constructor();
    read({ start, end }: ByteRange, callEnd: number): AheadRange | undefined;
    widen({ start, end }: ByteRange): AheadRange;
}
declare class ObjectReader {
    protected constructor();
    read(offset: number, into: Uint8Array, options: FetchOptions): Promise<number>;
    stream(options: RangeOptions): AsyncGenerator<Uint8Array, void, void>;
    close(): void;
}
declare class ObjectWriter {
    protected constructor();
    write(source: SourceReader): Promise<Written>;
}
declare function streamBuffer(sizeBytes: number): Uint8Array;
declare class Backoff {
    protected constructor();
    accepted(): void;
    next(random: number): number;
}
declare class ClientMachine {
    protected constructor();
    get rid(): bigint;
    get term(): bigint;
    get isOpen(): boolean;
    get isIntroduced(): boolean;
    get session(): Session;
    begin(nonce: Uint8Array, now: number): void;
    end(): void;
    receive(bytes: Uint8Array, now: number): void;
    sighted(secret: Uint8Array | undefined): void;
    drain(write: (bytes: Uint8Array) => boolean, now: number): void;
    tick(now: number): LivenessVerdict;
    call(command: number, body: Uint8Array, done: Done, isBound?: boolean): Cancel | undefined;
    introduced(term: bigint): void;
    introductionFailed(term: bigint): void;
    leave(): void;
}
declare const CALL_ABORTED = 65281;
declare const CALL_OVERLOADED = 65282;
declare const CALL_NO_SESSION = 65283;
declare const CALL_MALFORMED = 65284;
declare const CALL_ANSWER_DROPPED = 65285;
declare const CALL_UNKNOWN = 65286;
declare const REFUSAL: Refusals;
type RequestHandler = (rid: bigint, command: number, body: Uint8Array, respond: Respond, id: number) => void;
declare function startClientSession(options: ClientSessionOptions, ports: SessionPorts): ClientSession;
declare function startServerSessions(options: ServerSessionsOptions, ports: SessionPorts): Promise<ServerSessions>;
type StreamHandler = (request: StreamRequest) => Promise<StreamMessage>;
declare const REQUESTS_IN_FLIGHT_MAX = 16384;
declare const REQUEST_BYTES_MAX: number;
declare const OUTBOX_BYTES_MAX: number;
declare const OUTBOX_BUSY_BYTES: number;
declare const INBOX_BYTES_MAX: number;
declare const SMALL_ANSWER_BYTES: number;
declare const DEFAULT_SESSION_LIMITS: SessionLimits;
declare const SESSIONS_MAX = 4096;
declare const GREETING_CONNECTIONS_MAX = 256;
declare const GREETING_PER_ADDRESS_MAX = 128;
declare const WAITING_REQUESTS_MAX = 16384;
declare class ServerMachine {
    protected constructor();
    get sessionsCount(): number;
    get greetingCount(): number;
    counts(): ServerMachineCounts;
    accept(nonce: Uint8Array, now: number, address?: string): ServerConnection;
    beaconLeft(connection: ServerConnection, beacon: Beacon): void;
    noBeacon(connection: ServerConnection): void;
    ended(connection: ServerConnection, now: number): void;
    tick(now: number): readonly ServerConnection[];
    call(rid: bigint, command: number, body: Uint8Array, done: Done): Cancel | undefined;
    has(rid: bigint): boolean;
    isConnected(rid: bigint): boolean;
    forget(rid: bigint): void;
    evict(rid: bigint): void;
    close(): void;
}
declare const DEFAULT_SESSION_TIMING: SessionTiming;
declare const DEFAULT_STREAM_LIMITS: StreamLimits;
declare function formatVolume(device: BlockDevice, options: FormatOptions, random: Random): Promise<SuperBlock>;
declare const DEFAULT_COMPACTOR_LIMITS: CompactorLimits;
declare function openMember(options: OpenMemberOptions): Promise<Member>;
declare class NamedLockServer {
    constructor(options: NamedLockServerOptions);
    readonly handle: (rid: bigint, command: number, body: Uint8Array, respond: Respond$2) => void;
    handleRelayed(relayed: Uint8Array, respond: Respond$2): void;
    remove(rid: bigint): void;
    close(): void;
}
declare class LockServer {
    constructor(config: LockServerConfig);
    handle(event: LockServerEvent): readonly LockServerEffect[];
    get isRecovering(): boolean;
    get awaited(): readonly bigint[];
    isWanted(rid: bigint): boolean;
    get splitLocks(): readonly SplitLock[];
    writeLocks(): Generator<{
        readonly rid: bigint;
        readonly range: LockRange;
    }, void, void>;
    counts(): LockServerCounts;
}
declare function reclaimRequests(locks: readonly LockReport[]): readonly ReclaimRequest[];
interface LockRequest {
    readonly start: Key;
    readonly end: Key;
    readonly mode: LockMode$2;
    readonly held: LockMode$2;
}
declare const LockRequest: StructCodec<LockRequest>;
interface LockGrant {
    readonly start: Key;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
    readonly term: bigint;
    readonly manifestVersion: bigint;
}
declare const LockGrant: StructCodec<LockGrant>;
interface Invalidate {
    readonly start: Key;
    readonly to: LockMode$2;
    readonly term: bigint;
    readonly writeSeq: bigint;
}
declare const Invalidate: StructCodec<Invalidate>;
interface InvalidateDone {
    readonly start: Key;
    readonly to: LockMode$2;
}
declare const InvalidateDone: StructCodec<InvalidateDone>;
interface ReclaimRequest {
    readonly locks: readonly LockReport[];
    readonly isLast: boolean;
}
declare const ReclaimRequest: MessageCodec<ReclaimRequest>;
declare const LOCK_FORMATS: readonly {
    readonly signature: string;
}[];
declare function covers(held: LockMode$2, wanted: LockMode$2): boolean;
declare function weakerMode(one: LockMode$2, other: LockMode$2): LockMode$2;
declare function conflictTarget(granted: LockMode$2, requested: LockMode$2): LockMode$2 | undefined;
type LockMode$2 = "null" | "read" | "write";
declare function lockRange(range: KeyRange): LockRange;
declare function lockIdOf(range: KeyRange): string;
declare class LockRange implements KeyRange {
    readonly start: Key;
    readonly end: Key;
    readonly id: string;
    readonly endId: string;
    constructor(range: KeyRange);
}
declare class RangeIndex {
    overlapping(range: LockRange): LockRange | undefined;
    add(range: LockRange): void;
    delete(range: LockRange): void;
}
declare function writeSeqOf(term: bigint, counter: bigint): bigint;
declare function termOfWriteSeq(writeSeq: bigint): bigint;
declare class NamedLockClient {
    constructor(options: NamedLockClientOptions);
    meet(term: bigint): void;
    reportAgain(): void;
    lock(name: string, options?: LockOptions$2): Promise<Lock$2>;
    tryLock(name: string, options?: TryLockOptions): Promise<Lock$2 | undefined>;
    leader(name: string, options?: LeaderOptions): Promise<Lock$2>;
    locks(options?: ListLocksOptions): Promise<LockList>;
    fail(error: Error): void;
    close(): Promise<void>;
}
declare class LockClient {
    constructor(config: LockClientConfig);
    get isOverIdleLimit(): boolean;
    take(id: string, mode: "read" | "write"): LockState | undefined;
    release(lock: LockState, mode: LockMode$2): readonly LockClientEffect[];
    handle(event: LockClientEvent): readonly LockClientEffect[];
    report(): LockReport[];
    counts(): LockClientCounts;
}
declare class LevelLocationError extends HoldfastError<"ERR_HOLDFAST_LEVEL_LOCATION", {
    readonly location: string;
}> {
    protected constructor();
}
declare class HoldfastLevel<K = string, V = string> extends AbstractLevel<Buffer | Uint8Array | string, K, V> {
    readonly location: string | Volume | Dataset;
    constructor(location: string | Volume | Dataset, options?: HoldfastLevelOptions<K, V>);
    snapshot(options?: object): LevelSnapshot;
    import(source: ImportSource, options?: ImportOptions): Promise<ImportProgress>;
}
interface ImportOptions {
    readonly onProgress?: ((progress: ImportProgress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ImportProgress {
    readonly entryCount: number;
    readonly sizeBytes: number;
}
interface ImportSource {
    open(): Promise<void>;
    iterator(options: object): {
        nextv(size: number): Promise<readonly (readonly [
            unknown,
            unknown
        ])[]>;
        close(): Promise<void>;
    };
}
declare class LevelSnapshot extends Base {
    ready(): Promise<void>;
}
interface HoldfastLevelOptions<K = unknown, V = unknown> extends AbstractDatabaseOptions<K, V> {
    readonly dataset?: string | undefined;
    readonly sizeBytes?: number | bigint | undefined;
    readonly volume?: Omit<OpenVolumeOptions, "keepsAlive"> | undefined;
    readonly splitsLargeBatches?: boolean | undefined;
}
declare const COMMIT_QUEUE_BYTES_MAX: number;
declare const GROUP_BYTES_MAX = 1048576;
declare class ItemStore {
    readonly gates: DatasetGates;
    readonly past: Past | undefined;
    readonly directory: StorePorts["directory"];
    readonly lifetimes: Lifetimes;
    readonly reaper: Reaper | undefined;
    readonly logReader: LogReader | undefined;
    constructor(ports: StorePorts, options: ItemStoreOptions);
    get(key: Key, signal?: AbortSignal): Promise<Uint8Array | undefined>;
    view<T>(key: Key, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): Promise<T>;
    tryGet(key: Key): {
        readonly value: Uint8Array | undefined;
    } | undefined;
    transact(given: readonly Operation[], signal?: AbortSignal): Promise<void>;
    transaction<T>(run: (tx: Transaction) => Promise<T>, signal?: AbortSignal): Promise<T>;
    raiseLimits(limits: Pick<ItemStoreOptions, "journalHalfBlocksMax" | "transactionBlocksMax" | "valueBytesMax">): void;
    scan(range: KeyRange, options?: ScanOptions$2): AsyncGenerator<readonly ScanItem[]>;
    flush(): Promise<void>;
    flushBefore(cut: number): Promise<void>;
    enterCut(): Promise<void>;
    makeRoom(): Promise<number>;
    invalidate(given: KeyRange, to: LockMode$2): Promise<void>;
    close(): Promise<void>;
    fail(error: Error): void;
    stats(): ItemStoreStats;
}
declare const JOURNAL_HALF_BLOCKS_MIN: number;
declare const JOURNAL_ENTRY_BYTES_MAX: number;
declare const LOCK_FAMILIES_MAX = 1024;
declare const MEMTABLE_BYTES_MAX: number;
interface StorePorts extends RetiredOptions {
    readonly directory?: DatasetDirectory | undefined;
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly rid: bigint;
    readonly clock: Clock;
    readonly random: Random;
    readonly locks: StoreLocks;
    readonly server?: StoreServer;
    readonly meter?: CallMeter;
    readonly past?: PastPorts;
    readonly lifetimes?: LifetimePorts;
    readonly watch?: WatchPorts;
    readonly lease: StoreLease;
    readonly space: StorePool;
    manifest(): {
        readonly version: bigint;
        readonly view: StoreManifestView;
    };
    refreshManifest(): Promise<void>;
    checkCommitted(): Promise<void>;
    cut?(): number;
    moveJournal?(half: JournalHalf, lengthBlocks?: number): Promise<JournalHalf>;
    resizeJournal?(half: JournalHalf, lengthBlocks: number): Promise<JournalHalf>;
    recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void>;
    nextSegmentId(): bigint;
    term(): bigint;
}
declare const CACHE_GENERATIONS_MAX = 6;
declare const READ_CACHE_BYTES_MAX: number;
declare function replayJournal(replay: JournalReplay): Promise<ReplayedJournal>;
declare const SCAN_PAGE_BYTES_MAX = 262144;
declare const SCAN_PAGE_ITEMS_MAX = 1024;
declare const SCAN_PREFETCH_MAX = 8;
declare const CACHE_BYTES_MIN: number;
declare const OPEN_SEGMENTS_MAX = 512;
declare const FLUSH_FAILURES_MAX = 6;
declare const SHORTAGE_PATIENCE = 4;
declare const TRANSACTION_ATTEMPTS_MAX = 32;
declare const TRANSACTION_READS_MAX = 65536;
declare function datasetRange(dataset: bigint): KeyRange;
declare function userKey(dataset: bigint, bytes: Uint8Array): Key;
declare function userKeyBytes(key: Key): Uint8Array;
declare const TABLE_SEGMENTS_MAX = 64;
declare function writeSegments(table: ItemTable, target: SegmentTarget): Promise<readonly SegmentRef[]>;
declare function mount(directory: string, fileSystem: FileSystem$2, options?: MountOptions): Promise<Mount>;
declare function mountSupervised(directory: string, nodeArguments: readonly string[], options?: SupervisedMountOptions): Promise<Mount>;
declare function whyNoMounts(): string | undefined;
declare function serveMount(start: (options: CallOptions) => FileSystem$2 | Promise<FileSystem$2>, options?: ServeOptions): Promise<void>;
declare const utf8: Utf8;
declare function invariant(condition: boolean, message: string): asserts condition;
declare class InvariantError extends Error {
    protected constructor();
}
interface Clock {
    now(): number;
    elapsed?(): number;
    wallMs(): number;
    at(deadlineMs: number, action: () => void): Cancel;
    yield(): Promise<void>;
}
interface Random {
    u32(): number;
    u64(): bigint;
    bytes(count: number): Uint8Array;
}
interface BlockDevice {
    readonly url: string;
    readonly sizeBytes: bigint;
    readonly sectorBytes: number;
    readonly isLocal: boolean;
    readonly outagesCount?: number;
    readonly pageCache?: PageCache | undefined;
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions$2): Promise<void>;
    flush(): Promise<void>;
    checkName?(): Promise<void>;
    remeasure?(): Promise<void>;
    close(): Promise<void>;
}
interface ByteStream {
    readonly peer: string;
    readonly isAuthenticated?: boolean;
    readonly identity?: string;
    start(handlers: ByteStreamHandlers): void;
    write(bytes: Uint8Array): boolean;
    writeParts?(parts: readonly Uint8Array[], written: () => void): boolean;
    flush?(): void;
    readonly queuedBytes: number;
    close(): void;
    destroy(): void;
}
interface Transport {
    dial(address: string, signal?: AbortSignal): Promise<ByteStream>;
    listen(address: string, accept: (stream: ByteStream) => void): Promise<Listener>;
}
interface Cryptography {
    hmacSha256(key: Uint8Array, message: Uint8Array): Uint8Array;
    sha256?(): Digest;
}
declare const SILENT_LOGGER: Logger;
declare function blockOffset(block: bigint): bigint;
declare const BLOCK_BYTES = 4096;
declare function deferred<T>(): Deferred<T>;
declare function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void>;
declare class Mutex {
    run<T>(task: () => Promise<T>): Promise<T>;
}
declare function btrfsEndpoint(options: BtrfsEndpointOptions): DatasetSender & DatasetReceiver;
declare function zfsEndpoint(options: ZfsEndpointOptions): DatasetSender & DatasetReceiver;
declare function applyResult(manifest: Pick<Manifest, "add" | "remove" | "has" | "overlapping">, job: CompactionJob | undefined, result: CompactionResult): Promise<AppliedCompaction>;
declare const JOB_OUTPUTS_MAX = 256;
declare function jobOf(plan: CompactionPlan, id: bigint, outputs: readonly CompactionOutput[]): CompactionJob;
declare class ManifestMirror {
    constructor(reader: NodeReader, clock?: Pick<Clock, "yield">);
    follow(root: BlockRef): Promise<ManifestView>;
}
declare const LEVELS_MAX = 8;
declare class ManifestView {
    static readonly EMPTY: ManifestView;
    readonly groups: Groups;
    protected constructor();
    static of(refs: Iterable<SegmentRef>): ManifestView;
    get levels(): readonly (readonly SegmentRef[])[];
    get levelLengths(): readonly number[];
    get segmentCount(): number;
    get blocks(): number;
    get staged(): ReadonlyMap<bigint, Level>;
    get stagedBlocks(): number;
    get levelZero(): LevelZero;
    get deepestLevel(): number;
    level(number: number): Level;
    has(ref: SegmentRef): boolean;
    sourcesFor(key: Key): readonly SegmentRef[];
    sourcesIn(range: KeyRange): readonly SegmentRef[];
    runsIn(range: KeyRange): readonly (readonly SegmentRef[])[];
    walksIn(range: KeyRange, isReverse: boolean): readonly Iterable<SegmentRef>[];
    overlapping(level: number, range: KeyRange, countMax?: number): readonly SegmentRef[];
    countOverlapping(level: number, range: KeyRange): number;
    changed(change: ManifestChange): ManifestView;
    replace(removedIds: ReadonlySet<bigint>, added: readonly SegmentRef[]): ManifestView;
}
declare class Manifest {
    readonly runs: StoredRuns;
    constructor(tree: ManifestTree);
    add(ref: SegmentRef): Promise<SegmentRef>;
    remove(ref: SegmentRef): Promise<boolean>;
    has(ref: SegmentRef): Promise<boolean>;
    list(level?: number): Promise<SegmentRef[]>;
    overlapping(level: number, range: KeyRange): Promise<SegmentRef[]>;
    view(): Promise<ManifestView>;
    nextOrder(): Promise<bigint>;
}
declare const DEFAULT_COMPACTION_LIMITS: CompactionLimits;
declare const JOB_INPUTS_MAX = 64;
declare function planCompaction(view: ManifestView, busyIds: BusySegments, cursors: LevelCursors, limits?: CompactionLimits, spans?: readonly JobSpan[]): CompactionPlan | undefined;
declare function runCompaction(job: CompactionJob, ports: CompactionPorts): Promise<CompactionResult>;
declare function planPast(plan: CompactionPlan, bases: VolumeBases, { pilesMax, segmentBlocks }: {
    readonly pilesMax: number;
    readonly segmentBlocks: number;
}): PlannedPast | undefined;
declare class Upkeep {
    unreadStep(state: UpkeepState): ManifestChange | undefined;
    plans(state: UpkeepState): Generator<CompactionPlan, void, void>;
}
declare function checkDevice(ports: CheckPorts, options?: CheckOptions): Promise<CheckReport>;
declare class BTree {
    constructor(root: BlockRef, reader: NodeReader, options?: BTreeOptions);
    get root(): BlockRef;
    get dirtyNodeCount(): number;
    get isChanged(): boolean;
    get(wanted: Uint8Array): Promise<Uint8Array | undefined>;
    ceiling(key: Uint8Array): Promise<TreeEntry | undefined>;
    floor(key: Uint8Array): Promise<TreeEntry | undefined>;
    scan(range?: ScanRange): AsyncGenerator<TreeEntry, void, void>;
    reachedBlocks(): AsyncGenerator<bigint, void, void>;
    keysThrough(blocks: ReadonlySet<bigint>): AsyncGenerator<Uint8Array, void, void>;
    rewrite(key: Uint8Array): Promise<void>;
    put(key: Uint8Array, value: Uint8Array): Promise<void>;
    delete(key: Uint8Array): Promise<boolean>;
    snapshot(): TreeSnapshot;
    restore(snapshot: TreeSnapshot): void;
    flush(writer: NodeWriter, seq: bigint): Promise<BlockRef>;
}
declare class NodeCache {
    protected constructor();
    get nodeCount(): number;
    get(ref: BlockRef): TreeNode | undefined;
    set(ref: BlockRef, node: TreeNode): void;
}
declare function decodeNode(payload: Uint8Array, address: bigint): TreeNode;
interface NodeReader {
    read(ref: BlockRef): Promise<Uint8Array>;
}
interface NodeWriter {
    allocate(): bigint;
    write(address: bigint, seq: bigint, payload: Uint8Array): Promise<BlockRef>;
    free(ref: BlockRef): void;
}
declare class TreeMirror {
    constructor(reader: NodeReader);
    follow(root: BlockRef): Promise<TreeChanges>;
}
declare function createVolumeFile(path: string, sizeBytes: bigint, options?: CreateOptions): Promise<void>;
declare function detectForeignSignature(device: BlockDevice): Promise<ForeignSignature | undefined>;
declare function removeMemoryDevice(name: string): boolean;
declare function openNbdDevice(url: string, options?: NbdOptions): Promise<NbdDevice>;
declare function openBlockDevice(url: string, options?: OpenOptions): Promise<OpenedBlockDevice>;
declare function usableMemoryBytes(): number;
declare class ExtentSet {
    protected constructor();
    get blockCount(): number;
    get extentCount(): number;
    has(block: bigint): boolean;
    covers(extent: Extent): boolean;
    overlaps(extent: Extent): boolean;
    add(extent: Extent): void;
    remove(extent: Extent): void;
    takeFirstBlock(): bigint | undefined;
    gapsIn(extent: Extent): readonly Extent[];
    bestFit(blocks: number): Extent | undefined;
    extents(): Generator<Extent, void, void>;
    clone(): ExtentSet;
}
declare class FreeSpace {
    constructor(tree: BTree, bounds: Extent, counters: FreeSpaceCounters, chunkBlocks?: number);
    get counters(): FreeSpaceCounters;
    manage(bounds: Extent): void;
    get freeBlocks(): number;
    get unsettledBlocks(): number;
    wholeBlocks(): Promise<number>;
    allocate(blocks: number, keptRunBlocks?: number): Promise<Extent | undefined>;
    allocateSplinter(blocks: number, leastBlocks: number): Promise<Extent | undefined>;
    allocateRest(neighbours: readonly Extent[]): Promise<Extent | undefined>;
    longestWithin(range: Extent): Promise<Extent | undefined>;
    add(given: Extent): Promise<void>;
    remove(given: Extent): Promise<void>;
    commitStarted(): void;
    commitDone(): void;
    snapshot(): FreeSpaceSnapshot;
    restore(snapshot: FreeSpaceSnapshot): void;
    extents(): AsyncGenerator<Extent, void, void>;
    verify(): Promise<void>;
}
declare class MemberPool {
    protected constructor();
    setMarks(marks: PoolMarks): void;
    get freeBlocks(): number;
    blocksInRuns(leastBlocks: number): number;
    get refillBlocks(): number;
    extents(): readonly Extent[];
    take(blocks: number): Extent | undefined;
    put(extent: Extent): void;
    ask(wantedBlocks?: number): number;
    answered(extent: Extent | undefined): void;
    giveBack(keptBlocks?: number): Extent | undefined;
    drain(): readonly Extent[];
}
declare class MetadataGrant {
    constructor(brokenRules?: BrokenRules);
    get availableBlocks(): number;
    get pendingBlocks(): number;
    get grantedBlocks(): number;
    grants(): readonly Extent[];
    holds(block: bigint): boolean;
    unused(): readonly Extent[];
    giveUp(extent: Extent): void;
    retire(extent: Extent): void;
    addGrant(extent: Extent): void;
    allocate(): bigint;
    free(block: bigint): boolean;
    commitStarted(): void;
    commitDone(): void;
    snapshot(): MetadataGrantSnapshot;
    restore(snapshot: MetadataGrantSnapshot): void;
}
interface Extent extends BlockExtent {
}
declare const Extent: StructCodec<Extent>;
declare const QUARANTINE_ALARM_PERCENT = 10;
declare const SERVER_GRANT_BLOCKS_MAX = 16384;
declare const MEMBER_GRANT_BLOCKS_MAX = 65536;
interface EntryLifetime {
    readonly expiresAtMs?: number | undefined;
    readonly ephemeral?: boolean | undefined;
}
type DatasetStateCode = "ERR_HOLDFAST_DATASET_NOT_EMPTY" | "ERR_HOLDFAST_DATASET_HELD" | "ERR_HOLDFAST_DATASET_LIMIT";
interface MessageCodec<V> extends Kind<V> {
    readonly name: string;
    readonly signature: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
}
type FenceRefusedCode = "ERR_HOLDFAST_FENCE_LIVING" | "ERR_HOLDFAST_FENCE_SERVES" | "ERR_HOLDFAST_FENCE_UNKNOWN";
interface SessionTiming {
    readonly heartbeatMs: number;
    readonly peerTimeoutMs: number;
    readonly greetingTimeoutMs: number;
    readonly reconnectMinMs: number;
    readonly reconnectMaxMs: number;
    readonly forgetMs: number;
}
interface QuorumTiming {
    readonly heartbeatMs: number;
    readonly electionTimeoutMs: number;
    readonly backoffMinMs: number;
    readonly backoffMaxMs: number;
    readonly flapHoldMaxMs: number;
    readonly deviceStallMs: number;
}
type NoSpaceErrorCode = "ERR_HOLDFAST_NO_SPACE" | "ERR_HOLDFAST_SPACE_QUARANTINED";
type ReceiveErrorCode = "ERR_HOLDFAST_RECEIVE_DIVERGED" | "ERR_HOLDFAST_RECEIVE_SUPERSEDED" | "ERR_HOLDFAST_RECEIVE_BUSY";
interface Suspect {
    readonly rid: bigint;
    readonly name: string;
    readonly address: string;
    readonly process: ProcessRecord;
}
type SnapshotErrorCode = "ERR_HOLDFAST_SNAPSHOT_UNKNOWN" | "ERR_HOLDFAST_SNAPSHOT_EXISTS" | "ERR_HOLDFAST_SNAPSHOT_HELD" | "ERR_HOLDFAST_SNAPSHOT_DESTROYED" | "ERR_HOLDFAST_SNAPSHOT_LIMIT" | "ERR_HOLDFAST_SNAPSHOT_ORDER" | "ERR_HOLDFAST_BOOKMARK_UNKNOWN" | "ERR_HOLDFAST_BOOKMARK_EXISTS";
type SnapshotFacts = {
    readonly dataset: string;
    readonly name: string;
};
type WatchExpiry = "trimmed" | "ended" | "too-large";
interface QuarantineStatus {
    readonly rid: bigint;
    readonly blocks: number;
    readonly extentCount: number;
    readonly isMember: boolean;
    readonly name: string;
    readonly hostName: string;
    readonly pid: number;
    readonly sinceMs: bigint;
    readonly evidence: string;
    readonly problem: string;
}
declare const QuarantineStatus: MessageCodec<QuarantineStatus>;
interface ServedRangeStatus {
    readonly dataset: bigint;
    readonly datasetName: string;
    readonly firstByte: number;
    readonly parts: number;
    readonly seconds: number;
    readonly operations: bigint;
}
declare const ServedRangeStatus: MessageCodec<ServedRangeStatus>;
interface MemberStatus {
    readonly rid: bigint;
    readonly number: number;
    readonly isVoter: boolean;
    readonly isConnected: boolean;
    readonly isAway: boolean;
    readonly isEvicted: boolean;
    readonly address: string;
    readonly name: string;
}
declare const MemberStatus: MessageCodec<MemberStatus>;
interface DatasetSender extends DatasetEndpoint {
    protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void>;
    estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined>;
    send(path: string, step: TransferStep, signal?: AbortSignal, bypass?: StreamBypass): AsyncIterable<Uint8Array>;
    settle(path: string, to: DatasetVersion | undefined, job: string, signal?: AbortSignal): Promise<void>;
}
interface DatasetReceiver extends DatasetEndpoint {
    createPlaceholder(path: string, signal?: AbortSignal): Promise<void>;
    discardPartial(path: string, signal?: AbortSignal): Promise<void>;
    receive(path: string, step: TransferStep, bytes: TransferStream, signal?: AbortSignal): Promise<void>;
}
interface VolumeCalls {
    describe(signal?: AbortSignal): Promise<VolumeFacts>;
    create(sizeBytes: number, signal?: AbortSignal): Promise<void>;
    namedObjects(path: string, step: TransferStep, position: string | undefined, signal?: AbortSignal): Promise<ObjectsPage>;
    storedObjects(position: string | undefined, signal?: AbortSignal): Promise<ObjectsPage>;
    lackingObjects(path: string | undefined, page: ObjectsPage, signal?: AbortSignal): Promise<LackingObjects>;
    sweepObjects(signal?: AbortSignal): Promise<boolean>;
}
type VolumeEndpointErrorCode = "ERR_HOLDFAST_REPLICA_DAMAGED" | "ERR_HOLDFAST_REPLICA_FOREIGN" | "ERR_HOLDFAST_REPLICA_INTERRUPTED" | "ERR_HOLDFAST_REPLICA_STORE" | "ERR_HOLDFAST_REPLICA_FULL" | "ERR_HOLDFAST_REPLICA_CONFLICT";
type VolumeErrorCode = "ERR_HOLDFAST_NOT_A_VOLUME" | "ERR_HOLDFAST_FORMAT_VERSION" | "ERR_HOLDFAST_FORMAT_HASH" | "ERR_HOLDFAST_VOLUME_TRUNCATED" | "ERR_HOLDFAST_VOLUME_FSID" | "ERR_HOLDFAST_VOLUME_EXISTS" | "ERR_HOLDFAST_RENEWAL_UNFINISHED" | "ERR_HOLDFAST_SUPER_CORRUPT";
type DeviceErrorCode = "ERR_HOLDFAST_DEVICE_READ" | "ERR_HOLDFAST_DEVICE_WRITE" | "ERR_HOLDFAST_DEVICE_FLUSH" | "ERR_HOLDFAST_DEVICE_OPEN" | "ERR_HOLDFAST_DEVICE_RANGE" | "ERR_HOLDFAST_DEVICE_CLOSED" | "ERR_HOLDFAST_DEVICE_REPLACED";
type Facts = Readonly<Record<string, string | number | bigint | boolean>>;
type ErrorCategory = "corruption" | "io" | "protocol" | "conflict" | "usage" | "retry" | "fenced";
type TransportErrorCode = "ERR_HOLDFAST_DIAL" | "ERR_HOLDFAST_LISTEN" | "ERR_HOLDFAST_ADDRESS_IN_USE" | "ERR_HOLDFAST_ADDRESS_INVALID" | "ERR_HOLDFAST_ADDRESS_INSECURE";
type NamedLockMode = "exclusive" | "shared";
interface WaitStep {
    readonly rid: bigint;
    readonly member: string;
    readonly holds: string;
    readonly waitsFor: string;
}
interface ListedLock {
    readonly name: string;
    readonly holders: readonly LockParty[];
    readonly waiters: readonly LockParty[];
}
interface WaitCycle {
    readonly steps: readonly WaitStep[];
}
declare const WaitCycle: MessageCodec<WaitCycle>;
interface TransferOptions extends WaitOptions {
    readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
}
interface CacheTrouble {
    readonly name: string;
    readonly reason: CacheWaitReason;
    readonly message: string;
    readonly forMs: number;
}
type CacheWaitReason = "no-fetcher" | "origin" | "space" | "poison" | "busy";
type DamagedRange = Required<ObjectPlace> & {
    readonly start: number;
    readonly end: number;
    readonly block: bigint;
};
type ObjectErrorCode = "ERR_HOLDFAST_OBJECT_UNKNOWN" | "ERR_HOLDFAST_OBJECT_EXISTS" | "ERR_HOLDFAST_OBJECT_VERSION" | "ERR_HOLDFAST_OBJECT_GONE" | "ERR_HOLDFAST_OBJECT_CLOSED" | "ERR_HOLDFAST_OBJECT_SIZE" | "ERR_HOLDFAST_OBJECT_DIGEST" | "ERR_HOLDFAST_OBJECT_LIMIT" | "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN" | "ERR_HOLDFAST_OBJECT_STORE_KIND" | "ERR_HOLDFAST_OBJECT_STORE_FULL";
type ObjectPlace = {
    readonly store: string;
    readonly name?: string;
};
type OriginErrorCode = "ERR_HOLDFAST_ORIGIN_UNAVAILABLE" | "ERR_HOLDFAST_ORIGIN_NOT_FOUND" | "ERR_HOLDFAST_ORIGIN_CHANGED" | "ERR_HOLDFAST_ORIGIN_DENIED" | "ERR_HOLDFAST_ORIGIN_INVALID";
type OriginFacts = {
    readonly origin?: string;
    readonly name?: string;
    readonly status?: number;
    readonly retryAfterMs?: number;
};
interface StoreSource {
    objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
    objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
}
interface RouteOptions {
    readonly stores?: readonly string[] | undefined;
    readonly root?: string | undefined;
    readonly rewriteLinks?: boolean | undefined;
    readonly publicUrl?: string | undefined;
}
interface ServerOverview {
    readonly name: string;
    readonly release: string;
    readonly term: number;
    readonly servedMs: number;
    readonly commitsCount: number;
    readonly votes: number;
    readonly termsUsed: number;
    readonly termsMax: number;
}
interface Election$2 {
    readonly term: number;
    readonly server: string;
    readonly metMs: number;
}
interface MemberOverview {
    readonly rid: string;
    readonly name: string;
    readonly role: "server" | "voter" | "no voter";
    readonly state: (typeof MEMBER_STATES)[number];
    readonly readsCount: number;
    readonly writesCount: number;
    readonly cachedBytes: number;
    readonly rates: MemberRates | undefined;
}
interface LocksOverview {
    readonly holdersCount: number;
    readonly waitersCount: number;
    readonly longestWaitMs: number;
    readonly deadlocksCount: number;
    readonly listed: readonly {
        readonly name: string;
        readonly holders: readonly Claimant[];
        readonly waiters: readonly Claimant[];
    }[];
}
interface SpaceOverview {
    readonly totalBytes: number;
    readonly freeBytes: number;
    readonly reservedBytes: number;
    readonly usedBytes: Readonly<Record<"items" | "snapshots" | "staged" | "objects" | "journals" | "granted" | "metadata" | "quarantine", number>>;
}
interface Tally extends Readonly<Record<CallKind, Durations>> {
    readonly cachedReadsCount: number;
}
interface Rates extends Readonly<Record<CallKind, CallRates>> {
    readonly fromMs: number;
    readonly toMs: number;
    readonly cachedReadsPerSecond: number;
}
interface Holdings extends Inventory {
    readonly timeMs: number;
    readonly stores: readonly {
        readonly name: string;
        readonly usedBytes: number;
    }[];
    readonly storesCount: number;
    readonly caches: readonly CacheOverview[];
}
type ShownVolume = Pick<Volume, "fsid" | "hasEnded" | "overview" | "statfs">;
interface SuperBlock extends FirstSuperBlock {
    readonly release: string;
}
declare const SuperBlock: StructCodec<SuperBlock>;
type BackupErrorCode = "ERR_HOLDFAST_BACKUP_DAMAGED" | "ERR_HOLDFAST_BACKUP_DISTURBED";
interface FenceAgent {
    fence(target: FenceTarget): Fence;
}
interface FenceRequest {
    readonly rid: bigint;
    readonly isForced: boolean;
    readonly operator: string;
}
declare const FenceRequest: MessageCodec<FenceRequest>;
type ByteItems = Pick<Dataset, "get" | "getMany" | "put" | "delete" | "batch" | "scan" | "count" | "deleteRange" | "increment" | "compareAndSet" | "lifetime"> & Partial<Pick<Dataset, "transaction" | "watch">>;
declare class Connection {
    readonly calls: CallQueue;
    readonly locks: RelayedLocks;
    readonly transactions: Places;
    readonly uploads: Places;
    readonly objectReads: Places;
    rights: Rights;
    protected constructor();
    get address(): string | undefined;
    open(): Promise<Welcome>;
    close(): Promise<void>;
}
interface DatasetName {
    readonly name: string;
    readonly id: bigint;
}
declare const DatasetName: MessageCodec<DatasetName>;
interface Grants {
    readonly read: readonly string[];
    readonly write: readonly string[];
}
type ClientErrorCode = "ERR_HOLDFAST_CLIENT_REFUSED" | "ERR_HOLDFAST_CLIENT_DENIED" | "ERR_HOLDFAST_CLIENT_LIMIT" | "ERR_HOLDFAST_CLIENT_UNREACHABLE" | "ERR_HOLDFAST_OUTCOME_UNKNOWN";
type BlockIdentity = Pick<BlockHeader, "fsid" | "address" | "term" | "writer" | "seq" | "type">;
interface BlockExpectation {
    readonly fsid: bigint;
    readonly address: bigint;
    readonly types: readonly number[];
}
interface OpenedBlock {
    readonly header: BlockHeader;
    readonly payload: Uint8Array;
}
interface Field<T> {
    readonly kind: string;
    readonly sizeBytes: number;
    write(view: DataView, offset: number, value: T): void;
    read(view: DataView, offset: number): T;
}
interface Format {
    readonly signature: string;
}
interface Frame extends FrameHeader, BatchNumbers {
    readonly body: Uint8Array;
}
interface Kind<T> {
    readonly kind: string;
    pack(value: T): unknown;
    unpack(data: unknown): T;
}
interface LanesMixing {
    readonly step: (lanes: Vector, words: Vector) => Vector;
    readonly mixStripe: (lanes: DataView, bytes: DataView, at: number) => void;
}
interface WebAssemblyHost {
    readonly validate: (bytes: Uint8Array) => boolean;
    readonly Memory: new (limits: {
        initial: number;
        maximum: number;
    }) => {
        readonly buffer: ArrayBuffer;
    };
    readonly Module: new (bytes: Uint8Array) => object;
    readonly Instance: new (module: object, imports: {
        lanes: {
            memory: object;
        };
    }) => {
        readonly exports: {
            readonly mix: (pointer: number, end: number) => void;
        };
    };
}
interface Lanes {
    readonly buffer: ArrayBuffer;
    readonly mix: (space: FrameSpace, start: number, end: number) => void;
}
interface SuperReading {
    readonly superBlock: SuperBlock;
    readonly damagedCopies: readonly bigint[];
}
declare class VolumeGeometry {
    readonly sizes: VolumeSizes;
    protected constructor();
    get layout(): VolumeLayout;
    follow(addedBlocks: bigint): boolean;
}
interface VolumeSizes {
    readonly grantBlocks: number;
    readonly sparesCount: number;
    readonly restingHalfBlocks: number;
    readonly journalHalfBlocks: number;
    readonly transactionBlocks: number;
    readonly keptRunBlocks: number;
    readonly segmentBlocks: number;
    readonly valueBytesMax: number;
    readonly kept: KeptBlocks;
    readonly pool: PoolMarks;
}
interface Leadership {
    readonly term: bigint;
    readonly adopted: CommitRecord;
    readonly terms: TermLimits | undefined;
    limit(terms: TermLimits): void;
    readonly hasNews: boolean;
    commit(payload: Uint8Array, address: string): Promise<bigint>;
    check(): Promise<void>;
    signOut(): Promise<void>;
}
declare class Committer {
    protected constructor();
    get committed(): VolumeState;
    isBanned(dataset: bigint): boolean;
    get watched(): ReadonlySet<bigint>;
    get isStopped(): boolean;
    get commits(): number;
    mutate<T>(change: (trees: VolumeTrees) => Promise<T>): Promise<T>;
    settleFreed(): Promise<boolean>;
    read<T>(look: (trees: VolumeTrees) => Promise<T>): Promise<T>;
    readCommitted<T>(look: (trees: VolumeTrees) => Promise<T>): Promise<T>;
    resign(error: unknown): Promise<void>;
    stop(error: unknown): void;
}
declare class Operations {
    protected constructor();
    once(rid: bigint, { operation, seen }: Operation$2, apply: (trees: VolumeTrees, record: MemberRecord) => Promise<Uint8Array>): Promise<Uint8Array>;
}
declare class Compactor {
    protected constructor();
    viewOf({ manifest }: VolumeTrees): Promise<ManifestView>;
    loadManifest(): Promise<void>;
    roomInLevelZero(blocks?: number): Promise<void>;
    roomForRun(): Promise<void>;
    reclaim(isForFlush: boolean): Promise<boolean>;
    finishUpkeep(waitMs: number): Promise<void>;
    get isReclaimFutile(): boolean;
    idsInUse(): ReadonlySet<bigint>;
    freed(): void;
    lookForWork(): void;
    finish(trees: VolumeTrees, rid: bigint, id: bigint, encoded: Uint8Array): Promise<void>;
    succeeded(rid: bigint, id: bigint): void;
    failed(rid: bigint, id: bigint): void;
    isWaitingFor(rid: bigint): boolean;
    memberGone(rid: bigint): void;
    stop(error: unknown): void;
    get scarceBlocks(): number;
}
declare class Objects {
    readonly pins: Pins;
    readonly commits: ObjectCommits;
    readonly reaper: Reaper$2;
    readonly space: ObjectSpace;
    protected constructor();
    get isSpaceComing(): boolean;
    listen(listener: ObjectListener): void;
    isPinned(object: number): boolean;
    read<T>(look: (tree: ObjectTree) => Promise<T>): Promise<T>;
    locate(range: LocateRequest): Promise<LocatedExtents>;
    operate(rid: bigint, operation: Operation$2, apply: Apply<Uint8Array>): Promise<Uint8Array>;
    grow(rid: bigint, operation: Operation$2, apply: Apply<Uint8Array>): Promise<Uint8Array>;
    checkPresent(rid: bigint): void;
}
declare class Datasets {
    protected constructor();
    bar<T>(dataset: bigint, work: () => Promise<T>): Promise<T>;
}
declare class Roster {
    protected constructor();
    listen(listener: RosterListener): void;
    isPresent(rid: bigint): boolean;
    isConnected(rid: bigint): boolean;
    isBarred(rid: bigint): boolean;
    workers(): readonly bigint[];
    connectedMembers(): readonly bigint[];
    expect(members: readonly bigint[]): void;
    get unreported(): ReadonlySet<bigint>;
    reporting(rid: bigint): void;
    requestWaits(): void;
    isAwaited(rid: bigint): boolean;
    get hasAwaitedMembers(): boolean;
    excuse(rid: bigint): void;
    get away(): ReadonlySet<bigint>;
    isAway(rid: bigint): boolean;
    want(rid: bigint): void;
    wantSpace(): void;
    enter(rid: bigint): void;
    leave(rid: bigint): void;
    bar(rid: bigint): void;
    condemn(rid: bigint): boolean;
    expel(rid: bigint, reason: string): void;
    connected(rid: bigint): void;
    disconnected(rid: bigint): void;
    close(): void;
}
interface ServiceHooks {
    recovered(): void;
    datasetPromoted(): void;
    datasetReplaced(dataset: bigint): void;
    datasetDestroyed(dataset: bigint): Promise<void>;
}
interface LockServerDriver {
    handleRequest(rid: bigint, body: Uint8Array, respond: Respond$3): void;
    dismiss(rid: bigint, range: LockRange): void;
    seize<T>(ranges: readonly LockRange[], work: () => Promise<T>): Promise<T>;
    handleReclaim(rid: bigint, body: Uint8Array): ReclaimOutcome;
    beginRecovery(members: readonly bigint[]): void;
    reclaimed(rid: bigint): void;
    remove(rid: bigint): void;
    isWanted(rid: bigint): boolean;
    pendingRecovery(): readonly bigint[];
    stop(error?: unknown): void;
    splitLocks(): readonly SplitLock[];
    stats(): LockServerCounts;
    writeLocks(): ReturnType<LockServer["writeLocks"]>;
}
interface OperationHost {
    readonly rid: bigint;
    readonly server: NearServer | undefined;
    executor(term: bigint): Promise<OperationExecutor>;
    onDatasetDestroyed?(): void;
    onLifetimes?(term: bigint): void;
    attach(server: NearServer): void;
    detach(server: NearServer): void;
}
interface ServerSessions {
    readonly address: string;
    readonly term: bigint;
    call(rid: bigint, command: number, body: Uint8Array, done: Done): Cancel;
    request(rid: bigint, command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
    requestStream(rid: bigint, command: number, body: Uint8Array, options?: StreamRequestOptions): Promise<ReceivedStream>;
    isConnected(rid: bigint): boolean;
    forget(rid: bigint): void;
    evict(rid: bigint): void;
    close(): Promise<void>;
    stats(): ServerSessionsStats;
}
interface ProcessRecord extends ProcessIdentity {
    readonly isDeviceLocal: boolean;
}
declare const ProcessRecord: StructCodec<ProcessRecord>;
interface Processes {
    readonly own: ProcessIdentity;
    isGone(process: ProcessIdentity, rid?: bigint): Promise<boolean>;
}
type Handler = (rid: bigint, body: Uint8Array) => Promise<Uint8Array>;
type DirectHandler = (rid: bigint, body: Uint8Array, respond: Respond$3) => void;
type Removal = "left" | "evicted" | "dead";
interface CachedBlock {
    readonly block: DataBlock;
    isUsed: boolean;
    readonly evicted: () => void;
}
interface SegmentSummary extends ExtendedFields {
    readonly id: bigint;
    readonly extent: SegmentExtent;
    readonly itemCount: number;
    readonly tombstoneCount: number;
    readonly seqMax: bigint;
}
interface ItemCuts {
    readonly cut: number;
    readonly since: number;
}
type Key = Uint8Array;
type OpenCursor = () => ItemCursor | Promise<ItemCursor>;
interface PositionedCursor extends ItemCursor {
    nextSync(): boolean | undefined;
    readonly position: ItemPosition;
}
interface ItemCursor {
    next(): Promise<boolean>;
    nextSync?(): boolean | undefined;
    readonly key: Key;
    readonly seq: bigint;
    readonly value: Uint8Array | undefined;
    readonly position?: ItemPosition;
}
interface MergeOptions {
    readonly dropTombstones: boolean;
    readonly isReverse?: boolean;
    readonly isByAge?: boolean;
}
interface MergedCursor extends PositionedCursor {
    hiddenAt(depth: number): ItemPosition | undefined;
}
interface SegmentRef extends SegmentSummary {
    readonly footer: BlockRef;
    readonly level: number;
    readonly order: bigint;
    readonly writer: bigint;
}
declare const SegmentRef: StructCodec<SegmentRef>;
interface ItemPosition {
    row: DataView;
    rowOffset: number;
    values: DataView;
    valueOffset: number;
    valueLength: number;
    tails?: DataView;
    tailOffset?: number;
    tailLength?: number;
}
type Located = "found" | "absent" | "unread";
interface SegmentItem {
    readonly seq: bigint;
    readonly value: Uint8Array | undefined;
}
interface KeyRange {
    readonly start: Key;
    readonly end: Key;
}
interface CutWindow {
    readonly from: number;
    readonly to: number;
}
declare class DataBlock {
    readonly view: DataView;
    readonly itemCount: number;
    readonly rowsOffset: number;
    protected constructor();
    lowerBound(key: DataView, offset: number, tailLength?: number): number;
    upperBound(key: DataView, offset: number, tailLength?: number): number;
    holdsAt(row: number, key: DataView, offset: number, tailLength?: number): boolean;
    pointAt(row: number, position: ItemPosition): void;
    stamp(cut: number): void;
    copy(): DataBlock;
}
interface SegmentWriterOptions {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly writer: bigint;
    readonly term: bigint;
    readonly id: bigint;
    readonly level: number;
    readonly extent: SegmentExtent;
    readonly buffer?: Uint8Array;
    readonly hasCuts?: boolean;
}
interface SegmentExtent extends BlockExtent {
}
declare const SegmentExtent: StructCodec<SegmentExtent>;
interface PartialReceive {
    readonly toGuid: string;
    readonly fromGuid?: string;
    readonly position: string;
}
interface DatasetVersion {
    readonly kind: "snapshot" | "bookmark";
    readonly guid: string;
    readonly order: bigint;
    readonly name: string;
    readonly createdMs: number;
    readonly isHeld?: boolean;
}
type DatasetMapping = (path: string) => string | undefined;
type Endpoint = DatasetSender & DatasetReceiver;
interface PlanInput {
    readonly sender: readonly DatasetVersion[];
    readonly receiver: readonly DatasetVersion[] | undefined;
    readonly partial?: PartialReceive | undefined;
    readonly initial: "newest" | "all" | "none";
    readonly intermediate: "all" | "none";
    readonly isChosen?: ((version: DatasetVersion) => boolean) | undefined;
    readonly baseIsNewest: boolean;
    readonly ranges: boolean;
}
type DatasetPlan = {
    readonly state: "steps";
    readonly steps: readonly TransferStep[];
    readonly base?: DatasetVersion | undefined;
    readonly discardsPartial: boolean;
} | {
    readonly state: "in-sync";
    readonly newest: DatasetVersion;
    readonly discardsPartial: boolean;
} | {
    readonly state: "nothing-to-send";
} | {
    readonly state: "diverged";
    readonly common: DatasetVersion;
    readonly receiverOnly: readonly DatasetVersion[];
    readonly senderOnly: readonly DatasetVersion[];
} | {
    readonly state: "receiver-ahead";
    readonly common: DatasetVersion;
    readonly receiverOnly: readonly DatasetVersion[];
} | {
    readonly state: "no-common";
    readonly receiverOnly: readonly DatasetVersion[];
    readonly senderOnly: readonly DatasetVersion[];
} | {
    readonly state: "occupied";
} | {
    readonly state: "refused";
};
interface EndpointSession {
    request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
    requestStream(command: number, body: Uint8Array, options?: {
        readonly source?: AsyncIterable<Uint8Array>;
        readonly signal?: AbortSignal;
    }): Promise<{
        readonly body: Uint8Array;
        readonly stream: AsyncIterableIterator<Uint8Array>;
    }>;
    close(): Promise<void> | void;
}
interface EndpointAccess {
    readonly endpoint: DatasetSender & DatasetReceiver;
    readonly rights: "read" | "write";
}
interface EndpointService {
    readonly handle: (rid: bigint, command: number, body: Uint8Array, respond: (error: number, body: Uint8Array) => void) => void;
    readonly handleStream: (request: EndpointStreamRequest) => Promise<{
        readonly body: Uint8Array;
        readonly stream?: AsyncIterable<Uint8Array>;
    }>;
}
interface KeepRule {
    readonly text: string;
    readonly choose: (snapshots: readonly AgedSnapshot[]) => readonly AgedSnapshot[];
}
interface PruningInput {
    readonly versions: readonly DatasetVersion[];
    readonly rules: readonly KeepRule[];
    readonly isOwn: (snapshot: DatasetVersion) => boolean;
    readonly protectedGuids: readonly string[];
}
interface PruningDecision {
    readonly snapshot: DatasetVersion;
    readonly isKept: boolean;
    readonly reason: PruningReason;
    readonly rule?: string;
}
type ReplicationErrorCode = "ERR_HOLDFAST_REPLICATION_RULE" | "ERR_HOLDFAST_REPLICATION_PEER" | "ERR_HOLDFAST_REPLICATION_FORBIDDEN" | "ERR_HOLDFAST_REPLICATION_OBJECT_TAKEN" | "ERR_HOLDFAST_REPLICATION_STALLED";
interface ReplicationOptions {
    readonly source: DatasetSender;
    readonly target: DatasetReceiver;
    readonly job: string;
    readonly clock: Clock;
    readonly isIncluded?: (path: string) => boolean;
    readonly targetOf?: (path: string) => string | undefined;
    readonly isChosen?: (version: DatasetVersion) => boolean;
    readonly initial?: InitialPolicy;
    readonly intermediate?: IntermediatePolicy;
    readonly concurrency?: number;
    readonly attempts?: number;
    readonly stallMs?: number;
    readonly bytesPerSecond?: number;
    readonly skipsTakenObjects?: boolean;
    readonly isDryRun?: boolean;
    readonly signal?: AbortSignal;
}
interface ReplicationRun extends AsyncIterable<ReplicationEvent> {
    readonly result: Promise<ReplicationReport>;
}
interface LeadershipOptions extends RetiredOptions {
    readonly region: QuorumRegion;
    readonly rid: bigint;
    readonly term: bigint;
    readonly adopted: CommitRecord;
    readonly deviceStallMs?: number;
}
type IoPorts = Pick<QuorumPorts, "device" | "clock">;
interface QuorumRegion {
    readonly fsid: bigint;
    readonly hintsBlock: bigint;
    readonly hintsCount: number;
    readonly slotsBlock: bigint;
    readonly termsMax: number;
    readonly termBase: bigint;
    readonly generation: number;
    readonly recordsBlock: bigint;
    readonly recordsCopyBlock: bigint;
    readonly extents?: readonly TermExtent[];
}
interface CommitRecord {
    readonly term: bigint;
    readonly seq: bigint;
    readonly writer: bigint;
    readonly address: string;
    readonly payload: Uint8Array;
    readonly terms?: TermLimits | undefined;
}
type CampaignEvent = {
    readonly type: "tick";
    readonly random: number;
} | {
    readonly type: "heard";
    readonly term: bigint;
} | {
    readonly type: "over";
    readonly term: bigint;
    readonly random: number;
} | {
    readonly type: "vacant";
    readonly term: bigint;
    readonly server: bigint;
    readonly random: number;
} | {
    readonly type: "hints";
    readonly hints: readonly Hint[];
    readonly random: number;
} | {
    readonly type: "surveyed";
    readonly term: bigint;
} | {
    readonly type: "hints-unreadable";
} | {
    readonly type: "serving";
    readonly isServing: boolean;
} | {
    readonly type: "attempt-ended";
    readonly result: "elected" | "lost" | "halted";
    readonly term: bigint;
    readonly random: number;
};
type CampaignEffect = {
    readonly type: "write-hint";
    readonly hint: Omit<Hint, "address">;
} | {
    readonly type: "read-hints";
} | {
    readonly type: "attempt";
    readonly fromTerm: bigint;
    readonly yieldAbove: bigint | undefined;
} | {
    readonly type: "short-of-votes";
    readonly missing: number;
    readonly votes: number;
};
interface BlocksRead {
    readonly type: "blocks-read";
    readonly id: number;
    readonly blocks: readonly (Uint8Array | undefined)[];
}
type CheckEffect = ReadBlocks | CheckOutcome;
type CommitEvent = {
    readonly type: "commit";
    readonly payload: Uint8Array;
    readonly address: string;
    readonly terms?: TermLimits | undefined;
} | {
    readonly type: "sign-out";
} | IoEvent;
type CommitEffect = IoEffect | CommitOutcome;
interface FormatElectionPorts {
    readonly device: BlockDevice;
    readonly random: Pick<Random, "u64">;
}
interface LeadOptions {
    readonly device: BlockDevice;
    readonly clock: Clock;
    readonly random: Random;
    readonly log?: Logger;
    readonly name?: string;
    readonly timing?: QuorumTiming;
    readonly signal?: AbortSignal;
}
interface Leader {
    readonly token: bigint;
    readonly state: Uint8Array;
    readonly lost: Promise<Error | undefined>;
    check(): Promise<void>;
    save(state: Uint8Array): Promise<void>;
    resign(): Promise<void>;
}
type KeepingState = "more" | "waits" | "done";
interface ReadPorts {
    readonly device: Pick<BlockDevice, "read">;
    readonly clock: Clock;
}
interface TermStatus {
    readonly isSuperseded: boolean;
    readonly record: CommitRecord | undefined;
    readonly isDamaged: boolean;
}
interface VoterOptions extends RetiredOptions {
    readonly region: QuorumRegion;
    readonly rid: bigint;
    readonly address: () => string;
    readonly votes: () => number;
    readonly timing: QuorumTiming;
    readonly hearsByHints?: boolean;
    readonly onElected: (leadership: Leadership) => void;
    readonly onError: (error: unknown) => void;
}
interface QuorumPorts {
    readonly device: BlockDevice;
    readonly clock: Clock;
    readonly random: Random;
    readonly log: Logger;
}
interface Voter {
    heard(term: bigint): void;
    over(term: bigint): void;
    vacant(term: bigint, server: bigint): void;
    serving(isServing: boolean): void;
    stop(): Promise<void>;
}
interface ElectionConfig extends RetiredOptions {
    readonly region: QuorumRegion;
    readonly rid: bigint;
    readonly claim: bigint;
    readonly fromTerm: bigint;
    readonly yieldAbove: bigint | undefined;
}
type ElectionEvent = {
    readonly type: "start";
} | IoEvent;
type ElectionEffect = IoEffect | ElectionOutcome;
interface TermLimits {
    readonly open: bigint;
    readonly ready: bigint;
    readonly seam: bigint;
    readonly preparer: bigint;
    readonly prepared: bigint;
    readonly freeCount: number;
    readonly leftOutCount: number;
    readonly holders: readonly bigint[];
    readonly generation: number;
    readonly since: bigint;
    readonly extents: readonly TermExtent[];
}
declare const TermLimits: StructCodec<TermLimits>;
interface FormattedBlock {
    readonly address: bigint;
    readonly block: Uint8Array;
}
type PreparationEvent = {
    readonly type: "start";
} | BlocksRead | {
    readonly type: "runs-written";
    readonly id: number;
} | {
    readonly type: "ends";
    readonly terms: ReadonlySet<bigint>;
};
type PreparationEffect = ReadBlocks | WriteRuns | AskForEnds | {
    readonly type: "prepared";
    readonly freeCount: number;
};
interface TermUsage {
    readonly used: number;
    readonly max: number;
    readonly level: TermLevel;
}
interface MemberSockets {
    listen(rid: bigint, accept: (stream: ByteStream) => void): Promise<MemberSocket | undefined>;
    addressOf(rid: bigint): Promise<string | undefined>;
    tidy(isNeeded: (rid: bigint) => boolean): Promise<void>;
}
interface VolumeFile {
    readonly path: string;
    readonly identity: string;
    readonly isOnLocalDisk: boolean;
}
interface NodeTransport extends Transport {
    listen(address: string, accept: (stream: ByteStream) => void): Promise<NodeListener>;
    stats(): NodeTransportStats;
}
interface MemberSocket {
    close(): Promise<void>;
    leaveBehind(): void;
}
interface NodePorts {
    readonly transport: Transport;
    readonly clock: Clock;
    readonly random: Random;
    readonly cryptography: Cryptography;
    readonly log: Logger;
}
interface PipeEnds {
    readonly readable: Readable;
    readonly writable: Writable;
    readonly peer: string;
}
type Connect = (address: string, signal?: AbortSignal) => Promise<ByteStream>;
interface Listener {
    readonly address: string;
    close(): Promise<void>;
}
interface NodeTransportOptions {
    readonly key?: Uint8Array;
    readonly identity?: string;
    keyOf?(identity: string): Uint8Array | undefined;
    readonly log?: Logger;
    readonly pollMaxUs?: number;
    readonly keepsAlive?: boolean;
}
interface ObjectShape {
    readonly size: number;
    readonly hasRanges: boolean;
    readonly hasDigest: boolean;
}
interface RangeWish {
    readonly object: number;
    readonly start: number;
    readonly end: number;
    readonly runStart: number;
    readonly pieceBytesMin: number;
    readonly pieceBytesMax: number;
}
declare const RangeWish: MessageCodec<RangeWish>;
interface PiecePlan extends ByteRange {
    readonly runStart: number;
    readonly leastBytes: number;
    readonly mostBytes: number;
}
interface Claim {
    readonly claim: number;
    readonly name: string;
    readonly range?: ClaimedRange | undefined;
    readonly after?: string | undefined;
    readonly failuresCount: number;
}
declare const Claim: MessageCodec<Claim>;
type CacheActivity = Omit<CacheStatus, "origin" | "limitBytes" | "maxAgeMs" | "usedBytes" | "objectsCount">;
declare const CacheActivity: MessageCodec<CacheActivity>;
type ClaimsEvent = RangeWanted | {
    readonly type: "name-wanted";
    readonly asker: Asker;
    readonly hasStale: boolean;
} | {
    readonly type: "page-wanted";
    readonly asker: Asker;
    readonly after: string;
} | {
    readonly type: "withdrawn";
    readonly rid: bigint;
    readonly ticket: number;
} | {
    readonly type: "offered";
    readonly rid: bigint;
    readonly role: FetcherRole;
    readonly stallMs: number;
} | {
    readonly type: "renewed";
    readonly rid: bigint;
    readonly claim: number;
} | {
    readonly type: "reported";
    readonly rid: bigint;
    readonly claim: number;
    readonly failure?: FetchFailure | undefined;
    readonly page?: OriginPage | undefined;
} | {
    readonly type: "committing";
    readonly rid: bigint;
    readonly claim: number;
} | {
    readonly type: "recorded";
    readonly object: number;
    readonly range: ByteRange;
} | {
    readonly type: "object-dropped";
    readonly object: number;
} | {
    readonly type: "disconnected";
    readonly rid: bigint;
} | {
    readonly type: "configured";
    readonly capacityBytes: number;
    readonly expectsFiller: boolean;
} | {
    readonly type: "tick";
};
type ClaimsEffect = {
    readonly type: "answer";
    readonly rid: bigint;
    readonly ticket: number;
    readonly reply: WaitReply;
} | {
    readonly type: "grant";
    readonly rid: bigint;
    readonly claim: Claim;
} | {
    readonly type: "end-claim";
    readonly rid: bigint;
    readonly claim: number;
    readonly reason: ClaimEnd;
} | {
    readonly type: "report-poison";
    readonly name: string;
    readonly message: string;
};
interface ByteRange {
    readonly start: number;
    readonly end: number;
}
interface AheadRange extends ByteRange {
    readonly runStart: number;
}
declare class SourceReader {
    protected constructor();
    hasMore(): Promise<boolean>;
    take(bytesMax: number): Uint8Array;
    close(): void;
}
interface Written {
    readonly size: number;
    readonly extents: readonly ObjectExtent[];
}
declare class Session {
    protected constructor();
    get receivedSeq(): number;
    get malformedCount(): number;
    get droppedAnswersCount(): number;
    get pendingCount(): number;
    get settledId(): number;
    get waitingBytes(): number;
    get hasOutput(): boolean;
    get unsentBytes(): number;
    call(command: number, body: Uint8Array, done: Done, isBound?: boolean): Cancel | undefined;
    receive(frame: Frame): void;
    connected(peerReceivedSeq: number): void;
    forgetUnacknowledged(): void;
    restart(command?: number): void;
    abortBound(): void;
    release(): void;
    close(): void;
    drain(write: (bytes: Uint8Array) => boolean): void;
    heartbeat(): Uint8Array;
}
type LivenessVerdict = "quiet" | "beat" | "dead";
type Done = (error: number, body: Uint8Array) => void;
type Cancel = () => void;
interface Refusals {
    readonly EVICTED: 0xff11;
    readonly WRONG_VOLUME: 0xff12;
    readonly WRONG_FORMAT: 0xff13;
    readonly BAD_PROOF: 0xff14;
    readonly WRONG_VERSION: 0xff15;
    readonly FORGOTTEN: 0xff16;
    readonly BAD_GREETING: 0xff17;
    readonly STALE_TERM: 0xff21;
    readonly OLD_ATTEMPT: 0xff22;
    readonly SERVER_FULL: 0xff23;
    readonly SERVER_BUSY: 0xff24;
    readonly OTHER_DEVICE: 0xff25;
}
interface Respond {
    (error: number, body: Uint8Array): void;
}
interface ClientSessionOptions {
    readonly identity: IdentityOptions$2;
    readonly address?: string;
    findServer?(): Promise<string | undefined>;
    readonly rid?: bigint;
    findBeacon?(id: bigint): Promise<Uint8Array | undefined>;
    onOtherDevice?(address: string): void;
    onDoubtfulRefusal?(code: number, address: string): void;
    readonly isVoter?: boolean;
    readonly timing?: SessionTiming;
    readonly limits?: Partial<SessionLimits>;
    readonly handle?: RequestHandler;
    readonly handleStream?: StreamHandler;
    readonly streamLimits?: Partial<StreamLimits>;
    onServer?(contact: ServerContact): Promise<void>;
    onHeard?(term: bigint): void;
    onRefused?(code: number): void;
    onDisconnected?(): void;
}
interface SessionPorts {
    readonly transport: Transport;
    readonly clock: Clock;
    readonly random: Random;
    readonly cryptography: Cryptography;
    readonly log?: Logger;
}
interface ClientSession {
    readonly rid: bigint;
    readonly term: bigint;
    readonly isConnected: boolean;
    readonly settledId: number;
    call(command: number, body: Uint8Array, done: Done): Cancel;
    request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
    requestStream(command: number, body: Uint8Array, options?: StreamRequestOptions): Promise<ReceivedStream>;
    farewell(body: Uint8Array, signal?: AbortSignal): Promise<void>;
    seek(): void;
    close(): void;
    stats(): ClientSessionStats;
}
interface ServerSessionsOptions extends RetiredOptions {
    readonly identity: IdentityOptions$2;
    readonly listenAddress: string;
    readonly term?: bigint;
    readonly timing?: SessionTiming;
    readonly limits?: Partial<SessionLimits>;
    leaveBeacon?(): Promise<Beacon>;
    admit?(greeting: PeerGreeting): number;
    readonly handle?: RequestHandler;
    readonly handleStream?: StreamHandler;
    readonly streamLimits?: Partial<StreamLimits>;
    onPeerUp?(rid: bigint): void;
    onPeerDown?(rid: bigint): void;
    onPeerExpired?(rid: bigint): void;
}
interface StreamRequest extends ReceivedStream {
    readonly rid: bigint;
    readonly command: number;
    readonly signal: AbortSignal;
}
interface StreamMessage {
    readonly body: Uint8Array;
    readonly stream?: AsyncIterable<Uint8Array>;
    readonly isSummed?: boolean;
}
interface SessionLimits {
    readonly requestsInFlightMax: number;
    readonly requestBytesMax: number;
    readonly outboxBytesMax: number;
    readonly outboxBusyBytes: number;
    readonly inboxBytesMax: number;
}
interface ServerMachineCounts {
    readonly waitingBytes: number;
    readonly droppedAnswersCount: number;
    readonly malformedRequestsCount: number;
}
declare class ServerConnection {
    readonly acceptedAt: number;
    readonly nonce: Uint8Array;
    readonly address: string | undefined;
    protected constructor();
    get rid(): bigint;
    get isOpen(): boolean;
    get isRefused(): boolean;
    get liveness(): Liveness;
    receive(bytes: Uint8Array, now: number): void;
    beaconLeft(beacon: Beacon): void;
    refuse(welcome: Uint8Array): void;
    drain(write: (bytes: Uint8Array) => boolean, now: number): void;
    heartbeat(): Uint8Array;
    end(): void;
    detach(): void;
}
interface Beacon {
    readonly id: bigint;
    readonly secret: Uint8Array;
}
interface StreamLimits {
    readonly windowBytes: number | undefined;
    readonly streamsMax: number;
    readonly streamsPerPeerMax: number;
}
interface FormatOptions {
    readonly label: string;
    readonly votes: number;
    readonly termsMax?: number;
    readonly onProgress?: (share: number) => void;
}
interface CompactorLimits {
    readonly jobsPerMember: number;
    readonly levelZeroMax: number;
}
interface OpenMemberOptions extends Required<SessionPorts>, RetiredOptions, FillingOptions {
    readonly device: BlockDevice;
    readonly processes?: Processes;
    readonly fenceAgent?: FenceAgent;
    readonly merges?: MergeRunner;
    readonly sockets?: MemberSockets;
    readonly listenAddress?: string;
    readonly expectedFsid?: bigint;
    readonly name?: string;
    readonly timing?: MemberTiming;
    readonly lockLeaseMs?: number | undefined;
    readonly votes?: number;
    readonly growsToBlocks?: bigint | undefined;
    readonly storeLimits?: Omit<ItemStoreOptions, "journal">;
    readonly objectLimits?: Partial<ObjectLimits>;
    readonly receiveLimits?: Partial<ReceiveLimits>;
    readonly compactorLimits?: CompactorLimits;
    readonly signal?: AbortSignal;
    readonly openTimeoutMs?: number;
    readonly onLost?: (error: Error) => void;
}
declare class Member {
    readonly rid: bigint;
    readonly fsid: bigint;
    readonly label: string;
    readonly store: ItemStore;
    readonly namedLocks: NamedLocks;
    readonly lockRelay: LockRelay;
    readonly ending: AbortSignal;
    readonly receiving: Receiving;
    readonly monitoring: Pick<Monitoring, "meter" | "servers" | "activity" | "inventory">;
    protected constructor();
    static open(options: OpenMemberOptions): Promise<Member>;
    get mayStillWrite(): boolean;
    dataset(name?: string, signal?: AbortSignal): Promise<Dataset>;
    createDataset(name: string, options?: CreateDatasetOptions | AbortSignal): Promise<Dataset>;
    datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
    statfs(options?: DatasetCallOptions): Promise<VolumeStatfs>;
    itemOwner(): ItemOwner;
    renameDataset(name: string, newName: string, options?: RenameDatasetOptions | AbortSignal): Promise<void>;
    destroyDataset(name: string, options?: DestroyDatasetOptions | AbortSignal): Promise<void>;
    transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, signal?: AbortSignal): Promise<T>;
    batch(changes: readonly VolumeChange[], signal?: AbortSignal): Promise<void>;
    datasets(signal?: AbortSignal): Promise<readonly string[]>;
    snapshot(datasets: readonly string[], name: string, options?: SnapshotOptions): Promise<readonly SnapshotInfo[]>;
    objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
    objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
    dropObjectStore(name: string, options?: WaitOptions): Promise<boolean>;
    endpoint(options?: EndpointOptions): Promise<VolumeEndpoint>;
    backup(options?: BackupOptions): AsyncGenerator<Uint8Array, void, void>;
    backupParts(): Promise<BackupParts>;
    report(): MemberReport;
    space(options?: SpaceOptions): Promise<VolumeSpace>;
    status(signal?: AbortSignal): Promise<StatusReply>;
    tune(change: TuneRequest, signal?: AbortSignal): Promise<void>;
    grow(blockCount: bigint, signal?: AbortSignal): Promise<void>;
    fence(rid: bigint, options: FenceOptions): Promise<FenceReply>;
    close(options?: CloseOptions): Promise<void>;
    abandon(): Promise<void>;
}
interface NamedLockServerOptions {
    readonly term: bigint;
    readonly clock: Clock;
    readonly log?: Logger;
    readonly leaseMaxMs?: number;
    readonly store?: LeaseStore;
    readonly check?: () => Promise<void>;
    readonly claimsMax?: number;
    readonly onFatal?: (error: unknown) => void;
}
type Respond$2 = (error: number, body: Uint8Array) => void;
interface LockServerConfig {
    readonly term: bigint;
    readonly locksMax: number;
    readonly partOf?: ((range: LockRange) => LockPart | undefined) | undefined;
    readonly writeRefusal?: ((rid: bigint, range: LockRange) => number | undefined) | undefined;
}
type LockServerEvent = {
    readonly type: "request";
    readonly rid: bigint;
    readonly request: number;
    readonly range: LockRange;
    readonly mode: LockMode$2;
} | {
    readonly type: "dismiss";
    readonly rid: bigint;
    readonly range: LockRange;
    readonly refusal: number;
} | {
    readonly type: "invalidated";
    readonly rid: bigint;
    readonly range: LockRange;
    readonly mode: LockMode$2;
} | {
    readonly type: "begin-recovery";
    readonly members: readonly bigint[];
} | {
    readonly type: "reclaim";
    readonly rid: bigint;
    readonly claims: readonly Claim$2[];
} | {
    readonly type: "reclaimed";
    readonly rid: bigint;
} | {
    readonly type: "remove";
    readonly rid: bigint;
};
type LockServerEffect = {
    readonly type: "grant";
    readonly rid: bigint;
    readonly request: number;
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
} | {
    readonly type: "refuse";
    readonly rid: bigint;
    readonly request: number;
    readonly refusal: number;
} | {
    readonly type: "invalidate";
    readonly rid: bigint;
    readonly range: LockRange;
    readonly to: LockMode$2;
    readonly writeSeq: bigint;
} | {
    readonly type: "refuse-reclaim";
    readonly rid: bigint;
} | {
    readonly type: "reject-peer";
    readonly rid: bigint;
    readonly reason: string;
} | {
    readonly type: "finish-recovery";
};
interface SplitLock {
    readonly whole: LockRange;
    readonly partCount: number;
}
interface LockServerCounts {
    readonly lockCount: number;
    readonly holderCount: number;
    readonly requestCount: number;
    readonly invalidationCount: number;
    readonly grantsTotal: number;
    readonly invalidationsTotal: number;
}
interface LockReport {
    readonly start: Key;
    readonly end: Key;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
}
declare const LockReport: StructCodec<LockReport>;
interface NamedLockClientOptions {
    readonly call: (command: number, body: Uint8Array, done: Done$2) => Cancel;
    readonly clock: Clock;
    readonly log?: Logger;
    readonly name?: string;
    readonly leaseMs?: number | undefined;
}
interface LockClientConfig extends RetiredOptions {
    readonly idleLimit: number;
}
declare class LockState {
    readonly range: LockRange;
    mode: LockMode$2;
    writeSeq: bigint;
    usable: LockMode$2;
    readers: number;
    writers: number;
    waiters: Waiter[];
    requested: LockMode$2 | undefined;
    demands: Demand[];
    isGivingBack: boolean;
    isOwedToServer: boolean;
    flushingTo: LockMode$2 | undefined;
    lateGrant: bigint | undefined;
    isSettling: boolean;
    older: LockState | undefined;
    newer: LockState | undefined;
    isListed: boolean;
    protected constructor();
    get isIdle(): boolean;
    get isAtRest(): boolean;
    isUsedAbove(mode: LockMode$2): boolean;
    takeServed(served: LockMode$2): readonly Waiter[];
    get target(): LockMode$2 | undefined;
    get strongestWanted(): LockMode$2 | undefined;
}
type LockClientEffect = {
    readonly type: "request";
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly held: LockMode$2;
} | {
    readonly type: "settle";
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly manifestVersion: bigint;
} | {
    readonly type: "flush";
    readonly range: LockRange;
    readonly to: LockMode$2;
} | {
    readonly type: "answer";
    readonly invalidation: number;
    readonly mode: LockMode$2;
} | {
    readonly type: "decline";
    readonly invalidation: number;
    readonly refusal: number;
} | {
    readonly type: "admit";
    readonly waiter: number;
    readonly lock: LockState;
    readonly mode: LockMode$2;
} | {
    readonly type: "fail";
    readonly waiter: number;
    readonly cause: WaitFailure | number;
    readonly error?: unknown;
} | {
    readonly type: "reject-server";
    readonly reason: string;
};
type LockClientEvent = {
    readonly type: "acquire";
    readonly waiter: number;
    readonly range: LockRange;
    readonly mode: "read" | "write";
} | {
    readonly type: "cancel";
    readonly waiter: number;
    readonly range: LockRange;
} | {
    readonly type: "granted";
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
    readonly term: bigint;
    readonly manifestVersion: bigint;
} | {
    readonly type: "refused";
    readonly range: LockRange;
    readonly refusal: number;
} | {
    readonly type: "settled";
    readonly range: LockRange;
} | {
    readonly type: "settle-failed";
    readonly range: LockRange;
    readonly error: unknown;
} | {
    readonly type: "invalidate";
    readonly invalidation: number;
    readonly id: string;
    readonly to: LockMode$2;
    readonly term: bigint;
} | {
    readonly type: "flushed";
    readonly range: LockRange;
} | {
    readonly type: "new-server";
    readonly term: bigint;
} | {
    readonly type: "shrink";
} | {
    readonly type: "shut-down";
} | {
    readonly type: "lose-all";
};
interface LockClientCounts {
    readonly lockCount: number;
    readonly idleCount: number;
    readonly userCount: number;
    readonly waiterCount: number;
}
declare const Base: new (options: object) => AbstractSnapshot;
declare class DatasetGates {
    protected constructor();
    of(dataset: bigint): Gate;
    find(dataset: bigint): Gate | undefined;
    revoked(start: Key): void;
}
declare class Past {
    readonly items: PastItems;
    protected constructor();
    of(dataset: PastDataset, log: Logger): DatasetPast;
    take({ datasets, name, options, }: {
        readonly datasets: readonly string[];
        readonly name: string;
        readonly options: SnapshotOptions;
    }, open: (dataset: string, signal: AbortSignal | undefined) => Promise<Dataset>): Promise<readonly SnapshotInfo[]>;
}
declare class Lifetimes {
    static readonly NONE: Lifetimes;
    protected constructor();
    begin(options: LifetimeOptions): Lifetime | undefined;
    wrap(value: Uint8Array, options: LifetimeOptions): Uint8Array;
    tryOpen(stored: Uint8Array | undefined): {
        readonly value: Uint8Array | undefined;
    } | undefined;
    open<T>(stored: Uint8Array | undefined, read: (value: Uint8Array | undefined) => T, signal: Signal): T | Promise<T>;
    describe(stored: Uint8Array | undefined, signal: Signal): Promise<ItemLifetime | undefined>;
    endsOf(page: readonly ScanItem[], signal: Signal): Promise<Ends> | undefined;
    ends(asked: ReadonlySet<bigint>, signal: Signal): Promise<Ends>;
}
declare class Reaper {
    protected constructor();
    wake(): void;
    finish(): Promise<void>;
    stop(): void;
}
declare class LogReader {
    readonly check: () => void;
    protected constructor();
    open(dataset: bigint, from: LogPosition | undefined): Promise<LogPosition | LogProblem>;
    next(dataset: bigint, after: LogPosition): Promise<LogPage | LogProblem>;
}
interface ItemStoreOptions extends CacheLimits {
    readonly journal: JournalRegion;
    readonly journalHalfBlocksMax?: number | undefined;
    readonly transactionBlocksMax?: number | undefined;
    readonly valueBytesMax?: number | undefined;
    readonly memtableBytesMax?: number | undefined;
    readonly queueBytesMax?: number | undefined;
    readonly onFailed?: ((error: unknown) => void) | undefined;
}
interface Operation {
    readonly key: Key;
    readonly value?: Uint8Array | undefined;
}
interface Transaction {
    get(key: Key): Promise<Uint8Array | undefined>;
    put(key: Key, value: Uint8Array): void;
    del(key: Key): void;
}
interface ScanOptions$2 {
    readonly isReverse?: boolean | undefined;
    readonly limit?: number | undefined;
    readonly pageItemsMax?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ScanItem {
    readonly key: Key;
    readonly value: Uint8Array;
}
interface ItemStoreStats {
    readonly memtableBytes: number;
    readonly readCacheBytes: number;
    readonly cachedBytes: number;
    readonly journalEpoch: bigint;
    readonly recordedEpoch: bigint;
}
interface RetiredOptions {
    readonly brokenRules?: BrokenRules | undefined;
}
interface DatasetDirectory {
    find(which: string | bigint, signal: AbortSignal | undefined): Promise<DatasetInfo | undefined>;
    list(options: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
    create(name: string, options: CreateDatasetOptions): Promise<bigint>;
    editor(): DatasetEditor;
}
interface StoreLocks {
    tryAcquire(range: KeyRange, mode: LockMode$2): StoreLockHold | undefined;
    acquire(range: KeyRange, mode: LockMode$2, signal?: AbortSignal): Promise<StoreLockHold>;
}
interface StoreServer {
    acquireUnlessServed(range: LockRange, mode: LockMode$2, signal?: AbortSignal): Promise<StoreLockHold | undefined>;
    operate(request: OperateRequest): Promise<OperateReply>;
    isServedHere(range: LockRange): boolean;
    offer(executor: OperationExecutor): void;
    onResolved?(facts: {
        readonly term: bigint;
        readonly wasExecuted: boolean;
    }): void;
}
declare class CallMeter {
    cachedReadsCount: number;
    protected constructor();
    start(): void;
    observe(observer: (call: EndedCall) => void): void;
    begin(): number | undefined;
    time<T>(kind: CallKind, beganMs: number | undefined, call: Promise<T>): Promise<T>;
    timeScan<T>(pages: AsyncGenerator<T>): AsyncGenerator<T>;
    read(): Tally;
}
interface PastPorts {
    take(datasets: readonly PastDataset[], name: string, options: SnapshotOptions): Promise<readonly SnapshotInfo[]>;
    snapshots(dataset: PastDataset, options: PastOptions): Promise<readonly SnapshotInfo[]>;
    bookmarks(dataset: PastDataset, options: PastOptions): Promise<readonly BookmarkInfo[]>;
    bookmark(source: WantedBase, name: string, options: PastOptions): Promise<BookmarkInfo>;
    destroy(base: WantedBase, options: SnapshotOptions): Promise<void>;
    hold(snapshot: WantedBase, tag: string, options: PastOptions): Promise<void>;
    release(snapshot: WantedBase, tag: string, options: PastOptions): Promise<void>;
    restore(restore: Restore): Promise<bigint>;
    open(base: WantedBase): Promise<OpenedBase | undefined>;
    manifest(version: bigint): Promise<{
        readonly version: bigint;
        readonly view: ManifestView;
    }>;
}
interface LifetimePorts {
    readonly owners: Owners;
    readonly log: Logger;
    reapsSegments(): boolean;
}
interface WatchPorts {
    watched(): ReadonlySet<bigint>;
    open(dataset: bigint, from: LogPosition | undefined): Promise<LogAnswer>;
    read(dataset: bigint, after: LogPosition): Promise<LogAnswer>;
}
interface StoreLease {
    readonly isValid: boolean;
    valid(signal?: AbortSignal): Promise<void>;
}
interface StorePool extends StoreSpace$2 {
    readonly freeBlocks: number;
    ensure(blocks: number): Promise<void>;
    blocksInLongRuns?(endBlocks: number): number;
    ensureLongRuns?(blocks: number, endBlocks: number): Promise<void>;
    ensureForDeletions?(blocks: number, datasets: readonly bigint[]): Promise<"ensured" | "needless">;
    release?(keptBlocks: number): Promise<void>;
}
type StoreManifestView = Pick<ManifestView, "sourcesFor" | "sourcesIn"> & Partial<Pick<ManifestView, "walksIn" | "has">>;
interface JournalHalf extends BlockExtent {
}
declare const JournalHalf: StructCodec<JournalHalf>;
interface JournalReplay {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly rid: bigint;
    readonly region: JournalRegion;
    readonly sinceEpoch: bigint;
}
interface ReplayedJournal {
    readonly lastEpoch: bigint;
    readonly table: ItemTable;
}
declare class ItemTable {
    get cut(): number;
    get layers(): readonly Layer[];
    hasRowsBefore(cut: number): boolean;
    enterCut(cut: number): void;
    get rowCount(): number;
    get sizeBytes(): number;
    get valueBytes(): number;
    get tailBytes(): number;
    get longestValueBytes(): number;
    get tombstoneCount(): number;
    put(key: Key, seq: bigint, value: Uint8Array | undefined): void;
    find(key: Key, hash?: number): number;
    keyAt(row: number): Key;
    seqAt(row: number): bigint;
    valueAt(row: number): Uint8Array | undefined;
    locate(row: number, position: ItemPosition): void;
    lengthAt(row: number): number;
    wordAt(row: number, offset: number): number;
    compare(a: number, b: number): number;
    compareTails(a: number, b: number): number;
    hasIn(range: KeyRange): boolean;
    cursor(range: KeyRange, isReverse: boolean): TableCursor;
    wholeCursor(range: KeyRange, layer?: Layer): TableCursor;
    sort(pause: () => Promise<void>): Promise<void>;
}
interface SegmentTarget {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly rid: bigint;
    readonly clock: Clock;
    readonly space: StoreSpace$2;
    term(): bigint;
    nextSegmentId(): bigint;
}
interface FileSystem$2 {
    stat(path: string, options: CallOptions): Promise<Attributes | undefined>;
    list(path: string, options: CallOptions & {
        readonly after: string | undefined;
    }): AsyncIterable<FolderEntry$2> | Iterable<FolderEntry$2>;
    open(path: string, options: CallOptions & {
        readonly version: string;
    }): Promise<OpenFile | undefined>;
    usage?(options: CallOptions): Promise<Usage>;
}
interface MountOptions {
    readonly name?: string;
    readonly source?: string;
    readonly allowsOthers?: boolean;
    readonly nameCacheMs?: number;
    readonly knownFilesMax?: number;
    readonly log?: Logger;
    readonly signal?: AbortSignal;
}
interface Mount extends AsyncDisposable {
    readonly directory: string;
    readonly servingPid: number | undefined;
    readonly ended: Promise<void>;
    status(): MountStatus;
    unmount(options?: UnmountOptions): Promise<void>;
}
interface SupervisedMountOptions extends MountOptions {
    readonly silenceMs?: number;
}
interface CallOptions {
    readonly signal: AbortSignal;
}
interface ServeOptions {
    readonly log?: Logger;
    readonly signal?: AbortSignal;
}
interface Utf8 {
    encode(text: string): Uint8Array;
    decode(bytes: Uint8Array): string;
}
interface PageCache {
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    tryRead(offsetBytes: bigint, into: Uint8Array): boolean;
    forget(offsetBytes: bigint, lengthBytes: number): void;
}
interface WriteOptions$2 {
    readonly isDurable: boolean;
    readonly repeated?: (() => void) | undefined;
    readonly visible?: (() => void) | undefined;
}
interface ByteStreamHandlers {
    data(bytes: Uint8Array): void;
    place?(): Uint8Array | undefined;
    closed(error?: Error): void;
    drained(): void;
}
interface Digest {
    update(bytes: Uint8Array): unknown;
    digest(): Uint8Array;
}
interface Deferred<T> {
    readonly promise: Promise<T>;
    resolve(value: T): void;
    reject(error: unknown): void;
}
interface BtrfsEndpointOptions {
    readonly root: string;
    readonly run?: StartCommand | undefined;
    readonly isCompressed?: boolean | undefined;
    readonly mustConfine?: boolean | undefined;
}
interface ZfsEndpointOptions {
    readonly root: string;
    readonly run?: StartCommand;
    readonly encrypted?: "raw" | "decrypt";
    readonly properties?: Readonly<Record<string, string>>;
}
interface CompactionJob extends Omit<CompactionPlan, "outputBlocks" | "nextCursor"> {
    readonly id: bigint;
    readonly outputs: readonly CompactionOutput[];
    readonly past?: JobPast | undefined;
}
declare const CompactionJob: MessageCodec<CompactionJob>;
interface CompactionResult {
    readonly jobId: bigint;
    readonly outputs: readonly SegmentRef[];
    readonly unused: readonly SegmentExtent[];
    readonly isKept: boolean;
    readonly liveBlocks: number;
    readonly aside?: readonly SegmentRef[] | undefined;
    readonly stop?: EarlyStop | undefined;
}
declare const CompactionResult: MessageCodec<CompactionResult>;
interface AppliedCompaction {
    readonly removedIds: ReadonlySet<bigint>;
    readonly added: readonly SegmentRef[];
    readonly freed: readonly SegmentExtent[];
}
interface CompactionPlan {
    readonly upperLevel: number;
    readonly upper: readonly SegmentRef[];
    readonly lower: readonly SegmentRef[];
    readonly newer: readonly SegmentRef[];
    readonly isMove: boolean;
    readonly isRewrite: boolean;
    readonly isUpkeep?: boolean | undefined;
    readonly dropTombstones: boolean;
    readonly splitAfter: Key | undefined;
    readonly outputBlocks: readonly number[];
    readonly nextCursor: Key;
}
interface CompactionOutput {
    readonly id: bigint;
    readonly extent: SegmentExtent;
    readonly isShared?: boolean | undefined;
}
declare const CompactionOutput: MessageCodec<CompactionOutput>;
declare class Groups {
    static readonly EMPTY: Groups;
    readonly blocks: number;
    readonly byDataset: ReadonlyMap<bigint, GroupsByCut>;
    readonly recentSmall: readonly SegmentRef[];
    protected constructor();
    of(dataset: bigint): readonly Group[];
    segments(dataset?: bigint): readonly SegmentRef[];
    has(ref: SegmentRef): boolean;
    walksIn(range: KeyRange, cut: number, isReverse: boolean): readonly Iterable<SegmentRef>[];
    changed(change: Readonly<Record<"removed" | "added", readonly SegmentRef[]>>): Groups;
}
declare class Level {
    static readonly EMPTY: Level;
    protected constructor();
    static of(refs: readonly SegmentRef[]): Level;
    get length(): number;
    get blocks(): number;
    get(index: number): SegmentRef | undefined;
    slice(from: number, to?: number): SegmentRef[];
    countWhile(isBefore: (ref: SegmentRef) => boolean): number;
    covering(key: Key): SegmentRef | undefined;
    workedOff(): Iterable<SegmentRef>;
    withKeptDeletions(): Iterable<SegmentRef>;
    with(index: number, ref: SegmentRef): Level;
    without(index: number): Level;
}
declare class LevelZero {
    readonly sources: readonly LevelZeroSource[];
    protected constructor();
    get runs(): readonly LevelZeroSource[];
    get singles(): readonly SegmentRef[];
    covering(key: Key): SegmentRef[];
    within({ start, end }: KeyRange): LevelZeroSource[];
}
interface ManifestChange {
    readonly removed: readonly SegmentRef[];
    readonly added: readonly SegmentRef[];
    readonly runs?: RunChange;
}
declare class StoredRuns {
    protected constructor();
    apply({ removed, added }: RunChange): Promise<void>;
    list(): Promise<RunRecord[]>;
    accepted(): Promise<AcceptedRun[]>;
    removalOf(ref: SegmentRef): Promise<RunChange | undefined>;
}
type ManifestTree = Pick<BTree, "get" | "put" | "delete" | "scan">;
interface CompactionLimits {
    readonly level0Segments: number;
    readonly level1Segments: number;
    readonly fanOut: number;
    readonly inputsMax: number;
    readonly segmentBlocks?: number;
}
type BusySegments = ReadonlySet<bigint> | ReadonlyMap<bigint, SegmentRef>;
type LevelCursors = ReadonlyMap<number, Key>;
interface JobSpan {
    readonly level: number;
    readonly range: KeyRange;
}
interface CompactionPorts {
    readonly device: BlockDevice;
    readonly fsid: bigint;
    readonly rid: bigint;
    readonly term: bigint;
    readonly clock: Clock;
    readonly signal?: AbortSignal;
}
type VolumeBases = ReadonlyMap<bigint, DatasetBases>;
interface PlannedPast extends Omit<JobPast, "firstId"> {
    readonly asideBlocks: readonly number[];
}
interface UpkeepState {
    readonly view: ManifestView;
    readonly bases: VolumeBases;
    readonly busy: BusySegments;
    readonly spans: readonly JobSpan[];
    readonly segmentBlocks: number;
}
interface CheckPorts {
    readonly device: BlockDevice;
    readonly clock: Clock;
    readonly shelf?: NodeShelf;
}
interface BTreeOptions {
    readonly cache?: NodeCache;
    readonly payloadBytesMax?: number;
}
interface TreeEntry {
    readonly key: Uint8Array;
    readonly value: Uint8Array;
}
interface ScanRange {
    readonly from?: Uint8Array;
    readonly to?: Uint8Array;
    readonly isReverse?: boolean;
}
declare class TreeSnapshot {
}
type TreeNode = Leaf | Branch;
interface TreeChanges {
    readonly removed: Iterable<TreeEntry>;
    readonly added: Iterable<TreeEntry>;
}
interface CreateOptions {
    readonly isSparse?: boolean;
    readonly signal?: AbortSignal;
}
interface ForeignSignature {
    readonly name: string;
    readonly offsetBytes: number;
}
interface NbdOptions extends NbdLimits {
    readonly isReadOnly?: boolean;
    readonly signal?: AbortSignal;
    readonly log?: Logger;
}
declare class NbdDevice implements OpenedBlockDevice {
    readonly url: string;
    sizeBytes: bigint;
    readonly sectorBytes: number;
    readonly isLocal = false;
    readonly isDirect = true;
    readonly isReadOnly: boolean;
    readonly identity: string;
    protected constructor();
    get outagesCount(): number;
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions$2): Promise<void>;
    flush(): Promise<void>;
    trim(offsetBytes: bigint, lengthBytes: number): Promise<void>;
    writeZeroes(offsetBytes: bigint, lengthBytes: number): Promise<void>;
    remeasure(): Promise<void>;
    close(): Promise<void>;
}
interface OpenOptions {
    readonly isReadOnly?: boolean;
    readonly isExclusive?: boolean;
    readonly usesPageCache?: boolean;
    readonly nbd?: NbdLimits;
    readonly log?: Logger;
    readonly signal?: AbortSignal;
}
interface OpenedBlockDevice extends BlockDevice {
    readonly isDirect: boolean;
    readonly isReadOnly: boolean;
    readonly identity: string;
}
interface FreeSpaceCounters {
    readonly freeBlocks: number;
    readonly extentCount: number;
    readonly cursor: bigint;
}
declare const FreeSpaceCounters: StructCodec<FreeSpaceCounters>;
interface FreeSpaceSnapshot {
    readonly tree: TreeSnapshot;
    readonly counters: FreeSpaceCounters;
    readonly unsettled: UnsettledSnapshot;
    readonly wholeBlocks: number | undefined;
}
interface PoolMarks {
    readonly lowBlocks: number;
    readonly highBlocks: number;
    readonly refillBlocks: number;
}
type BrokenRules = ReadonlySet<string>;
interface MetadataGrantSnapshot {
    readonly grants: ExtentSet;
    readonly available: ExtentSet;
    readonly unsettled: UnsettledSnapshot;
}
interface BlockExtent {
    readonly start: bigint;
    readonly lengthBlocks: number;
}
interface DatasetEndpoint {
    readonly volume?: VolumeCalls | undefined;
    nameOf(path: string): string;
    traits(signal?: AbortSignal): Promise<EndpointTraits>;
    datasets(signal?: AbortSignal): AsyncIterable<DatasetState>;
    dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined>;
    createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void>;
    destroySnapshots(path: string, versions: readonly DatasetVersion[], signal?: AbortSignal): Promise<void>;
    close(): Promise<void>;
}
interface TransferStep {
    readonly from?: DatasetVersion;
    readonly through: readonly DatasetVersion[];
    readonly to: DatasetVersion;
    readonly partial?: PartialReceive;
    readonly objects?: readonly WantedObject[];
    readonly namesObjects?: boolean;
}
interface StreamBypass {
    receiver?: object | undefined;
    moved(bytes: number): void;
}
interface TransferStream extends AsyncIterable<Uint8Array> {
    readonly bypass?: StreamBypass | undefined;
}
interface VolumeFacts {
    readonly url: string;
    readonly identity?: string | undefined;
    readonly sizeBytes: number;
}
interface ObjectsPage {
    readonly sender: string;
    readonly objects: readonly ObjectVersion[];
    readonly next?: string | undefined;
}
interface LackingObjects {
    readonly wanted: readonly WantedObject[];
    readonly taken: readonly ObjectVersion[];
}
interface LockParty {
    readonly rid: bigint;
    readonly member: string;
    readonly mode: NamedLockMode;
    readonly token: bigint | undefined;
    readonly forMs: number;
}
declare const MEMBER_STATES: readonly [
    "connected",
    "slow",
    "disconnected",
    "away",
    "evicted"
];
interface MemberRates {
    readonly readsPerSecond: number;
    readonly writesPerSecond: number;
    readonly meanWriteMs: number | undefined;
}
interface Claimant {
    readonly member: string;
    readonly mode: string;
    readonly forMs: number;
}
type CallKind = (typeof CALL_KINDS)[number];
interface Durations {
    readonly buckets: readonly number[];
    readonly totalMs: number;
    readonly failuresCount: number;
}
interface CallRates {
    readonly perSecond: number;
    readonly failuresPerSecond: number;
    readonly medianMs: number | undefined;
    readonly p99Ms: number | undefined;
}
interface Inventory {
    readonly datasets: readonly DatasetSize[];
    readonly datasetsCount: number;
    readonly marks: readonly ReplicationMark[];
    readonly marksCount: number;
}
declare const Inventory: MessageCodec<Inventory>;
interface CacheOverview extends Omit<CacheStatus, "origin" | "maxAgeMs" | "troubles"> {
    readonly name: string;
}
interface FirstSuperBlock {
    readonly formatVersion: number;
    readonly formatHash: bigint;
    readonly fsid: bigint;
    readonly blockCount: bigint;
    readonly termsMax: number;
    readonly termBase: bigint;
    readonly generation: number;
    readonly isRenewing: boolean;
    readonly votes: number;
    readonly key: Uint8Array;
    readonly label: string;
    readonly renewer: bigint;
    readonly renewerProcess: ProcessRecord;
}
declare const FirstSuperBlock: StructCodec<FirstSuperBlock>;
interface FenceTarget {
    readonly rid: bigint;
    readonly address: string;
    readonly process: ProcessIdentity;
    readonly reason: string;
}
interface Fence {
    readonly answer: Promise<FenceAnswer>;
    readonly cancel: Cancel;
}
declare class CallQueue {
    ask<Request, Reply>(call: ClientCall<Request, Reply>, request: Request, options?: AskOptions): Promise<Reply>;
    open<Request, Reply>(call: ClientCall<Request, Reply>, request: Request, { signal, link, isStep }?: AskOptions): Promise<Answered<Reply>>;
    inSteps<T>(write: () => Promise<T>): Promise<T>;
    asWrite<T>(stream: Promise<T>): Promise<T>;
    use(link: Link): void;
    advance(): void;
    expire(sinceMs: number, error: Error): void;
    finish(error: Error): Promise<void>;
    fail(error: Error): void;
}
declare class RelayedLocks {
    readonly client: Omit<NamedLockClient, "locks" | "meet">;
    protected constructor();
    turnTo(relay: Relay): void;
}
declare class Places {
    protected constructor();
    run<T>(task: () => Promise<T>, signal: AbortSignal | undefined): Promise<T>;
}
declare class Rights {
    readonly client: string;
    readonly grants: Grants;
    protected constructor();
    allows(need: Need): boolean;
    check(needs: readonly Need[]): void;
}
interface Welcome extends Grants {
    readonly fsid: bigint;
    readonly label: string;
}
interface BlockHeader {
    readonly checksum: number;
    readonly magic: number;
    readonly fsid: bigint;
    readonly address: bigint;
    readonly term: bigint;
    readonly writer: bigint;
    readonly seq: bigint;
    readonly type: number;
    readonly length: number;
    readonly reserved: Uint8Array;
}
declare const BlockHeader: StructCodec<BlockHeader>;
interface FrameHeader {
    readonly id: number;
    readonly command: number;
    readonly error: number;
    readonly flags: number;
}
interface BatchNumbers {
    readonly seq: number;
    readonly recvSeq: number;
}
type Vector = readonly number[];
interface FrameSpace {
    readonly bytes: Uint8Array;
    readonly view: DataView;
    readonly buffer: ArrayBufferLike;
    readonly bufferOffset: number;
}
interface VolumeLayout {
    readonly blockCount: bigint;
    readonly termsMax: number;
    readonly superCopyBlock: bigint;
    readonly dataBlock: bigint;
    readonly dataCount: bigint;
    readonly quorum: Omit<QuorumRegion, "fsid">;
}
interface KeptBlocks {
    readonly rewrite: number;
    readonly accepted: number;
    readonly keptDeletions: number;
    readonly merge: number;
    readonly data: number;
}
interface VolumeState extends FirstVolumeState {
    readonly formatVersion: number;
    readonly release: string;
    readonly cut: number;
    readonly datasetsRoot: BlockRef;
    readonly objectsRoot: BlockRef;
    readonly hasItemCatalog: boolean;
    readonly addedBlocks: bigint;
}
declare const VolumeState: StructCodec<VolumeState>;
declare class VolumeTrees {
    readonly members: MemberRecords;
    readonly manifest: WorkingManifest;
    readonly free: FreeSpace;
    readonly objects: ObjectTree;
    readonly datasets: DatasetTree;
    protected constructor();
    get dataBlocks(): number;
    get server(): bigint;
    get data(): Extent;
    get state(): VolumeState;
    amend(change: Partial<VolumeState>): void;
    checkFits(): void;
    get isDirty(): boolean;
    get isCrowded(): boolean;
    snapshot(): VolumeTreesSnapshot;
    restore(snapshot: VolumeTreesSnapshot): void;
    grow({ former, grown }: Readonly<Record<"former" | "grown", VolumeLayout>>): Promise<void>;
    take(blocks: number, what: string): Promise<Extent>;
    takeRun(blocks: number, what: string): Promise<Extent>;
    takeFor(use: BlockUse, blocks: number, what: string): Promise<Extent>;
    takeForRecovery(blocks: number, what: string): Promise<Extent>;
    takeMoreForRecovery(blocks: number, what: string): Promise<Extent>;
    takeForSlots({ leastBlocks, mostBlocks }: ExtentWish): Promise<Extent>;
    keepForSlots(): Promise<void>;
    roomFor(use: BlockUse): Promise<number>;
    checkRoomForRecords(what: string): Promise<void>;
    noSpace(blocks: number, what: string): NoSpaceError;
    get hasSpareBlocks(): boolean;
    quarantine(extent: Extent, owner: bigint, term: bigint): Promise<void>;
    unquarantine({ extent, owner }: QuarantineEntry): Promise<void>;
    quarantined(owner?: bigint, from?: bigint): AsyncGenerator<QuarantineEntry, void, void>;
    isQuarantined(owner: bigint, sinceTerm?: bigint): Promise<boolean>;
    reachedElsewhere(): Promise<readonly bigint[]>;
    checkRoomForCopies(): Promise<void>;
    isNewlyRetired({ start }: Extent): boolean;
    movesOf(blocks: ReadonlySet<bigint>): Promise<readonly (() => Promise<void>)[]>;
    get droppedElsewhere(): number;
    settle(factsOf?: (grant: OrphanedGrant) => Promise<FormerServerFacts | undefined>): Promise<void>;
    giveUpGrants(): Promise<void>;
    flush(): Promise<VolumeState>;
    recorded(): void;
}
interface Operation$2 {
    readonly operation: bigint;
    readonly seen: bigint;
}
interface MemberRecord {
    readonly number: number;
    readonly isVoter: boolean;
    readonly isEvicted: boolean;
    readonly joinedTerm: bigint;
    readonly journalEpoch: bigint;
    readonly journal: JournalRegion;
    readonly address: string;
    readonly name: string;
    readonly process: ProcessRecord;
}
declare const MemberRecord: StructCodec<MemberRecord>;
declare class Pins {
    get isComplete(): boolean;
    has(object: number): boolean;
    expect(rid: bigint): void;
    isExpected(rid: bigint): boolean;
    report(rid: bigint, pins: readonly ObjectPin[]): void;
    add(rid: bigint, { pin, object }: ObjectPin): void;
    remove(rid: bigint, pins: Iterable<number>): readonly number[];
    removeMember(rid: bigint): void;
}
declare class ObjectCommits {
    readonly listeners: ObjectListener[];
    readonly keeps: Keeps;
    protected constructor();
    mutate<T>(apply: Apply<T>): Promise<Committed<T>>;
    once(rid: bigint, operation: Operation$2, apply: Apply<Uint8Array>): Promise<Committed<Uint8Array>>;
    mayFree(object: number): boolean;
    freeDropped(change: ObjectChange): Promise<void>;
    tell(news: (listener: ObjectListener) => void): void;
}
declare class Reaper$2 {
    readonly writers: Set<bigint>;
    protected constructor();
    get isRunning(): boolean;
    free(objects: readonly number[]): Promise<void>;
    released(objects: readonly number[]): Promise<void>;
    emptyStore(store: number): Promise<void>;
    sweep(): void;
    close(): void;
}
declare class ObjectSpace {
    protected constructor();
    roomBlocks(trees: VolumeTrees): Promise<number>;
    take(trees: VolumeTrees, { blocks: wanted, leastBlocks }: TakeObjectBlocksRequest): Promise<Extent>;
    checkGrowth(trees: VolumeTrees): Promise<void>;
    shrinkCaches(): Promise<boolean>;
}
interface ObjectListener {
    onRecorded?(head: ObjectHead, extents: readonly ObjectExtent[], rid: bigint): void;
    onOpened?(head: ObjectHead): void;
    onUnnamed?(head: ObjectHead): void;
    onDropped?(object: number): void;
    onStoreChanged?(store: number): void;
    onStoreDropped?(store: number): void;
    shrink?(blocks: number): Promise<boolean>;
}
declare class ObjectTree {
    readonly ledger: Ledger;
    readonly stores: StoreTable;
    readonly names: NameTables;
    readonly extents: ExtentMap;
    readonly drafts: Marks<[
        owner: bigint,
        object: number
    ]>;
    readonly dropped: Marks<[
        object: number
    ]>;
    readonly droppedStores: Marks<[
        store: number
    ]>;
    protected constructor();
    head(id: number): Promise<ObjectHead | undefined>;
    find(store: number, name: string): Promise<ObjectHead | undefined>;
    putHead(head: ObjectHead): Promise<void>;
    removeHead(id: number): Promise<boolean>;
    name(head: ObjectHead, name: string): Promise<ObjectHead>;
    unname(head: ObjectHead, name: string): Promise<void>;
    cachedName(head: ObjectHead): Promise<string | undefined>;
    touch(head: ObjectHead, usedMs: number): Promise<void>;
    byUse(store: number): AsyncGenerator<number, void, void>;
    ownedRuns(): AsyncGenerator<{
        readonly object: number;
        readonly extent: Extent;
    }, void, void>;
}
interface LocateRequest {
    readonly object: number;
    readonly start: number;
    readonly end: number;
}
declare const LocateRequest: MessageCodec<LocateRequest>;
interface LocatedExtents {
    readonly extents: readonly ObjectExtent[];
    readonly end: number;
}
declare const LocatedExtents: MessageCodec<LocatedExtents>;
type Apply<T> = (change: ObjectChange) => Promise<T>;
interface RosterListener {
    readonly onAwaited?: (rid: bigint) => void;
    readonly onSilent?: (rid: bigint) => void;
    readonly onWanted?: (rid: bigint, reason: "wanted" | "space") => void;
    readonly onRequestWaits?: () => void;
}
type Respond$3 = (error: number, body: Uint8Array) => void;
interface ReclaimOutcome {
    readonly error: number;
    readonly isLast: boolean;
}
interface NearServer {
    isServed(range: LockRange): boolean;
    servedRanges(): readonly ServedRangeStatus[];
    execute(rid: bigint, shipment: Shipment): Promise<OperateReply>;
}
interface OperationExecutor {
    readonly isOpen: boolean;
    readonly logRows: LogRows;
    execute(shipment: Shipment, caller: OperationCaller, slot?: Pick<OperateRequest, "slot" | "sequence">): Promise<ShipmentResult>;
    drain(): void;
    sweep(members: ReadonlySet<bigint>, caller: OperationCaller): Promise<void>;
}
interface StreamRequestOptions {
    readonly source?: AsyncIterable<Uint8Array>;
    readonly isSummed?: boolean;
    readonly signal?: AbortSignal;
}
interface ReceivedStream {
    readonly body: Uint8Array;
    readonly stream: AsyncIterableIterator<Uint8Array>;
}
interface ServerSessionsStats extends ServerMachineCounts {
    readonly sessionsCount: number;
    readonly greetingCount: number;
    readonly refusedCount: number;
    readonly refused: Readonly<Record<string, number>>;
    readonly cutMalformedCount: number;
    readonly cut: Readonly<Record<CutReason, number>>;
    readonly ended: Readonly<Record<EndReason, number>>;
    readonly streams: StreamStats;
}
interface ProcessIdentity {
    readonly hostName: string;
    readonly bootId: string;
    readonly namespace: bigint;
    readonly pid: number;
    readonly startTime: bigint;
}
interface ExtendedFields {
    readonly first: Key;
    readonly last: Key;
    readonly cuts?: SegmentCuts;
    readonly keptDeletions?: KeptDeletions;
    readonly largeItemBlocks?: number;
    readonly firstEndMs?: number;
}
interface EndpointStreamRequest {
    readonly rid: bigint;
    readonly command: number;
    readonly body: Uint8Array;
    readonly stream: AsyncIterable<Uint8Array>;
    readonly signal: AbortSignal;
}
interface AgedSnapshot {
    readonly version: DatasetVersion;
    readonly ageMs: number;
}
type PruningReason = "foreign" | "held" | "protected" | "future" | "no-rules" | "rule" | "newest" | "expired";
type InitialPolicy = "newest" | "all" | "none";
type IntermediatePolicy = "all" | "none";
type ReplicationEvent = {
    readonly type: "planned";
    readonly path: string;
    readonly stepsCount: number;
    readonly state: string;
} | {
    readonly type: "step";
    readonly path: string;
    readonly from?: DatasetVersion;
    readonly to: DatasetVersion;
} | {
    readonly type: "progress";
    readonly path: string;
    readonly to: DatasetVersion;
    readonly bytes: number;
    readonly expectedBytes?: number;
    readonly bytesPerSecond: number;
} | {
    readonly type: "retry";
    readonly path: string;
    readonly error: Error;
    readonly waitMs: number;
} | {
    readonly type: "finished";
    readonly path: string;
    readonly outcome: DatasetOutcome;
};
interface ReplicationReport {
    readonly outcomes: readonly DatasetOutcome[];
    readonly isInSync: boolean;
    readonly bytes: number;
    readonly durationMs: number;
}
interface TermExtent {
    readonly start: bigint;
    readonly termsMax: number;
    readonly seam: bigint;
    readonly termBase: bigint;
}
interface Hint {
    readonly rid: bigint;
    readonly term: bigint;
    readonly counter: number;
    readonly reachesServer: boolean;
    readonly isServing: boolean;
    readonly address: string;
}
interface ReadBlocks {
    readonly type: "read-blocks";
    readonly id: number;
    readonly ranges: readonly BlockRange[];
    readonly attempt: number;
}
type CheckOutcome = {
    readonly type: "confirmed";
} | {
    readonly type: "deposed";
    readonly by: bigint;
};
type IoEvent = BlocksRead | {
    readonly type: "block-written";
    readonly id: number;
} | {
    readonly type: "block-write-failed";
    readonly id: number;
    readonly cause: unknown;
};
type IoEffect = ReadBlocks | WriteBlock;
type CommitOutcome = {
    readonly type: "committed";
    readonly seq: bigint;
} | {
    readonly type: "deposed";
    readonly by: bigint;
} | {
    readonly type: "failed";
    readonly error: RecordWriteError;
} | {
    readonly type: "signed-out";
};
type ElectionOutcome = {
    readonly type: "elected";
    readonly term: bigint;
    readonly adopted: CommitRecord;
} | {
    readonly type: "lost";
    readonly term: bigint;
} | {
    readonly type: "failed";
    readonly error: CorruptionError | TermsExhaustedError | SplitterWriteError | SplitterReadError;
};
interface WriteRuns {
    readonly type: "write-runs";
    readonly id: number;
    readonly runs: readonly BlockRun[];
}
interface AskForEnds {
    readonly type: "ask-for-ends";
    readonly winners: readonly Winner[];
}
type TermLevel = "plenty" | "half" | "low" | "critical" | "exhausted";
interface NodeListener extends Listener {
    unref(): void;
}
interface NodeTransportStats {
    readonly refusedHandshakesCount: number;
}
interface ClaimedRange {
    readonly object: number;
    readonly version: string;
    readonly start: number;
    readonly end: number;
    readonly sha256?: Uint8Array | undefined;
    readonly isResumed: boolean;
}
declare const ClaimedRange: MessageCodec<ClaimedRange>;
interface RangeWanted {
    readonly type: "range-wanted";
    readonly asker: Asker;
    readonly object: WantedObject$2;
    readonly offset: number;
    readonly plan: PiecePlan;
    readonly gaps: readonly ByteRange[];
}
interface Asker {
    readonly rid: bigint;
    readonly ticket: number;
    readonly name: string;
    readonly mayFetch: boolean;
    readonly waitedMs: number;
}
type FetcherRole = "none" | "reader" | "filler";
interface FetchFailure {
    readonly kind: FailureKind;
    readonly message: string;
    readonly retryAfterMs?: number | undefined;
}
declare const FetchFailure: MessageCodec<FetchFailure>;
interface OriginPage {
    readonly entries: readonly PageEntry[];
    readonly hasMore: boolean;
}
declare const OriginPage: MessageCodec<OriginPage>;
interface WaitReply {
    readonly failure?: FetchFailure | undefined;
    readonly cause?: WaitCause | undefined;
    readonly page?: OriginPage | undefined;
}
declare const WaitReply: MessageCodec<WaitReply>;
type ClaimEnd = "done" | "failed" | "returned" | "lost" | "stalled";
interface ObjectExtent {
    readonly offset: number;
    readonly bytes: number;
    readonly start: bigint;
    readonly lengthBlocks: number;
    readonly seal: Uint8Array;
}
declare const ObjectExtent: MessageCodec<ObjectExtent>;
type IdentityOptions$2 = Pick<SessionIdentity, "key"> & Partial<SessionIdentity>;
interface ServerContact {
    readonly term: bigint;
    readonly isNew: boolean;
    readonly call: ClientSession["call"];
}
interface ClientSessionStats {
    readonly greetedCount: number;
    readonly refusedCount: number;
    readonly cutMalformedCount: number;
    readonly cut: Readonly<Record<CutReason, number>>;
    readonly cutSilentCount: number;
    readonly greetingTimedOutCount: number;
    readonly droppedAnswersCount: number;
    readonly malformedRequestsCount: number;
    readonly waitingBytes: number;
    readonly pendingCount: number;
    readonly waitingCount: number;
    readonly streams: StreamStats;
}
interface PeerGreeting {
    readonly rid: bigint;
    readonly term: bigint;
    readonly isVoter: boolean;
    readonly isLeaving: boolean;
}
declare class Liveness {
    protected constructor();
    heard(now: number): void;
    sent(now: number): void;
    tick(now: number): LivenessVerdict;
}
interface FillingOptions {
    readonly origins?: OriginOpeners;
    readonly fillLimits?: Partial<FillLimits>;
}
interface MergeRunner {
    run(job: CompactionJob, ports: CompactionPorts): Promise<CompactionResult>;
    release(): void;
}
interface ObjectLimits {
    readonly extentBytesMax: number;
    readonly writeBytes: number;
    readonly inlineBytesMax: number;
    readonly grantBlocksMax: number;
}
interface ReceiveLimits {
    readonly segmentBlocks: number;
    readonly segmentsPerStage: number;
}
type NamedLocks = Pick<NamedLockClient, "lock" | "tryLock" | "leader" | "locks">;
declare class LockRelay {
    protected constructor();
    ridOf(identity: string): bigint;
    send(relayed: RelayedRequest): Promise<RelayedReply>;
}
declare class Receiving {
    protected constructor();
    begin(name: string, options: ReceiveOptions): Promise<Receiver>;
    partials(options?: PastOptions): Promise<readonly PartialStream[]>;
    discard(name: string, options?: PastOptions): Promise<void>;
}
declare class Monitoring {
    readonly meter: CallMeter;
    protected constructor();
    get servers(): readonly MetServer[];
    activity(): Promise<ClusterActivity>;
    inventory(): Promise<Inventory>;
    meet(server: Omit<MetServer, "metMs">): void;
    report(): Uint8Array;
    reportLast(): void;
}
interface BackupParts {
    readonly member: Member;
    readonly objects: MemberObjects;
    readonly log: Logger;
}
interface LeaseStore {
    list(): Promise<readonly RecordedLease[]>;
    put(lease: RecordedLease): Promise<boolean>;
    remove(rid: bigint): Promise<void>;
}
interface LockPart {
    readonly whole: LockRange;
    readonly split: bigint;
}
interface Claim$2 {
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
}
type Done$2 = (error: number, body: Uint8Array) => void;
interface Waiter {
    readonly waiter: number;
    readonly mode: LockMode$2;
}
interface Demand {
    readonly invalidation: number;
    readonly to: LockMode$2;
}
type WaitFailure = "closed" | "lost" | "overlap" | "protocol" | "unsettled";
declare class Gate {
    isOpen: boolean;
    protected constructor();
    get isIdle(): boolean;
    tryInside<T>(work: () => Promise<T>): Promise<T> | undefined;
    inside<T>(work: () => Promise<T>, signal: AbortSignal | undefined, verify: () => Promise<void>): Promise<T>;
}
declare class PastItems {
    protected constructor();
    static on(device: BlockDevice, fsid: bigint): PastItems;
    get(view: ManifestView, key: Key, to: number): Promise<Uint8Array | undefined>;
    cursor(view: ManifestView, walk: PastWalk): PositionedCursor;
    estimate(view: ManifestView, walk: PastWalk): Promise<ChangesEstimate>;
    forget(segment: bigint): void;
}
interface PastDataset {
    readonly id: bigint;
    readonly name: string;
}
declare class DatasetPast {
    protected constructor();
    snapshot(name: string, options?: SnapshotOptions): Promise<SnapshotInfo>;
    snapshots(options?: PastOptions): Promise<readonly SnapshotInfo[]>;
    bookmarks(options?: PastOptions): Promise<readonly BookmarkInfo[]>;
    bookmark(text: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo>;
    destroySnapshot(text: string, options?: DestroySnapshotOptions): Promise<void>;
    destroyBookmark(text: string, options?: IdentityOptions): Promise<void>;
    hold(text: string, tag: string, options?: IdentityOptions): Promise<void>;
    release(text: string, tag: string, options?: IdentityOptions): Promise<void>;
    at(text: string, options?: IdentityOptions): Snapshot;
    changes(options: ChangesOptions): ChangeList;
    rollback(snapshot: string, options?: RollbackOptions): Promise<void>;
    clone(snapshot: string, newName: string, options?: CloneOptions): Promise<bigint>;
}
interface Lifetime {
    readonly endMs: number;
    readonly owner: bigint | undefined;
}
type Signal = AbortSignal | undefined;
interface Ends {
    readonly nowMs: number;
    readonly owners: ReadonlySet<bigint>;
}
interface LogPosition {
    readonly log: bigint;
    readonly place: bigint;
}
type LogProblem = "trimmed" | "ended" | "destroyed" | "too-many";
declare class LogPage {
    readonly after: LogPosition;
    readonly changes: (LoggedChange & {
        readonly place: bigint;
    })[];
    last: bigint;
    end: string;
    sizeBytes: number;
    isBeforeGap: boolean;
    protected constructor();
    get isUnfinished(): boolean;
    continues({ log, place }: LogPosition): boolean;
    add(rows: readonly PlacedRow[]): void;
}
interface CacheLimits {
    readonly cacheBytes?: number | undefined;
    readonly readCacheBytesMax?: number | undefined;
    readonly blockCacheBytesMax?: number | undefined;
}
interface JournalRegion {
    readonly first: JournalHalf;
    readonly second: JournalHalf;
}
declare const JournalRegion: StructCodec<JournalRegion>;
interface DatasetEditor {
    rename(names: {
        readonly name: string;
        readonly newName: string;
    }, options: RenameDatasetOptions): Promise<void>;
    destroy(dataset: OpenedDataset, options: DestroyDatasetOptions): Promise<void>;
    setProperties(dataset: OpenedDataset, properties: DatasetProperties, signal: AbortSignal | undefined): Promise<void>;
    promote(dataset: OpenedDataset, signal: AbortSignal | undefined): Promise<void>;
    allocateIds(dataset: OpenedDataset, count: number, signal: AbortSignal | undefined): Promise<bigint>;
}
interface StoreLockHold {
    readonly writeSeq: bigint;
    release(): void;
}
interface OperateRequest extends Shipment {
    readonly term: bigint;
    readonly slot: number;
    readonly sequence: bigint;
}
declare const OperateRequest: MessageCodec<OperateRequest>;
interface OperateReply extends ShipmentResult {
    readonly served: readonly Key[];
    readonly parts: readonly RangePart[];
}
declare const OperateReply: MessageCodec<OperateReply>;
interface EndedCall {
    readonly kind: CallKind;
    readonly durationMs: number;
    readonly failure: {
        readonly error: unknown;
    } | undefined;
}
interface WantedBase {
    readonly dataset: PastDataset;
    readonly kind: "snapshot" | "bookmark";
    readonly name: string;
    readonly guid: string | undefined;
}
interface Restore {
    readonly source: {
        readonly id: bigint;
        readonly name: string;
    };
    readonly snapshot: string;
    readonly guid: string;
    readonly cloneName: string | undefined;
    readonly isDemotion: boolean;
    readonly signal: AbortSignal | undefined;
    readonly fill: (sink: RunSink) => Promise<void>;
}
interface OpenedBase {
    readonly guid: string;
    readonly cut: number;
    readonly manifestVersion: bigint;
}
interface Owners {
    claim(owner: true | ItemOwner): bigint;
    findEnded(owners: ReadonlySet<bigint>, signal: AbortSignal | undefined): Promise<ReadonlySet<bigint>>;
}
interface LogAnswer {
    readonly problem: LogProblem | undefined;
    readonly head: LogPosition;
    readonly rows: readonly PlacedRow[];
}
interface StoreSpace$2 {
    take(blocks: number): Promise<StoreExtent>;
    takeRun?(blocks: number): Promise<StoreExtent>;
    put(extent: StoreExtent): void;
    abandon?(extent: StoreExtent): void;
}
interface Layer {
    readonly rows: number[];
    dataBytes: number;
}
declare class TableCursor implements PositionedCursor {
    readonly position: ItemPosition;
    protected constructor();
    get key(): Key;
    get seq(): bigint;
    get value(): Uint8Array | undefined;
    nextSync(): boolean;
    next(): Promise<boolean>;
}
type Attributes = FileAttributes | {
    readonly type: "folder";
};
interface FolderEntry$2 {
    readonly name: string;
    readonly attributes: Attributes | {
        readonly type: "file";
    };
    readonly cursor?: string;
}
interface OpenFile {
    read(offset: number, into: Uint8Array, options: CallOptions): Promise<number>;
    close?(): Promise<void>;
}
interface Usage {
    readonly usedBytes: number;
    readonly freeBytes: number;
    readonly fileCount?: number;
}
interface MountStatus {
    readonly nodeCount: number;
    readonly openCount: number;
    readonly waitingCount: number;
}
interface UnmountOptions {
    readonly graceMs?: number;
    readonly signal?: AbortSignal;
}
type StartCommand = (name: string, args: readonly string[]) => StartedCommand;
interface JobPast {
    readonly bases: readonly DatasetBases[];
    readonly known: Readonly<Record<"first" | "last", bigint>> | undefined;
    readonly pilesMax: number;
    readonly firstId: bigint;
}
declare const JobPast: MessageCodec<JobPast>;
interface EarlyStop {
    readonly key: Key;
    readonly rests: readonly SegmentRef[];
}
type GroupsByCut = ReadonlyMap<number, Group>;
interface Group {
    readonly dataset: bigint;
    readonly cut: number;
    readonly lanes: readonly Level[];
}
interface LevelZeroSource extends Positions {
    readonly order: bigint;
    readonly single: SegmentRef | undefined;
}
interface RunChange {
    readonly removed: readonly RunRecord[];
    readonly added: readonly RunRecord[];
}
type RunRecord = RunSegment | AcceptedRun;
interface AcceptedRun extends Acceptance {
    readonly run: bigint;
}
interface DatasetBases {
    readonly dataset: bigint;
    readonly snapshots: readonly number[];
    readonly all: readonly number[];
}
declare const DatasetBases: MessageCodec<DatasetBases>;
interface NodeShelf {
    put(payload: Uint8Array): number;
    get(number: number): Uint8Array;
}
interface Leaf {
    readonly type: "leaf";
    readonly level: 0;
    readonly keys: readonly Uint8Array[];
    readonly values: readonly Uint8Array[];
    readonly bytes: number;
}
interface Branch {
    readonly type: "branch";
    readonly level: number;
    readonly keys: readonly Uint8Array[];
    readonly children: readonly Child[];
    readonly bytes: number;
}
interface NbdLimits {
    readonly requestTimeoutMs?: number;
    readonly giveUpMs?: number;
    readonly connectTimeoutMs?: number;
}
interface UnsettledSnapshot {
    readonly pending: ExtentSet;
    readonly committing: ExtentSet | undefined;
    readonly commitCount: number;
}
interface EndpointTraits {
    readonly baseIsNewest: boolean;
    readonly bookmarks: boolean;
    readonly ranges: boolean;
    readonly remedies: {
        readonly setAside?: string;
        readonly rollBack?: string;
    };
}
interface DatasetState {
    readonly path: string;
    readonly isPlaceholder: boolean;
    readonly isVacant?: boolean;
    readonly isReplica?: boolean;
    readonly versions: readonly DatasetVersion[];
    readonly partial?: PartialReceive;
}
interface WantedObject extends ObjectVersion {
    readonly offset?: number | undefined;
}
interface ObjectVersion {
    readonly store: string;
    readonly name: string;
    readonly version: string;
}
declare const CALL_KINDS: readonly [
    "read",
    "write",
    "transaction",
    "scan",
    "lock"
];
interface DatasetSize {
    readonly name: string;
    readonly usedBytes: number;
}
interface ReplicationMark {
    readonly dataset: string;
    readonly job: string | undefined;
    readonly createdMs: number;
    readonly pendingCount: number | undefined;
}
interface FenceAnswer {
    readonly rid: bigint;
    readonly isConfirmed: boolean;
    readonly detail: string;
}
interface ClientCall<Request, Reply> {
    readonly command: number;
    readonly kind: CallKind$2;
    readonly isBulk?: boolean;
    readonly reserveBytes?: number;
    readonly request: MessageCodec<Request>;
    readonly reply: MessageCodec<Reply>;
    needs(request: Request): readonly Need[];
    run(request: Request, execution: Execution): Promise<Reply>;
}
interface AskOptions {
    readonly signal?: AbortSignal | undefined;
    readonly link?: Link | undefined;
    readonly isStep?: boolean;
}
interface Answered<Reply> {
    readonly reply: Reply;
    readonly link: Link;
    readonly handle: number;
}
declare class Link {
    readonly address: string;
    protected constructor();
    get state(): "dialling" | "ready" | "resuming" | "dismissed" | "ended";
    get ended(): Promise<Error>;
    send(command: number, body: Uint8Array): Sent;
    stream(command: number, request: Uint8Array, options: {
        readonly source: AsyncIterable<Uint8Array>;
        readonly signal?: AbortSignal;
    }): Promise<Uint8Array>;
    drop(handle: number): void;
    leave(): Promise<void>;
    end(reason: Error): void;
}
type Relay = (request: RoutedRequest, done: (reply: RelayedReply) => void) => void;
interface Need {
    readonly access: keyof Grants;
    readonly kind: "dataset" | "store" | "lock";
    readonly name: string | undefined;
}
interface FirstVolumeState {
    readonly evictGeneration: bigint;
    readonly freeRoot: BlockRef;
    readonly manifestRoot: BlockRef;
    readonly membersRoot: BlockRef;
    readonly quarantineRoot: BlockRef;
    readonly manifestVersion: bigint;
    readonly nextMember: number;
    readonly nextJob: bigint;
    readonly free: FreeSpaceCounters;
    readonly quarantine: QuarantineTotals;
    readonly retained: QuarantineTotals;
    readonly server: ProcessRecord;
    readonly isResigned: boolean;
    readonly metadataGrants: readonly StoredExtent[];
    readonly spares: readonly StoredExtent[];
    readonly orphans: readonly OrphanedGrant[];
    readonly votes: number;
}
declare const FirstVolumeState: StructCodec<FirstVolumeState>;
declare class MemberRecords {
    protected constructor();
    get(rid: bigint): Promise<MemberRecord | undefined>;
    living(rid: bigint): Promise<MemberRecord | undefined>;
    put(rid: bigint, record: MemberRecord): Promise<void>;
    list(): Promise<ReadonlyMap<bigint, MemberRecord>>;
    noteAway(rid: bigint): Promise<void>;
    clearAway(rid: bigint): Promise<void>;
    away(): Promise<readonly bigint[]>;
    owner(rid: bigint): Promise<OwnerRecord | undefined>;
    putOwner(rid: bigint, owner: OwnerRecord): Promise<void>;
    removeOwner(rid: bigint): Promise<void>;
    owners(): Promise<ReadonlyMap<bigint, OwnerRecord>>;
    lease(rid: bigint): Promise<LeaseRecord | undefined>;
    putLease(rid: bigint, lease: LeaseRecord): Promise<void>;
    removeLease(rid: bigint): Promise<void>;
    leases(): Promise<ReadonlyMap<bigint, LeaseRecord>>;
    grants(rid: bigint): Promise<readonly StoredExtent[]>;
    grant(rid: bigint, extent: StoredExtent): Promise<void>;
    revoke(rid: bigint, extent: StoredExtent): Promise<void>;
    result(rid: bigint, operation: bigint): Promise<Uint8Array | undefined>;
    keepResult(rid: bigint, operation: bigint, seen: bigint, result: Uint8Array): Promise<void>;
    remove(rid: bigint): Promise<void>;
}
declare class WorkingManifest {
    onLifetimes: () => void;
    protected constructor();
    get current(): ManifestView | undefined;
    load(clock?: Pick<Clock, "yield">): Promise<void>;
    view(): Promise<ManifestView>;
    add(ref: SegmentRef): Promise<SegmentRef>;
    remove(ref: SegmentRef): Promise<boolean>;
    changeRuns(runs: RunChange): Promise<void>;
    accept(run: bigint, cut: number): Promise<void>;
    has(ref: SegmentRef): Promise<boolean>;
    list(level?: number): Promise<SegmentRef[]>;
    runRecords(): Promise<RunRecord[]>;
    overlapping(level: number, range: KeyRange): Promise<SegmentRef[]>;
    snapshot(): PendingChanges | undefined;
    restore(snapshot: PendingChanges | undefined): void;
    written(root: BlockRef): void;
}
declare class DatasetTree {
    readonly bases: BaseTable;
    readonly bans: DatasetMarks;
    readonly watched: DatasetMarks;
    readonly logs: TreeSection;
    readonly properties: TreeSection;
    protected constructor();
    section(section: number): TreeSection;
    ledger(): Promise<DatasetLedger>;
    amendLedger(change: Partial<DatasetLedger>): Promise<void>;
    takeCreation(): Promise<number>;
    get(id: bigint): Promise<NamedDataset | undefined>;
    find(name: string): Promise<NamedDataset | undefined>;
    at({ parent, part }: DatasetPlace): Promise<DatasetRecord | undefined>;
    all(after?: bigint): AsyncGenerator<NamedDataset, void, void>;
    subtree(top: NamedDataset): AsyncGenerator<NamedDataset, void, void>;
    create(fields: DatasetPlace & Partial<Omit<DatasetRecord, "id">>): Promise<DatasetRecord>;
    enter(record: DatasetRecord): Promise<void>;
    put(record: DatasetRecord): Promise<void>;
    move(record: DatasetRecord, { parent, part }: DatasetPlace): Promise<void>;
    destroy(record: DatasetRecord): Promise<void>;
    destroyed(): AsyncGenerator<bigint, void, void>;
    forget(id: bigint): Promise<void>;
}
interface VolumeTreesSnapshot {
    readonly trees: readonly TreeSnapshot[];
    readonly free: FreeSpaceSnapshot;
    readonly manifest: PendingChanges | undefined;
    readonly state: VolumeState;
    readonly newSlots: Extent | undefined;
    readonly data: Extent;
}
type BlockUse = keyof KeptBlocks;
interface ExtentWish {
    readonly leastBlocks: number;
    readonly mostBlocks: number;
}
interface QuarantineEntry {
    readonly extent: Extent;
    readonly owner: bigint;
    readonly term: bigint;
}
interface OrphanedGrant extends BlockExtent {
    readonly owner: bigint;
    readonly term: bigint;
    readonly isDrained: boolean;
}
declare const OrphanedGrant: StructCodec<OrphanedGrant>;
type FormerServerFacts = Pick<OwnerRecord, "process" | "address">;
interface ObjectPin {
    readonly pin: number;
    readonly object: number;
}
declare const ObjectPin: MessageCodec<ObjectPin>;
declare class Keeps {
    has(object: number): boolean;
    begin(rid: bigint, { keep: number }: KeepRequest): void;
    note(former: KeptObject): void;
    read(rid: bigint, { keep, bound }: KeepRequest): KeepPage;
    narrow(rid: bigint, { keep: number, bound }: KeepRequest): void;
    removeMember(rid: bigint): void;
}
interface Committed<T> {
    readonly value: T;
    readonly dropped: readonly number[];
}
declare class ObjectChange {
    readonly trees: VolumeTrees;
    readonly tree: ObjectTree;
    readonly keeps: Keeps;
    readonly nowMs: number;
    readonly news: ((listener: ObjectListener) => void)[];
    readonly dropped: Set<number>;
    protected constructor();
    get hasFreed(): boolean;
    takeStep(): boolean;
    unname(head: ObjectHead, name: string): Promise<void>;
    abandon(owner: bigint, draft: number): Promise<boolean>;
    free({ start, lengthBlocks }: ObjectExtent): Promise<void>;
}
interface TakeObjectBlocksRequest extends Numbered {
    readonly blocks: number;
    readonly leastBlocks: number;
}
declare const TakeObjectBlocksRequest: MessageCodec<TakeObjectBlocksRequest>;
interface ObjectHead {
    readonly id: number;
    readonly store: number;
    readonly attributes: ObjectAttributes;
    readonly filledBytes: number;
    readonly blocks: number;
    readonly isNamed: boolean;
    readonly isCached: boolean;
    readonly usedMs: number;
}
declare const ObjectHead: MessageCodec<ObjectHead>;
declare class Ledger {
    protected constructor();
    totals(): Promise<ObjectTotals>;
    nextId(): Promise<number>;
    count(extent: Extent, sign: 1 | -1): Promise<void>;
    sharedChunks(): AsyncGenerator<SharedChunk, void, void>;
}
declare class StoreTable {
    protected constructor();
    named(name: string): Promise<StoreState | undefined>;
    get(id: number): Promise<StoreState | undefined>;
    list(): Promise<readonly StoreState[]>;
    put(name: string, entry: StoreEntry): Promise<void>;
    remove({ id, name }: StoreState): Promise<void>;
    recount(before: ObjectHead | undefined, after: ObjectHead): Promise<void>;
}
declare class NameTables {
    protected constructor();
    get(table: number, name: Uint8Array): Promise<number>;
    set(table: number, name: Uint8Array, object: number): Promise<void>;
    scan(table: number, from?: Uint8Array): AsyncGenerator<NamedId, void, void>;
}
declare class ExtentMap {
    protected constructor();
    locate(range: LocateRequest, countMax: number): Promise<LocatedExtents>;
    firstIn(range: LocateRequest): Promise<ObjectExtent | undefined>;
    add(object: number, extent: ObjectExtent): Promise<void>;
    attach(object: number, { draft, offset }: {
        readonly draft: number;
        readonly offset: number;
    }): Promise<void>;
    remove(object: number, extent: ObjectExtent): Promise<void>;
    removeFirst(object: number): Promise<ObjectExtent | undefined>;
}
declare class Marks<Words extends readonly (number | bigint)[]> {
    protected constructor();
    has(...words: Words): Promise<boolean>;
    add(...words: Words): Promise<void>;
    delete(...words: Words): Promise<boolean>;
    keys(): AsyncGenerator<Uint8Array, void, void>;
}
interface Shipment {
    readonly reads: readonly Operation[];
    readonly writes: readonly Operation[];
    readonly scan?: ShippedScan | undefined;
    readonly failureCount?: number | undefined;
    readonly turn?: bigint | undefined;
    readonly inherited?: readonly Key[] | undefined;
}
declare class LogRows {
    protected constructor();
    listen(onChange: (dataset: bigint) => void): void;
    read(span: LogSpan, term: bigint): AsyncGenerator<readonly PlacedRow[], void, void>;
    erase(span: Required<LogSpan>): Promise<void>;
}
interface OperationCaller {
    readonly rid: bigint;
    readonly term: bigint;
    readonly signal: AbortSignal;
    readonly confirmReign: () => Promise<void>;
    readonly onError: (error: unknown) => void;
}
interface ShipmentResult {
    readonly outcome: number;
    readonly items: readonly Operation[];
    readonly turn?: bigint | undefined;
}
type CutReason = "garbage" | "oversize" | "greeting" | "sequence" | "command" | "limit" | "content";
type EndReason = "replaced" | "forgotten" | "evicted" | "silent" | "slow-greeter" | "crowded";
interface StreamStats {
    readonly activeCount: number;
    readonly completedCount: number;
    readonly brokenCount: number;
}
interface SegmentCuts {
    readonly min?: number;
    readonly max: number;
    readonly isFixed: boolean;
}
interface KeptDeletions {
    readonly firstCut: number;
    readonly lastCut: number;
    readonly baseCount: number;
}
interface DatasetOutcome {
    readonly path: string;
    readonly targetPath: string;
    readonly state: OutcomeState;
    readonly snapshotsCount: number;
    readonly steps?: readonly TransferStep[];
    readonly bytes: number;
    readonly newest?: DatasetVersion;
    readonly omittedObjects?: readonly OmittedObjects[];
    readonly reason?: string;
    readonly error?: Error;
}
interface BlockRange {
    readonly address: bigint;
    readonly count: number;
}
interface WriteBlock {
    readonly type: "write-block";
    readonly id: number;
    readonly address: bigint;
    readonly block: Uint8Array;
}
declare class RecordWriteError extends HoldfastError<"ERR_HOLDFAST_RECORD_WRITE", {
    readonly term: bigint;
    readonly seq: bigint;
    readonly block: bigint;
}> {
    protected constructor();
}
declare class CorruptionError extends HoldfastError<CorruptionErrorCode, {
    readonly term: bigint;
}> {
    protected constructor();
}
declare class TermsExhaustedError extends HoldfastError<"ERR_HOLDFAST_TERMS_EXHAUSTED", {
    readonly termsMax: number;
}> {
    protected constructor();
}
declare class SplitterWriteError extends HoldfastError<"ERR_HOLDFAST_SPLITTER_WRITE", {
    readonly term: bigint;
    readonly block: bigint;
}> {
    protected constructor();
}
declare class SplitterReadError extends HoldfastError<"ERR_HOLDFAST_SPLITTER_READ", {
    readonly term: bigint;
}> {
    protected constructor();
}
interface BlockRun {
    readonly address: bigint;
    readonly blocks: readonly Uint8Array[];
}
interface Winner {
    readonly term: bigint;
    readonly writer: bigint;
}
interface WantedObject$2 {
    readonly id: number;
    readonly size: number;
    readonly version: string;
    readonly sha256?: Uint8Array | undefined;
    readonly describer?: bigint | undefined;
}
type FailureKind = "unavailable" | "denied" | "not-found" | "changed" | "invalid" | "digest" | "full" | "quarantined" | "device" | "gone";
interface PageEntry {
    readonly name: string;
    readonly size?: number | undefined;
    readonly modifiedMs?: number | undefined;
}
declare const PageEntry: MessageCodec<PageEntry>;
interface WaitCause {
    readonly reason: CacheWaitReason;
    readonly message: string;
}
declare const WaitCause: MessageCodec<WaitCause>;
interface SessionIdentity {
    readonly fsid: bigint;
    readonly formatHash: bigint;
    readonly key: Uint8Array;
}
interface OriginOpeners {
    readonly given: (address: string) => Origin;
    readonly stored: (address: string) => Origin | undefined;
}
interface FillLimits {
    readonly pieceBytesMin: number;
    readonly pieceBytesMax: number;
    readonly aheadBytesMax: number;
    readonly stallMs: number;
}
interface RelayedRequest {
    readonly rid: bigint;
    readonly request: RoutedRequest;
}
declare const RelayedRequest: MessageCodec<RelayedRequest>;
interface RelayedReply {
    readonly term: bigint;
    readonly error: number;
    readonly body: Uint8Array;
}
declare const RelayedReply: MessageCodec<RelayedReply>;
interface ReceiveOptions {
    readonly fromGuid?: string | undefined;
    readonly to: {
        readonly name: string;
        readonly guid: string;
        readonly createdMs: number;
    };
    readonly signal?: AbortSignal | undefined;
}
interface Receiver {
    readonly after: Uint8Array | undefined;
    write(changes: readonly ReceivedChange[]): Promise<void>;
    accept(options?: AcceptOptions): Promise<void>;
    suspend(): Promise<void>;
}
interface PartialStream {
    readonly dataset: bigint;
    readonly fromGuid: string | undefined;
    readonly toGuid: string;
    readonly after: Uint8Array | undefined;
    readonly sizeBytes: number;
}
interface MetServer {
    readonly term: bigint;
    readonly rid: bigint;
    readonly metMs: number;
}
interface ClusterActivity {
    readonly term: bigint;
    readonly servedMs: number;
    readonly tally: Tally;
    readonly members: readonly MemberActivity[];
}
declare const ClusterActivity: MessageCodec<ClusterActivity>;
declare class MemberObjects {
    protected constructor();
    open(name: string, given?: ObjectStoreOptions): Promise<ObjectStore>;
    plainStores(options: WaitOptions): Promise<ReadonlyMap<string, PlainStore>>;
    keep(): ObjectKeep;
    putStore(name: string, settings: StoreSettings, { signal }: WaitOptions): Promise<void>;
    list(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
    drop(name: string, options?: WaitOptions): Promise<boolean>;
    pins(): Promise<readonly ObjectPin[]>;
    makeRoom(): Promise<void>;
    close(): Promise<void>;
    fail(error: Error): void;
}
interface RecordedLease {
    readonly rid: bigint;
    readonly member: string;
    readonly leaseMs: number;
    readonly isRelayed?: boolean;
}
interface PastWalk {
    readonly range: KeyRange;
    readonly to: number;
    readonly from?: number | undefined;
    readonly isReverse?: boolean | undefined;
    readonly pause?: () => Promise<void>;
}
declare class ChangeList {
    protected constructor();
    pages(): AsyncGenerator<readonly ChangedEntry[], void, void>;
    entries(): AsyncGenerator<ChangedEntry, void, void>;
    estimate(): Promise<ChangesEstimate>;
}
interface LoggedChange {
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
}
interface PlacedRow {
    readonly place: bigint;
    readonly bytes: Uint8Array;
}
type OpenedDataset = Pick<DatasetInfo, "id" | "name">;
interface RangePart {
    readonly lock: Key;
    readonly from: Uint8Array;
    readonly before: Uint8Array | undefined;
}
interface RunSink {
    readonly dataset: bigint;
    write(items: Iterable<RunItem>): Promise<void>;
}
interface StoreExtent extends BlockExtent {
}
interface FileAttributes {
    readonly type: "file";
    readonly size: number;
    readonly version: string;
    readonly modifiedMs?: number;
    readonly isExecutable?: boolean;
}
interface StartedCommand {
    readonly pid?: number | undefined;
    readonly stdin: Writable;
    readonly stdout: Readable;
    readonly stderr: Readable;
    kill(signal: "SIGTERM" | "SIGKILL"): unknown;
    once(event: "exit", listener: (exitCode: number | null, signal: string | null) => void): unknown;
    on(event: "error", listener: (error: Error) => void): unknown;
}
interface Positions {
    readonly from: number;
    readonly to: number;
}
interface RunSegment {
    readonly run: bigint;
    readonly ref: SegmentRef;
}
interface Acceptance {
    readonly order: bigint;
    readonly cut: number;
}
declare const Acceptance: StructCodec<Acceptance>;
type Child = BlockRef | TreeNode;
type CallKind$2 = "read" | "write" | "watch" | "lock";
interface Execution {
    readonly client: ServedClient;
    readonly signal: AbortSignal;
    readonly handle: number;
    readonly stream?: AsyncIterable<Uint8Array> | undefined;
}
interface Sent {
    readonly handle: number;
    readonly reply: Promise<Uint8Array>;
}
interface RoutedRequest {
    readonly route: number;
    readonly command: number;
    readonly body: Uint8Array;
}
declare const RoutedRequest: MessageCodec<RoutedRequest>;
interface QuarantineTotals {
    readonly blocks: number;
    readonly extentCount: number;
}
declare const QuarantineTotals: StructCodec<QuarantineTotals>;
interface StoredExtent extends BlockExtent {
}
declare const StoredExtent: StructCodec<StoredExtent>;
interface OwnerRecord {
    readonly name: string;
    readonly address: string;
    readonly process: ProcessRecord;
    readonly sinceMs: bigint;
    readonly evidence: Evidence;
}
declare const OwnerRecord: StructCodec<OwnerRecord>;
interface LeaseRecord {
    readonly leaseMs: number;
    readonly name: string;
    readonly process: ProcessRecord;
}
declare const LeaseRecord: StructCodec<LeaseRecord>;
interface PendingChanges {
    readonly change: ManifestChange;
    readonly earlier: PendingChanges | undefined;
    view?: ManifestView;
}
declare class BaseTable {
    protected constructor();
    get(name: BaseName): Promise<BaseRecord | undefined>;
    of(dataset: bigint): Promise<readonly BaseRecord[]>;
    between(first?: bigint, last?: bigint): AsyncGenerator<BaseRecord, void, void>;
    cutting(): AsyncGenerator<BaseRecord, void, void>;
    decidedOf(dataset: bigint): Promise<readonly BaseRecord[]>;
    find(name: BaseName, guid: string | undefined): Promise<BaseRecord | undefined>;
    put(base: BaseRecord): Promise<void>;
    remove(name: BaseName): Promise<boolean>;
    setOwner(name: BaseName, rid: bigint): Promise<void>;
    isEphemeral(name: BaseName): Promise<boolean>;
    ephemeral(): AsyncGenerator<{
        readonly base: BaseRecord;
        readonly owner: bigint;
    }, void, void>;
    takeChanged(): readonly bigint[];
    holds({ dataset, creation }: Held): Promise<readonly string[]>;
    hold({ dataset, creation }: Held, tag: string): Promise<void>;
    release({ dataset, creation }: Held, tag: string): Promise<boolean>;
    hasAny(datasets: readonly bigint[]): Promise<boolean>;
    hasHolds(dataset: bigint): Promise<boolean>;
}
declare class DatasetMarks {
    protected constructor();
    load(): Promise<void>;
    get committed(): ReadonlySet<bigint>;
    count(): Promise<number>;
    add(dataset: bigint): Promise<void>;
    delete(dataset: bigint): Promise<boolean>;
    commitStarted(): Promise<void>;
    commitDone(): void;
}
declare class TreeSection {
    protected constructor();
    get(key: SectionKey): Promise<Uint8Array | undefined>;
    put(key: SectionKey, value?: Uint8Array): Promise<void>;
    delete(key: SectionKey): Promise<boolean>;
    scan(prefix?: SectionKey, from?: SectionKey): AsyncGenerator<SectionEntry, void, void>;
    first(prefix?: SectionKey): Promise<SectionEntry | undefined>;
    clear(prefix: SectionKey, countMax: number): Promise<boolean>;
}
interface DatasetLedger {
    readonly nextDataset: bigint;
    readonly nextCreation: number;
    readonly namesVersion: number;
}
declare const DatasetLedger: MessageCodec<DatasetLedger>;
interface NamedDataset extends DatasetRecord {
    readonly name: string;
}
type DatasetPlace = Pick<DatasetRecord, "parent" | "part">;
interface DatasetRecord {
    readonly id: bigint;
    readonly parent: bigint;
    readonly part: string;
    readonly createdMs: number;
    readonly isReadOnly: boolean;
    readonly isPlaceholder: boolean;
    readonly isReceiving: boolean;
    readonly isRestoring: boolean;
    readonly nextId: bigint;
}
declare const DatasetRecord: MessageCodec<DatasetRecord>;
interface KeepRequest {
    readonly keep: number;
    readonly bound: number;
}
declare const KeepRequest: MessageCodec<KeepRequest>;
interface KeptObject {
    readonly name: string;
    readonly head: ObjectHead;
}
interface KeepPage {
    readonly isWhole: boolean;
    readonly count: number;
    readonly entries: readonly KeptObject[];
}
declare const KeepPage: MessageCodec<KeepPage>;
interface Numbered {
    readonly operation: bigint;
    readonly seen: bigint;
}
interface ObjectAttributes {
    readonly size: number;
    readonly version: string;
    readonly modifiedMs: number;
    readonly contentType?: string | undefined;
    readonly sha256?: Uint8Array | undefined;
    readonly note?: Uint8Array | undefined;
    readonly received?: ReceivedMark | undefined;
}
declare const ObjectAttributes: MessageCodec<ObjectAttributes>;
interface ObjectTotals {
    readonly lastId: number;
    readonly blocks: number;
    readonly lastChunk: bigint;
}
declare const ObjectTotals: MessageCodec<ObjectTotals>;
interface SharedChunk {
    readonly chunk: Extent;
    readonly ownedBlocks: number;
}
interface StoreState {
    readonly id: number;
    readonly name: string;
    readonly settings: StoreSettings;
    readonly counts: StoreCounts;
}
declare const StoreState: MessageCodec<StoreState>;
interface StoreEntry {
    readonly id: number;
    readonly settings: StoreSettings;
}
declare const StoreEntry: MessageCodec<StoreEntry>;
interface NamedId {
    readonly name: Uint8Array;
    readonly object: number;
}
interface ShippedScan extends KeyRange {
    readonly limit: number;
    readonly isReverse: boolean;
}
interface LogSpan {
    readonly dataset: bigint;
    readonly after: bigint;
    readonly last?: bigint;
}
type OutcomeState = "in-sync" | "replicated" | "planned" | "nothing-to-send" | "refused" | "diverged" | "receiver-ahead" | "no-common" | "occupied" | "failed" | "cancelled";
interface OmittedObjects {
    readonly reason: "absent" | "taken";
    readonly count: number;
    readonly first: ObjectVersion;
}
type CorruptionErrorCode = "ERR_HOLDFAST_RECORD_CORRUPT" | "ERR_HOLDFAST_ANNOUNCEMENT_LOST" | "ERR_HOLDFAST_TERMS_FOREIGN";
interface ReceivedChange {
    readonly key: Uint8Array;
    readonly value?: Uint8Array | undefined;
    readonly expiresAtMs?: number | undefined;
}
interface AcceptOptions {
    readonly nextId?: bigint | undefined;
}
interface MemberActivity {
    readonly rid: bigint;
    readonly isCurrent: boolean;
    readonly readsCount: number;
    readonly writesCount: number;
    readonly writesMs: number;
    readonly cachedBytes: number;
}
declare class PlainStore implements ObjectStore {
    readonly id: number;
    readonly name: string;
    readonly state: StoreState;
    protected constructor();
    put(name: string, source: ObjectSource, options?: PutOptions & {
        readonly attributes?: ObjectAttributes;
    }): Promise<ObjectInfo>;
    append(name: string, source: ObjectSource, options?: AppendOptions & {
        readonly attributes?: ObjectAttributes;
    }): Promise<ObjectInfo>;
    rename({ formerName, name }: {
        readonly formerName: string;
        readonly name: string;
    }, { attributes, ifAbsent, ifVersion, signal, }: PutOptions & {
        readonly attributes: ObjectAttributes;
    }): Promise<void>;
    writeRange(object: number, offset: number, chunks: readonly Uint8Array[], signal?: AbortSignal): Promise<RangeOutcome>;
    head(name: string, { signal }?: WaitOptions): Promise<ObjectHead | undefined>;
    stat(name: string, options?: WaitOptions): Promise<ObjectInfo | undefined>;
    list(options?: ListObjectsOptions): AsyncGenerator<ObjectInfo, void, void>;
    listFolder(prefix: string, options?: ListFolderOptions): AsyncGenerator<FolderEntry, void, void>;
    canList(): Promise<boolean>;
    open(name: string, { version, signal, gaps }?: InnerOpenOptions): Promise<OpenObject>;
    read(name: string, options?: ReadOptions): Promise<Uint8Array>;
    stream(name: string, options?: ReadOptions): AsyncIterableIterator<Uint8Array>;
    delete(name: string, { ifVersion, signal }?: DeleteOptions): Promise<boolean>;
    usage({ signal }?: WaitOptions): Promise<ObjectStoreInfo>;
    warm(name: string, options?: WaitOptions): Promise<ObjectInfo>;
    fill(): Promise<never>;
    cacheStatus(): Promise<never>;
    pages(options: ListObjectsOptions & {
        readonly isFolded: boolean;
    }): AsyncGenerator<readonly ListedObject[], void, void>;
}
declare class ObjectKeep {
    readonly number: number;
    protected constructor();
    begin(): Promise<void>;
    list(signal: AbortSignal | undefined): Promise<readonly KeptStore[] | undefined>;
    stream(store: string, { name, head }: KeptObject, options: RangeOptions): AsyncIterable<Uint8Array>;
    end(): Promise<void>;
}
interface StoreSettings {
    readonly origin?: string | undefined;
    readonly limitBytes?: number | undefined;
    readonly note?: Uint8Array | undefined;
}
declare const StoreSettings: MessageCodec<StoreSettings>;
interface RunItem {
    readonly key: Key;
    readonly value: Uint8Array | undefined;
}
declare class ServedClient implements Host {
    readonly volume: Volume;
    readonly member: Host["member"];
    readonly rights: Rights;
    readonly openings: Openings;
    readonly owner: ItemOwner;
    readonly transactions: Handles<ServedTransaction>;
    readonly transactionBytes: Allowance;
    readonly objects: Handles<OpenObject>;
    lessee: bigint | undefined;
    protected constructor();
    execute(call: ClientCall<unknown, unknown>, body: Uint8Array, { signal, handle, stream }: Omit<Execution, "client">): Promise<Uint8Array>;
    inOrder<T>(preparing: Promise<T>): Promise<T>;
    keeps(handle: number): boolean;
}
interface Evidence {
    readonly kind: EvidenceKind;
    readonly by: string;
    readonly atMs: bigint;
}
declare const Evidence: StructCodec<Evidence>;
type BaseName = Pick<BaseRecord, "dataset" | "kind" | "name">;
interface BaseRecord {
    readonly dataset: bigint;
    readonly kind: "snapshot" | "bookmark";
    readonly name: string;
    readonly guid: string;
    readonly cut: number;
    readonly creation: number;
    readonly createdMs: number;
    readonly state: "cutting" | "taken" | "whole";
}
declare const BaseRecord: MessageCodec<BaseRecord>;
type Held = Pick<BaseRecord, "dataset" | "creation">;
type SectionKey = readonly (number | bigint | string)[];
interface SectionEntry {
    readonly value: Uint8Array;
    word(index: number): bigint;
    text(wordCount: number): string;
}
interface ReceivedMark {
    readonly sender: string;
    readonly dataset: bigint;
}
interface StoreCounts {
    readonly objectCount: number;
    readonly sizeBytes: number;
    readonly filledBytes: number;
    readonly blocks: number;
}
declare const StoreCounts: MessageCodec<StoreCounts>;
type RangeOutcome = "recorded" | "exists" | "gone";
interface InnerOpenOptions extends OpenObjectOptions {
    readonly gaps?: ((head: ObjectHead) => Gaps | undefined) | undefined;
}
interface ListedObject {
    readonly name: string;
    readonly head?: ObjectHead | undefined;
}
declare const ListedObject: MessageCodec<ListedObject>;
interface KeptStore {
    readonly state: StoreState;
    readonly objects: readonly KeptObject[];
}
interface Host {
    readonly volume: Volume;
    readonly member: Pick<Member, "label" | "lockRelay" | "ending">;
}
declare class Openings {
    protected constructor();
    dataset({ name, id }: DatasetName): Promise<Dataset>;
    items({ dataset, snapshot }: Source): Promise<Dataset | Snapshot>;
    store(name: string): Promise<ObjectStore>;
    forgetStore(name: string): void;
}
declare class Handles<T> {
    protected constructor();
    keep({ handle, signal }: Execution, make: () => T): void;
    has(handle: number): boolean;
    get(handle: number): T;
}
declare class ServedTransaction {
    protected constructor();
    begun(): Promise<void>;
    getMany(dataset: Dataset, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>;
    commit(write: (transaction: VolumeTransaction) => void): Promise<boolean>;
}
declare class Allowance {
    protected constructor();
    get hasRoom(): boolean;
    take(bytes: number): void;
    add(bytes: number): void;
    giveBack(bytes: number): void;
}
type EvidenceKind = "none" | "farewell" | "process" | "agent" | "operator";
interface Gaps {
    missing(start: number, end: number, options: FetchOptions): Promise<void>;
    damaged(extent: ObjectExtent, options: FetchOptions): Promise<void>;
    reading(start: number, end: number, wantedEnd: number): void;
}
interface Source {
    readonly dataset: DatasetName;
    readonly snapshot: {
        readonly name: string;
        readonly guid: string;
    } | undefined;
}
declare const Source: MessageCodec<Source>;
export { Access as "holdfast Access" };
export { AccessScan as "holdfast AccessScan" };
export { AllowedClient as "holdfast AllowedClient" };
export { AppendOptions as "holdfast AppendOptions" };
export { BLOCK_BYTES as "@holdfast/environment BLOCK_BYTES" };
export { BLOCK_CACHE_BYTES as "@holdfast/segment BLOCK_CACHE_BYTES" };
export { BTree as "@holdfast/btree BTree" };
export { Backoff as "@holdfast/net-reliable Backoff" };
export { BackupError as "holdfast BackupError" };
export { BackupInfo as "holdfast BackupInfo" };
export { BackupOptions as "holdfast BackupOptions" };
export { BlockCache as "@holdfast/segment BlockCache" };
export { BlockDevice as "@holdfast/environment BlockDevice" };
export { BlockRef as "@holdfast/wire-format BlockRef" };
export { BlockType as "@holdfast/wire-format BlockType" };
export { BookmarkInfo as "holdfast BookmarkInfo" };
export { ByteStream as "@holdfast/environment ByteStream" };
export { Bytes as "holdfast Bytes" };
export { CACHE_BYTES_MIN as "@holdfast/item-store CACHE_BYTES_MIN" };
export { CACHE_GENERATIONS_MAX as "@holdfast/item-store CACHE_GENERATIONS_MAX" };
export { CALL_ABORTED as "@holdfast/net-reliable CALL_ABORTED" };
export { CALL_ANSWER_DROPPED as "@holdfast/net-reliable CALL_ANSWER_DROPPED" };
export { CALL_MALFORMED as "@holdfast/net-reliable CALL_MALFORMED" };
export { CALL_NO_SESSION as "@holdfast/net-reliable CALL_NO_SESSION" };
export { CALL_OVERLOADED as "@holdfast/net-reliable CALL_OVERLOADED" };
export { CALL_UNKNOWN as "@holdfast/net-reliable CALL_UNKNOWN" };
export { COMMIT_QUEUE_BYTES_MAX as "@holdfast/item-store COMMIT_QUEUE_BYTES_MAX" };
export { CacheStatus as "holdfast CacheStatus" };
export { CacheWait as "holdfast CacheWait" };
export { Campaign as "@holdfast/quorum Campaign" };
export { Change as "holdfast Change" };
export { ChangedEntry as "holdfast ChangedEntry" };
export { ChangesEstimate as "holdfast ChangesEstimate" };
export { ChangesOptions as "holdfast ChangesOptions" };
export { Check as "@holdfast/quorum Check" };
export { CheckCounts as "holdfast CheckCounts" };
export { CheckOptions as "holdfast CheckOptions" };
export { CheckProgress as "holdfast CheckProgress" };
export { CheckReport as "holdfast CheckReport" };
export { ClaimCommand as "@holdfast/on-demand ClaimCommand" };
export { Claims as "@holdfast/on-demand Claims" };
export { ClientError as "holdfast ClientError" };
export { ClientMachine as "@holdfast/net-reliable ClientMachine" };
export { ClientService as "holdfast ClientService" };
export { Clock as "@holdfast/environment Clock" };
export { CloneOptions as "holdfast CloneOptions" };
export { CloseOptions as "holdfast CloseOptions" };
export { CloseTimeoutError as "holdfast CloseTimeoutError" };
export { ClosedError as "holdfast ClosedError" };
export { Codec as "holdfast Codec" };
export { Commit as "@holdfast/quorum Commit" };
export { ConnectOptions as "holdfast ConnectOptions" };
export { CounterError as "holdfast CounterError" };
export { CreateDatasetOptions as "holdfast CreateDatasetOptions" };
export { Cryptography as "@holdfast/environment Cryptography" };
export { DATA_BLOCK_BYTES as "@holdfast/segment DATA_BLOCK_BYTES" };
export { DEFAULT_COMPACTION_LIMITS as "@holdfast/compaction DEFAULT_COMPACTION_LIMITS" };
export { DEFAULT_COMPACTOR_LIMITS as "@holdfast/member DEFAULT_COMPACTOR_LIMITS" };
export { DEFAULT_LISTEN_ADDRESS as "holdfast DEFAULT_LISTEN_ADDRESS" };
export { DEFAULT_MEMBER_TIMING as "holdfast DEFAULT_MEMBER_TIMING" };
export { DEFAULT_SESSION_LIMITS as "@holdfast/net-reliable DEFAULT_SESSION_LIMITS" };
export { DEFAULT_SESSION_TIMING as "@holdfast/net-reliable DEFAULT_SESSION_TIMING" };
export { DEFAULT_STREAM_LIMITS as "@holdfast/net-reliable DEFAULT_STREAM_LIMITS" };
export { DamagedItems as "holdfast DamagedItems" };
export { DamagedObject as "holdfast DamagedObject" };
export { Dataset as "holdfast Dataset" };
export { DatasetCallOptions as "holdfast DatasetCallOptions" };
export { DatasetDestroyedError as "holdfast DatasetDestroyedError" };
export { DatasetError as "holdfast DatasetError" };
export { DatasetInfo as "holdfast DatasetInfo" };
export { DatasetInfosOptions as "holdfast DatasetInfosOptions" };
export { DatasetProperties as "holdfast DatasetProperties" };
export { DatasetReadOnlyError as "holdfast DatasetReadOnlyError" };
export { DatasetSpace as "holdfast DatasetSpace" };
export { DatasetStateError as "holdfast DatasetStateError" };
export { DatasetTransaction as "holdfast DatasetTransaction" };
export { DeadlockError as "holdfast DeadlockError" };
export { DecodingError as "holdfast DecodingError" };
export { DeleteOptions as "holdfast DeleteOptions" };
export { DestroyDatasetOptions as "holdfast DestroyDatasetOptions" };
export { DestroySnapshotOptions as "holdfast DestroySnapshotOptions" };
export { DeviceError as "holdfast DeviceError" };
export { DirectoryOriginOptions as "holdfast DirectoryOriginOptions" };
export { Election as "@holdfast/quorum Election" };
export { EncodedChange as "holdfast EncodedChange" };
export { EncodedDataset as "holdfast EncodedDataset" };
export { EncodedEntry as "holdfast EncodedEntry" };
export { EncodedTransaction as "holdfast EncodedTransaction" };
export { EndpointOptions as "holdfast EndpointOptions" };
export { Entry as "holdfast Entry" };
export { EvictedError as "holdfast EvictedError" };
export { Extent as "@holdfast/alloc-extent Extent" };
export { ExtentSet as "@holdfast/alloc-extent ExtentSet" };
export { FLUSH_FAILURES_MAX as "@holdfast/item-store FLUSH_FAILURES_MAX" };
export { FenceAgentError as "holdfast FenceAgentError" };
export { FenceOptions as "holdfast FenceOptions" };
export { FenceRefusedError as "holdfast FenceRefusedError" };
export { FenceReply as "holdfast FenceReply" };
export { FetchOptions as "holdfast FetchOptions" };
export { FillOptions as "holdfast FillOptions" };
export { Finding as "holdfast Finding" };
export { FolderEntry as "holdfast FolderEntry" };
export { FrameParser as "@holdfast/wire-format FrameParser" };
export { FreeSpace as "@holdfast/alloc-extent FreeSpace" };
export { GREETING_CONNECTIONS_MAX as "@holdfast/net-reliable GREETING_CONNECTIONS_MAX" };
export { GREETING_PER_ADDRESS_MAX as "@holdfast/net-reliable GREETING_PER_ADDRESS_MAX" };
export { GROUP_BYTES_MAX as "@holdfast/item-store GROUP_BYTES_MAX" };
export { GrowOptions as "holdfast GrowOptions" };
export { GrowRefusedError as "holdfast GrowRefusedError" };
export { GrowReport as "holdfast GrowReport" };
export { HoldfastError as "@holdfast/environment HoldfastError" };
export { HoldfastError as "holdfast HoldfastError" };
export { HoldfastLevel as "@holdfast/level HoldfastLevel" };
export { HoldfastLevelOptions as "@holdfast/level HoldfastLevelOptions" };
export { HttpOriginOptions as "holdfast HttpOriginOptions" };
export { INBOX_BYTES_MAX as "@holdfast/net-reliable INBOX_BYTES_MAX" };
export { IdentityOptions as "holdfast IdentityOptions" };
export { ImportOptions as "@holdfast/level ImportOptions" };
export { ImportProgress as "@holdfast/level ImportProgress" };
export { ImportSource as "@holdfast/level ImportSource" };
export { Invalidate as "@holdfast/lock-protocol Invalidate" };
export { InvalidateDone as "@holdfast/lock-protocol InvalidateDone" };
export { InvariantError as "@holdfast/environment InvariantError" };
export { ItemLifetime as "holdfast ItemLifetime" };
export { ItemOwner as "holdfast ItemOwner" };
export { ItemRangeOptions as "holdfast ItemRangeOptions" };
export { ItemStore as "@holdfast/item-store ItemStore" };
export { JOB_INPUTS_MAX as "@holdfast/compaction JOB_INPUTS_MAX" };
export { JOB_OUTPUTS_MAX as "@holdfast/compaction JOB_OUTPUTS_MAX" };
export { JOURNAL_ENTRY_BYTES_MAX as "@holdfast/item-store JOURNAL_ENTRY_BYTES_MAX" };
export { JOURNAL_HALF_BLOCKS_MIN as "@holdfast/item-store JOURNAL_HALF_BLOCKS_MIN" };
export { KeyProbe as "@holdfast/segment KeyProbe" };
export { LEVELS_MAX as "@holdfast/compaction LEVELS_MAX" };
export { LOCK_FAMILIES_MAX as "@holdfast/item-store LOCK_FAMILIES_MAX" };
export { LOCK_FORMATS as "@holdfast/lock-protocol LOCK_FORMATS" };
export { LeaderOptions as "holdfast LeaderOptions" };
export { LevelLocationError as "@holdfast/level LevelLocationError" };
export { LevelSnapshot as "@holdfast/level LevelSnapshot" };
export { LifetimeOptions as "holdfast LifetimeOptions" };
export { ListFolderOptions as "holdfast ListFolderOptions" };
export { ListLocksOptions as "holdfast ListLocksOptions" };
export { ListObjectsOptions as "holdfast ListObjectsOptions" };
export { Lock$2 as "holdfast Lock" };
export { LockClient as "@holdfast/lock-client LockClient" };
export { LockGrant as "@holdfast/lock-protocol LockGrant" };
export { LockList as "holdfast LockList" };
export { LockLostError as "holdfast LockLostError" };
export { LockMode$2 as "@holdfast/lock-protocol LockMode" };
export { LockOptions$2 as "holdfast LockOptions" };
export { LockRange as "@holdfast/lock-protocol LockRange" };
export { LockRequest as "@holdfast/lock-protocol LockRequest" };
export { LockServer as "@holdfast/lock-server LockServer" };
export { LockTimeoutError as "holdfast LockTimeoutError" };
export { Logger as "@holdfast/environment Logger" };
export { Logger as "holdfast Logger" };
export { MEMBER_GRANT_BLOCKS_MAX as "@holdfast/alloc-extent MEMBER_GRANT_BLOCKS_MAX" };
export { MEMTABLE_BYTES_MAX as "@holdfast/item-store MEMTABLE_BYTES_MAX" };
export { MakeVolumeOptions as "holdfast MakeVolumeOptions" };
export { Manifest as "@holdfast/compaction Manifest" };
export { ManifestMirror as "@holdfast/compaction ManifestMirror" };
export { ManifestView as "@holdfast/compaction ManifestView" };
export { MemberGoneError as "holdfast MemberGoneError" };
export { MemberPool as "@holdfast/alloc-extent MemberPool" };
export { MemberReport as "holdfast MemberReport" };
export { MemberTiming as "holdfast MemberTiming" };
export { MetadataGrant as "@holdfast/alloc-extent MetadataGrant" };
export { Mutex as "@holdfast/environment Mutex" };
export { NamedLockClient as "@holdfast/lock-client NamedLockClient" };
export { NamedLockServer as "@holdfast/lock-server NamedLockServer" };
export { NoRestError as "holdfast NoRestError" };
export { NoSpaceError as "holdfast NoSpaceError" };
export { NodeCache as "@holdfast/btree NodeCache" };
export { NodeMemberSockets as "@holdfast/platform-node NodeMemberSockets" };
export { NodeReader as "@holdfast/btree NodeReader" };
export { NodeWriter as "@holdfast/btree NodeWriter" };
export { OPEN_SEGMENTS_MAX as "@holdfast/item-store OPEN_SEGMENTS_MAX" };
export { OUTBOX_BUSY_BYTES as "@holdfast/net-reliable OUTBOX_BUSY_BYTES" };
export { OUTBOX_BYTES_MAX as "@holdfast/net-reliable OUTBOX_BYTES_MAX" };
export { ObjectDamagedError as "holdfast ObjectDamagedError" };
export { ObjectError as "holdfast ObjectError" };
export { ObjectHandlerOptions as "holdfast ObjectHandlerOptions" };
export { ObjectInfo as "holdfast ObjectInfo" };
export { ObjectProgress as "holdfast ObjectProgress" };
export { ObjectReader as "@holdfast/object-store ObjectReader" };
export { ObjectReference as "holdfast ObjectReference" };
export { ObjectSource as "holdfast ObjectSource" };
export { ObjectStore as "holdfast ObjectStore" };
export { ObjectStoreInfo as "holdfast ObjectStoreInfo" };
export { ObjectStoreOptions as "holdfast ObjectStoreOptions" };
export { ObjectWriter as "@holdfast/object-store ObjectWriter" };
export { OpenObject as "holdfast OpenObject" };
export { OpenObjectOptions as "holdfast OpenObjectOptions" };
export { OpenTimeoutError as "holdfast OpenTimeoutError" };
export { OpenVolumeOptions as "holdfast OpenVolumeOptions" };
export { Origin as "@holdfast/environment Origin" };
export { Origin as "holdfast Origin" };
export { OriginEntry as "holdfast OriginEntry" };
export { OriginError as "holdfast OriginError" };
export { OriginObject as "holdfast OriginObject" };
export { Overview as "holdfast Overview" };
export { PastOptions as "holdfast PastOptions" };
export { Preparation as "@holdfast/quorum Preparation" };
export { PutOptions as "holdfast PutOptions" };
export { QUARANTINE_ALARM_PERCENT as "@holdfast/alloc-extent QUARANTINE_ALARM_PERCENT" };
export { READ_CACHE_BYTES_MAX as "@holdfast/item-store READ_CACHE_BYTES_MAX" };
export { REFUSAL as "@holdfast/net-reliable REFUSAL" };
export { REQUESTS_IN_FLIGHT_MAX as "@holdfast/net-reliable REQUESTS_IN_FLIGHT_MAX" };
export { REQUEST_BYTES_MAX as "@holdfast/net-reliable REQUEST_BYTES_MAX" };
export { Random as "@holdfast/environment Random" };
export { RangeIndex as "@holdfast/lock-protocol RangeIndex" };
export { RangeOptions as "holdfast RangeOptions" };
export { ReadAhead as "@holdfast/on-demand ReadAhead" };
export { ReadOnlyError as "holdfast ReadOnlyError" };
export { ReadOptions as "holdfast ReadOptions" };
export { ReceiveError as "holdfast ReceiveError" };
export { ReclaimRequest as "@holdfast/lock-protocol ReclaimRequest" };
export { RemoteChange as "holdfast RemoteChange" };
export { RemoteDataset as "holdfast RemoteDataset" };
export { RemoteError as "holdfast RemoteError" };
export { RemoteItems as "holdfast RemoteItems" };
export { RemoteTransaction as "holdfast RemoteTransaction" };
export { RemoteVolume as "holdfast RemoteVolume" };
export { RenameDatasetOptions as "holdfast RenameDatasetOptions" };
export { RenewRefusedError as "holdfast RenewRefusedError" };
export { RenewReport as "holdfast RenewReport" };
export { RenewTermsOptions as "holdfast RenewTermsOptions" };
export { ReplicationError as "@holdfast/replication ReplicationError" };
export { RequestHandler as "@holdfast/net-reliable RequestHandler" };
export { RestoreProgress as "holdfast RestoreProgress" };
export { RestoreVolumeOptions as "holdfast RestoreVolumeOptions" };
export { RollbackOptions as "holdfast RollbackOptions" };
export { S3OriginOptions as "holdfast S3OriginOptions" };
export { SCAN_PAGE_BYTES_MAX as "@holdfast/item-store SCAN_PAGE_BYTES_MAX" };
export { SCAN_PAGE_ITEMS_MAX as "@holdfast/item-store SCAN_PAGE_ITEMS_MAX" };
export { SCAN_PREFETCH_MAX as "@holdfast/item-store SCAN_PREFETCH_MAX" };
export { SEGMENT_BLOCKS as "@holdfast/segment SEGMENT_BLOCKS" };
export { SEGMENT_BLOCKS_MIN as "@holdfast/segment SEGMENT_BLOCKS_MIN" };
export { SEGMENT_REF_BYTES_MAX as "@holdfast/segment SEGMENT_REF_BYTES_MAX" };
export { SERVER_GRANT_BLOCKS_MAX as "@holdfast/alloc-extent SERVER_GRANT_BLOCKS_MAX" };
export { SESSIONS_MAX as "@holdfast/net-reliable SESSIONS_MAX" };
export { SHORTAGE_PATIENCE as "@holdfast/item-store SHORTAGE_PATIENCE" };
export { SILENT_LOGGER as "@holdfast/environment SILENT_LOGGER" };
export { SMALL_ANSWER_BYTES as "@holdfast/net-reliable SMALL_ANSWER_BYTES" };
export { ScanOptions as "holdfast ScanOptions" };
export { SegmentReader as "@holdfast/segment SegmentReader" };
export { SegmentWriter as "@holdfast/segment SegmentWriter" };
export { ServeClientsOptions as "holdfast ServeClientsOptions" };
export { ServerMachine as "@holdfast/net-reliable ServerMachine" };
export { Service as "@holdfast/server Service" };
export { ServiceContext as "@holdfast/server ServiceContext" };
export { Snapshot as "holdfast Snapshot" };
export { SnapshotError as "holdfast SnapshotError" };
export { SnapshotInfo as "holdfast SnapshotInfo" };
export { SnapshotOptions as "holdfast SnapshotOptions" };
export { SnapshotSpace as "holdfast SnapshotSpace" };
export { SpaceOptions as "holdfast SpaceOptions" };
export { StatusHandlerOptions as "holdfast StatusHandlerOptions" };
export { StatusReply as "holdfast StatusReply" };
export { StorePorts as "@holdfast/item-store StorePorts" };
export { StoreSpace as "holdfast StoreSpace" };
export { StreamHandler as "@holdfast/net-reliable StreamHandler" };
export { StructCodec as "@holdfast/wire-format StructCodec" };
export { Switchboard as "@holdfast/platform-node Switchboard" };
export { TABLE_SEGMENTS_MAX as "@holdfast/item-store TABLE_SEGMENTS_MAX" };
export { TRANSACTION_ATTEMPTS_MAX as "@holdfast/item-store TRANSACTION_ATTEMPTS_MAX" };
export { TRANSACTION_READS_MAX as "@holdfast/item-store TRANSACTION_READS_MAX" };
export { TermKeeper as "@holdfast/quorum TermKeeper" };
export { TooFewVotersError as "holdfast TooFewVotersError" };
export { TransactionPart as "holdfast TransactionPart" };
export { Transport as "@holdfast/environment Transport" };
export { TransportError as "holdfast TransportError" };
export { TreeMirror as "@holdfast/btree TreeMirror" };
export { TryLockOptions as "holdfast TryLockOptions" };
export { TuneRequest as "holdfast TuneRequest" };
export { Upkeep as "@holdfast/compaction Upkeep" };
export { VALUE_BYTES_MAX as "@holdfast/segment VALUE_BYTES_MAX" };
export { VOLUME_FORMAT_HASH as "@holdfast/volume VOLUME_FORMAT_HASH" };
export { Volume as "holdfast Volume" };
export { VolumeChange as "holdfast VolumeChange" };
export { VolumeEndpoint as "holdfast VolumeEndpoint" };
export { VolumeEndpointError as "holdfast VolumeEndpointError" };
export { VolumeError as "holdfast VolumeError" };
export { VolumeSpace as "holdfast VolumeSpace" };
export { VolumeStatfs as "holdfast VolumeStatfs" };
export { VolumeTooSmallError as "holdfast VolumeTooSmallError" };
export { VolumeTransaction as "holdfast VolumeTransaction" };
export { WAITING_REQUESTS_MAX as "@holdfast/net-reliable WAITING_REQUESTS_MAX" };
export { WaitOptions as "holdfast WaitOptions" };
export { WarmOptions as "holdfast WarmOptions" };
export { WatchEvent as "holdfast WatchEvent" };
export { WatchExpiredError as "holdfast WatchExpiredError" };
export { WatchOptions as "holdfast WatchOptions" };
export { Watcher as "holdfast Watcher" };
export { WriteBan as "holdfast WriteBan" };
export { WriteOptions as "holdfast WriteOptions" };
export { applyResult as "@holdfast/compaction applyResult" };
export { blockOffset as "@holdfast/environment blockOffset" };
export { btrfsEndpoint as "@holdfast/dataset-endpoints btrfsEndpoint" };
export { bytes as "@holdfast/wire-format bytes" };
export { checkDatasetMapping as "@holdfast/replication checkDatasetMapping" };
export { checkDevice as "@holdfast/check checkDevice" };
export { checkPartial as "@holdfast/replication checkPartial" };
export { checkVersions as "@holdfast/replication checkVersions" };
export { checkVolume as "holdfast checkVolume" };
export { concatenateCursors as "@holdfast/segment concatenateCursors" };
export { conflictTarget as "@holdfast/lock-protocol conflictTarget" };
export { connect as "holdfast connect" };
export { connectEndpoint as "@holdfast/replication connectEndpoint" };
export { connectToMember as "holdfast connectToMember" };
export { covers as "@holdfast/lock-protocol covers" };
export { createNodeTransport as "@holdfast/platform-node createNodeTransport" };
export { createObjectHandler as "holdfast createObjectHandler" };
export { createStatusHandler as "holdfast createStatusHandler" };
export { createVolumeFile as "@holdfast/block-device createVolumeFile" };
export { cutsOf as "@holdfast/segment cutsOf" };
export { datasetRange as "@holdfast/item-store datasetRange" };
export { decodeNode as "@holdfast/btree decodeNode" };
export { deferred as "@holdfast/environment deferred" };
export { detectForeignSignature as "@holdfast/block-device detectForeignSignature" };
export { directoryOrigin as "@holdfast/origins directoryOrigin" };
export { directoryOrigin as "holdfast directoryOrigin" };
export { endpointBelow as "@holdfast/replication endpointBelow" };
export { executableFenceAgent as "@holdfast/platform-node executableFenceAgent" };
export { formatElection as "@holdfast/quorum formatElection" };
export { formatHash as "@holdfast/wire-format formatHash" };
export { formatQuorum as "@holdfast/quorum formatQuorum" };
export { formatVolume as "@holdfast/member formatVolume" };
export { httpOrigin as "@holdfast/origins httpOrigin" };
export { httpOrigin as "holdfast httpOrigin" };
export { invariant as "@holdfast/environment invariant" };
export { jobOf as "@holdfast/compaction jobOf" };
export { lazyOrigin as "@holdfast/origins lazyOrigin" };
export { lead as "@holdfast/quorum lead" };
export { leastSegmentBlocks as "@holdfast/segment leastSegmentBlocks" };
export { lockIdOf as "@holdfast/lock-protocol lockIdOf" };
export { lockRange as "@holdfast/lock-protocol lockRange" };
export { makeClientKey as "holdfast makeClientKey" };
export { makeLanes as "@holdfast/wire-format makeLanes" };
export { makeVolume as "holdfast makeVolume" };
export { mergeCursors as "@holdfast/segment mergeCursors" };
export { message as "@holdfast/wire-format message" };
export { messagePortStream as "@holdfast/platform-node messagePortStream" };
export { mount as "@holdfast/fuse mount" };
export { mountSupervised as "@holdfast/fuse mountSupervised" };
export { nodeClock as "@holdfast/platform-node nodeClock" };
export { nodeCryptography as "@holdfast/platform-node nodeCryptography" };
export { nodePorts as "@holdfast/platform-node nodePorts" };
export { nodeProcesses as "@holdfast/platform-node nodeProcesses" };
export { nodeRandom as "@holdfast/platform-node nodeRandom" };
export { nodeTransport as "@holdfast/platform-node nodeTransport" };
export { objectReference as "holdfast objectReference" };
export { openBlock as "@holdfast/wire-format openBlock" };
export { openBlockDevice as "@holdfast/block-device openBlockDevice" };
export { openMember as "@holdfast/member openMember" };
export { openNbdDevice as "@holdfast/block-device openNbdDevice" };
export { openOrigin as "holdfast openOrigin" };
export { openVolume as "holdfast openVolume" };
export { parseDatasetFilter as "@holdfast/replication parseDatasetFilter" };
export { parseDatasetMapping as "@holdfast/replication parseDatasetMapping" };
export { parseKeepRules as "@holdfast/replication parseKeepRules" };
export { parseObjectReference as "holdfast parseObjectReference" };
export { pipeStream as "@holdfast/platform-node pipeStream" };
export { planCompaction as "@holdfast/compaction planCompaction" };
export { planDataset as "@holdfast/replication planDataset" };
export { planPast as "@holdfast/compaction planPast" };
export { planPieces as "@holdfast/on-demand planPieces" };
export { planPruning as "@holdfast/replication planPruning" };
export { processWarnings as "@holdfast/platform-node processWarnings" };
export { readNewestRecord as "@holdfast/quorum readNewestRecord" };
export { readRecordToRenew as "@holdfast/quorum readRecordToRenew" };
export { readSuper as "@holdfast/volume readSuper" };
export { readTermStatus as "@holdfast/quorum readTermStatus" };
export { reclaimRequests as "@holdfast/lock-protocol reclaimRequests" };
export { removeMemoryDevice as "@holdfast/block-device removeMemoryDevice" };
export { renewElection as "@holdfast/quorum renewElection" };
export { renewQuorum as "@holdfast/quorum renewQuorum" };
export { renewTerms as "holdfast renewTerms" };
export { replayJournal as "@holdfast/item-store replayJournal" };
export { replicate as "@holdfast/replication replicate" };
export { restoreVolume as "holdfast restoreVolume" };
export { runCompaction as "@holdfast/compaction runCompaction" };
export { s3Origin as "@holdfast/origins s3Origin" };
export { s3Origin as "holdfast s3Origin" };
export { sealBlock as "@holdfast/wire-format sealBlock" };
export { seqOfCuts as "@holdfast/segment seqOfCuts" };
export { serveEndpoint as "@holdfast/replication serveEndpoint" };
export { serveMount as "@holdfast/fuse serveMount" };
export { sleep as "@holdfast/environment sleep" };
export { startClientSession as "@holdfast/net-reliable startClientSession" };
export { startLeadership as "@holdfast/quorum startLeadership" };
export { startServerSessions as "@holdfast/net-reliable startServerSessions" };
export { startVoter as "@holdfast/quorum startVoter" };
export { streamBuffer as "@holdfast/net-reliable streamBuffer" };
export { struct as "@holdfast/wire-format struct" };
export { termOfWriteSeq as "@holdfast/lock-protocol termOfWriteSeq" };
export { termUsage as "@holdfast/quorum termUsage" };
export { u16 as "@holdfast/wire-format u16" };
export { u64 as "@holdfast/wire-format u64" };
export { uint as "@holdfast/wire-format uint" };
export { usableMemoryBytes as "@holdfast/block-device usableMemoryBytes" };
export { userKey as "@holdfast/item-store userKey" };
export { userKeyBytes as "@holdfast/item-store userKeyBytes" };
export { utf8 as "@holdfast/environment utf8" };
export { verifyBackup as "holdfast verifyBackup" };
export { volumeOrigin as "holdfast volumeOrigin" };
export { weakerMode as "@holdfast/lock-protocol weakerMode" };
export { whyNoMounts as "@holdfast/fuse whyNoMounts" };
export { writeSegments as "@holdfast/item-store writeSegments" };
export { writeSeqOf as "@holdfast/lock-protocol writeSeqOf" };
export { zfsEndpoint as "@holdfast/dataset-endpoints zfsEndpoint" };
