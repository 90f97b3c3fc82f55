import { openBlockDevice } from "@holdfast/block-device";
import { deferAsync, type Logger, SILENT_LOGGER } from "@holdfast/environment/internal";
import { isMemberAddress, needsDisk } from "@holdfast/remote";
import {
  FOLDER_LABEL,
  readSuperToRenew,
  type SuperReading,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";

/** A volume's super block, and where it was read. */
export interface LocalSuper extends SuperReading {
  /** The file or disk itself: `OpenedBlockDevice.identity`. */
  readonly device: string;
}

/** Reads the super block without joining. A renewal may be unfinished; the next opening completes it. */
export async function superOf(
  url: string,
  log: Logger = SILENT_LOGGER,
  signal?: AbortSignal,
): Promise<LocalSuper> {
  if (isMemberAddress(url)) throw needsDisk("this command");
  const device = await openBlockDevice(url, { readOnly: true, log, ...(signal && { signal }) });
  await using _ = deferAsync(() => device.close());
  return { ...(await readSuperToRenew(device, VOLUME_FORMAT_HASH)), device: device.identity };
}

/** True for a volume that was made for a folder, or restored from one. False if it cannot be read: its next opening says why. */
export async function isOfFolder(path: string): Promise<boolean> {
  const [found] = await Promise.allSettled([superOf(path)]);
  return found.status === "fulfilled" && found.value.superBlock.label === FOLDER_LABEL;
}
