/*
 * The object stores of one member, and the parts that they share. A member creates this at its first use of objects.
 */
import {
  type Aborter,
  type BlockDevice,
  cancellable,
  type Clock,
  type Cryptography,
  type Logger,
  makeAborter,
  MIB,
  optionsOf,
  type Random,
  Semaphore,
  type SignalOptions,
} from "@holdfast/environment/internal";
import {
  BufferPool,
  checkStoreName,
  EXTENT_SEAL_BYTES_MAX,
  ExtentReader,
  IdleTimer,
  OBJECT_EXTENT_BYTES_MAX,
  type ObjectLimits,
  type ObjectPin,
  ObjectRefusal,
  type ObjectStore,
  type ObjectStoreInfo,
  type ObjectStoreOptions,
  type PlainStore,
  refusalError,
  storeInfo,
  type StoreSettings,
  type StoreState,
  type WaitOptions,
  WRITING_BYTES_MAX,
} from "@holdfast/object-store/internal";
import { ClosedError } from "@holdfast/volume";
import type { DoubtfulBlocks } from "../space/doubtful-blocks.ts";
import type { ServerLink } from "../link/server-link.ts";
import { type CacheOptions, cacheSettings, Filling, type FillingOptions } from "@holdfast/caches/internal";
import { BlockPool } from "../objects/block-pool.ts";
import { checkedStore } from "../objects/checked-store.ts";
import { ObjectClient } from "../objects/object-client.ts";
import { ObjectKeep } from "../objects/object-keep.ts";
import { STORE, WAIT } from "../objects/object-options.ts";
import { OwnPins } from "../objects/pins.ts";
import { MemberStore, type StoreParts } from "../objects/member-store.ts";
import { Uploads } from "../objects/uploads.ts";

/** Buffers, windows and tables are released after this time without reads and writes. */
const MEMORY_IDLE_MS = 5000;

/** Options of {@link MemberObjects}. */
export interface MemberObjectsOptions extends FillingOptions {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly random: Random;
  readonly cryptography: Cryptography;
  readonly log: Logger;
  readonly link: ServerLink;
  readonly doubtful: DoubtfulBlocks;
  /** The blocks that a member of this volume takes at a time. */
  readonly refillBlocks: () => number;
  readonly onDamage?: StoreParts["onDamage"];
  readonly objectLimits?: Partial<ObjectLimits>;
}

/** The objects of one member. */
export class MemberObjects {
  readonly #parts: StoreParts & { readonly uploads: Uploads };
  readonly #blocks: BlockPool;
  readonly #filling: Filling;
  readonly #memoryIdle: IdleTimer;
  readonly #buffers: BufferPool = new BufferPool();
  readonly #ending: Aborter = makeAborter();
  #keepsCount = 0;

  constructor(options: MemberObjectsOptions) {
    const { device, clock, log, link } = options;
    const limits: ObjectLimits = {
      extentBytesMax: OBJECT_EXTENT_BYTES_MAX,
      writeBytes: MIB,
      inlineBytesMax: EXTENT_SEAL_BYTES_MAX,
      grantBlocksMax: options.refillBlocks(),
      ...options.objectLimits,
    };
    const client = new ObjectClient(link);
    const ended = this.#ending.signal;
    const buffers = this.#buffers;
    const used = (): void => this.#memoryIdle.use();
    this.#memoryIdle = new IdleTimer(clock, MEMORY_IDLE_MS, () => this.#releaseMemory());
    const grantBlocksMax = (): number => options.objectLimits?.grantBlocksMax ?? options.refillBlocks();
    this.#blocks = new BlockPool({ ...options, client, ended, grantBlocksMax });
    const writer = { blocks: this.#blocks, buffers, writing: new Semaphore(WRITING_BYTES_MAX), limits };
    this.#filling = new Filling({ ...options, client, ended });
    this.#parts = {
      client,
      ended,
      pins: new OwnPins(client, clock, log),
      uploads: new Uploads({ ...options, ...writer, client, ended, onUse: used }),
      extents: new ExtentReader(device, clock, buffers),
      onRead: used,
      onDamage: options.onDamage,
    };
  }

