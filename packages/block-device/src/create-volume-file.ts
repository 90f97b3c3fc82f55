/*
 * Makes the file that holds a volume.
 */
import { CancelledError, type OptionChecks, optionsOf } from "@holdfast/environment";
import {
  checkBoolean,
  checkLive,
  checkSignal,
  checkText,
  codeOf,
  messageOf,
  sizeUpTo,
  U64_MAX,
  VOLUME_MODE,
} from "@holdfast/environment/stable";
import { currentHost } from "@holdfast/host";
import { open, syncFile } from "@holdfast/host/stable";
import { constants } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { AlignedPool } from "./aligned-pool.ts";
import { openError, refusesDirect } from "./device-request.ts";
import { checkMayFlush } from "./permission-model.ts";

/** How to make a file. */
export interface CreateOptions {
  /**
   * If true, only the length of the file is set, which is immediate. The file may then run out of space later, and the first durable write
   * of each block is slow, because the file system must allocate it. By default the file is filled with zeros.
   */
  readonly sparse?: boolean;
  /** Cancels the call. Bytes that were already written stay in the file. */
  readonly signal?: AbortSignal;
}

const CREATE_OPTIONS: OptionChecks<CreateOptions> = {
  sparse: checkBoolean,
  signal: checkSignal,
};

const MAKING = "making the file";

/** The kernel sends the parts of one write to the disk at once, which hides the latency of a network disk. */
const PIECE_BYTES: number = 8 * 1024 * 1024;

/** Never written to, so it takes addresses and no memory. */
let zeros: Uint8Array | undefined;

/** So much is made durable at once: who gives up waits for no more than that, which takes a disk a few seconds. */
const SYNC_BYTES: number = 256 * 1024 * 1024;

const SIZE_GRANULE_BYTES = 4096n;

/**
 * Makes a file of `sizeBytes` zero bytes, or extends a shorter file and keeps its content. Durable when it resolves.
 * Users outside its group get no access to a new file.
 *
 * @param size - In bytes: a multiple of 4096, at least 4096. A file that is longer is left as it is.
 * @throws RangeError when the size is impossible.
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN` when the file cannot be made or there is no space for it,
 *   {@link CancelledError}.
 */
export async function createVolumeFile(
  path: string,
  size: number | bigint,
  given?: CreateOptions,
): Promise<void> {
  checkText("path", path);
  if (typeof size !== "bigint") sizeUpTo(U64_MAX)("sizeBytes", size);
  const sizeBytes = BigInt(size);
  const options = optionsOf(given, CREATE_OPTIONS);
  checkLive(options.signal, MAKING);
  checkMayFlush(path);
  if (sizeBytes < SIZE_GRANULE_BYTES || sizeBytes % SIZE_GRANULE_BYTES !== 0n)
    throw new RangeError(`sizeBytes must be a multiple of ${SIZE_GRANULE_BYTES}, not ${sizeBytes}`);
  if (sizeBytes > BigInt(Number.MAX_SAFE_INTEGER))
    throw new RangeError(`a file cannot have ${sizeBytes} bytes`);
  try {
    await growFile(path, Number(sizeBytes), options);
    await currentHost().files.syncFolder(dirname(path));
  } catch (cause) {
    if (cause instanceof CancelledError) throw cause;
    const isFolderMissing = codeOf(cause) === "ENOENT";
    const reason = isFolderMissing ? `there is no folder ${dirname(path)}: make it first` : messageOf(cause);
    throw openError(path, reason, cause);
  }
}

/** Past the page cache where that is possible: gigabytes of zeros would push out what other programs of the host have there. */
async function growFile(path: string, sizeBytes: number, options: CreateOptions): Promise<void> {
  const { O_CREAT, O_RDWR } = constants;
  try {
    await growAndClose(
      await open(path, O_RDWR | O_CREAT | currentHost().files.directFlag, VOLUME_MODE),
      sizeBytes,
      options,
    );
  } catch (error) {
    // The file system has no O_DIRECT, or the file ends within a sector.
    if (!refusesDirect(error)) throw error;
    await growAndClose(await open(path, O_RDWR | O_CREAT, VOLUME_MODE), sizeBytes, options);
  }
}

async function growAndClose(
  file: FileHandle,
  sizeBytes: number,
  { sparse, signal }: CreateOptions,
): Promise<void> {
  try {
    const { size } = await file.stat();
    if (size >= sizeBytes) return;
    if (sparse === true) await file.truncate(sizeBytes);
    else await writeZeros(file, { start: size, end: sizeBytes }, signal);
    await syncFile(file);
  } finally {
    await file.close();
  }
}

async function writeZeros(
  file: FileHandle,
  { start, end }: { readonly start: number; readonly end: number },
  signal: AbortSignal | undefined,
): Promise<void> {
  zeros ??= new AlignedPool([{ sizeBytes: PIECE_BYTES, count: 1 }]).memory;
  let position = start;
  let durableEnd = start;
  while (position < end) {
    checkLive(signal, MAKING);
    const wanted = Math.min(PIECE_BYTES, end - position);
    const { bytesWritten } = await file.write(zeros, 0, wanted, position);
    position += bytesWritten;
    if (position - durableEnd < SYNC_BYTES) continue;
    await syncFile(file);
    durableEnd = position;
  }
}
