/*
 * Writes a file of a backup folder as a hidden part, and names it when it is whole and durable. The part is opened only once, because a
 * mount of a bucket cannot append to a file.
 */
import { randomUUID } from "node:crypto";
import { type FileHandle, open, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  copyBytes,
  defer,
  hasCode,
  MIB,
  OWNER_MODE,
  signalWithin,
  unlessAborted,
  unlessError,
  VOLUME_MODE,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { rename, rm, syncFile } from "@holdfast/host/internal";
import { handOver, makeFolder, statOf, syncFolder } from "@holdfast/volume-node";
import { type FolderCall, inSlot, onDisk } from "./folder-calls.ts";

/** A part that has not grown for so long was left by a killed process. If its writer lives after all, that put fails. */
export const ABANDONED_MS = 600_000;

/** Each batch is synced, so that a slow disk shows progress. */
const BATCH_BYTES = 4 * MIB;

/** A failed put waits at most this long for the removal of its part. */
const REMOVAL_MS = 2000;

/** Each delete may remove the empty folder that a put has just made. */
const RENAMES_MAX = 20;

/** A folder with the bit set-group-ID that its group may write to is meant to be shared. */
const SHARED_FOLDER = 0o2020;

const PART = /^\.[\da-f-]{36}\.part$/;

/** The part of a piece rests while the piece's large objects are written. */
const ownParts = new Set<string>();

/** Resolves with the size of the file. */
export async function writeThroughPart(
  call: FolderCall,
  key: string,
  bytes: AsyncIterable<Uint8Array>,
): Promise<number> {
  const part = join(call.address, `.${randomUUID()}.part`);
  const batch: Uint8Array[] = [];
  let [sizeBytes, writtenBytes] = [0, 0];
  let file: FileHandle | undefined;
  let writing: Promise<void> | undefined;
  const append = async (): Promise<void> => {
    if (file === undefined) {
      const folder = await stat(call.address);
      file = await open(
        part,
        "wx",
        (folder.mode & SHARED_FOLDER) === SHARED_FOLDER ? VOLUME_MODE : OWNER_MODE,
      );
      // On a mount of a bucket, all files have one owner, and a file that is being written cannot be opened again.
      if ((await file.stat()).uid !== folder.uid) await handOver(part);
    }
    await file.writeFile(Buffer.concat(batch.splice(0)));
    await syncFile(file);
    writtenBytes = sizeBytes;
  };
  const write = (): Promise<void> => (writing = append());
  const close = async (): Promise<void> => await file?.close();
  ownParts.add(part);
  using _ = defer(() => ownParts.delete(part));
  try {
    for await (const chunk of bytes) {
      batch.push(copyBytes(chunk));
      sizeBytes += chunk.length;
      if (sizeBytes - writtenBytes >= BATCH_BYTES || call.signal?.aborted === true) await onDisk(call, write);
    }
    await onDisk(call, write);
    // Such a mount stores the file now, and reports here if it cannot.
    await onDisk(call, close);
    await onDisk(call, () => giveName({ part, path: join(call.address, key) }));
    return sizeBytes;
  } catch (error) {
    if (writing === undefined) throw error;
    // On a hanging mount, this goes on when the mount returns.
    const removal = Promise.allSettled([writing]).then(() =>
      inSlot(() => close().finally(() => rm(part, { force: true }))),
    );
    // The first error is the cause. A part that stays is removed as abandoned.
    await Promise.allSettled([unlessAborted(removal, signalWithin(REMOVAL_MS), () => error)]);
    throw error;
  }
}

/** Removes the parts of killed processes, except those that only another user may remove. */
export async function removeAbandonedParts(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const part = join(folder, name);
    const facts = PART.test(name) && !ownParts.has(part) ? await statOf(part) : undefined;
    if (facts?.isFile() === true && wallClockMs() - facts.mtimeMs > ABANDONED_MS)
      await unlessError(rm(part, { force: true }), "EPERM", "EACCES");
  }
}

async function giveName({ part, path }: Readonly<Record<"part" | "path", string>>): Promise<void> {
  for (let attempt = 1; ; attempt += 1)
    try {
      if (attempt > 1) await makeFolder(dirname(path));
      await rename(part, path);
      return await syncFolder(dirname(path));
    } catch (error) {
      // Without the part, the backup's own folder may be gone, and must not be made again.
      if (!hasCode(error, "ENOENT") || attempt === RENAMES_MAX || (await statOf(part)) === undefined)
        throw error;
    }
}
