/*
 * Decides whether a name in a cache is an object or a folder, when the volume has no folder of that name.
 *
 * The kernel looks a path up part by part, and does not say whether another part follows. An origin that cannot list does not know its folders, so they are
 * guessed: a name without an extension is a folder unless the origin delivers something other than an index page for it.
 */
import { hasCode, signalWithin } from "@holdfast/environment/internal";
import type { FetchOptions, ObjectInfo, ObjectStore } from "@holdfast/object-store";
import { hasExtension, hasFolder } from "@holdfast/volume-node";

/** Longest time that the lookup of a known object waits for an origin that is down. */
const FOLDER_CHECK_MS = 2000;

/** Undefined if the name is neither an object nor a folder. */
export async function lookUpInCache(
  cache: ObjectStore,
  name: string,
  options: FetchOptions,
): Promise<ObjectInfo | "folder" | undefined> {
  let object: ObjectInfo | undefined;
  try {
    object = await cache.stat(name, options);
  } catch (error) {
    if (isRefusal(error) && (await isOriginFolder(cache, name, options))) return "folder";
    throw error;
  }
  if (object === undefined) return (await isOriginFolder(cache, name, options)) ? "folder" : undefined;
  return (await givesWayToFolder(cache, object, options)) ? "folder" : object;
}

async function isOriginFolder(cache: ObjectStore, name: string, options: FetchOptions): Promise<boolean> {
  return (await askOrigin(cache, name, options)) ?? !hasExtension(name);
}

/** Most objects are decided here without another request to the origin. */
async function givesWayToFolder(
  cache: ObjectStore,
  { name, filledBytes, contentType }: ObjectInfo,
  options: FetchOptions,
): Promise<boolean> {
  const isPage = contentType?.startsWith("text/html") ?? false;
  if (hasExtension(name) || (filledBytes > 0 && !isPage)) return false;
  const signal = signalWithin(FOLDER_CHECK_MS, options.signal);
  try {
    return (await askOrigin(cache, name, { signal })) ?? isPage;
  } catch (error) {
    if (signal.aborted && options.signal?.aborted !== true) return isPage;
    throw error;
  }
}

/** Whether the origin has this folder; undefined if it cannot list, or does not allow it. */
async function askOrigin(
  cache: ObjectStore,
  name: string,
  options: FetchOptions,
): Promise<boolean | undefined> {
  try {
    return (await cache.canList(options)) ? await hasFolder(cache, name, options) : undefined;
  } catch (error) {
    if (isRefusal(error)) return undefined;
    throw error;
  }
}

/** Web servers give these errors for folders whose index they do not show. */
function isRefusal(error: unknown): boolean {
  return hasCode(error, "ERR_HOLDFAST_ORIGIN_DENIED", "ERR_HOLDFAST_ORIGIN_INVALID");
}
