import { checkText, objectWith, type Origin } from "@holdfast/environment/internal";
import type { ObjectStore } from "@holdfast/object-store";
import { lazyOrigin } from "@holdfast/origins";
import { openByPlan } from "../open-volume.ts";
import { storeOrigin } from "./volume-address.ts";
import { storeDriver } from "./store-driver.ts";

/** The objects of a store on another volume. This process joins that volume at the first request, and leaves it on `close()`. */
export function volumeOrigin(url: string, store: string): Origin;
/** The objects of a store that is already open. This origin has no address, so other processes cannot open it. */
export function volumeOrigin(store: ObjectStore): Origin;
export function volumeOrigin(source: string | ObjectStore, store?: string): Origin {
  if (typeof source !== "string" && store === undefined) {
    objectWith("stat", "open", "listFolder")("store", source);
    return lazyOrigin(undefined, async () => storeDriver(source, source.name));
  }
  checkText("url", source);
  checkText("store", store);
  return storeOrigin(source, store, openByPlan);
}
