/*
 * What the members of the tour can do. Each action uses only the public interface of `holdfast`.
 */
import assert from "node:assert/strict";
import {
  type CacheStatus,
  type CheckReport,
  type Lock,
  type LockList,
  type ObjectStore,
  type ObjectStoreOptions,
  openVolume,
  type OpenVolumeOptions,
  type StatusReply,
  type Volume,
} from "holdfast";

/** How a member joins. */
export interface JoinOptions extends Pick<OpenVolumeOptions, "listen" | "lockLeaseMs"> {
  readonly name: string;
}

/** The fields of a log line that scenes read. */
export interface Logged {
  readonly event?: string;
  readonly term?: bigint;
  readonly adoptedTerm?: bigint;
  readonly job?: bigint;
  readonly worker?: bigint;
  readonly outputs?: number | bigint;
}

/** Longer than the defaults, so that a busy machine replaces no server. A kill is still noticed at once. */
const PATIENT: OpenVolumeOptions = {
  lockLeaseMs: 60_000,
  timing: {
    recoveryMs: 8000,
    leaseMs: 1900,
    ownLeaseMs: 1900,
    session: { peerTimeoutMs: 8000, greetingTimeoutMs: 6000 },
    quorum: { electionTimeoutMs: 8000, deviceStallMs: 30_000 },
  },
};

/** One member. */
export class Actions {
  readonly #log: Logged[] = [];
  readonly #locks: Map<string, Lock> = new Map();
  #joined: Volume | undefined;
  #opened: ObjectStore | undefined;

  async join(path: string, options: JoinOptions): Promise<void> {
    const note = (facts: object): void => void this.#log.push(facts);
    const log = { debug: note, info: note, warn: note, error: note };
    this.#joined = await openVolume(path, { ...PATIENT, ...options, log });
  }

  logged(event: string): readonly Logged[] {
    return this.#log.filter((line) => line.event === event);
  }

  status(): Promise<StatusReply> {
    return this.#volume.status();
  }

  check(): Promise<CheckReport> {
    return this.#volume.check();
  }

  /** To measure the space, the server has the writers turn their journals into segments. */
  async writeSegments(): Promise<void> {
    await this.#volume.space();
  }

  datasets(): Promise<readonly string[]> {
    return this.#volume.datasets();
  }

  /** Creates the dataset if it is missing. */
  async put(name: string, items: Readonly<Record<string, string>>): Promise<void> {
    if (!(await this.datasets()).includes(name)) await this.#volume.createDataset(name);
    const dataset = await this.#volume.dataset(name);
    await dataset.batch(Object.entries(items).map(([key, value]) => ({ key, value })));
  }

  async items(name: string): Promise<Record<string, string>> {
    const items: Record<string, string> = {};
    for await (const { key, value } of (await this.#volume.dataset(name)).as("text").scan())
      items[key] = value;
    return items;
  }

  /** Reads a key of `main`. Then repeats the read synchronously, which works only under a cached lock, and counts the hits. */
  async get(key: string, repeats: number = 0): Promise<{ value: string | undefined; hitsCount: number }> {
    const main = await this.#volume.dataset();
    const value = await main.as("text").get(key);
    const hits = Array.from({ length: repeats }, () => main.tryGet(key)?.value).filter(
      (bytes) => bytes !== undefined && Buffer.from(bytes).toString() === value,
    );
    return { value, hitsCount: hits.length };
  }

  async snapshot(datasets: readonly string[], name: string): Promise<void> {
    await this.#volume.snapshot(datasets, name);
  }

  async promote(name: string): Promise<void> {
    await (await this.#volume.dataset(name)).promote();
  }

  /** Waits for a named lock, keeps it, and resolves with its token. */
  async lock(name: string): Promise<bigint> {
    const lock = await this.#volume.lock(name);
    this.#locks.set(name, lock);
    return lock.token;
  }

  /** "held", or the code of the reason why not. */
  lockState(name: string): string {
    const lock = this.#locks.get(name);
    assert(lock !== undefined);
    return lock.isHeld ? "held" : String(lock.signal.reason.code);
  }

  locks(prefix: string): Promise<LockList> {
    return this.#volume.locks({ prefix });
  }

  /** Opens the store that the following actions use. */
  async openStore(name: string, options?: ObjectStoreOptions): Promise<void> {
    this.#opened = await this.#volume.objects(name, options);
  }

  async putObject(name: string, bytes: Uint8Array): Promise<void> {
    await this.#store.put(name, bytes);
  }

  readObject(name: string, range?: { readonly end: number }): Promise<Uint8Array> {
    return this.#store.read(name, range);
  }

  /** Fetches for other members from now on. A failure ends the process. */
  startFilling(): void {
    void this.#store.fill();
  }

  cacheStatus(): Promise<CacheStatus> {
    return this.#store.cacheStatus();
  }

  get #volume(): Volume {
    return this.#joined ?? assert.fail("join comes first");
  }

  get #store(): ObjectStore {
    return this.#opened ?? assert.fail("openStore comes first");
  }
}
