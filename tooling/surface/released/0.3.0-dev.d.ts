// Holdfast 0.3.0-dev, commit 290675c4: the types of documented names. Made by `npm run surface`.
// Only the names that later records do not imply.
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
    readonly objects: Objects$2;
    readonly datasets: Datasets;
    readonly roster: Roster;
    readonly hooks: () => ServiceHooks;
    readonly locks: LockServerDriver;
    readonly timing: MemberTiming;
    readonly operationHost?: OperationHost | undefined;
    readonly onCompany?: ((hasCompany: boolean) => void) | undefined;
    readonly sessions: ServerSessions;
    readonly process: ProcessRecord;
    readonly processes: Processes | undefined;
    readonly clock: Clock;
    readonly random: Random;
    readonly log: Logger;
    readonly onFatal: (error: unknown) => void;
}
type ValueEncoding<T> = "json" | "text" | "bytes" | Codec<T>;
interface BlockDevice {
    readonly url: string;
    readonly sizeBytes: bigint;
    readonly sectorBytes: number;
    readonly isLocal: boolean;
    readonly outagesCount?: number;
    readonly isBlocking?: boolean;
    readonly pageCache?: PageCache | undefined;
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions$2): Promise<void>;
    flush(): Promise<void>;
    checkName?(): Promise<void>;
    remeasure?(): Promise<void>;
    close(): Promise<void>;
}
interface SuperBlock extends FirstSuperBlock {
    readonly release: string;
}
declare const SuperBlock: StructCodec<SuperBlock>;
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
    readonly settledSeq?: bigint | undefined;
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
    readonly damage: KnownDamage;
    protected constructor();
    viewOf({ manifest }: VolumeTrees): Promise<ManifestView>;
    loadManifest(): Promise<void>;
    roomInLevelZero(blocks?: number): Promise<void>;
    roomForRun(): Promise<void>;
    reclaim(isForFlush: boolean): Promise<boolean>;
    finishUpkeep(waitMs: number): Promise<void>;
    lookWithBases(): Promise<{
        readonly view: ManifestView;
        readonly bases: VolumeBases;
    }>;
    repair(assessment: Assessment, alongside: Alongside): Promise<string | undefined>;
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
declare class Objects$2 {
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
    get own(): bigint;
    isConnected(rid: bigint): boolean;
    isBarred(rid: bigint): boolean;
    workers(): readonly bigint[];
    connectedMembers(): readonly bigint[];
    standBy(rid: bigint, { isVoter }: {
        readonly isVoter: boolean;
    }): void;
    callUp(rid: bigint): void;
    standbyVoters(): readonly bigint[];
    idleMsOf(rid: bigint): number;
    learnTimes(rid: bigint, times: MemberTimes): void;
    timesOf(rid: bigint): MemberTimes | undefined;
    principalOf(deputy: bigint): bigint | undefined;
    hasDeputy(rid: bigint): boolean;
    expect(members: readonly bigint[]): void;
    get unreported(): ReadonlySet<bigint>;
    reporting(rid: bigint): void;
    requestWaits(): void;
    isAwaited(rid: bigint): boolean;
    get hasAwaitedMembers(): boolean;
    awaited(): ReadonlyMap<bigint, number>;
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
    receiptDropped?(): void;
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
    reviewPace(rid: bigint): void;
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
    readonly hasExited?: ((process: ProcessIdentity, rid?: bigint) => Promise<boolean>) | undefined;
    readonly hasGuard?: ((process: ProcessIdentity) => Promise<boolean>) | undefined;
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
interface Logger {
    debug(facts: object, message: string): void;
    info(facts: object, message: string): void;
    warn(facts: object, message: string): void;
    error(facts: object, message: string): void;
}
interface Codec<T> {
    encode(value: T): Bytes;
    decode(bytes: Uint8Array): T;
    readonly isBorrowing?: boolean | undefined;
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
    readonly guard?: (() => Promise<void>) | undefined;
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
interface StructCodec<V> extends Field<V> {
    readonly name: string;
    readonly signature: string;
    readonly table: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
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
interface PoolMarks {
    readonly lowBlocks: number;
    readonly highBlocks: number;
    readonly refillBlocks: number;
}
interface CommitRecord {
    readonly term: bigint;
    readonly seq: bigint;
    readonly writer: bigint;
    readonly address: string;
    readonly payload: Uint8Array;
    readonly terms?: TermLimits | undefined;
}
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
interface VolumeState extends SecondVolumeState {
    readonly tokenEpoch?: bigint;
    readonly lastBackupMs?: number;
    readonly serverFenceTag?: string;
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
    grow({ former, grown }: Readonly<Record<"former" | "grown", VolumeLayout>>, loans?: readonly Extent[]): Promise<void>;
    take(blocks: number, what: string, runBlocks?: number): Promise<Extent>;
    takeRun(blocks: number, what: string): Promise<Extent>;
    takeFor(use: BlockUse, blocks: number, what: string, runBlocks?: number): Promise<Extent>;
    takeForRecovery(blocks: number, what: string): Promise<Extent>;
    takeMoreForRecovery(blocks: number, what: string): Promise<Extent>;
    takeForSlots({ leastBlocks, mostBlocks }: ExtentWish): Promise<Extent>;
    keepForSlots(): Promise<void>;
    roomFor(use: BlockUse): Promise<number>;
    checkRoomForRecords(what: string): Promise<void>;
    noSpace(blocks: number, what: string): NoSpaceError;
    get hasSpareBlocks(): boolean;
    get spareBlocks(): number;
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
    get lacksSpares(): boolean;
    refillSpares(): Promise<void>;
    lengthenSpares(): Promise<void>;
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
declare class KnownDamage {
    readonly segments: Map<bigint, DamagedSegment>;
    readonly objects: Map<number, DamagedObjectReport>;
    examining: Promise<void> | undefined;
    protected constructor();
    status(committer: Committer): Promise<DamageStatus | undefined>;
}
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
type VolumeBases = ReadonlyMap<bigint, DatasetBases>;
interface Assessment {
    readonly salvage: Salvage;
    readonly keys: readonly LostKey[];
    readonly unknownCount: number;
    readonly unknownReaders: ReadonlyMap<Gap, Readers>;
    readonly isTooWide: boolean;
}
type Alongside = (trees: VolumeTrees) => Promise<void>;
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
    sweepPaused(): void;
    close(): void;
}
declare class ObjectSpace {
    protected constructor();
    roomBlocks(trees: VolumeTrees): Promise<number>;
    take(trees: VolumeTrees, { blocks: wanted, leastBlocks }: TakeObjectBlocksRequest): Promise<Extent>;
    checkGrowth(trees: VolumeTrees): Promise<void>;
    mayGrow(trees: VolumeTrees): Promise<boolean>;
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
    readonly missing: MissingTable;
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
interface MemberTimes extends Pick<MemberTiming, "memberTimeoutMs" | "recoveryMs" | "ownLeaseMs">, SessionPace {
    readonly deputy?: bigint | undefined;
}
declare const MemberTimes: MessageCodec<MemberTimes>;
type Respond$3 = (error: number, body: Uint8Array) => void;
declare class LockRange implements KeyRange {
    readonly start: Key;
    readonly end: Key;
    readonly id: string;
    readonly endId: string;
    constructor(range: KeyRange);
}
interface ReclaimOutcome {
    readonly error: number;
    readonly isLast: boolean;
}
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
interface NearServer {
    isServed(range: LockRange): boolean;
    servedRanges(): readonly ServedRangeStatus[];
    execute(rid: bigint, shipment: Shipment): Promise<OperateReply>;
}
interface OperationExecutor {
    readonly isOpen: boolean;
    readonly logRows: LogRows;
    readonly feed?: Pick<Publisher, "follow" | "look" | "unfollow" | "end">;
    execute(shipment: Shipment, caller: OperationCaller, slot?: Pick<OperateRequest, "slot" | "sequence">): Promise<ShipmentResult>;
    drain(): void;
    sweep(members: ReadonlySet<bigint>, caller: OperationCaller): Promise<void>;
}
type Done = (error: number, body: Uint8Array) => void;
type Cancel = () => void;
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
type Bytes = Uint8Array | string;
interface Field<T> {
    readonly kind: string;
    readonly sizeBytes: number;
    write(view: DataView, offset: number, value: T): void;
    read(view: DataView, offset: number): T;
}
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
interface TermExtent {
    readonly start: bigint;
    readonly termsMax: number;
    readonly seam: bigint;
    readonly termBase: bigint;
}
interface SecondVolumeState extends FirstVolumeState {
    readonly formatVersion: number;
    readonly release: string;
    readonly cut: number;
    readonly datasetsRoot: BlockRef;
    readonly objectsRoot: BlockRef;
    readonly hasItemCatalog: boolean;
    readonly addedBlocks: bigint;
}
declare class MemberRecords {
    protected constructor();
    get(rid: bigint): Promise<MemberRecord | undefined>;
    living(rid: bigint): Promise<MemberRecord | undefined>;
    put(rid: bigint, record: MemberRecord): Promise<void>;
    list(countMax?: number): Promise<ReadonlyMap<bigint, MemberRecord>>;
    putTimes(rid: bigint, times: MemberTimes): Promise<void>;
    times(): Promise<ReadonlyMap<bigint, MemberTimes>>;
    putMachineId(rid: bigint, machineId: string): Promise<void>;
    machineId(rid: bigint): Promise<string>;
    putFenceTag(rid: bigint, tag: string): Promise<void>;
    fenceTag(rid: bigint): Promise<string>;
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
    noteWantsReceipt(rid: bigint): Promise<void>;
    wantsReceipt(rid: bigint): Promise<boolean>;
    receipt(rid: bigint): Promise<ReceiptRecord | undefined>;
    putReceipt(rid: bigint, receipt: ReceiptRecord): Promise<void>;
    removeReceipt(rid: bigint): Promise<void>;
    receipts(): Promise<ReadonlyMap<bigint, ReceiptRecord>>;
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
declare class FreeSpace {
    constructor(tree: BTree, bounds: Extent, counters: FreeSpaceCounters, chunkBlocks?: number);
    static inMemory(bounds: Extent): Promise<FreeSpace>;
    get counters(): FreeSpaceCounters;
    manage(bounds: Extent): void;
    spare(blocks: ExtentSet): void;
    awaitSpared(isAwaiting: boolean): void;
    aimCursor(): Promise<void>;
    get sparedBlocks(): number;
    get freeBlocks(): number;
    get unsettledBlocks(): number;
    wholeBlocks(): Promise<number>;
    allocate(blocks: number, keptRunBlocks?: number, runBlocks?: number): Promise<Extent | undefined>;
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
interface Extent extends BlockExtent {
}
declare const Extent: StructCodec<Extent>;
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
declare class NoSpaceError extends HoldfastError<NoSpaceErrorCode, {
    readonly blocks: number;
}> {
    protected constructor();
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
type FormerServerFacts = Pick<OwnerRecord, "process" | "address"> & {
    readonly fenceTag?: string;
};
interface JournalRegion {
    readonly first: JournalHalf;
    readonly second: JournalHalf;
}
declare const JournalRegion: StructCodec<JournalRegion>;
interface DamagedSegment extends DamageText {
    readonly ref: SegmentRef;
    readonly itemCount: number;
}
interface DamagedObjectReport {
    readonly store: string;
    readonly name: string;
    readonly object: number;
}
declare const DamagedObjectReport: MessageCodec<DamagedObjectReport>;
interface DamageStatus {
    readonly segmentsCount: number;
    readonly objectsCount: number;
    readonly lostItemsCount: number;
    readonly summaries: readonly string[];
    readonly messages: readonly string[];
}
declare const DamageStatus: MessageCodec<DamageStatus>;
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
interface SegmentRef extends SegmentSummary {
    readonly footer: BlockRef;
    readonly level: number;
    readonly order: bigint;
    readonly writer: bigint;
}
declare const SegmentRef: StructCodec<SegmentRef>;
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
type Key = Uint8Array;
interface KeyRange {
    readonly start: Key;
    readonly end: Key;
}
interface ManifestChange {
    readonly removed: readonly SegmentRef[];
    readonly added: readonly SegmentRef[];
    readonly runs?: RunChange;
}
interface DatasetBases {
    readonly dataset: bigint;
    readonly snapshots: readonly number[];
    readonly all: readonly number[];
}
declare const DatasetBases: MessageCodec<DatasetBases>;
declare class Salvage {
    readonly ref: SegmentRef;
    readonly reader: SegmentReader | undefined;
    readonly indexError: StaleSegmentError | undefined;
    readonly gaps: Gap[];
    protected constructor();
    static of(device: BlockDevice, fsid: bigint, ref: SegmentRef): Promise<Salvage>;
    get lostCount(): number;
    get hasDigest(): boolean;
    get isSound(): boolean;
    gapAt(key: Key): Gap | undefined;
    mayHaveLost(key: Key): boolean;
    identify(others: Iterable<Key>): LostKeys;
    soundRows(): AsyncGenerator<ItemPosition, void, void>;
}
interface LostKey {
    readonly key: Key;
    readonly gap: Gap;
    readonly readers: Readers;
    readonly deletion: ItemCuts;
}
interface Gap {
    readonly numbers: readonly number[];
    readonly range: KeyRange;
    readonly bounds: KeyRange;
}
interface Readers extends ItemCuts {
    readonly isLive: boolean;
}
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
interface ObjectExtent {
    readonly offset: number;
    readonly bytes: number;
    readonly start: bigint;
    readonly lengthBlocks: number;
    readonly seal: Uint8Array;
}
declare const ObjectExtent: MessageCodec<ObjectExtent>;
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
declare class MissingTable {
    protected constructor();
    get(store: number, name: string): Promise<MissingEntry | undefined>;
    among(store: number, names: readonly string[]): Promise<string[]>;
    put(store: number, name: string, entry: MissingEntry): Promise<void>;
    delete(store: number, name: string): Promise<boolean>;
    removeFirst(store: number): Promise<boolean>;
}
declare class Marks<Words extends readonly (number | bigint)[]> {
    protected constructor();
    has(...words: Words): Promise<boolean>;
    add(...words: Words): Promise<void>;
    delete(...words: Words): Promise<boolean>;
    keys(): AsyncGenerator<Uint8Array, void, void>;
}
interface MessageCodec<V> extends Kind<V> {
    readonly name: string;
    readonly signature: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
}
type SessionPace = Pick<SessionTiming, "heartbeatMs" | "peerTimeoutMs">;
interface LockServerConfig {
    readonly term: bigint;
    readonly locksMax: number;
    readonly partOf?: ((range: LockRange) => LockPart | undefined) | undefined;
    readonly placeOf?: ((range: LockRange) => LockPlace | undefined) | undefined;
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
    readonly obstacles?: readonly number[];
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
interface ServedRangeStatus {
    readonly dataset: bigint;
    readonly datasetName: string;
    readonly firstByte: number;
    readonly parts: number;
    readonly seconds: number;
    readonly operations: bigint;
}
declare const ServedRangeStatus: MessageCodec<ServedRangeStatus>;
interface Shipment {
    readonly reads: readonly Operation[];
    readonly ranges?: readonly RangeRead[] | undefined;
    readonly alive?: SeenAlive | undefined;
    readonly writes: readonly Operation[];
    readonly usesReserve?: boolean | undefined;
    readonly scan?: ShippedScan | undefined;
    readonly failureCount?: number | undefined;
    readonly turn?: bigint | undefined;
    readonly inherited?: readonly Key[] | undefined;
}
interface OperateReply extends ShipmentResult {
    readonly served: readonly Key[];
    readonly parts: readonly RangePart[];
}
declare const OperateReply: MessageCodec<OperateReply>;
declare class LogRows {
    protected constructor();
    listen(onChange: (dataset: bigint) => void): void;
    read(span: LogSpan, term: bigint): AsyncGenerator<readonly PlacedRow[], void, void>;
    erase(span: Required<LogSpan>): Promise<void>;
}
declare class Publisher {
    protected constructor();
    follow(rid: bigint, { feed, wanted }: FollowRequest): Promise<FollowReply>;
    look(request: LookRequest): LookReply;
    unfollow(rid: bigint): void;
    committed(group: readonly {
        readonly items: {
            readonly operations: readonly Operation[];
        };
    }[]): void;
    revoked(lock: KeyRange): void;
    due(dueMs: number): void;
    end(): void;
    close(): void;
}
interface OperationCaller {
    readonly rid: bigint;
    readonly term: bigint;
    readonly signal: AbortSignal;
    readonly confirmReign: () => Promise<void>;
    readonly onError: (error: unknown) => void;
}
interface OperateRequest extends Shipment {
    readonly term: bigint;
    readonly slot: number;
    readonly sequence: bigint;
}
declare const OperateRequest: MessageCodec<OperateRequest>;
interface ShipmentResult {
    readonly outcome: number;
    readonly items: readonly Operation[];
    readonly turn?: bigint | undefined;
}
interface ServerMachineCounts {
    readonly waitingBytes: number;
    readonly droppedAnswersCount: number;
    readonly malformedRequestsCount: number;
}
type CutReason = "garbage" | "oversize" | "greeting" | "sequence" | "command" | "limit" | "content";
type EndReason = "replaced" | "forgotten" | "evicted" | "silent" | "slow-greeter" | "crowded";
interface StreamStats {
    readonly activeCount: number;
    readonly completedCount: number;
    readonly brokenCount: number;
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
interface BlockRef {
    readonly address: bigint;
    readonly seq: bigint;
    readonly hash: Uint8Array;
}
declare const BlockRef: StructCodec<BlockRef>;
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
interface ReceiptRecord {
    readonly epoch: bigint;
    readonly entryCount: number;
    readonly evictGeneration: bigint;
    readonly process: ProcessRecord;
}
declare const ReceiptRecord: StructCodec<ReceiptRecord>;
interface StoredExtent extends BlockExtent {
}
declare const StoredExtent: StructCodec<StoredExtent>;
interface RunChange {
    readonly removed: readonly RunRecord[];
    readonly added: readonly RunRecord[];
}
type RunRecord = RunSegment | AcceptedRun;
interface PendingChanges {
    readonly change: ManifestChange;
    readonly earlier: PendingChanges | undefined;
    view?: ManifestView;
}
declare class BTree {
    constructor(root: BlockRef, reader: NodeReader, options?: BTreeOptions);
    static inMemory(): BTree;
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
interface FreeSpaceCounters {
    readonly freeBlocks: number;
    readonly extentCount: number;
    readonly cursor: bigint;
}
declare const FreeSpaceCounters: StructCodec<FreeSpaceCounters>;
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
interface FreeSpaceSnapshot {
    readonly tree: TreeSnapshot;
    readonly counters: FreeSpaceCounters;
    readonly unsettled: UnsettledSnapshot;
    readonly wholeBlocks: number | undefined;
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
interface BlockExtent {
    readonly start: bigint;
    readonly lengthBlocks: number;
}
declare class TreeSnapshot {
}
declare abstract class HoldfastError<Code extends string = string, F extends Facts = Facts> extends Error {
    readonly code: Code;
    readonly category: ErrorCategory;
    readonly facts: F;
    constructor(code: Code, category: ErrorCategory, message: string, facts: F, options?: ErrorOptions);
}
type NoSpaceErrorCode = "ERR_HOLDFAST_NO_SPACE" | "ERR_HOLDFAST_SPACE_QUARANTINED";
interface JournalHalf extends BlockExtent {
}
declare const JournalHalf: StructCodec<JournalHalf>;
interface DamageText {
    readonly summary: string;
    readonly detail: string;
}
type GroupsByCut = ReadonlyMap<number, Group>;
interface Group {
    readonly dataset: bigint;
    readonly cut: number;
    readonly lanes: readonly Level[];
}
interface SegmentSummary extends ExtendedFields {
    readonly id: bigint;
    readonly extent: SegmentExtent;
    readonly itemCount: number;
    readonly tombstoneCount: number;
    readonly seqMax: bigint;
}
interface LevelZeroSource extends Positions {
    readonly order: bigint;
    readonly single: SegmentRef | undefined;
}
declare class SegmentReader {
    readonly ref: SegmentRef;
    protected constructor();
    static open(device: BlockDevice, fsid: bigint, ref: SegmentRef, cache?: BlockCache): Promise<SegmentReader>;
    get residentBytes(): number;
    locate(probe: KeyProbe, position: ItemPosition): Located;
    tryGet(probe: KeyProbe): SegmentItem | "absent" | "unread";
    tryRead(probe: KeyProbe, take?: TakeRows): SegmentItem | "absent" | "unread";
    get(key: Key): Promise<SegmentItem | undefined>;
    cursor(range: KeyRange, isReverse?: boolean, pass?: PassBlock): PositionedCursor;
    stream(range: KeyRange): PositionedCursor;
    changed(range: KeyRange, { from, to }: CutWindow, pass?: PassBlock): PositionedCursor;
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
declare class StaleSegmentError extends HoldfastError<"ERR_HOLDFAST_SEGMENT_STALE", StaleSegmentFacts> {
    protected constructor();
}
interface LostKeys {
    readonly known: readonly Key[];
    readonly unknownCount: number;
    mayInclude(key: Key): boolean;
}
interface ItemPosition {
    row: DataView;
    rowOffset: number;
    values: DataView;
    valueOffset: number;
    valueLength: number;
    tails?: DataView;
    tailOffset?: number;
    tailLength?: number;
    isLasting?: boolean;
}
interface ItemCuts {
    readonly cut: number;
    readonly since: number;
}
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
interface MissingEntry {
    readonly notedMs: number;
    readonly headers?: string | undefined;
}
declare const MissingEntry: MessageCodec<MissingEntry>;
interface Kind<T> {
    readonly kind: string;
    pack(value: T): unknown;
    unpack(data: unknown): T;
}
interface LockPart {
    readonly whole: LockRange;
    readonly split: bigint;
}
interface LockPlace {
    readonly row: string;
    readonly first: number;
    readonly last: number;
    readonly isSpan: boolean;
}
type LockMode$2 = "null" | "read" | "write";
interface Claim$2 {
    readonly range: LockRange;
    readonly mode: LockMode$2;
    readonly writeSeq: bigint;
}
interface Operation {
    readonly key: Key;
    readonly value?: Uint8Array | undefined;
}
interface RangeRead extends KeyRange {
    readonly isReverse: boolean;
    readonly itemCount: number;
    readonly hash: Uint8Array;
}
interface SeenAlive {
    readonly untilMs: number | undefined;
    readonly owners: readonly bigint[];
}
interface ShippedScan extends KeyRange {
    readonly limit: number;
    readonly isReverse: boolean;
    readonly isLiving?: boolean | undefined;
    readonly lockCount?: number | undefined;
}
interface RangePart {
    readonly lock: Key;
    readonly from: Uint8Array;
    readonly before: Uint8Array | undefined;
}
interface LogSpan {
    readonly dataset: bigint;
    readonly after: bigint;
    readonly last?: bigint;
}
interface PlacedRow {
    readonly place: bigint;
    readonly bytes: Uint8Array;
}
interface FollowRequest {
    readonly feed: bigint | undefined;
    readonly wanted: readonly Key[];
    readonly read: readonly KeyRange[];
}
declare const FollowRequest: MessageCodec<FollowRequest>;
interface FollowReply {
    readonly start: FeedStart | undefined;
}
declare const FollowReply: MessageCodec<FollowReply>;
interface LookRequest {
    readonly feed: bigint;
    readonly position: number;
    readonly wantsFile: boolean;
}
declare const LookRequest: MessageCodec<LookRequest>;
interface LookReply {
    readonly piece: FeedPiece | undefined;
}
declare const LookReply: MessageCodec<LookReply>;
interface QuarantineTotals {
    readonly blocks: number;
    readonly extentCount: number;
}
declare const QuarantineTotals: StructCodec<QuarantineTotals>;
interface Evidence {
    readonly kind: EvidenceKind;
    readonly by: string;
    readonly atMs: bigint;
}
declare const Evidence: StructCodec<Evidence>;
interface RunSegment {
    readonly run: bigint;
    readonly ref: SegmentRef;
}
interface AcceptedRun extends Acceptance {
    readonly run: bigint;
}
interface NodeReader {
    read(ref: BlockRef): Promise<Uint8Array>;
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
    readonly reverse?: boolean;
    readonly isReverse?: boolean;
}
interface NodeWriter {
    allocate(): bigint;
    write(address: bigint, seq: bigint, payload: Uint8Array): Promise<BlockRef>;
    free(ref: BlockRef): void;
}
interface UnsettledSnapshot {
    readonly pending: ExtentSet;
    readonly committing: ExtentSet | undefined;
    readonly commitCount: number;
}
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
type Facts = Readonly<Record<string, string | number | bigint | boolean>>;
type ErrorCategory = "corruption" | "io" | "protocol" | "conflict" | "usage" | "retry" | "fenced";
interface ExtendedFields {
    readonly first: Key;
    readonly last: Key;
    readonly cuts?: SegmentCuts;
    readonly keptDeletions?: KeptDeletions;
    readonly largeItemBlocks?: number;
    readonly firstEndMs?: number;
}
interface SegmentExtent extends BlockExtent {
}
declare const SegmentExtent: StructCodec<SegmentExtent>;
interface Positions {
    readonly from: number;
    readonly to: number;
}
declare class BlockCache {
    constructor(limitBytes?: number);
    get limitBytes(): number;
    get usedBytes(): number;
    resize(limitBytes: number): void;
    hasRoom(blockBytes: number): boolean;
    admits(blockBytes: number): boolean;
    insert(entry: CachedBlock): boolean;
    remove(entry: CachedBlock): void;
}
declare class KeyProbe {
    hash: number;
    tailLength: number;
    protected constructor();
    get view(): DataView;
    get key(): Key;
    set(key: Key): this;
    setBound(key: Key): this;
    setAt({ row, rowOffset, tails, tailOffset, tailLength }: KeyPlace): this;
}
type Located = "found" | "absent" | "unread";
interface SegmentItem {
    readonly seq: bigint;
    readonly value: Uint8Array | undefined;
}
type TakeRows = (reader: SegmentReader, number: number, rows: BlockRows) => boolean;
type PassBlock = (number: number, error: unknown) => Promise<DataBlock | undefined>;
interface PositionedCursor extends ItemCursor {
    nextSync(): boolean | undefined;
    readonly position: ItemPosition;
}
interface CutWindow {
    readonly from: number;
    readonly to: number;
}
declare class DataBlock {
    readonly view: DataView;
    readonly itemCount: number;
    readonly rowsOffset: number;
    isLasting: boolean;
    protected constructor();
    lowerBound(key: DataView, offset: number, tailLength?: number): number;
    upperBound(key: DataView, offset: number, tailLength?: number): number;
    holdsAt(row: number, key: DataView, offset: number, tailLength?: number): boolean;
    pointAt(row: number, position: ItemPosition): void;
    stamp(cut: number): void;
    copy(): DataBlock;
}
interface StaleSegmentFacts {
    readonly [fact: string]: string | number | bigint;
    readonly segment: bigint;
    readonly block: bigint;
}
interface ReceivedMark {
    readonly sender: string;
    readonly dataset: bigint;
    readonly isWithStore?: boolean | undefined;
}
interface StoreSettings {
    readonly origin?: string | undefined;
    readonly limitBytes?: number | undefined;
    readonly note?: Uint8Array | undefined;
}
declare const StoreSettings: MessageCodec<StoreSettings>;
interface StoreCounts {
    readonly objectCount: number;
    readonly sizeBytes: number;
    readonly filledBytes: number;
    readonly blocks: number;
}
declare const StoreCounts: MessageCodec<StoreCounts>;
interface FeedStart {
    readonly feed: bigint;
    readonly secret: number;
    readonly sizeBytes: number;
    readonly position: number;
    readonly ranges: readonly Key[];
    readonly dueMs: number | undefined;
}
interface FeedPiece {
    readonly bytes: Uint8Array;
    readonly end: number;
    readonly nowMs: number;
    readonly file: string | undefined;
}
type EvidenceKind = "none" | "farewell" | "process" | "agent" | "operator";
interface Acceptance {
    readonly order: bigint;
    readonly cut: number;
}
declare const Acceptance: StructCodec<Acceptance>;
declare class NodeCache {
    protected constructor();
    get nodeCount(): number;
    get(ref: BlockRef): TreeNode | undefined;
    set(ref: BlockRef, node: TreeNode): void;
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
interface CachedBlock {
    readonly block: DataBlock;
    isUsed: boolean;
    readonly evicted: () => void;
}
interface KeyPlace {
    readonly row: DataView;
    readonly rowOffset: number;
    readonly tails?: DataView;
    readonly tailOffset?: number;
    readonly tailLength?: number;
}
type BlockRows = Pick<DataBlock, "itemCount" | "pointAt">;
interface ItemCursor {
    next(): Promise<boolean>;
    nextSync?(): boolean | undefined;
    readonly key: Key;
    readonly seq: bigint;
    readonly value: Uint8Array | undefined;
    readonly position?: ItemPosition;
}
type TreeNode = Leaf | Branch;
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
type Child = BlockRef | TreeNode;
export { ServiceContext as "@holdfast/server ServiceContext" };
export { ValueEncoding as "holdfast ValueEncoding" };