  /** Opens a store, and creates it if need be. */
  async open(name: string, given?: ObjectStoreOptions): Promise<ObjectStore> {
    checkStoreName("name", name);
    const options = this.#filling.withOrigin(optionsOf(given, STORE));
    const state = await cancellable(this.#settle(name, options), options.signal, "opening the object store");
    return checkedStore(this.#filling.storeOf(new MemberStore(state, this.#parts), options));
  }

  /** The stores as the volume holds them: a cache among them never asks its origin. */
  async plainStores(options: WaitOptions): Promise<ReadonlyMap<string, PlainStore>> {
    const { stores } = await this.#parts.client.stores({}, options);
    return new Map(stores.map((state) => [state.name, new MemberStore(state, this.#parts)]));
  }

  /** Creates a keep, which pins objects for a backup once it has begun. */
  keep(): ObjectKeep {
    this.#keepsCount += 1;
    return new ObjectKeep(this.#parts, this.#keepsCount);
  }

  /** Creates or updates a store with the settings of a backup or of another volume. It opens no origin. */
  async putStore(name: string, settings: StoreSettings, { signal }: WaitOptions): Promise<void> {
    checkStoreName("name", name);
    await this.#parts.client.putStore(
      { name, settings, mayCreate: true, mayChange: true },
      { place: { store: name }, signal },
    );
  }

  async list(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]> {
    const { stores, roomBytes } = await this.#parts.client.stores({}, optionsOf(options, WAIT));
    return stores.map((state) => storeInfo(state, roomBytes));
  }

  async drop(name: string, options?: SignalOptions): Promise<boolean> {
    checkStoreName("name", name);
    const { signal } = optionsOf(options, WAIT);
    return await cancellable(
      this.#parts.client.dropStore(name, { signal }),
      signal,
      "dropping the object store",
    );
  }

  /** The pins to report to a new server. */
  pins(): Promise<readonly ObjectPin[]> {
    return this.#parts.pins.report();
  }

  /** Returns unused blocks, because another member needs them. */
  makeRoom(): Promise<void> {
    return this.#blocks.release();
  }

  /** Fails reads and unfinished uploads. Resolves when no write is in flight and all blocks are returned. */
  async close(): Promise<void> {
    this.fail(new ClosedError());
    await this.#filling.close(new ClosedError());
    await this.#parts.uploads.settled();
    await this.#blocks.release();
  }

  /** Ends all use, with the error that ended the membership. */
  fail(error: Error): void {
    this.#ending.abort(error);
    void this.#filling.close(error);
    this.#parts.pins.clear();
    this.#blocks.stop();
    this.#memoryIdle.stop();
    this.#releaseMemory();
  }

  /** Creates or updates a store so that it has the wanted settings. Commits nothing if it already has them. */
  async #settle(name: string, options: CacheOptions): Promise<StoreState> {
    const { client } = this.#parts;
    const asking = { place: { store: name }, signal: options.signal };
    const find = async (): Promise<StoreState | undefined> =>
      (await client.stores({ name }, asking)).stores[0];
    let state = await find();
    if (state === undefined && options.create !== false) {
      await client.putStore(
        { name, settings: wantedSettings(name, undefined, options), mayCreate: true, mayChange: false },
        asking,
      );
      state = await find();
    }
    if (state === undefined) throw refusalError(ObjectRefusal.unknownStore, asking.place);
    const settings = wantedSettings(name, state, options);
    if (!isSameSettings(settings, state.settings))
      await client.putStore({ name, settings, mayCreate: false, mayChange: true }, asking);
    return { ...state, settings };
  }

  #releaseMemory(): void {
    this.#parts.extents.clear();
    this.#buffers.clear();
  }
}

/** Options that were left out keep their stored values. */
function wantedSettings(name: string, state: StoreState | undefined, options: CacheOptions): StoreSettings {
  const limit = Number(options.limitBytes ?? state?.settings.limitBytes ?? Infinity);
  return {
    ...cacheSettings(name, state?.settings, options),
    limitBytes: limit === Infinity ? undefined : limit,
  };
}

function isSameSettings(a: StoreSettings, b: StoreSettings): boolean {
  return a.origin === b.origin && a.limitBytes === b.limitBytes && a.note?.join() === b.note?.join();
}
