/*
 * Drafts: files in a database's folder that are not finished, and will take the name of its volume or of a file beside it.
 *
 * Each member removes all drafts after it has joined, and before it writes. That cleans up after killed processes. It also makes `shrink`
 * safe without a clock: either its draft is gone and cannot replace the volume, or the volume is replaced already and the member's writes
 * are refused.
 */
import { randomUUID } from "node:crypto";
import { lstat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { codeOf, DeviceError, hasCode, type Logger, messageOf } from "@holdfast/environment/internal";
import { devicePath, isOnNetwork, readFolder, realPath } from "@holdfast/block-device/internal";
import { rm } from "@holdfast/host/internal";
import { nodeClock } from "@holdfast/platform-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";

const DRAFT_PREFIX = ".holdfast-draft-";

/** A free name for a draft. Later ones sort after it. */
export function newDraftPath(folder: string): string {
  return join(folder, `${DRAFT_PREFIX}${Math.floor(nodeClock.wallMs())}-${randomUUID()}`);
}

/** The paths of the drafts in a folder. */
export async function draftsIn(folder: string): Promise<readonly string[]> {
  return (await readFolder(folder))
    .filter((name) => name.startsWith(DRAFT_PREFIX))
    .map((name) => join(folder, name));
}

/**
 * Removes the drafts beside a volume. Does nothing unless `url` is the volume of a folder.
 *
 * @throws {@link DeviceError} if a draft of `shrink` may remain. Any other draft only takes space, so its failure is logged.
 */
export async function removeDraftsBeside(url: string, log: Logger): Promise<void> {
  const given = devicePath(url);
  if (given === undefined) return;
  const failed = async (cause: unknown, mayBeOfShrink: boolean): Promise<void> => {
    if (codeOf(cause) === undefined) throw cause;
    // A draft that cannot be removed is dangerous only if `shrink` made it, because it could still replace the volume.
    // That is impossible on a network file system, where `shrink` refuses to run.
    if (!mayBeOfShrink || (await isOnNetwork(given)))
      return log.warn({ event: "drafts.stay", err: cause }, "unfinished files stay beside the volume");
    throw new DeviceError(
      "ERR_HOLDFAST_DEVICE_OPEN",
      `device ${url} cannot be opened, because a "holdfast shrink" that may still replace it cannot be stopped (${messageOf(cause)}): make its folder listable, and remove the folders ${DRAFT_PREFIX}* there`,
      { device: url, offsetBytes: 0n, lengthBytes: 0 },
      { cause },
    );
  };
  let drafts: readonly string[] = [];
  try {
    const path = await realPath(given);
    if (basename(path) === VOLUME_NAME) drafts = await draftsIn(dirname(path));
  } catch (error) {
    // These errors are safe to ignore: `shrink` refuses a folder that some of its users cannot list, and a deleted volume refuses the
    // member's first write.
    if (!hasCode(error, "EACCES", "EPERM", "ENOENT")) await failed(error, true);
  }
  for (const draft of drafts)
    await rm(draft, { force: true, recursive: true, maxRetries: 3 }).catch(async (error: unknown) => {
      // Checks whether the draft that could not be removed may be one of `shrink`. Only those are folders.
      const [facts] = await Promise.allSettled([lstat(draft)]);
      await failed(error, facts.status === "rejected" || facts.value.isDirectory());
    });
}
