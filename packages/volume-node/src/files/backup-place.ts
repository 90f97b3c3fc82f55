/* Where a volume lies, as its continuous backup records it. That tells a database from its copies. */
import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { resolve, sep } from "node:path";
import { devicePath, isOnNetwork } from "@holdfast/block-device/internal";
import { withoutSecrets } from "@holdfast/environment/internal";
import { locationOf } from "@holdfast/monitoring";
import { BACKUP_PLACE_LENGTH } from "@holdfast/volume/internal";
import { statOf } from "./folders.ts";

/** The location in the form that `holdfast restore` takes as its target. */
export function backupLocationOf(url: string): string {
  if (locationOf(url) !== url) return resolve(locationOf(url)) + sep;
  return withoutSecrets(devicePath(url) === url ? resolve(url) : url);
}

/** A hash of a host's name and a result of {@link backupLocationOf}. */
export function backupPlaceOf(location: string | undefined, host: string = hostname()): string {
  return createHash("sha256").update(`${host}\n${location}`).digest("hex").slice(0, BACKUP_PLACE_LENGTH);
}

/** True for a disk, an export, or a file on a network file system. Such a volume is one database, whichever host opens it. */
export async function isSharedDisk(url: string): Promise<boolean> {
  const path = devicePath(url);
  return path === undefined || (await statOf(path))?.isFile() !== true || (await isOnNetwork(path));
}
