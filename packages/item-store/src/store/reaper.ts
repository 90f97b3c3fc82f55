/*
 * Turns expired items into deletions, so that watchers see them and their space returns (docs/internals/protocols/lifetimes.md).
 *
 * Each member reaps its memtables, and the server's member also the segments (Z4). A row is always in one of them, or in a journal whose
 * replay makes a segment. The reaper keeps nothing that a successor needs.
 *
 * A round runs when the earliest known expiry is due, or after an event that may have brought an earlier one (Z15).
 */
import { type Aborter, type Cancel, checkLive, makeAborter, onAbort } from "@holdfast/environment/internal";
import { type Lifetime, StaleSegmentError } from "@holdfast/segment/internal";
import { compareBytes, equalBytes, type Key } from "@holdfast/wire-format/internal";
import { DatasetDestroyedError, isWriteBan, writeBanOf } from "../errors/dataset-errors.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";
import { existenceOf } from "../handles/existence.ts";
import type { ItemTable } from "../memtable/item-table.ts";
import type { StorePorts } from "../ports/item-store-ports.ts";
import type { OpenSegments } from "../reading/open-segments.ts";
import { ALL_KEYS } from "../keys/key-ranges.ts";
import { datasetOf, hasUserKey, USER_KEY_OFFSET } from "../keys/user-key.ts";
import { SegmentExpiryIndex, TableExpiryIndex } from "./expiry-indexes.ts";
import { deleteEnded } from "./delete-ended.ts";
import type { Ends, Lifetimes } from "../lifetimes/lifetimes.ts";
import type { LifetimePorts } from "../types/lifetimes.ts";
import type { LiveItemStore } from "../handles/stores.ts";

/** The shortest pause between two rounds. Items that expire within it share locks and commits. */
const ROUND_MS = 250;

/** Timers miss steps of the wall clock, and stop while the machine is suspended. So a long wait reads the wall clock this often. */
const CLOCK_CHECK_MS = 10_000;

/** The due time for work that should run immediately. */
const AT_ONCE = -Infinity;

/** The pause before a retry, after a failure or in a dataset that rejects writes. */
const RETRY_MS = 5000;

/**
 * How long a closing server keeps deleting expired items, so that space is freed even if only short-lived programs open
 * the volume.
 */
const FINISH_MS = 200;

/**
 * The number of keys that all expiry indexes of segments remember together, and the bounds for each index. Fewer keys
 * mean more rereading.
 */
const KEPT_KEYS = { total: 131_072, min: 16, max: 4096 };

/** The number of remembered keys that one round processes. For further keys the segments are read, one per round. */
const ROUND_KEYS = 8192;

/** The dependencies of a {@link Reaper}. */
export interface ReaperSources {
  readonly store: LiveItemStore;
  readonly ports: Pick<StorePorts, "clock" | "random" | "manifest" | "refreshManifest">;
  readonly member: LifetimePorts;
  readonly lifetimes: Lifetimes;
  readonly readers: OpenSegments;
  tables(): readonly ItemTable[];
}

/** The reaper of one store. */
export class Reaper {
  readonly #sources: ReaperSources;
  readonly #stop: Aborter = makeAborter();
  #tables: WeakMap<ItemTable, TableExpiryIndex> = new WeakMap();
  #segments: Map<bigint, SegmentExpiryIndex> = new Map();
  #manifestVersion: bigint | undefined;
  /** The datasets whose expired rows could not be deleted, each with the time of its next retry. */
  readonly #postponed: Map<bigint, number> = new Map();
  /** The owners that the last round found alive, and whose end the member will report. */
  #watchedOwners: ReadonlySet<bigint> = new Set();
  /** By the wall clock: when the next round is due. */
  #dueMs = Infinity;
  #timer: { readonly atMs: number; readonly cancel: Cancel } | undefined;
  #running: Promise<void> | undefined;

  constructor(sources: ReaperSources) {
    this.#sources = sources;
  }

