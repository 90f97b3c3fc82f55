/*
 * Evicts from caches: the least recently used object first, and within an object from its beginning, which a sequential reader has
 * already passed. Only as many extents are evicted as are needed. An object loses its name with its last extent, unless it is open.
 *
 * Eviction waits for no reader (P9). A reader notices reused blocks by their checksums, and has the range fetched again.
 */
import { BLOCK_BYTES, Mutex, unlessError } from "@holdfast/environment/internal";
import type { ObjectExtent, ObjectHead, StoreState } from "@holdfast/object-store";
import { NoSpaceError } from "@holdfast/volume";
import type { ObjectChange } from "../objects/object-change.ts";
import type { ObjectTree } from "../objects/tree/object-tree.ts";
import type { ServiceContext } from "../service.ts";
import { commitChange, discard, punch } from "./cache-changes.ts";
import type { Uses } from "./uses.ts";

/** A limited cache keeps one name for each block of its limit, but at least this many. Names without data take space too. */
const NAMES_MIN = 256;

/** A name without data is not evicted for bytes during this time, because its reader is about to open it. */
const NEW_NAME_MS = 10_000;

/** The most victims that one commit evicts. */
const VICTIMS_MAX = 128;

/** Options of {@link CacheEvictor}. */
export interface CacheEvictorOptions extends Pick<ServiceContext, "objects" | "committer" | "log"> {
  readonly uses: Uses;
  /** True if the extent was fetched a moment ago. */
  readonly isRecent: (head: ObjectHead, extent: ObjectExtent) => boolean;
  readonly onEvicted: (store: number, bytes: number) => void;
}

/** The amount that has to be evicted. */
interface Demand {
  bytes: number;
  namesCount: number;
  /** True if even bytes that readers are waiting for may be evicted. */
  readonly isUrgent: boolean;
}

/** An extent, or else the name of an object. */
interface Victim {
  readonly head: ObjectHead;
  readonly extent?: ObjectExtent;
}

/** The eviction of one server. */
export class CacheEvictor {
  /** Cached objects that have lost their names and are still open. No index holds them. */
  readonly unnamed: Set<number> = new Set();
  readonly #options: CacheEvictorOptions;
  readonly #mutex: Mutex = new Mutex();

  constructor(options: CacheEvictorOptions) {
    this.#options = options;
  }

