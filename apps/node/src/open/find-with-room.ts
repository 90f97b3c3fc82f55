/* Finds the volume of a location, unless this process has no room for another database. */
import { hasCode } from "@holdfast/environment/internal";
import { lackOfDescriptors } from "../volume/descriptor-room.ts";
import { TooManyDatabasesError } from "./errors.ts";
import type { Creation } from "./folder.ts";
import { findVolume, type FoundVolume, MEMORY } from "./location.ts";
import { SharedVolume } from "./shared-volume.ts";

/** As `findVolume`. A location that is open already needs no room, and a refused one is not created. @throws {@link TooManyDatabasesError} */
export async function findWithRoom(location: string | URL, creation: Creation): Promise<FoundVolume> {
  const { count } = SharedVolume;
  const lack = count === 0 || location === MEMORY ? undefined : lackOfDescriptors(count);
  if (lack === undefined) return await findVolume(location, creation);
  try {
    const found = await findVolume(location, { ...creation, create: false });
    if (SharedVolume.has(found)) return found;
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_LOCATION")) throw error;
  }
  throw new TooManyDatabasesError(String(location), lack);
}
