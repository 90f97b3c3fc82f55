/*
 * The serving process of `holdfast mount`: a member of the volume. If its membership ends for good it exits, and the supervisor starts another one.
 */
import type { Logger, Origin } from "@holdfast/environment";
import { type CallOptions, type FileSystem, serveMount } from "@holdfast/fuse";
import type { LastingObjects } from "@holdfast/volume-node";
import { joinAsService, type ServiceMembership } from "../reach/join-as-service.ts";
import { StoreFileSystem } from "./store-file-system.ts";

/** What to serve, and how to take part in the volume. */
export interface ServeStoreOptions extends ServiceMembership {
  readonly store: string;
  readonly origin: Origin | undefined;
  readonly isExecutable: boolean;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Serves until the supervisor or the signal ends it. @throws the error that ended the membership. */
export async function serveStore(options: ServeStoreOptions): Promise<void> {
  const { origin, isExecutable, log } = options;
  const lost = new AbortController();
  let volume: LastingObjects | undefined;
  const start = async ({ signal }: CallOptions): Promise<FileSystem> => {
    volume = await joinAsService(options, { log, signal });
    volume.ended.catch((error: unknown) => lost.abort(error));
    const store = await volume.objects(options.store, { create: false, origin, signal });
    const { isCache } = await store.usage({ signal });
    return new StoreFileSystem(store, { isCache, isExecutable, log });
  };
  try {
    await serveMount(start, { log, signal: AbortSignal.any([options.signal, lost.signal]) });
  } finally {
    await volume?.close();
  }
  lost.signal.throwIfAborted();
}