  /** Evicts until a store is within its limit, even with the bytes that are being fetched. */
  async trim(store: number, comingBytes: () => number, defaultLimitBytes?: number): Promise<void> {
    const demandOf = async (tree: ObjectTree): Promise<Demand> =>
      excessOf(await tree.stores.get(store), comingBytes(), defaultLimitBytes);
    await this.#mutex.run(async () => {
      while (isUnmet(await this.#options.committer.read((trees) => demandOf(trees.objects)))) {
        if (
          !(await this.#evict(async (change) =>
            this.#choose(change, change.tree.byUse(store), await demandOf(change.tree)),
          ))
        )
          return;
      }
    });
  }

  /** Evicts from any cache, because the volume lacks blocks. False if there is nothing to evict. */
  async shrink(blocks: number): Promise<boolean> {
    const stores = await this.#options.committer.read((trees) => trees.objects.stores.list());
    const caches = stores.filter(
      ({ settings, counts }) => settings.note !== undefined && counts.objectCount > 0,
    );
    if (caches.length === 0 && this.unnamed.size === 0) return false;
    const demand = { bytes: blocks * BLOCK_BYTES, namesCount: 0 };
    return await this.#evict(async (change) => {
      const victims = await this.#choose(change, this.#byUse(change.tree, caches), {
        ...demand,
        isUrgent: false,
      });
      return victims.length > 0
        ? victims
        : await this.#choose(change, this.#byUse(change.tree, caches), { ...demand, isUrgent: true });
    });
  }

  /** One commit of evictions. False if there was no victim. */
  async #evict(choose: (change: ObjectChange) => Promise<readonly Victim[]>): Promise<boolean> {
    const { objects, uses, log, onEvicted } = this.#options;
    const evicting = commitChange(objects, async (change) => {
      await uses.enter(change);
      const victims = await choose(change);
      const evicted: Victim[] = [];
      for (const victim of victims) {
        if (!change.takeStep()) break;
        const { head, extent } = victim;
        if (extent === undefined) await discard(change, await change.tree.head(head.id));
        else await punch(change, { object: head.id, offset: extent.offset, start: extent.start });
        evicted.push(victim);
      }
      return victims.length > 0 ? evicted : undefined;
    });
    const evicted = await unlessError(evicting, NoSpaceError);
    for (const { head, extent } of evicted ?? []) {
      onEvicted(head.store, extent?.bytes ?? 0);
      log.debug(
        { event: "cache.evicted", object: head.id, offset: extent?.offset, bytes: extent?.bytes },
        "a cache has made room",
      );
    }
    return evicted !== undefined;
  }

  async #choose(
    change: ObjectChange,
    order: AsyncIterable<number>,
    demand: Demand,
  ): Promise<readonly Victim[]> {
    const victims: Victim[] = [];
    for await (const object of order) {
      if (!isUnmet(demand)) break;
      const head = await change.tree.head(object);
      if (head === undefined) continue;
      for await (const victim of this.#victimsIn(change, head, demand))
        if (victims.push(victim) === VICTIMS_MAX) return victims;
    }
    return victims;
  }

  /** Yields the victims within one object, and subtracts each from `demand`. */
  async *#victimsIn({ tree, nowMs }: ObjectChange, head: ObjectHead, demand: Demand): AsyncGenerator<Victim> {
    const { objects, isRecent } = this.#options;
    const isOpen = objects.isPinned(head.id);
    if (demand.namesCount <= 0 && head.filledBytes === 0 && Math.abs(nowMs - head.usedMs) < NEW_NAME_MS)
      return;
    const from = (start: number): Promise<ObjectExtent | undefined> =>
      tree.extents.firstIn({ object: head.id, start, end: head.attributes.size });
    for (
      let extent = await from(0);
      extent !== undefined;
      extent = await from(extent.offset + extent.bytes)
    ) {
      if (demand.bytes <= 0 && (isOpen || demand.namesCount <= 0)) return;
      if (isOpen && !demand.isUrgent && isRecent(head, extent)) continue;
      demand.bytes -= extent.bytes;
      yield { head, extent };
    }
    if (isOpen || !head.isNamed) return;
    demand.namesCount -= 1;
    yield { head };
  }

  /** Merges the objects of several caches in LRU order. Unnamed objects come last, because the origin may no longer have them. */
  async *#byUse(tree: ObjectTree, caches: readonly StoreState[]): AsyncGenerator<number> {
    const fronts: { readonly head: ObjectHead; readonly rest: AsyncIterator<number> }[] = [];
    const advance = async (rest: AsyncIterator<number>): Promise<void> => {
      const next = await rest.next();
      const head = next.done === true ? undefined : await tree.head(next.value);
      if (head !== undefined)
        fronts.splice(fronts.findLastIndex((front) => front.head.usedMs <= head.usedMs) + 1, 0, {
          head,
          rest,
        });
    };
    for (const { id } of caches) await advance(tree.byUse(id));
    for (let front = fronts.shift(); front !== undefined; front = fronts.shift()) {
      yield front.head.id;
      await advance(front.rest);
    }
    yield* this.unnamed;
  }
}

function excessOf(
  state: StoreState | undefined,
  comingBytes: number,
  defaultLimitBytes: number | undefined,
): Demand {
  const limitBytes = state?.settings.limitBytes ?? defaultLimitBytes;
  if (state?.settings.note === undefined || limitBytes === undefined)
    return { bytes: 0, namesCount: 0, isUrgent: false };
  const { filledBytes, objectCount } = state.counts;
  return {
    bytes: filledBytes + comingBytes - limitBytes,
    namesCount: objectCount - Math.max(NAMES_MIN, limitBytes / BLOCK_BYTES),
    isUrgent: false,
  };
}

function isUnmet({ bytes, namesCount }: Demand): boolean {
  return bytes > 0 || namesCount > 0;
}
