/*
 * Makes the file of a volume longer while it is in use.
 *
 * It only appends. So a process that was paused here overwrites nothing, even if another one has finished the growth meanwhile. A network file
 * system needs a lock for that: see network-lock.ts.
 */
import { constants } from "node:fs";
import {
  closeDescriptor,
  openDescriptor,
  statDescriptor,
  syncDescriptor,
  writeSome,
} from "@holdfast/block-device/internal";
import { checkLive, isError, MIB } from "@holdfast/environment/internal";
import { formatSize } from "@holdfast/text";
import { GrowRefusedError } from "@holdfast/volume";
import { freeSpaceOf } from "./free-space.ts";
import type { GrowOptions } from "./grow-options.ts";

/** Zeros are appended in pieces of this size, each synced before the next. Otherwise a member's sync would wait for all pending zeros. */
const PIECE_BYTES = 4 * MIB;

/** The buffer of zeros is reused, because a bulk load grows its volume many times. */
let lastZeros: WeakRef<Uint8Array> | undefined;

/** The file to extend. */
export interface ShortFile {
  readonly path: string;
  /** The descriptor that holds the file's lock, if the zeros must be written through it. */
  readonly locked: number | undefined;
  /** Called with the length of each piece of zeros. */
  readonly onAppended?: ((sizeBytes: number) => void) | undefined;
}

/** Appends zeros until the file has `sizeBytes`. @throws {@link GrowRefusedError}, {@link CancelledError}; what was appended stays. */
export async function extendFile(file: ShortFile, sizeBytes: number, options: GrowOptions): Promise<void> {
  try {
    await appendZeros(file, sizeBytes, options);
  } catch (cause) {
    if (!(isError(cause) && "syscall" in cause)) throw cause;
    throw new GrowRefusedError(`${file.path} cannot be extended: ${cause.message}`, { cause });
  }
}

async function appendZeros(
  { path, locked, onAppended }: ShortFile,
  sizeBytes: number,
  { signal, onProgress }: GrowOptions,
): Promise<void> {
  const file = locked ?? (await openDescriptor(path, constants.O_WRONLY | constants.O_APPEND));
  try {
    const missing = async (): Promise<number> =>
      Math.max(0, sizeBytes - Number((await statDescriptor(file)).size));
    const totalBytes = await missing();
    const { freeBytes } = await freeSpaceOf(path);
    if (totalBytes > freeBytes)
      throw new GrowRefusedError(
        `${path} needs ${formatSize(totalBytes)} more, and its file system has ${formatSize(freeBytes)} free; make room there`,
      );
    const zeros = lastZeros?.deref() ?? new Uint8Array(PIECE_BYTES);
    lastZeros = new WeakRef(zeros);
    for (let leftBytes = totalBytes; leftBytes > 0;) {
      checkLive(signal, "growing the volume");
      const appendedBytes = await writeSome(
        file,
        zeros.subarray(0, leftBytes),
        locked === undefined ? undefined : sizeBytes - leftBytes,
      );
      onAppended?.(appendedBytes);
      await syncDescriptor(file);
      leftBytes = await missing();
      onProgress?.({ doneBytes: totalBytes - leftBytes, totalBytes });
    }
    // A length that `truncate` has set must be durable before a commit relies on it.
    await syncDescriptor(file, "fsync");
  } finally {
    if (locked === undefined) await closeDescriptor(file);
  }
}
