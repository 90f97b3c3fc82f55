/*
 * A block device over a file or a raw device.
 *
 * A direct device bypasses the page cache (O_DIRECT), which makes several hosts see one content. It has a descriptor for plain requests, one
 * that makes each write durable (O_DSYNC), and possibly a third for verified reads through the page cache. A cached device does everything
 * with one descriptor, and syncs it after a durable write (file-syncs.ts).
 *
 * Linux fails a whole folio of its cache, up to 2 MiB, for one bad sector. So a failed cached read is repeated with O_DIRECT.
 *
 * Requests longer than a slot of the pool go in pieces, all at once. The promise settles after the last of them, so that no memory is touched
 * afterwards.
 *
 * Requests go to another thread (thread-pool.ts), unless blocking-calls.ts or read-guard.ts lets a short one block.
 */
import { BLOCK_BYTES, DeviceError, invariant, type WriteOptions } from "@holdfast/environment";
import { after, checkBytes, DONE, messageOf } from "@holdfast/environment/stable";
import { isPageAligned } from "@holdfast/wire-format/stable";
import type { AlignedPool, PoolBuffer } from "./aligned-pool.ts";
import type { BlockingCalls } from "./blocking-calls.ts";
import {
  checkRequest,
  checkWriteOptions,
  endsBeyond,
  graver,
  measureError,
  requestError,
} from "./device-request.ts";
import {
  closeDescriptor,
  readSome,
  readSomeInPool,
  syncDescriptor,
  syncInPool,
  syncNow,
  writeSome,
} from "./file-calls.ts";
import { type Transfer, transferNow, transferWhole } from "./file-handle.ts";
import { type CachedFile, FilePageCache } from "./file-page-cache.ts";
import { usableMemoryBytes } from "./container-memory.ts";
import { FileSyncs } from "./file-syncs.ts";
import { beginBlocking, endBlocking, expectBlocking } from "./hang-watch.ts";
import type { NamedFile } from "./named-file.ts";
import type { OpenedBlockDevice } from "./opened-block-device.ts";
import { ReadGuard } from "./read-guard.ts";
import { threadPool } from "./thread-pool.ts";

/** The longest journal request that may block. A longer one goes to another thread, unless the event loop is slow. */
const ROUND_BYTES_MAX = 65_536;

/**
 * A device that uses the page cache copies reads up to this length straight from it. That includes the short reads for
 * elections.
 */
const SHORT_READ_BYTES_MAX = 8192;

type Verb = "read" | "write";

/** One read or write. */
interface Request {
  readonly verb: Verb;
  readonly offsetBytes: bigint;
  readonly bytes: Uint8Array;
  readonly descriptor: number;
}

/** What was found out when the device was opened. */
export interface FileDeviceFacts {
  readonly url: string;
  readonly sizeBytes: bigint;
  readonly sectorBytes: number;
  readonly isLocal: boolean;
  readonly isDirect: boolean;
  readonly identity: string;
  /** For reads, and writes that need not be durable. */
  readonly descriptor: number;
  /**
   * The descriptor for durable writes. It is `descriptor` unless the device uses O_DIRECT, and undefined if the device
   * is read-only.
   */
  readonly durableDescriptor: number | undefined;
  /** For reads through the page cache; undefined if there are none. */
  readonly cachedDescriptor?: number | undefined;
  /**
   * Opens the file a second time, without O_DIRECT, so that reads can use the page cache. Resolves with undefined if
   * other hosts may use the file too.
   */
  readonly openCached?: (() => Promise<number | undefined>) | undefined;
  /**
   * True if a device that was opened without O_DIRECT also offers `pageCache`, its interface for reads from the
   * kernel's page cache.
   */
  readonly usesPageCache?: boolean | undefined;
  /** The file that holds the volume. Undefined if the device is a disk. */
  readonly name: NamedFile | undefined;
  /** Asks the system for the present size, in bytes. */
  readonly measure?: () => Promise<bigint>;
  /** Decides which requests are made synchronously on the calling thread. Without it, none is. */
  readonly blocking?: BlockingCalls | undefined;
}