  /** Called when a row with a lifetime enters a memtable. Schedules a round for its expiry. */
  expect({ endMs, owner }: Lifetime): void {
    const dueMs = owner === undefined || this.#watchedOwners.has(owner) ? endMs : AT_ONCE;
    if (dueMs < this.#dueMs) this.#schedule(dueMs);
  }

  /** Schedules a round, because new segments may have items with lifetimes. */
  wake(): void {
    if (this.#dueMs !== AT_ONCE) this.#schedule(AT_ONCE);
  }

  /** Called when an owner of ephemeral items may have ended, or when the set of owners that the member monitors has changed. */
  reviewOwners(): void {
    if (this.#watchedOwners.size > 0 || this.#running !== undefined) this.wake();
  }

  /** Deletes expired items for a short time, and then stops. */
  async finish(): Promise<void> {
    const { clock } = this.#sources.ports;
    const cancel = clock.at(clock.now() + FINISH_MS, () => this.stop());
    this.#running ??= this.#run();
    await Promise.race([this.#running, new Promise<void>((resolve) => onAbort(this.#stop.signal, resolve))]);
    cancel();
    this.stop();
  }

  /** Stops the reaper permanently. */
  stop(): void {
    this.#timer?.cancel();
    this.#stop.abort();
  }

  /** Schedules the next round. While rounds are running, the timer is set only after they end. */
  #schedule(dueMs: number, pauseMs = ROUND_MS): void {
    this.#dueMs = Math.min(this.#dueMs, dueMs);
    if (this.#running !== undefined || this.#stop.signal.aborted) return;
    const { ports, lifetimes, member } = this.#sources;
    const { clock } = ports;
    const leftMs = this.#dueMs - lifetimes.nowMs;
    const waitMs = leftMs === Infinity ? leftMs : Math.min(leftMs, member.clockCheckMs ?? CLOCK_CHECK_MS);
    const atMs = Math.max(clock.now() + pauseMs, Math.min(clock.now() + waitMs, this.#resumeAtMs));
    if (atMs >= (this.#timer?.atMs ?? Infinity)) return;
    this.#timer?.cancel();
    const cancel = clock.at(atMs, () => {
      this.#timer = undefined;
      if (this.#dueMs <= lifetimes.nowMs || this.#resumeAtMs <= clock.now()) this.#running ??= this.#run();
      else this.#schedule(this.#dueMs, 1);
    });
    this.#timer = { atMs, cancel };
  }

  get #resumeAtMs(): number {
    return [...this.#postponed.values()].reduce((a, b) => Math.min(a, b), Infinity);
  }

  async #run(): Promise<void> {
    this.#dueMs = Infinity;
    try {
      while (await this.#round()) await this.#pause();
      this.#running = undefined;
      this.#schedule(this.#nextDueMs());
    } catch (error) {
      this.#warn(error);
      this.#startOver();
      this.#running = undefined;
      this.#schedule(AT_ONCE, RETRY_MS);
    }
  }

  /** The time of the next round. It is immediate if some owner is not monitored, because such owners must be polled. */
  #nextDueMs(): number {
    let dueMs = Infinity;
    for (const { owners, nextEndMs } of [...this.#followTables(), ...this.#segments.values()]) {
      for (const owner of owners) if (!this.#watchedOwners.has(owner)) return AT_ONCE;
      dueMs = Math.min(dueMs, nextEndMs);
    }
    return dueMs;
  }

  /** Reads at most one segment, so that a backlog does not delay newly expired items. True if more may be due. */
  async #round(): Promise<boolean> {
    await this.#resumePostponed();
    await this.#followManifest();
    const indexes = [...this.#followTables(), ...this.#segments.values()];
    const owners = new Set(indexes.flatMap((index) => [...index.owners]));
    const ends = await this.#sources.lifetimes.ends(owners, this.#stop.signal);
    this.#watchedOwners = new Set(
      [...owners].filter((owner) => !ends.owners.has(owner) && this.#sources.member.reportsEndOf?.(owner)),
    );
    const share = Math.max(KEPT_KEYS.min, ROUND_KEYS / indexes.length);
    await this.#delete(
      indexes.flatMap((index) => index.take(ends, share)),
      ends,
    );
    const segment = this.#chooseSegment(ends);
    if (segment !== undefined) await this.#delete(await this.#read(segment, ends), ends);
    return segment !== undefined;
  }

  #followTables(): readonly TableExpiryIndex[] {
    return this.#sources.tables().map((table) => {
      const index = this.#tables.getOrInsertComputed(table, () => new TableExpiryIndex(table));
      index.catchUp();
      return index;
    });
  }

  async #followManifest(): Promise<void> {
    const { ports, member } = this.#sources;
    if (!member.reapsSegments()) return this.#forgetSegments();
    await ports.refreshManifest();
    const { version, view } = ports.manifest();
    if (version === this.#manifestVersion) return;
    const known = this.#segments;
    const refs = view.sourcesIn(ALL_KEYS).filter(({ firstEndMs }) => firstEndMs !== undefined);
    this.#segments = new Map(refs.map((ref) => [ref.id, known.get(ref.id) ?? new SegmentExpiryIndex(ref)]));
    this.#manifestVersion = version;
  }

  /**
   * Picks a due segment at random. Otherwise successive short-lived programs would all reread the same rows, which are
   * already deleted.
   */
  #chooseSegment(ends: Ends): SegmentExpiryIndex | undefined {
    const { clock, random } = this.#sources.ports;
    const now = clock.now();
    const due = [...this.#segments.values()].filter(
      (index) => index.restsUntilMs <= now && index.needsReading(ends),
    );
    if (due.length === 0) return undefined;
    return due.find((index) => index.mayHaveLostOwner(ends)) ?? due[random.u32() % due.length];
  }

  async #read(index: SegmentExpiryIndex, ends: Ends): Promise<readonly Key[]> {
    const { readers, ports } = this.#sources;
    const { total, min, max } = KEPT_KEYS;
    const keptMax = Math.min(Math.max(min, Math.floor(total / this.#segments.size)), max);
    try {
      const reader = readers.find(index.ref) ?? (await readers.open(index.ref));
      return await index.read(reader.stream(ALL_KEYS), { ends, keptMax, pause: () => this.#pause() });
    } catch (error) {
      if (!(error instanceof StaleSegmentError)) throw error;
      // Skips the segment for now. If it was compacted, its rows are in other segments. If it is damaged, it must not
      // block the rest.
      index.restsUntilMs = ports.clock.now() + RETRY_MS;
      await this.#followManifest();
      if (this.#segments.has(index.ref.id)) this.#warn(error);
      return [];
    }
  }

  async #delete(suggested: readonly Key[], ends: Ends): Promise<void> {
    const { store } = this.#sources;
    const { signal } = this.#stop;
    for (const [id, keys] of byDataset(suggested)) {
      if (this.#postponed.has(id)) continue;
      const life = id === MAIN_DATASET ? undefined : existenceOf(store, String(id), id);
      try {
        await deleteEnded(keys, { store, life, ends, signal });
      } catch (error) {
        if (error instanceof DatasetDestroyedError) continue;
        if (!isWriteBan(error)) this.#warn(error);
        this.#postpone(id);
      }
    }
  }

  #postpone(dataset: bigint): void {
    this.#postponed.set(dataset, this.#sources.ports.clock.now() + RETRY_MS);
  }

  async #resumePostponed(): Promise<void> {
    const { store, ports } = this.#sources;
    for (const [id, atMs] of this.#postponed) {
      if (atMs > ports.clock.now()) continue;
      const info = await store.directory?.find(id, this.#stop.signal);
      if (info !== undefined && writeBanOf(info) !== undefined) this.#postpone(id);
      else {
        this.#postponed.delete(id);
        this.#startOver();
      }
    }
  }

  /** Discards the expiry indexes, so that all expired rows are reported again. */
  #startOver(): void {
    this.#tables = new WeakMap();
    this.#forgetSegments();
  }

  #forgetSegments(): void {
    this.#segments.clear();
    this.#manifestVersion = undefined;
  }

  async #pause(): Promise<void> {
    await this.#sources.ports.clock.yield();
    checkLive(this.#stop.signal, "the deletion of ended items");
  }

  #warn(error: unknown): void {
    if (this.#stop.signal.aborted) return;
    this.#sources.member.log.warn(
      { event: "item.reap-failed", pauseMs: RETRY_MS, err: error },
      "the deletion of ended items failed and will be repeated",
    );
  }
}

/** The distinct keys of users in each dataset, in order. */
function byDataset(keys: readonly Key[]): ReadonlyMap<bigint, readonly Key[]> {
  const groups = new Map<bigint, Key[]>();
  let group: Key[] = [];
  for (const key of keys.filter(hasUserKey).sort(compareBytes)) {
    const last = group.at(-1);
    if (last === undefined || !isSameDataset(last, key)) {
      group = [key];
      groups.set(datasetOf(key), group);
    } else if (!equalBytes(last, key)) group.push(key);
  }
  return groups;
}

function isSameDataset(a: Key, b: Key): boolean {
  for (let index = 0; index < USER_KEY_OFFSET; index += 1) if (a[index] !== b[index]) return false;
  return true;
}
