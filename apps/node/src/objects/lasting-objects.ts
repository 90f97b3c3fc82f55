/*
 * Object stores for long-running commands. After an eviction or a failure of the device, the process joins the volume again, and reads
 * go on where they were. That is safe because objects are immutable and need no locks.
 */
import { type Deferred, deferred, SILENT_LOGGER } from "@holdfast/environment";
import { ClosedError, type CloseOptions, type StatusReply } from "@holdfast/member";
import {
  cancellable,
  type ObjectStore,
  type ObjectStoreInfo,
  type ObjectStoreOptions,
  type WaitOptions,
} from "@holdfast/object-store";
import { LastingMembership } from "../lasting-membership.ts";
import { openVolume, type OpenVolumeOptions, type Volume } from "../open-volume.ts";
import { lastingStore } from "./lasting-store.ts";
import { Renewed, type Successive, type Tenure } from "./renewed.ts";

/** The object stores of a volume, through one membership after another. */
export interface LastingObjects {
  objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
  objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
  /** False if there was no such store. */
  dropObjectStore(name: string, options?: WaitOptions): Promise<boolean>;
  status(signal?: AbortSignal): Promise<StatusReply>;
  /** Rejects when this process cannot be a member any more. */
  readonly ended: Promise<never>;
  close(options?: CloseOptions): Promise<void>;
}

/** Opens a volume. `signal` and `openTimeoutMs` limit the first opening only; `onLost` is called only if there will be no further one. */
export async function openLastingObjects(
  url: string,
  options: OpenVolumeOptions = {},
): Promise<LastingObjects> {
  const volumes = new Volumes(url, options);
  const { ended } = await LastingMembership.open({
    open: (onLost) => volumes.open(onLost),
    log: options.log ?? SILENT_LOGGER,
    signal: volumes.closing.signal,
    outlastsEvictions: true,
  });
  ended.catch((error: Error) => volumes.end(error));
  const volume = new Renewed(volumes, (current) => Promise.resolve(current));
  return {
    objects: (name, storeOptions = {}) => lastingStore(volumes, name, storeOptions),
    objectStores: (wait) => volume.repeat((current) => current.objectStores(wait), wait?.signal),
    dropObjectStore: (name, wait) =>
      volume.once((current) => current.dropObjectStore(name, wait), wait?.signal),
    status: (signal) => volume.repeat((current) => current.status(signal), signal),
    ended,
    close: (closeOptions) => volumes.close(closeOptions),
  };
}

/** The successive openings of one volume. */
class Volumes implements Successive<Volume> {
  readonly closing = new AbortController();
  readonly #url: string;
  #options: OpenVolumeOptions;
  #tenure: Tenure<Volume> | undefined;
  #next: Deferred<void> = deferred();
  #failure: Error | undefined;

  constructor(url: string, options: OpenVolumeOptions) {
    this.#url = url;
    this.#options = options;
  }

  async current(signal: AbortSignal | undefined): Promise<Tenure<Volume>> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#tenure?.membership.isLost === false) return this.#tenure;
      await cancellable(this.#next.promise, signal, "the wait for a new membership");
    }
  }

  async open(onLost: (error: Error) => void): Promise<Volume> {
    const membership = { isLost: false };
    const volume = await openVolume(this.#url, {
      ...this.#options,
      onLost: (error) => {
        membership.isLost = true;
        onLost(error);
      },
    });
    if (this.#failure !== undefined) {
      await volume.close();
      throw this.#failure;
    }
    const { openTimeoutMs: _, ...kept } = this.#options;
    this.#options = { ...kept, fsid: volume.fsid, signal: this.closing.signal };
    this.#tenure = { value: volume, membership };
    this.#wake();
    return volume;
  }

  end(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#wake();
    this.#options.onLost?.(error);
  }

  async close(options: CloseOptions | undefined): Promise<void> {
    this.#failure ??= new ClosedError();
    this.#wake();
    try {
      // A lost membership is closed where the next one is opened.
      if (this.#tenure?.membership.isLost === false) await this.#tenure.value.close(options);
    } finally {
      this.closing.abort();
    }
  }

  #wake(): void {
    this.#next.resolve();
    this.#next = deferred();
  }
}
