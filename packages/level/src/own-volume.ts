/*
 * A volume that a database has opened by itself. Programs for Level know nothing of memberships, so this hides two things:
 *
 *   - Only calls under way keep the process alive. When it has nothing else to do, it leaves the volume in order.
 *   - A membership that has ended, by that or by an eviction, begins anew with the next call. Reads are repeated. A write is never
 *     repeated, because its outcome is unknown.
 */
import { type Change, type Dataset, openVolume, type Volume } from "holdfast";
import type { Connection } from "./connection.ts";
import { isFenced, LevelLocationError } from "./errors.ts";
import { findVolume, type FoundVolume } from "./find-volume.ts";
import { Growth } from "./growth.ts";
import { MAIN, openDataset } from "./open-dataset.ts";
import type { HoldfastLevelOptions } from "./options.ts";

/** After such a pause the process may have stood still and been evicted. A question to the server shows that before a write is risked. */
const SUSPECT_PAUSE_MS = 250;

const TIMER_MS_MAX = 0x7fff_ffff;

interface Membership {
  readonly volume: Volume;
  readonly dataset: Dataset;
  /** Undefined for a volume whose size its owner has chosen. */
  readonly growth: Growth | undefined;
}

/** They share one listener: Node.js warns of more than ten. */
const members = new Set<OwnVolume>();

/** The connection to a path or a URL. */
export class OwnVolume implements Connection {
  readonly #found: FoundVolume;
  #options: HoldfastLevelOptions;
  #membership: Membership | undefined;
  #joining: Promise<Membership> | undefined;
  #leaving: Promise<void> | undefined;
  #keeper: NodeJS.Timeout | undefined;
  #callCount = 0;
  #wroteMs = -Infinity;

  private constructor(found: FoundVolume, options: HoldfastLevelOptions) {
    this.#found = found;
    this.#options = options;
  }

  static async open(location: string, options: HoldfastLevelOptions): Promise<OwnVolume> {
    const found = await findVolume(location, options);
    const isMain = (options.dataset ?? MAIN) === MAIN;
    if (isMain && options.errorIfExists === true && !found.isNew)
      throw new LevelLocationError(location, "exists");
    const own = new OwnVolume(found, isMain ? { ...options, errorIfExists: false } : options);
    await own.#use(() => Promise.resolve());
    return own;
  }

  get dataset(): Dataset | undefined {
    return this.#membership?.dataset;
  }

  async read<T>(work: (dataset: Dataset) => Promise<T>): Promise<T> {
    try {
      return await this.#use(({ dataset }) => work(dataset));
    } catch (error) {
      if (!isFenced(error)) throw error;
      return await this.#use(({ dataset }) => work(dataset));
    }
  }

  async write(changes: readonly Change[]): Promise<void> {
    if (performance.now() - this.#wroteMs > SUSPECT_PAUSE_MS) await this.read((dataset) => dataset.info());
    await this.#use(({ dataset, growth }) => growth?.write(dataset, changes) ?? dataset.batch(changes));
    this.#wroteMs = performance.now();
  }

  close(): Promise<void> {
    const volume = this.#membership?.volume;
    this.#membership = undefined;
    members.delete(this);
    if (members.size === 0) process.off("beforeExit", leaveAll);
    if (volume === undefined) return this.#leaving ?? Promise.resolve();
    const closed = this.#alive(() => volume.close()).catch((error: unknown) => {
      // An evicted member has nothing left to do.
      if (!isFenced(error)) throw error;
    });
    // The first caller gets the error; later ones only wait.
    this.#leaving = closed.catch(() => {});
    return closed;
  }

  #use<T>(work: (membership: Membership) => Promise<T>): Promise<T> {
    return this.#alive(async () => {
      const membership =
        this.#membership ??
        (await (this.#joining ??= this.#join().finally(() => (this.#joining = undefined))));
      try {
        return await work(membership);
      } catch (error) {
        if (isFenced(error)) await this.#dropIfLost(membership);
        throw error;
      }
    });
  }

  /** The error may also come from a snapshot of an earlier membership. */
  async #dropIfLost({ volume, dataset }: Membership): Promise<void> {
    if (await dataset.info().then(() => false, isFenced)) this.#drop(volume);
  }

  #drop(volume: Volume | undefined): void {
    // Closing a lost membership only repeats why it was lost.
    if (volume !== undefined && this.#membership?.volume === volume) this.close().catch(() => {});
  }

  async #join(): Promise<Membership> {
    await this.#leaving;
    const { signal: _onlyForTheFirst, ...lasting } = this.#options.volume ?? {};
    let volume: Volume | undefined;
    const onLost = (error: Error): void => {
      this.#drop(volume);
      lasting.onLost?.(error);
    };
    volume = await openVolume(this.#found.url, { ...this.#options.volume, keepsAlive: false, onLost });
    try {
      const growth = this.#found.isInFolder ? new Growth(volume) : undefined;
      this.#membership = { volume, growth, dataset: await openDataset(volume, this.#options) };
    } catch (error) {
      await volume.close();
      throw error;
    }
    this.#options = {
      ...this.#options,
      createIfMissing: false,
      errorIfExists: false,
      volume: { ...lasting, fsid: volume.fsid },
    };
    if (members.size === 0) process.on("beforeExit", leaveAll);
    members.add(this);
    return this.#membership;
  }

  async #alive<T>(work: () => Promise<T>): Promise<T> {
    if (this.#callCount === 0) this.#keeper = setInterval(() => {}, TIMER_MS_MAX);
    this.#callCount += 1;
    try {
      return await work();
    } finally {
      this.#callCount -= 1;
      if (this.#callCount === 0) clearInterval(this.#keeper);
    }
  }

  /** Leaves, unless an earlier listener of `beforeExit` has begun a call. The event then comes again. */
  leaveIfIdle(): void {
    if (this.#callCount === 0) this.close().catch((error: Error) => process.emitWarning(error));
  }
}

function leaveAll(): void {
  // Behind the program's own listeners, which may still use the database.
  setImmediate(() => {
    for (const member of members) member.leaveIfIdle();
  });
}
