/*
 * Object stores for long-running commands. After an eviction or a failure of the device, the process rejoins the volume, and reads
 * continue from their position. That is safe because objects are immutable and need no locks.
 */
import { type SignalOptions, SILENT_LOGGER } from "@holdfast/environment";
import type { CloseOptions } from "@holdfast/member";
import type { StatusReply } from "@holdfast/volume";
import type { ObjectStore, ObjectStoreInfo, ObjectStoreOptions, WaitOptions } from "@holdfast/object-store";
import { LastingVolume } from "../lasting/lasting-volume.ts";
import { openByPlan, type OpenVolumeOptions } from "../open-volume.ts";
import type { VolumePort } from "../volume-port.ts";
import { lastingStore, openStores } from "./lasting-store.ts";

/** The object stores of a volume, across memberships. */
export interface LastingObjects {
  objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore>;
  objectStores(options?: WaitOptions): Promise<readonly ObjectStoreInfo[]>;
  /** False if there was no such store. */
  dropObjectStore(name: string, options?: WaitOptions): Promise<boolean>;
  status(options?: SignalOptions): Promise<StatusReply>;
  /** Rejects when this process cannot be a member any more. */
  readonly ended: Promise<never>;
  close(options?: CloseOptions): Promise<void>;
}

/** Opens a volume. `signal` and `openTimeoutMs` limit the first opening only; `onLost` is called only if there will be no further one. */
export async function openLastingObjects(
  url: string,
  options: OpenVolumeOptions = {},
  open: (url: string, options: OpenVolumeOptions) => Promise<VolumePort> = openByPlan,
): Promise<LastingObjects> {
  const { openTimeoutMs: _, ...later } = options;
  const volume = new LastingVolume({
    open: (opening) =>
      open(
        url,
        opening.fsid === undefined ? { ...options, onLost: opening.onLost } : { ...later, ...opening },
      ),
    rejoining: { role: "service", outlastsEvictions: true, log: options.log ?? SILENT_LOGGER },
  });
  await volume.current(undefined);
  volume.ended.catch((error: Error) => options.onLost?.(error));
  return {
    objects: async (name, storeOptions = {}) =>
      lastingStore(await openStores(volume, name, storeOptions), name),
    objectStores: (wait) => volume.repeat((current) => current.member.objectStores(wait), wait?.signal),
    dropObjectStore: (name, wait) =>
      volume.once((current) => current.member.dropObjectStore(name, wait), wait?.signal),
    status: ({ signal } = {}) => volume.repeat((current) => current.member.status({ signal }), signal),
    ended: volume.ended,
    close: (closeOptions) => volume.close(closeOptions),
  };
}