/** A block device over the open descriptors of a file or a disk. It owns the descriptors. */
export class FileDevice implements OpenedBlockDevice {
  readonly url: string;
  sizeBytes: bigint;
  readonly sectorBytes: number;
  readonly isLocal: boolean;
  readonly isAttached: boolean;
  isDirect: boolean;
  isCached: boolean;
  readonly isReadOnly: boolean;
  readonly identity: string;
  pageCache: FilePageCache | undefined;
  readonly #facts: FileDeviceFacts;
  #cachedDescriptor: number | undefined;
  #descriptor: number;
  #durableDescriptor: number | undefined;
  /** Syncs the file after writes through the page cache. Undefined while the device uses O_DIRECT. */
  #syncs: FileSyncs | undefined;
  readonly #pool: AlignedPool;
  readonly #name: NamedFile | undefined;
  readonly #blocking: BlockingCalls | undefined;
  readonly #inFlight = new Set<Promise<unknown>>();
  #caching: Promise<void> | undefined;
  /** The descriptors that are left to close after the device has switched from O_DIRECT to the page cache. */
  #unneeded: (number | undefined)[] = [];
  #closing: Promise<void> | undefined;

  constructor(facts: FileDeviceFacts, pool: AlignedPool) {
    this.url = facts.url;
    this.sizeBytes = facts.sizeBytes;
    this.sectorBytes = facts.sectorBytes;
    this.isLocal = facts.isLocal;
    this.isAttached = facts.name === undefined;
    this.isDirect = facts.isDirect;
    this.identity = facts.identity;
    this.isReadOnly = facts.durableDescriptor === undefined;
    this.#descriptor = facts.descriptor;
    this.#durableDescriptor = facts.durableDescriptor;
    this.isCached = !facts.isDirect;
    this.#syncs = facts.isDirect ? undefined : new FileSyncs(facts.descriptor);
    this.#pool = pool;
    this.#name = facts.name;
    this.#facts = facts;
    this.#blocking = facts.blocking;
    this.#cachedDescriptor = facts.cachedDescriptor;
    if (facts.cachedDescriptor !== undefined) this.pageCache = this.#newPageCache();
    if (this.pageCache !== undefined) this.pageCache.isExact = this.isCached;
  }

