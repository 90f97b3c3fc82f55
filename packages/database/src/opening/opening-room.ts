/* Refuses an opening if this process has too few file descriptors for another database. */
import { cancellable, defer, hasCode } from "@holdfast/environment/internal";
import { lackOfDescriptors } from "@holdfast/volume-node";
import { TooManyDatabasesError } from "./errors.ts";
import type { Creation } from "./folder.ts";
import { findVolume, type FoundVolume, MEMORY } from "./location.ts";
import { SharedVolume } from "./shared-volume.ts";

/** The openings under way, whose descriptors may not be counted yet. Each promise resolves at the end of its opening. */
const pending: Set<Promise<void>> = new Set();

/**
 * Finds the volume of a location, and lets `open` open it. A location that is open already needs no descriptors, and a refused one is not
 * created. Near the limit, openings take place one after the other.
 *
 * @throws {@link TooManyDatabasesError}, and as `findVolume`.
 */
export async function openWithRoom<T>(
  location: string | URL,
  creation: Creation,
  open: (found: FoundVolume) => Promise<T>,
): Promise<T> {
  if (location === MEMORY) return await open(await findVolume(location, creation));
  let lack = lackNow();
  for (; lack !== undefined && pending.size > 0; lack = lackNow())
    await cancellable(Promise.all(pending), creation.signal, "the wait for other openings");
  const end = Promise.withResolvers<void>();
  pending.add(end.promise);
  using _ = defer(() => {
    pending.delete(end.promise);
    end.resolve();
  });
  return await open(
    await (lack === undefined ? findVolume(location, creation) : findOpen(location, creation, lack)),
  );
}

function lackNow(): string | undefined {
  const { count } = SharedVolume;
  return count + pending.size === 0 ? undefined : lackOfDescriptors(count, pending.size);
}

async function findOpen(location: string | URL, creation: Creation, lack: string): Promise<FoundVolume> {
  try {
    const found = await findVolume(location, { ...creation, create: false, backup: undefined });
    if (SharedVolume.has(found)) return found;
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_LOCATION")) throw error;
  }
  throw new TooManyDatabasesError(String(location), lack);
}
