/*
 * The public interface of object stores. Sizes and offsets are safe integers; calls also accept them as bigints.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Origin, OriginHeaders } from "@holdfast/environment";
import type { CacheStatus, CacheWait } from "./cache-status.ts";

/** The options of every call that may wait. */
export interface WaitOptions {
  /** Cancels the call. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a call that may wait for a cache's origin. */
export interface FetchOptions extends WaitOptions {
  /** Called periodically during a long wait, with the reason for the wait. */
  readonly onWait?: ((wait: CacheWait) => void) | undefined;
}

/** How to open a store. */
export interface ObjectStoreOptions extends WaitOptions {
  /** False: fails if the store does not exist. True by default. */
  readonly create?: boolean | undefined;
  /** The maximum number of bytes in the store; `Infinity` removes the limit. The limit is stored on the volume. */
  readonly limitBytes?: number | bigint | undefined;
  /** Makes a new store a cache of this origin, given as an object or by its address. */
  readonly origin?: Origin | string | undefined;
  /** How long a cache trusts a version without asking its origin. The default is the origin's value, or else 60,000. Stored on the volume. */
  readonly maxAgeMs?: number | undefined;
  /** When a cache checks an object against the origin's digest: once the object is complete (the default), or before the first byte is read. */
  readonly verify?: "at-end" | "first" | undefined;
  /** False: this process never contacts the origin, and waits for other members to do so. */
  readonly fetch?: boolean | undefined;
}

/** One version of an object. */
export interface ObjectInfo {
  readonly name: string;
  /** In bytes. */
  readonly size: number;
  /** Opaque text. It changes with each `put` and `append`. */
  readonly version: string;
  /** Milliseconds since 1970, by the clock of the writer or the origin. */
  readonly modifiedMs: number;
  readonly contentType?: string;
  /** In a cache: header fields of the origin that its HTTP clients need. */
  readonly headers?: OriginHeaders;
  /** 64 lower-case hexadecimal digits; present if the writer or the origin supplied the digest. */
  readonly sha256?: string;
  /** In a cache, the origin's restriction. "fresh": use the object only while it is fresh. "never": do not keep the object. */
  readonly reuse?: "fresh" | "never";
  /** Bytes that are on the volume. Less than `size` only in a cache. */
  readonly filledBytes: number;
}

/** The bytes of an object, also as a `Blob` or a `Request`. Strings are stored as UTF-8. An iterable may reuse its buffer when it is asked for the next chunk. */
export type ObjectSource =
  | Uint8Array
  | string
  | Iterable<Uint8Array | string>
  | AsyncIterable<Uint8Array | string>
  // A `Blob` or a `File`. The type of its stream is open, because not all declarations of `ReadableStream` are iterable.
  | { readonly size: number; stream(): object }
  // A `Request`.
  | { readonly method: string; readonly bodyUsed: boolean; readonly body: object | null };

/** The progress of a transfer. */
export interface ObjectProgress {
  readonly doneBytes: number;
  /** Undefined if the size is unknown. */
  readonly totalBytes: number | undefined;
}

/** The options of a transfer. */
export interface TransferOptions extends WaitOptions {
  readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
}

/** How to append. */
export interface AppendOptions extends TransferOptions {
  /** The number of bytes that the source must have. */
  readonly size?: number | bigint | undefined;
  /** The media type of a new object. */
  readonly contentType?: string | undefined;
  /** The call fails unless the object has this version. */
  readonly ifVersion?: string | undefined;
  /** Called with the new version before the commit is requested. A call that fails before this callback has changed nothing. */
  readonly onCommit?: ((version: string) => void) | undefined;
}

/** How to store an object. */
export interface PutOptions extends AppendOptions {
  /** The digest that the source must have, in hexadecimal; or true to compute it. It is stored with the object. */
  readonly sha256?: string | boolean | undefined;
  /** If true, the call fails if the object exists. */
  readonly ifAbsent?: boolean | undefined;
}

/** How to delete an object. */
export interface DeleteOptions extends WaitOptions {
  /** The call fails unless the object has this version. */
  readonly ifVersion?: string | undefined;
}

/** How to open an object. */
export interface OpenObjectOptions extends FetchOptions {
  /** The call fails unless the object has this version. */
  readonly version?: string | undefined;
  /** A cache revalidates the object first, unless its origin has confirmed it within this many milliseconds. */
  readonly maxAgeMs?: number | undefined;
  /** If false, a cache does not fall back to an old version when its origin fails. */
  readonly allowStale?: boolean | undefined;
}

/** A range of bytes. The part beyond the end of the object is ignored. */
export interface RangeOptions extends FetchOptions {
  /** 0 by default. */
  readonly start?: number | bigint | undefined;
  /** Exclusive; the object's size by default. */
  readonly end?: number | bigint | undefined;
  /** For `stream`: supplies at least `length` bytes of memory for the chunk that has been requested. By default each chunk is new memory. */
  readonly allocate?: ((length: number) => Uint8Array) | undefined;
}

/** How to read an object by its name. */
export interface ReadOptions extends RangeOptions, OpenObjectOptions {}

/** Which part of an object to fetch. */
export interface WarmOptions extends RangeOptions, TransferOptions {}

/** How to fetch for other members. */
export interface FillOptions extends WaitOptions {
  readonly onFetched?:
    | ((range: { readonly name: string; readonly start: number; readonly end: number }) => void)
    | undefined;
}

/** Which part of a folder to list. */
export interface ListFolderOptions extends FetchOptions {
  /** Starts after this name. */
  readonly after?: string | undefined;
  /** The maximum number of entries. By default there is no limit. */
  readonly limit?: number | undefined;
  /** If true, a cache lists the objects that it holds, without asking its origin. If false, it waits for an origin that is down. */
  readonly cached?: boolean | undefined;
  /** Called with the reason when a cache's origin is down. The rest of the listing then has only the objects that the cache holds. */
  readonly onPartial?: ((reason: string) => void) | undefined;
  /** Called for each name that a cache's origin has but cannot deliver, such as a link that leads out of a directory. */
  readonly onLeftOut?: ((entry: { readonly name: string; readonly reason: string }) => void) | undefined;
}

/** Which objects to list. */
export interface ListObjectsOptions extends ListFolderOptions {
  readonly prefix?: string | undefined;
}

/** An entry of a folder. Names include the prefix; the name of a folder ends with "/". */
export type FolderEntry =
  | ({ readonly type: "object" } & ObjectInfo)
  | { readonly type: "folder"; readonly name: string };

/** A store and the space that it takes. */
export interface ObjectStoreInfo {
  readonly name: string;
  readonly objectsCount: number;
  /** Bytes of its objects that are on the volume. The limit applies to this number. */
  readonly filledBytes: number;
  /** The size of the blocks that hold the store's objects, in bytes. */
  readonly usedBytes: number;
  /** The bytes that can still be stored, given the free space of the volume and the store's limit. */
  readonly freeBytes: number;
  readonly limitBytes?: number;
  readonly isCache: boolean;
  /** The address of a cache's origin, if it has one. */
  readonly origin?: string;
}

/** One version of an object. It stays readable until it is closed, even if its name is replaced or deleted. */
export interface OpenObject extends ObjectInfo, AsyncDisposable {
  /**
   * Fills `into` from `offset`, and resolves with the number of bytes read. A short read occurs only at the end of the object. Only
   * verified bytes reach `into`, and none after the call has settled. Calls may overlap.
   */
  read(offset: number | bigint, into: Uint8Array, options?: FetchOptions): Promise<number>;
  /** A range in chunks of at most 1 MiB, which the caller may keep. */
  stream(options?: RangeOptions): AsyncIterableIterator<Uint8Array>;
  /** Closes the object. Reads in progress fail. It is idempotent. */
  close(): Promise<void>;
}

/** Named objects of any size. Calls throw {@link ObjectError}, and reads also {@link ObjectDamagedError}. */
export interface ObjectStore {
  readonly name: string;
  /** Stores or replaces an object. The write is atomic, and is durable when the call resolves. */
  put(name: string, source: ObjectSource, options?: PutOptions): Promise<ObjectInfo>;
  /** Atomically adds bytes to the end of an object. A missing object is created. */
  append(name: string, source: ObjectSource, options?: AppendOptions): Promise<ObjectInfo>;
  /** Returns an object's metadata, or undefined if it does not exist. A cache asks its origin about names that it does not hold. */
  stat(name: string, options?: FetchOptions): Promise<ObjectInfo | undefined>;
  /** Objects in the order of their names' UTF-8 bytes. A listing is not a snapshot. */
  list(options?: ListObjectsOptions): AsyncIterableIterator<ObjectInfo>;
  /** Like {@link list}, but names with a "/" after the prefix are folded into folders. */
  listFolder(prefix: string, options?: ListFolderOptions): AsyncIterableIterator<FolderEntry>;
  /** False for a cache whose origin cannot list. Its listings then hold only the names that were read. */
  canList(options?: FetchOptions): Promise<boolean>;
  /** Opens an object for several reads of one version. */
  open(name: string, options?: OpenObjectOptions): Promise<OpenObject>;
  /** An object or a range of it, in new memory. */
  read(name: string, options?: ReadOptions): Promise<Uint8Array>;
  /** Like {@link OpenObject.stream}. The object is opened when the first chunk is requested. */
  stream(name: string, options?: ReadOptions): AsyncIterableIterator<Uint8Array>;
  /** Deletes an object, and returns false if it did not exist. Its space is freed when the last reader has closed the object. */
  delete(name: string, options?: DeleteOptions): Promise<boolean>;
  usage(options?: WaitOptions): Promise<ObjectStoreInfo>;
  /** Fetches the parts of an object that a cache lacks. */
  warm(name: string, options?: WarmOptions): Promise<ObjectInfo>;
  /** Fetches from a cache's origin for other members, until `signal` aborts. */
  fill(options?: FillOptions): Promise<void>;
  cacheStatus(options?: WaitOptions): Promise<CacheStatus>;
}