  async useCache(): Promise<void> {
    checkRequest(this, this.#closing !== undefined, "caching", 0n, 0);
    if (this.isCached || this.isReadOnly) return;
    await (this.#caching ??= this.#track(this.#useCache()));
    // The descriptors from before the switch to the page cache are closed, unless requests in flight may still use
    // them. They then stay open until the device closes.
    if (this.#inFlight.size === 0) await this.#track(closeAll(this.#unneeded.splice(0)));
  }

  /**
   * Switches the device from O_DIRECT to the page cache, if the file allows it. The original descriptor stays open, for
   * direct reads and for checking that the path still names this file.
   */
  async #useCache(): Promise<void> {
    const descriptor = await this.#facts.openCached?.();
    if (descriptor === undefined) return;
    this.#unneeded = [this.#durableDescriptor, this.#cachedDescriptor];
    this.#descriptor = descriptor;
    this.#durableDescriptor = descriptor;
    this.#cachedDescriptor = undefined;
    this.#syncs = new FileSyncs(descriptor);
    this.isDirect = false;
    this.isCached = true;
    if (this.#facts.usesPageCache === true) this.pageCache ??= this.#newPageCache();
    if (this.pageCache !== undefined) this.pageCache.isExact = true;
  }

  #newPageCache(): FilePageCache {
    let memoryBytes: number | undefined;
    const file: CachedFile = {
      url: this.url,
      descriptor: () =>
        this.#closing === undefined ? (this.#cachedDescriptor ?? this.#descriptor) : undefined,
      fitsInMemory: () => this.sizeBytes <= (memoryBytes ??= usableMemoryBytes()) / 2,
      read: async (offsetBytes, into) => {
        if (endsBeyond(this, offsetBytes, into.length)) await this.remeasure();
        await this.#read(offsetBytes, into, this.#cachedDescriptor ?? this.#descriptor);
      },
    };
    return new FilePageCache(file, new ReadGuard(this.#blocking?.thread.queuedMs));
  }

  get isBlocking(): boolean {
    return this.#blocking?.isQuick ?? false;
  }

  read(offsetBytes: bigint, into: Uint8Array): Promise<void> {
    try {
      checkBytes("into", into);
      // Another process may have enlarged the device.
      if (endsBeyond(this, offsetBytes, into.length))
        return this.remeasure().then(() => this.#read(offsetBytes, into, this.#descriptor));
      return this.#read(offsetBytes, into, this.#descriptor);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async readUncached(offsetBytes: bigint, into: Uint8Array): Promise<void> {
    checkBytes("into", into);
    if (endsBeyond(this, offsetBytes, into.length)) await this.remeasure();
    checkRequest(this, this.#closing !== undefined, "read", offsetBytes, into.length);
    await this.#track(this.#inPieces(offsetBytes, into, "read", this.#facts.descriptor));
  }

  #read(offsetBytes: bigint, into: Uint8Array, descriptor: number): Promise<void> {
    checkRequest(this, this.#closing !== undefined, "read", offsetBytes, into.length);
    const isShort = into.length <= SHORT_READ_BYTES_MAX;
    if (this.isCached && isShort && this.pageCache?.tryRead(offsetBytes, into) === true) return DONE;
    const kind = into.length <= ROUND_BYTES_MAX ? "round" : "other";
    if (this.#tryNow({ verb: "read", offsetBytes, bytes: into, descriptor }, kind)) return DONE;
    return this.#track(this.#inPieces(offsetBytes, into, "read", descriptor));
  }

  write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions): Promise<void> {
    try {
      checkBytes("bytes", bytes);
      checkWriteOptions(options);
      if (endsBeyond(this, offsetBytes, bytes.length))
        return this.remeasure().then(() => this.#write(offsetBytes, bytes, options));
      return this.#write(offsetBytes, bytes, options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #write(offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions): Promise<void> {
    checkRequest(this, this.#closing !== undefined, "write", offsetBytes, bytes.length);
    const descriptor = options.isDurable ? this.#durableDescriptor : this.#descriptor;
    if (this.isReadOnly || descriptor === undefined) {
      const refused = { verb: "write", offsetBytes, lengthBytes: bytes.length };
      throw requestError("ERR_HOLDFAST_DEVICE_WRITE", this.url, refused, "it was opened for reading only");
    }
    const { isDurable, visible } = options;
    // Only journal writes pass `visible`, a callback for when others can read the bytes although they are not yet
    // durable. A write that blocks this thread cannot use the time in between, so it is made as one durable system
    // call.
    const isOfJournal = visible !== undefined && bytes.length <= ROUND_BYTES_MAX;
    const journal = isOfJournal ? this.#blocking : undefined;
    const beganMs = journal?.nowMs() ?? 0;
    const request = { verb: "write", offsetBytes, bytes, descriptor } as const;
    const hasBlocked = this.#tryNow(
      request,
      isOfJournal ? "round" : "other",
      isDurable ? this.#syncs : undefined,
    );
    if (hasBlocked && this.isDirect && isDurable && isOfJournal && this.#tellsVisible && !this.isBlocking)
      visible();
    const written = hasBlocked ? DONE : this.#track(this.#writeInPool(request, options));
    if (!isDurable && options.isExpendable !== true) this.#syncs?.cover(written);
    return journal === undefined ? written : after(written, () => journal.wrote(journal.nowMs() - beganMs));
  }

  /**
   * True if a durable write may be split into a write and a sync, to report early that it is visible. That holds only
   * for a local file: a disk may be reached over a network, and lose its cache unnoticed between the two.
   */
  get #tellsVisible(): boolean {
    return this.isLocal && this.isDirect && this.#name !== undefined;
  }

  #writeInPool(
    { offsetBytes, bytes, descriptor }: Omit<Request, "verb">,
    { isDurable, visible }: WriteOptions,
  ): Promise<void> {
    if (isDurable && visible !== undefined && this.#tellsVisible)
      return this.#writeThenSync(offsetBytes, bytes, { descriptor, visible });
    const write = (): Promise<void> => this.#inPieces(offsetBytes, bytes, "write", descriptor);
    if (!isDurable || this.#syncs === undefined) return write();
    return this.#syncs.durably(write).catch((cause: unknown) => {
      if (cause instanceof DeviceError) throw cause;
      throw this.#transferError({ verb: "write", offsetBytes, lengthBytes: bytes.length }, cause);
    });
  }

  /**
   * Tries a read or write synchronously on the calling thread, followed by a sync of the file if `syncs` is given.
   * False if the request must go to another thread instead.
   */
  #tryNow(
    { verb, offsetBytes, bytes, descriptor }: Request,
    kind: "round" | "other",
    syncs?: FileSyncs,
  ): boolean {
    const [blocking, lengthBytes] = [this.#blocking, bytes.length];
    if (lengthBytes > this.#pool.slotBytesMax || syncs?.isIdle === false || blocking?.mayBlock(kind) !== true)
      return false;
    const needsSlot = this.#needsAlignment(descriptor);
    const slot = needsSlot ? this.#pool.tryTake(lengthBytes) : undefined;
    if (needsSlot && slot === undefined) return false;
    const memory = slot === undefined ? bytes : this.#pool.view(slot, lengthBytes);
    if (blocking.needsWatch) expectBlocking();
    const beganMs = blocking.nowMs();
    beginBlocking(this.url);
    try {
      if (needsSlot && verb === "write") memory.set(bytes);
      transferNow({ verb, descriptor, bytes: memory, position: Number(offsetBytes) });
      if (needsSlot && verb === "read") bytes.set(memory);
      return syncs?.trySync() ?? true;
    } catch (cause) {
      if (this.#canReadPastCache({ verb, descriptor })) return false;
      throw this.#transferError({ verb, offsetBytes, lengthBytes }, cause);
    } finally {
      endBlocking();
      if (slot !== undefined) this.#pool.give(slot);
      blocking.blocked(blocking.nowMs() - beganMs);
    }
  }

  /**
   * True if I/O on this descriptor needs aligned memory, because it uses O_DIRECT. That includes the old descriptor of
   * a request that began before the device switched to the page cache.
   */
  #needsAlignment(descriptor: number): boolean {
    return this.isDirect || descriptor !== this.#descriptor;
  }

  #transferError(
    request: Pick<Request, "verb" | "offsetBytes"> & { readonly lengthBytes: number },
    cause: unknown,
  ): Error {
    const code = request.verb === "read" ? "ERR_HOLDFAST_DEVICE_READ" : "ERR_HOLDFAST_DEVICE_WRITE";
    return requestError(code, this.url, request, messageOf(cause), cause);
  }

  async flush(): Promise<void> {
    checkRequest(this, this.#closing !== undefined, "flush", 0n, 0);
    if (!this.isReadOnly) await this.#track(this.#sync());
  }

  checkName(): Promise<void> {
    try {
      checkRequest(this, this.#closing !== undefined, "check", 0n, 0);
      const checked = this.#name?.check() ?? DONE;
      return checked === DONE ? DONE : this.#track(checked);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async remeasure(): Promise<void> {
    checkRequest(this, this.#closing !== undefined, "measuring", 0n, 0);
    await this.#track(this.#raiseSize());
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /**
   * Makes a durable write as a plain write and a sync, and calls `visible` before the sync has ended. The sync uses the
   * descriptor for durable writes. The kernel reports a write error once per descriptor, so a later `flush` of the
   * plain one still sees it.
   */
  async #writeThenSync(
    offsetBytes: bigint,
    bytes: Uint8Array,
    { descriptor, visible }: { readonly descriptor: number; readonly visible: () => void },
  ): Promise<void> {
    await this.#inPieces(offsetBytes, bytes, "write", this.#descriptor);
    const synced = this.#syncWritten(descriptor).catch((cause: unknown) => {
      const request = { verb: "write", offsetBytes, lengthBytes: bytes.length };
      throw requestError("ERR_HOLDFAST_DEVICE_WRITE", this.url, request, messageOf(cause), cause);
    });
    try {
      visible();
    } finally {
      await synced;
    }
  }

  /**
   * Syncs a local file after an O_DIRECT write, and issues the sync a second time if the thread pool is full. A
   * duplicate sync could normally consume a write-back error that a later sync must report, but a direct write leaves
   * no such error in the page cache.
   */
  #syncWritten(descriptor: number): Promise<void> {
    if (threadPool().isInDoubt) return syncDescriptor(descriptor);
    return this.#attempt(syncInPool(descriptor), () => syncDescriptor(descriptor));
  }

  /**
   * Waits for `first`, a call in the thread pool. If the pool turns out to be full, it waits for `instead` in its
   * place. Closing the device then still waits for `first`, which uses the descriptor.
   */
  #attempt(first: Promise<void>, instead: () => Promise<void>): Promise<void> {
    return threadPool().attempt(
      () => first,
      () => {
        const ended: Promise<unknown> = Promise.allSettled([first]).then(() => this.#inFlight.delete(ended));
        this.#inFlight.add(ended);
        return instead();
      },
    );
  }

  async #raiseSize(): Promise<void> {
    try {
      const found = (await this.#facts.measure?.()) ?? 0n;
      if (found > this.sizeBytes) this.sizeBytes = found - (found % BigInt(this.sectorBytes));
    } catch (cause) {
      throw measureError(this.url, cause);
    }
  }

  async #sync(): Promise<void> {
    try {
      const [syncs, blocking] = [this.#syncs, this.#blocking];
      if (syncs?.isIdle === false || blocking?.mayBlock("other") !== true)
        return await (syncs?.flush() ?? syncDescriptor(this.#descriptor));
      const beganMs = blocking.nowMs();
      if (syncs === undefined) syncNow(this.#descriptor);
      else syncs.flushNow();
      blocking.blocked(blocking.nowMs() - beganMs);
    } catch (cause) {
      const request = { verb: "flush", offsetBytes: 0n, lengthBytes: 0 };
      throw requestError("ERR_HOLDFAST_DEVICE_FLUSH", this.url, request, messageOf(cause), cause);
    }
  }

  /**
   * Waits for all requests in flight, and then closes the descriptors. A descriptor that is closed while in use could
   * have its number reused for another file.
   */
  async #close(): Promise<void> {
    while (this.#inFlight.size > 0) await Promise.allSettled(this.#inFlight);
    this.#blocking?.close();
    await closeAll([
      this.#facts.descriptor,
      this.#cachedDescriptor,
      this.#durableDescriptor,
      ...this.#unneeded.splice(0),
    ]);
  }

  async #track(request: Promise<void>): Promise<void> {
    this.#inFlight.add(request);
    this.#blocking?.left();
    try {
      await request;
    } finally {
      this.#inFlight.delete(request);
      this.#blocking?.returned();
    }
  }

  async #inPieces(offsetBytes: bigint, bytes: Uint8Array, verb: Verb, descriptor: number): Promise<void> {
    const position = Number(offsetBytes);
    invariant(Number.isSafeInteger(position), "a device has less than 2^53 bytes");
    const pieceBytes = this.#pool.slotBytesMax;
    if (bytes.length <= pieceBytes) return this.#piece({ verb, descriptor, bytes, position });
    const pieces: Promise<void>[] = [];
    for (let start = 0; start < bytes.length; start += pieceBytes) {
      const piece = bytes.subarray(start, start + pieceBytes);
      pieces.push(this.#piece({ verb, descriptor, bytes: piece, position: position + start }));
    }
    let worst: Error | undefined;
    for (const result of await Promise.allSettled(pieces))
      if (result.status === "rejected") worst = graver(worst, result.reason);
    if (worst !== undefined) throw worst;
  }

  async #piece(transfer: Transfer): Promise<void> {
    const { verb, bytes, position } = transfer;
    if (bytes.length === 0) return;
    try {
      // A read may be repeated outside the thread pool if it gets stuck there, but the stuck one keeps its buffer slot.
      // So a read is made repeatable only while plenty of slots are free.
      const mayRepeat =
        verb === "read" &&
        !isPageAligned(bytes) &&
        !threadPool().isInDoubt &&
        this.#pool.hasPlenty(bytes.length);
      const slot = mayRepeat ? this.#pool.tryTake(bytes.length) : undefined;
      const done = slot === undefined ? this.#transferOnce(transfer) : this.#readOrRepeat(transfer, slot);
      await (this.#canReadPastCache(transfer) ? done.catch(() => this.#readPastCache(transfer)) : done);
    } catch (cause) {
      throw this.#transferError({ verb, offsetBytes: BigInt(position), lengthBytes: bytes.length }, cause);
    }
  }

  #canReadPastCache({ verb, descriptor }: Pick<Transfer, "verb" | "descriptor">): boolean {
    return verb === "read" && this.#facts.isDirect && descriptor !== this.#facts.descriptor;
  }

  /**
   * Repeats with O_DIRECT a read that has failed through the page cache, block by block if necessary. It fails only at
   * a block that neither the disk nor the cache can give. The data is current, because the kernel writes dirty pages
   * back before a direct read.
   */
  async #readPastCache(cached: Transfer): Promise<void> {
    const { descriptor } = this.#facts;
    try {
      await this.#transferOnce({ ...cached, descriptor });
    } catch {
      for (let start = 0; start < cached.bytes.length; start += BLOCK_BYTES) {
        const bytes = cached.bytes.subarray(start, start + BLOCK_BYTES);
        const block = { ...cached, bytes, position: cached.position + start };
        await this.#transferOnce({ ...block, descriptor }).catch(() => this.#transferOnce(block));
      }
    }
  }

  async #transferOnce(transfer: Transfer): Promise<void> {
    const { verb, bytes } = transfer;
    const some = verb === "read" ? readSome : writeSome;
    if (!this.#needsAlignment(transfer.descriptor) || isPageAligned(bytes))
      return transferWhole(transfer, some);
    const taken = this.#pool.take(bytes.length);
    const slot = taken instanceof Promise ? await taken : taken;
    const memory = this.#pool.view(slot, bytes.length);
    try {
      if (verb === "write") memory.set(bytes);
      await transferWhole({ ...transfer, bytes: memory }, some);
      if (verb === "read") bytes.set(memory);
    } finally {
      this.#pool.give(slot);
    }
  }

  /**
   * Reads in the thread pool, and repeats the read outside the pool if that is full. The abandoned first read then
   * writes only into its own buffer slot, which it keeps until it has ended.
   */
  #readOrRepeat(transfer: Transfer, slot: PoolBuffer): Promise<void> {
    const memory = this.#pool.view(slot, transfer.bytes.length);
    let isWanted = true;
    const read = async (): Promise<void> => {
      try {
        await transferWhole({ ...transfer, bytes: memory }, readSomeInPool);
        if (isWanted) transfer.bytes.set(memory);
      } finally {
        this.#pool.give(slot);
      }
    };
    return this.#attempt(read(), () => {
      isWanted = false;
      return this.#transferOnce(transfer);
    });
  }
}

async function closeAll(descriptors: readonly (number | undefined)[]): Promise<void> {
  for (const descriptor of new Set(descriptors))
    if (descriptor !== undefined) await closeDescriptor(descriptor);
}
