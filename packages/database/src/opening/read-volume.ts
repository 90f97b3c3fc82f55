/* For commands that need what a handle hides, such as keys in bytes and the properties of datasets. */
import type { VolumePort } from "@holdfast/volume-node";
import { Database } from "../handle/database.ts";

/** Reads from the volume below a handle. `read` runs again if the process has to join meanwhile. */
export function readVolume<T>(
  db: Database,
  read: (volume: VolumePort) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const scope = Database.scopeOf(db);
  return scope.volume.repeat(read, signal, scope);
}
