// The types of the entries /stable. Made by `npm run surface`.
import { default as fs } from "node:fs";
import { BigIntStats as BigIntStats } from "node:fs";
declare const BATCH_HEADER_BYTES = 32;
declare function batchLength({ view }: FrameSpace, offset: number, end: number): number | undefined;
declare function writeBatchHeader(target: FrameSpace, offset: number, { seq, recvSeq }: BatchNumbers, { frames, start, end }: {
    readonly frames: FrameSpace;
    readonly start: number;
    readonly end: number;
}): void;
declare const BLOCK_MAGIC = 826426952;
declare const BLOCK_PAYLOAD_BYTES: number;
declare function openReferencedBlock(block: Uint8Array, ref: BlockRef, expected: Omit<BlockExpectation, "address">): OpenedBlock;
declare function refTo(block: Uint8Array): BlockRef;
declare function crc32c(bytes: Uint8Array, start?: number, end?: number, previous?: number): number;
declare function crc32cOfView(view: DataView, start: number, end: number, previous?: number): number;
declare function blob(maxBytes: number): Field<Uint8Array>;
declare const flag: Field<boolean>;
declare function list<T>(of: Field<T>, maxCount: number): Field<readonly T[]>;
declare function text(maxBytes: number): Field<string>;
declare const u32: Field<number>;
declare const u53: Field<number>;
declare const u8: Field<number>;
declare function frameSpace(bytes: Uint8Array): FrameSpace;
declare function decodeFrame(bytes: Uint8Array): Frame;
declare function encodeFrame(header: Partial<FrameHeader & BatchNumbers>, body: Uint8Array): Uint8Array;
declare const FRAME_BODY_BYTES_MAX: number;
declare const FRAME_FLAG_RESPONSE = 1;
declare const FRAME_HEADER_BYTES = 16;
declare function frameBytesAt({ view }: FrameSpace, offset: number): number;
declare function frameIdAt({ view }: FrameSpace, offset: number): number;
declare const LONE_FRAME_BYTES: number;
declare function writeFrame({ bytes, view }: FrameSpace, offset: number, { id, command, error, flags }: FrameHeader, body: Uint8Array): number;
declare function framesChecksum(space: FrameSpace, start: number, end: number): number;
declare function hash128(bytes: Uint8Array): Uint8Array;
declare const HASH128_BYTES = 16;
declare const keyKind: Kind<Key>;
declare function nextKey(key: Key): Key | undefined;
declare function previousKey(key: Key): Key | undefined;
declare function checkKey(name: string, key: unknown): asserts key is Key;
declare function checkRange(name: string, range: unknown): asserts range is KeyRange;
declare function checkShortKey(name: string, key: unknown): asserts key is Key;
declare function compareBytes(a: Uint8Array, b: Uint8Array): number;
declare function copyRange(name: string, range: unknown): KeyRange;
declare function equalBytes(a: Uint8Array, b: Uint8Array): boolean;
declare const FIRST_KEY: Key;
declare function isKey(bytes: Uint8Array): boolean;
declare const KEY_BYTES = 32;
declare const KEY_BYTES_MAX: number;
declare const LAST_KEY: Key;
declare function rangesOverlap(a: KeyRange, b: KeyRange): boolean;
declare function toHex(bytes: Uint8Array): string;
declare function array<T>(of: Kind<T>, countMax: number): Kind<readonly T[]>;
declare function binary(bytesMax: number): Kind<Uint8Array>;
declare const bool: Kind<boolean>;
declare function optional<T>(of: Kind<T>): Kind<T | undefined>;
declare function string(charactersMax: number): Kind<string>;
declare const uint64: Kind<bigint>;
declare const STRIPE_BYTES = 128;
declare const vector: {
    add: (a: Vector, b: Vector) => Vector;
    xor: (a: Vector, b: Vector) => Vector;
    timesP1: (a: Vector) => Vector;
    halvesTimesP1: (a: Vector) => Vector;
    timesP2: (a: Vector) => Vector;
    rotateBits: (a: Vector, bits: number) => Vector;
    rotateBytes: (a: Vector, count: number) => Vector;
};
declare function initialLanes(): Uint8Array;
declare function isPageAligned(bytes: Uint8Array): boolean;
declare function webAssemblyHost(): WebAssemblyHost | undefined;
declare function comparePositions(a: ItemPosition, b: ItemPosition): number;
declare function keyAt(position: ItemPosition): Key;
declare function noPosition(): ItemPosition;
declare function seqAt(position: ItemPosition): bigint;
declare function valueAt(position: ItemPosition): Uint8Array | undefined;
declare function cutAt({ row, rowOffset }: ItemPosition): number;
declare function setCutsAt({ row, rowOffset }: ItemPosition, { cut, since }: ItemCuts): void;
declare function sinceAt({ row, rowOffset }: ItemPosition): number;
declare function isBadRead(error: unknown): boolean;
declare const CHUNK_BLOCKS = 64;
declare class RowBuffer {
    readonly position: ItemPosition;
    get sizeBytes(): number;
    add(position: ItemPosition): number;
    nextSync(): boolean;
}
type BodyCodec<V> = Pick<MessageCodec<V>, "signature" | "encode" | "decode">;
interface NameGrant {
    readonly token: bigint;
}
declare const NameGrant: BodyCodec<NameGrant>;
interface NamesRelease {
    readonly ids: readonly number[];
}
declare const NamesRelease: BodyCodec<NamesRelease>;
declare const LOCK_REFUSALS: {
    readonly malformed: 1;
    readonly overlap: 2;
    readonly tableFull: 3;
    readonly noGrace: 4;
    readonly staleTerm: 5;
    readonly memberGone: 6;
    readonly served: 7;
    readonly readOnly: 8;
};
declare function lockErrorOf(refusal: number): LockError;
declare function describeCycle(steps: readonly WaitStep[]): string;
declare const DEFAULT_LOCK_LEASE_MS = 5000;
interface LeaseLength {
    readonly leaseMs: number;
}
declare const LeaseLength: MessageCodec<LeaseLength>;
declare const LOCK_LEASE_MAX_MS = 600000;
declare const LOCK_LEASE_MIN_MS = 100;
interface NameClaim {
    readonly id: number;
    readonly name: string;
    readonly mode: NamedLockMode;
    readonly mayWait: boolean;
    readonly holding: readonly bigint[];
}
declare const NameClaim: MessageCodec<NameClaim>;
declare const NAMED_LOCK_COMMANDS: {
    readonly reportNames: 23;
    readonly renewNames: 24;
    readonly claimName: 25;
    readonly releaseNames: 26;
    readonly listNames: 27;
    readonly resizeLease: 28;
};
declare const NAMED_LOCK_LIMITS: {
    readonly nameBytes: 1024;
    readonly memberLength: 128;
    readonly holding: 1024;
    readonly reported: 500;
    readonly released: 16384;
    readonly listed: 10000;
    readonly cycles: 4;
    readonly steps: 32;
};
declare const NAMED_LOCK_REFUSALS: {
    readonly noLease: 288;
    readonly taken: 289;
    readonly deadlock: 290;
    readonly leaseTooLong: 291;
    readonly leaseNotRecorded: 292;
};
interface NamesQuery {
    readonly prefix: string;
}
declare const NamesQuery: MessageCodec<NamesQuery>;
interface NamesReport {
    readonly term: bigint;
    readonly member: string;
    readonly leaseMs: number;
    readonly held: readonly ReportedName[];
    readonly isFirst: boolean;
    readonly isLast: boolean;
}
declare const NamesReport: MessageCodec<NamesReport>;
interface ReportedName {
    readonly id: number;
    readonly name: string;
    readonly mode: NamedLockMode;
    readonly token: bigint;
    readonly forMs: number;
}
declare function wireDuration(ms: number): number;
declare const RELAYED_CLAIMS_MAX = 256;
declare const WRITE_SEQ_COUNTER_BITS = 40n;
declare function flushDrive(descriptor: number): void;
declare function prepareDriveFlush(): void;
declare function isSameFile(first: FileIdentity, second: FileIdentity): boolean;
declare function syncFile(file: {
    readonly fd: number;
}): Promise<void>;
declare function killGroup(pid: number, signal?: "SIGKILL" | "SIGTERM"): void;
declare function isShown(process: ProcessIdentity, own: ProcessIdentity): boolean;
declare function namespaceOf(identity: ProcessIdentity): bigint;
declare function parseProcessStat(line: string): ProcessStat;
interface ProcessStat {
    readonly state: string;
    readonly startTime: bigint;
}
declare function statFields(line: string): readonly string[];
declare function threadOf({ startTime }: ProcessIdentity): ThreadIdentity | undefined;
declare function despiteHolds<T>(use: keyof HoldCodes, call: () => Promise<T>): Promise<T>;
declare const open$2: typeof fs.promises.open;
declare const unlink: typeof fs.promises.unlink;
declare function isThere(pid: number): boolean;
declare function bigintIn(min: bigint, max: bigint): Check;
declare function checkBoolean(name: string, value: unknown): asserts value is boolean;
declare function checkBytes(name: string, value: unknown, expected?: string): asserts value is Uint8Array;
declare function checkFields<T>(name: string, value: unknown, checks: OptionChecks<T>): asserts value is T;
declare function checkFunction(name: string, value: unknown): void;
declare function checkLive(signal: unknown, what: string): asserts signal is AbortSignal | undefined;
declare function checkOptions<T>(name: string, value: unknown, checks: OptionChecks<T>): asserts value is T;
declare function checkSignal(name: string, value: unknown): asserts value is AbortSignal | undefined;
declare function checkText(name: string, value: unknown): asserts value is string;
declare function copyBytes(bytes: Uint8Array): Uint8Array;
declare function described(value: unknown): string;
declare function integerIn(min: number, max: number): Check;
declare function keepOutcome<T>(make: () => T): () => T;
declare function numberIn(min: number, max: number): Check;
declare function objectWith(...methods: readonly string[]): Check;
declare function oneOf(...words: readonly string[]): Check;
declare function outOfRange(name: string, expected: string, value: unknown): RangeError;
declare function secretly(check: Check, expected: string): Check;
declare function sizeUpTo(max: bigint): Check;
declare function textUpTo(lengthMax: number): Check;
declare const U64_MAX: bigint;
declare function wrongType(name: string, expected: string, value: unknown): TypeError;
declare function isMisspelling(given: string, known: string): boolean;
declare function checkUnknownFields(name: string, fields: object, known: object): void;
declare function concatBytes(pieces: readonly Uint8Array[]): Uint8Array;
declare function partitionPoint(count: number, isBefore: (index: number) => boolean): number;
declare function after(step: Promise<void>, next: () => Promise<void> | void, failed?: (error: unknown) => void): Promise<void>;
declare const DONE: Promise<void>;
declare function doubledPause(pauseMs: number, maxMs: number): number;
declare function doublingPause(failuresCount: number, firstMs: number, maxMs: number): number;
declare function onAbort(signal: AbortSignal | undefined, action: () => void): Cancel;
declare function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined, reason: () => unknown): Promise<T>;
declare function signalWithin(ms: number, signal?: AbortSignal): AbortSignal;
declare function fencedError(facts: DeviceError["facts"], reason: string): DeviceError;
declare function isDeviceFenced(error: unknown): error is Error;
declare function firstCause(cause: unknown): string;
declare function isOutOfSpace(error: unknown): boolean;
declare function fromPlain(plain: PlainError, make?: ErrorMaker): Error;
interface PlainError {
    readonly code: string | undefined;
    readonly isOfType: boolean;
    readonly classes: readonly string[];
    readonly category: string;
    readonly message: string;
    readonly facts: readonly PlainFact[];
    readonly fields: readonly PlainFact[];
}
declare function toPlain(error: unknown): PlainError;
declare function unlessError<T>(work: Promise<T>, ...expected: readonly Expected[]): Promise<T | undefined>;
declare function unlessThrown<T>(call: () => T, ...expected: readonly Expected[]): T | undefined;
declare const COPY_MARK = "holdfast:copy";
interface CopyMark {
    readonly isUnfinished?: boolean | undefined;
    readonly hasOnlyItems?: boolean | undefined;
    readonly dueMs?: number | undefined;
    readonly wholeMs?: number | undefined;
    readonly sinceMs?: number | undefined;
    readonly goneMs?: number | undefined;
    readonly isApart?: boolean | undefined;
    readonly isMixed?: boolean | undefined;
    readonly lacksObjects?: boolean | undefined;
    readonly part?: string | undefined;
    readonly restore?: readonly string[] | undefined;
}
declare function copyMarkOf(user: Readonly<Record<string, string>> | undefined): CopyMark | undefined;
declare function deviceWith(device: BlockDevice, calls: Partial<DeviceCalls>): BlockDevice;
declare const BOOTLESS_NAMESPACE = 1n;
declare function isBootless({ bootId, namespace }: ProcessIdentity): boolean;
declare function isTraceable(process: ProcessIdentity): boolean;
declare const UNKNOWN_PROCESS: ProcessIdentity;
declare class LogLimit {
    constructor(ports: {
        readonly clock: Clock;
        readonly log: Logger;
    }, perMinuteMax: number);
    warn(facts: object, message: string): void;
}
declare const VOLUME_MODE = 432;
declare function warnOfOpenKey(log: Pick<Logger, "warn">, path: string, file: {
    readonly mode: number;
    isFile(): boolean;
}): void;
declare const HIDDEN = "***";
declare function mayHavePassword(word: string): boolean;
declare function withoutKey(path: string): string;
declare function codeOf(error: unknown): string | undefined;
declare function hasCode(error: unknown, ...codes: readonly string[]): boolean;
declare function messageOf(error: unknown): string;
declare function defer(cleanUp: () => void): Disposable;
declare function deferAsync(cleanUp: () => Promise<unknown> | undefined): AsyncDisposable;
interface Aborter {
    readonly signal: AbortSignal;
    abort(reason?: unknown): void;
}
declare function makeAborter(): Aborter;
declare function warnProgrammer(code: string, message: string): void;
declare function hexId(id: bigint): string;
declare function pathOperand(path: string): string;
declare function quoteForShell(words: readonly string[]): string;
declare const MIB: number;
declare const TREE_VALUE_BYTES_MAX = 1024;
interface FrameSpace {
    readonly bytes: Uint8Array;
    readonly view: DataView;
    readonly buffer: ArrayBufferLike;
    readonly bufferOffset: number;
}
interface BatchNumbers {
    readonly seq: number;
    readonly recvSeq: number;
}
interface BlockRef {
    readonly address: bigint;
    readonly seq: bigint;
    readonly hash: Uint8Array;
}
declare const BlockRef: StructCodec<BlockRef>;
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
interface Frame extends FrameHeader, BatchNumbers {
    readonly body: Uint8Array;
}
interface FrameHeader {
    readonly id: number;
    readonly command: number;
    readonly error: number;
    readonly flags: number;
}
interface Kind<T> {
    readonly kind: string;
    pack(value: T): unknown;
    unpack(data: unknown): T;
}
type Key = Uint8Array;
interface KeyRange {
    readonly start: Key;
    readonly end: Key;
}
type Vector = readonly number[];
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
interface MessageCodec<V> extends Kind<V> {
    readonly name: string;
    readonly signature: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
}
declare class LockError extends HoldfastError<LockErrorCode, {
    readonly refusal: number;
}> {
    static readonly name: string;
    constructor(code: LockErrorCode, category: "usage" | "protocol" | "retry", message: string, refusal: number);
}
interface WaitStep {
    readonly rid: bigint;
    readonly member: string;
    readonly holds: string;
    readonly waitsFor: string;
}
type NamedLockMode = "exclusive" | "shared";
type FileIdentity = Pick<BigIntStats, "dev" | "ino">;
interface ProcessIdentity {
    readonly hostName: string;
    readonly bootId: string;
    readonly namespace: bigint;
    readonly pid: number;
    readonly startTime: bigint;
}
interface ThreadIdentity {
    readonly thread: number;
    readonly startTime: bigint;
}
interface HoldCodes {
    readonly opening: readonly string[];
    readonly removing: readonly string[];
}
type Check = (name: string, value: unknown) => void;
type OptionChecks<T> = {
    readonly [K in keyof T]-?: Check;
};
type Cancel = () => void;
declare class DeviceError extends HoldfastError<DeviceErrorCode, {
    readonly device: string;
    readonly offsetBytes: bigint;
    readonly lengthBytes: number;
}> {
    static readonly name: string;
    constructor(code: DeviceErrorCode, message: string, facts: {
        readonly device: string;
        readonly offsetBytes: bigint;
        readonly lengthBytes: number;
    }, options?: ErrorOptions);
}
type ErrorMaker = (details: Pick<HoldfastError, "code" | "category" | "message" | "facts">) => HoldfastError;
interface PlainFact {
    readonly name: string;
    readonly type: string;
    readonly text: string;
}
type Expected = string | (abstract new (...args: never) => Error);
interface BlockDevice {
    readonly url: string;
    readonly sizeBytes: bigint;
    readonly sectorBytes: number;
    readonly isLocal: boolean;
    readonly isAttached?: boolean;
    readonly outagesCount?: number;
    readonly isBlocking?: boolean;
    readonly isCached?: boolean;
    readonly pageCache?: PageCache | undefined;
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions): Promise<void>;
    flush(): Promise<void>;
    checkName?(): Promise<void>;
    remeasure?(): Promise<void>;
    close(): Promise<void>;
}
type DeviceCalls = Pick<BlockDevice, "read" | "write" | "flush" | "checkName" | "close">;
interface Clock {
    now(): number;
    elapsed?(): number;
    wallMs(): number;
    at(deadlineMs: number, action: () => void): Cancel;
    yield(): Promise<void>;
}
interface Logger {
    debug(facts: object, message: string): void;
    info(facts: object, message: string): void;
    warn(facts: object, message: string): void;
    error(facts: object, message: string): void;
}
interface StructCodec<V> extends Field<V> {
    readonly name: string;
    readonly signature: string;
    readonly table: string;
    encode(value: V): Uint8Array;
    decode(bytes: Uint8Array): V;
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
declare abstract class HoldfastError<Code extends string = string, F extends Facts = Facts> extends Error {
    static readonly name: string;
    readonly code: Code;
    readonly category: ErrorCategory;
    readonly facts: F;
    readonly call?: string;
    constructor(code: Code, category: ErrorCategory, message: string, facts: F, options?: ErrorOptions);
    toJSON(): Record<string, unknown>;
}
type LockErrorCode = "ERR_HOLDFAST_LOCK_CLOSED" | "ERR_HOLDFAST_LOCK_OVERLAP" | "ERR_HOLDFAST_LOCK_REFUSED" | "ERR_HOLDFAST_LOCK_TABLE_FULL";
type DeviceErrorCode = "ERR_HOLDFAST_DEVICE_READ" | "ERR_HOLDFAST_DEVICE_WRITE" | "ERR_HOLDFAST_DEVICE_FLUSH" | "ERR_HOLDFAST_DEVICE_OPEN" | "ERR_HOLDFAST_DEVICE_RANGE" | "ERR_HOLDFAST_DEVICE_CLOSED" | "ERR_HOLDFAST_DEVICE_REPLACED" | "ERR_HOLDFAST_DEVICE_FENCED";
interface PageCache {
    readonly isExact?: boolean;
    read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
    tryRead(offsetBytes: bigint, into: Uint8Array): boolean;
    forget(offsetBytes: bigint, lengthBytes: number): void;
}
interface WriteOptions {
    readonly isDurable: boolean;
    readonly isExpendable?: boolean | undefined;
    readonly repeated?: (() => void) | undefined;
    readonly visible?: (() => void) | undefined;
    readonly guard?: (() => Promise<void>) | undefined;
    readonly cause?: string | undefined;
}
type Facts = Readonly<Record<string, string | number | bigint | boolean>>;
type ErrorCategory = "corruption" | "io" | "protocol" | "conflict" | "usage" | "retry" | "fenced";
export { Aborter as "@holdfast/environment/stable Aborter" };
export { BATCH_HEADER_BYTES as "@holdfast/wire-format/stable BATCH_HEADER_BYTES" };
export { BLOCK_MAGIC as "@holdfast/wire-format/stable BLOCK_MAGIC" };
export { BLOCK_PAYLOAD_BYTES as "@holdfast/wire-format/stable BLOCK_PAYLOAD_BYTES" };
export { BOOTLESS_NAMESPACE as "@holdfast/environment/stable BOOTLESS_NAMESPACE" };
export { BodyCodec as "@holdfast/lock-protocol/stable BodyCodec" };
export { CHUNK_BLOCKS as "@holdfast/segment/stable CHUNK_BLOCKS" };
export { COPY_MARK as "@holdfast/environment/stable COPY_MARK" };
export { CopyMark as "@holdfast/environment/stable CopyMark" };
export { DEFAULT_LOCK_LEASE_MS as "@holdfast/lock-protocol/stable DEFAULT_LOCK_LEASE_MS" };
export { DONE as "@holdfast/environment/stable DONE" };
export { FIRST_KEY as "@holdfast/wire-format/stable FIRST_KEY" };
export { FRAME_BODY_BYTES_MAX as "@holdfast/wire-format/stable FRAME_BODY_BYTES_MAX" };
export { FRAME_FLAG_RESPONSE as "@holdfast/wire-format/stable FRAME_FLAG_RESPONSE" };
export { FRAME_HEADER_BYTES as "@holdfast/wire-format/stable FRAME_HEADER_BYTES" };
export { HASH128_BYTES as "@holdfast/wire-format/stable HASH128_BYTES" };
export { HIDDEN as "@holdfast/environment/stable HIDDEN" };
export { KEY_BYTES as "@holdfast/wire-format/stable KEY_BYTES" };
export { KEY_BYTES_MAX as "@holdfast/wire-format/stable KEY_BYTES_MAX" };
export { LAST_KEY as "@holdfast/wire-format/stable LAST_KEY" };
export { LOCK_LEASE_MAX_MS as "@holdfast/lock-protocol/stable LOCK_LEASE_MAX_MS" };
export { LOCK_LEASE_MIN_MS as "@holdfast/lock-protocol/stable LOCK_LEASE_MIN_MS" };
export { LOCK_REFUSALS as "@holdfast/lock-protocol/stable LOCK_REFUSALS" };
export { LONE_FRAME_BYTES as "@holdfast/wire-format/stable LONE_FRAME_BYTES" };
export { LeaseLength as "@holdfast/lock-protocol/stable LeaseLength" };
export { LogLimit as "@holdfast/environment/stable LogLimit" };
export { MIB as "@holdfast/environment/stable MIB" };
export { NAMED_LOCK_COMMANDS as "@holdfast/lock-protocol/stable NAMED_LOCK_COMMANDS" };
export { NAMED_LOCK_LIMITS as "@holdfast/lock-protocol/stable NAMED_LOCK_LIMITS" };
export { NAMED_LOCK_REFUSALS as "@holdfast/lock-protocol/stable NAMED_LOCK_REFUSALS" };
export { NameClaim as "@holdfast/lock-protocol/stable NameClaim" };
export { NameGrant as "@holdfast/lock-protocol/stable NameGrant" };
export { NamesQuery as "@holdfast/lock-protocol/stable NamesQuery" };
export { NamesRelease as "@holdfast/lock-protocol/stable NamesRelease" };
export { NamesReport as "@holdfast/lock-protocol/stable NamesReport" };
export { PlainError as "@holdfast/environment/stable PlainError" };
export { ProcessStat as "@holdfast/host/stable ProcessStat" };
export { RELAYED_CLAIMS_MAX as "@holdfast/lock-protocol/stable RELAYED_CLAIMS_MAX" };
export { ReportedName as "@holdfast/lock-protocol/stable ReportedName" };
export { RowBuffer as "@holdfast/segment/stable RowBuffer" };
export { STRIPE_BYTES as "@holdfast/wire-format/stable STRIPE_BYTES" };
export { TREE_VALUE_BYTES_MAX as "@holdfast/btree/stable TREE_VALUE_BYTES_MAX" };
export { U64_MAX as "@holdfast/environment/stable U64_MAX" };
export { UNKNOWN_PROCESS as "@holdfast/environment/stable UNKNOWN_PROCESS" };
export { VOLUME_MODE as "@holdfast/environment/stable VOLUME_MODE" };
export { WRITE_SEQ_COUNTER_BITS as "@holdfast/lock-protocol/stable WRITE_SEQ_COUNTER_BITS" };
export { after as "@holdfast/environment/stable after" };
export { array as "@holdfast/wire-format/stable array" };
export { batchLength as "@holdfast/wire-format/stable batchLength" };
export { bigintIn as "@holdfast/environment/stable bigintIn" };
export { binary as "@holdfast/wire-format/stable binary" };
export { blob as "@holdfast/wire-format/stable blob" };
export { bool as "@holdfast/wire-format/stable bool" };
export { checkBoolean as "@holdfast/environment/stable checkBoolean" };
export { checkBytes as "@holdfast/environment/stable checkBytes" };
export { checkFields as "@holdfast/environment/stable checkFields" };
export { checkFunction as "@holdfast/environment/stable checkFunction" };
export { checkKey as "@holdfast/wire-format/stable checkKey" };
export { checkLive as "@holdfast/environment/stable checkLive" };
export { checkOptions as "@holdfast/environment/stable checkOptions" };
export { checkRange as "@holdfast/wire-format/stable checkRange" };
export { checkShortKey as "@holdfast/wire-format/stable checkShortKey" };
export { checkSignal as "@holdfast/environment/stable checkSignal" };
export { checkText as "@holdfast/environment/stable checkText" };
export { checkUnknownFields as "@holdfast/environment/stable checkUnknownFields" };
export { codeOf as "@holdfast/environment/stable codeOf" };
export { compareBytes as "@holdfast/wire-format/stable compareBytes" };
export { comparePositions as "@holdfast/segment/stable comparePositions" };
export { concatBytes as "@holdfast/environment/stable concatBytes" };
export { copyBytes as "@holdfast/environment/stable copyBytes" };
export { copyMarkOf as "@holdfast/environment/stable copyMarkOf" };
export { copyRange as "@holdfast/wire-format/stable copyRange" };
export { crc32c as "@holdfast/wire-format/stable crc32c" };
export { crc32cOfView as "@holdfast/wire-format/stable crc32cOfView" };
export { cutAt as "@holdfast/segment/stable cutAt" };
export { decodeFrame as "@holdfast/wire-format/stable decodeFrame" };
export { defer as "@holdfast/environment/stable defer" };
export { deferAsync as "@holdfast/environment/stable deferAsync" };
export { describeCycle as "@holdfast/lock-protocol/stable describeCycle" };
export { described as "@holdfast/environment/stable described" };
export { despiteHolds as "@holdfast/host/stable despiteHolds" };
export { deviceWith as "@holdfast/environment/stable deviceWith" };
export { doubledPause as "@holdfast/environment/stable doubledPause" };
export { doublingPause as "@holdfast/environment/stable doublingPause" };
export { encodeFrame as "@holdfast/wire-format/stable encodeFrame" };
export { equalBytes as "@holdfast/wire-format/stable equalBytes" };
export { fencedError as "@holdfast/environment/stable fencedError" };
export { firstCause as "@holdfast/environment/stable firstCause" };
export { flag as "@holdfast/wire-format/stable flag" };
export { flushDrive as "@holdfast/host/stable flushDrive" };
export { frameBytesAt as "@holdfast/wire-format/stable frameBytesAt" };
export { frameIdAt as "@holdfast/wire-format/stable frameIdAt" };
export { frameSpace as "@holdfast/wire-format/stable frameSpace" };
export { framesChecksum as "@holdfast/wire-format/stable framesChecksum" };
export { fromPlain as "@holdfast/environment/stable fromPlain" };
export { hasCode as "@holdfast/environment/stable hasCode" };
export { hash128 as "@holdfast/wire-format/stable hash128" };
export { hexId as "@holdfast/environment/stable hexId" };
export { initialLanes as "@holdfast/wire-format/stable initialLanes" };
export { integerIn as "@holdfast/environment/stable integerIn" };
export { isBadRead as "@holdfast/segment/stable isBadRead" };
export { isBootless as "@holdfast/environment/stable isBootless" };
export { isDeviceFenced as "@holdfast/environment/stable isDeviceFenced" };
export { isKey as "@holdfast/wire-format/stable isKey" };
export { isMisspelling as "@holdfast/environment/stable isMisspelling" };
export { isOutOfSpace as "@holdfast/environment/stable isOutOfSpace" };
export { isPageAligned as "@holdfast/wire-format/stable isPageAligned" };
export { isSameFile as "@holdfast/host/stable isSameFile" };
export { isShown as "@holdfast/host/stable isShown" };
export { isThere as "@holdfast/host/stable isThere" };
export { isTraceable as "@holdfast/environment/stable isTraceable" };
export { keepOutcome as "@holdfast/environment/stable keepOutcome" };
export { keyAt as "@holdfast/segment/stable keyAt" };
export { keyKind as "@holdfast/wire-format/stable keyKind" };
export { killGroup as "@holdfast/host/stable killGroup" };
export { list as "@holdfast/wire-format/stable list" };
export { lockErrorOf as "@holdfast/lock-protocol/stable lockErrorOf" };
export { makeAborter as "@holdfast/environment/stable makeAborter" };
export { mayHavePassword as "@holdfast/environment/stable mayHavePassword" };
export { messageOf as "@holdfast/environment/stable messageOf" };
export { namespaceOf as "@holdfast/host/stable namespaceOf" };
export { nextKey as "@holdfast/wire-format/stable nextKey" };
export { noPosition as "@holdfast/segment/stable noPosition" };
export { numberIn as "@holdfast/environment/stable numberIn" };
export { objectWith as "@holdfast/environment/stable objectWith" };
export { onAbort as "@holdfast/environment/stable onAbort" };
export { oneOf as "@holdfast/environment/stable oneOf" };
export { open$2 as "@holdfast/host/stable open" };
export { openReferencedBlock as "@holdfast/wire-format/stable openReferencedBlock" };
export { optional as "@holdfast/wire-format/stable optional" };
export { outOfRange as "@holdfast/environment/stable outOfRange" };
export { parseProcessStat as "@holdfast/host/stable parseProcessStat" };
export { partitionPoint as "@holdfast/environment/stable partitionPoint" };
export { pathOperand as "@holdfast/environment/stable pathOperand" };
export { prepareDriveFlush as "@holdfast/host/stable prepareDriveFlush" };
export { previousKey as "@holdfast/wire-format/stable previousKey" };
export { quoteForShell as "@holdfast/environment/stable quoteForShell" };
export { rangesOverlap as "@holdfast/wire-format/stable rangesOverlap" };
export { refTo as "@holdfast/wire-format/stable refTo" };
export { secretly as "@holdfast/environment/stable secretly" };
export { seqAt as "@holdfast/segment/stable seqAt" };
export { setCutsAt as "@holdfast/segment/stable setCutsAt" };
export { signalWithin as "@holdfast/environment/stable signalWithin" };
export { sinceAt as "@holdfast/segment/stable sinceAt" };
export { sizeUpTo as "@holdfast/environment/stable sizeUpTo" };
export { statFields as "@holdfast/host/stable statFields" };
export { string as "@holdfast/wire-format/stable string" };
export { syncFile as "@holdfast/host/stable syncFile" };
export { text as "@holdfast/wire-format/stable text" };
export { textUpTo as "@holdfast/environment/stable textUpTo" };
export { threadOf as "@holdfast/host/stable threadOf" };
export { toHex as "@holdfast/wire-format/stable toHex" };
export { toPlain as "@holdfast/environment/stable toPlain" };
export { u32 as "@holdfast/wire-format/stable u32" };
export { u53 as "@holdfast/wire-format/stable u53" };
export { u8 as "@holdfast/wire-format/stable u8" };
export { uint64 as "@holdfast/wire-format/stable uint64" };
export { unlessAborted as "@holdfast/environment/stable unlessAborted" };
export { unlessError as "@holdfast/environment/stable unlessError" };
export { unlessThrown as "@holdfast/environment/stable unlessThrown" };
export { unlink as "@holdfast/host/stable unlink" };
export { valueAt as "@holdfast/segment/stable valueAt" };
export { vector as "@holdfast/wire-format/stable vector" };
export { warnOfOpenKey as "@holdfast/environment/stable warnOfOpenKey" };
export { warnProgrammer as "@holdfast/environment/stable warnProgrammer" };
export { webAssemblyHost as "@holdfast/wire-format/stable webAssemblyHost" };
export { wireDuration as "@holdfast/lock-protocol/stable wireDuration" };
export { withoutKey as "@holdfast/environment/stable withoutKey" };
export { writeBatchHeader as "@holdfast/wire-format/stable writeBatchHeader" };
export { writeFrame as "@holdfast/wire-format/stable writeFrame" };
export { wrongType as "@holdfast/environment/stable wrongType" };
