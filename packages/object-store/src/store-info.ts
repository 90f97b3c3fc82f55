import { BLOCK_BYTES } from "@holdfast/environment";
import type { ObjectStoreInfo } from "./api.ts";
import type { StoreState } from "./protocol/store-messages.ts";

/** The public description of a store. */
export function storeInfo({ name, settings, counts }: StoreState, roomBytes: number): ObjectStoreInfo {
  const { origin, limitBytes, note } = settings;
  return {
    name,
    objectsCount: counts.objectCount,
    filledBytes: counts.filledBytes,
    usedBytes: counts.blocks * BLOCK_BYTES,
    freeBytes: Math.max(0, Math.min(roomBytes, (limitBytes ?? Infinity) - counts.filledBytes)),
    ...(limitBytes === undefined ? {} : { limitBytes }),
    isCache: origin !== undefined || note !== undefined,
    ...(origin === undefined ? {} : { origin }),
  };
}
