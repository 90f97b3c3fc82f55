/* The entry point for most programs: a database that creates itself, grows and rejoins automatically. */
import { strictOptionsOf } from "@holdfast/environment";
import { Database } from "./database.ts";
import { FIRST_SIZE_BYTES } from "../volume/growing/growth-room.ts";
import { findVolume } from "./location.ts";
import { MAIN, openItems } from "./open-dataset.ts";
import { OPEN_OPTIONS, type OpenOptions } from "./options.ts";
import { Scope } from "./scope.ts";
import { SharedVolume } from "./shared-volume.ts";
import { capPathOf, recordCap } from "../volume/growing/size-cap.ts";

/**
 * Opens a database, and makes it if it is missing. Any number of processes may do so at once.
 *
 * @param location - A folder, a volume's path or URL, or ":memory:" for a database that is private to the handle.
 * @example
 * const db = await open("./data");
 * await db.put("user/ada", { born: 1815 });
 * @throws {@link LocationError} when the folder cannot be used; {@link VolumeError} for a file that is not a volume.
 */
export function open(
  location: string | URL,
  options: OpenOptions & { readonly encoding: "bytes" },
): Promise<Database<Uint8Array>>;
export function open(
  location: string | URL,
  options: OpenOptions & { readonly encoding: "text" },
): Promise<Database<string>>;
export function open<T = unknown>(location: string | URL, options?: OpenOptions<T>): Promise<Database<T>>;
export async function open<T>(location: string | URL, given?: OpenOptions<T>): Promise<Database<T>> {
  const options = strictOptionsOf<OpenOptions<T>>(given, OPEN_OPTIONS);
  const { create = true, signal, maxSizeBytes, volume: member } = options;
  const found = await findVolume(location, { create, sizeBytes: FIRST_SIZE_BYTES, maxSizeBytes, signal });
  const shared = SharedVolume.take(found, { member, maxSizeBytes });
  const scope = new Scope(shared);
  try {
    if (found.grows && maxSizeBytes !== undefined)
      await recordCap(capPathOf(found.url), await shared.capacityBytes());
    return new Database(await openItems(scope, MAIN, options));
  } catch (error) {
    // The first error is more useful than one from closing.
    await Promise.allSettled([scope.close({})]);
    throw error;
  }
}
