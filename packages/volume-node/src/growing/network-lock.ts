/*
 * The lock under which a file on a network file system grows (A6).
 *
 * Such a file system cannot append: the client chooses the offset. Zeros that are delayed on one host would overwrite the data that others
 * have written since they finished the growth. So nobody grows the file without its lock, and the zeros go through the locked descriptor.
 * NFS frees the lock of a silent host after its lease, and Linux then fails the writes of that descriptor: see "Lost locks" in fcntl(2).
 */
import { type Clock, sleep } from "@holdfast/environment/internal";
import { GrowRefusedError } from "@holdfast/volume";
import { type FileLock, tryLockFile } from "../files/file-lock.ts";

/** Longer than the usual lease of NFS, 90 s. */
const PATIENCE_MS = 120_000;

const AGAIN_MS = 500;

/** Waits for the lock of the file. @throws {@link GrowRefusedError}, {@link CancelledError} */
export async function lockOverNetwork(path: string, clock: Clock, signal?: AbortSignal): Promise<FileLock> {
  const untilMs = clock.now() + PATIENCE_MS;
  let lock = await tryLockFile(path, { isAbsent: false });
  while (lock === "taken") {
    if (clock.now() >= untilMs)
      throw new GrowRefusedError(
        `another process has held the lock of ${path} for ${PATIENCE_MS / 1000} s; resume or end the process that grows it`,
      );
    await sleep(clock, AGAIN_MS, signal);
    lock = await tryLockFile(path, { isAbsent: false });
  }
  if (lock?.isLocked === true) return lock;
  await lock?.release();
  throw new GrowRefusedError(
    `${path} is on a network file system, and cannot be locked; install the program flock of util-linux, or grow it on a host that has it`,
  );
}
