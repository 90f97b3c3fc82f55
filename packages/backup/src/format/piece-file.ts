/*
 * The file of a piece or a blob: a header, and a stream of items in gzip. The stream names the file's key, so a file under another name is
 * detected like damage.
 */
import { pipeline, Readable, type Transform } from "node:stream";
import { constants, createGunzip, createGzip } from "node:zlib";
import {
  codeOf,
  copyBytes,
  defer,
  isRangeError,
  KIB,
  type Logger,
  messageOf,
  MIB,
} from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member/internal";
import {
  FrameReader,
  FrameType,
  ItemsBegin,
  nextItems,
  VolumeEndpointError,
  writeItems,
} from "@holdfast/volume-endpoint/internal";
import { compareBytes, MessageError } from "@holdfast/wire-format/internal";
import type { Bucket, BucketEntry } from "../buckets/bucket.ts";
import { type BackupEntry, type Pages, checkEntry } from "./entries.ts";
import { shortHash } from "./names.ts";

/** A bucket, and the signal that ends the work on it. */
export interface BucketAccess {
  readonly bucket: Bucket;
  readonly signal: AbortSignal;
  /**
   * The path or URL of the database that writes to the bucket, in the form that `holdfast restore` takes as its target.
   */
  readonly location?: string | undefined;
  /** True for a program. Its claims bind the address to its location. */
  readonly isBound?: boolean | undefined;
  /** The identity of a shared disk, whose location may differ between its hosts. */
  readonly disk?: string | undefined;
  /** How long a claimant must wait for an answer of the database, which its claims state. */
  readonly waitMs?: number | undefined;
  /** Where a start reports a long wait. */
  readonly log?: Logger | undefined;
  /** Called with the length of each transfer. */
  readonly onBytes?: ((sizeBytes: number) => void) | undefined;
}

/** A file of the backup is missing or damaged. */
export class DamagedFileError extends BackupError {
  static override readonly name: string = "DamagedFileError";
  readonly key: string;

  constructor(key: string, problem: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_BACKUP_DAMAGED", `the file ${key} ${problem}`, options);
    this.key = key;
  }
}

/** The magic, and a byte each for the version, the compression (1 is gzip) and the encryption (0 is none). */
const HEADER = Buffer.from("HFPIECE\x01\x01\x00", "latin1");

/** Frames are small, because a merge processes each one synchronously on the program's event loop. */
const FRAME_BYTES = 64 * KIB;

/**
 * Files are read in ranges of this size. A merge reads many files at different speeds, and the server would close a
 * streaming connection that idles.
 */
const RANGE_BYTES = 2 * MIB;

export async function putText({ bucket, signal }: BucketAccess, key: string, text: string): Promise<void> {
  await bucket.put(key, Readable.from([Buffer.from(text)]), signal);
}

/** Stores entries under a key. */
export async function writeEntries(
  { bucket, signal, onBytes }: BucketAccess,
  key: string,
  pages: Pages,
): Promise<BucketEntry> {
  const begin = { fromGuid: undefined, toGuid: guidOf(key), after: undefined, nextId: 0n, properties: [] };
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield HEADER;
    const gzip = createGzip({ level: constants.Z_BEST_SPEED, chunkSize: FRAME_BYTES });
    for await (const chunk of through(gathered(writeItems(begin, pages, FRAME_BYTES)), gzip)) {
      onBytes?.(chunk.length);
      yield chunk;
    }
  }
  return { key, sizeBytes: await bucket.put(key, bytes(), signal) };
}

/** The entries of a file. It ends without an error only if the file is whole. @throws {@link DamagedFileError} */
export async function* readEntries(
  access: BucketAccess,
  file: BucketEntry,
  firstRange?: Uint8Array,
): AsyncGenerator<readonly BackupEntry[], void, void> {
  const frames = new FrameReader(
    through(compressedBytes(access, file, firstRange), createGunzip({ chunkSize: FRAME_BYTES })),
    undefined,
  );
  using _ = defer(() => frames.close());
  try {
    if (ItemsBegin.decode(await frames.expect(FrameType.itemsBegin)).toGuid !== guidOf(file.key))
      throw new RangeError("it was written under another name");
    let last: Uint8Array = new Uint8Array(0);
    for (let page = await nextItems(frames); page !== undefined; page = await nextItems(frames)) {
      for (const entry of page) {
        if (compareBytes(last, entry.key) >= 0) throw new RangeError("its keys are out of order");
        checkEntry(entry);
        last = entry.key;
      }
      last = copyBytes(last);
      if (page.length > 0) yield page;
    }
  } catch (cause) {
    const isDamage =
      cause instanceof VolumeEndpointError ||
      cause instanceof MessageError ||
      isRangeError(cause) ||
      codeOf(cause)?.startsWith("Z_");
    throw isDamage === true
      ? new DamagedFileError(file.key, `is damaged (${messageOf(cause)})`, { cause })
      : cause;
  }
}

/** Reads a file to its end. @throws {@link DamagedFileError} */
export async function verifyFile(access: BucketAccess, file: BucketEntry): Promise<void> {
  for await (const page of readEntries(access, file)) void page;
}

/**
 * Reads up to `RANGE_BYTES` of a backup file from `start`. A caller may prefetch a file's first range, and pass it to
 * {@link readEntries}.
 *
 * @throws {@link DamagedFileError}
 */
export async function readRange(
  { bucket, signal, onBytes }: BucketAccess,
  { key, sizeBytes }: BucketEntry,
  start: number,
): Promise<Uint8Array> {
  const length = Math.min(RANGE_BYTES, sizeBytes - start);
  const bytes = await bucket.read(key, { start, length }, signal);
  if (bytes?.length !== length)
    throw new DamagedFileError(key, bytes === undefined ? "is missing" : "is cut off");
  if (start === 0 && !HEADER.equals(bytes.subarray(0, HEADER.length)))
    throw new DamagedFileError(key, "is damaged, or was written by a later release");
  onBytes?.(length);
  return bytes.subarray(start === 0 ? HEADER.length : 0);
}

async function* compressedBytes(
  access: BucketAccess,
  file: BucketEntry,
  firstRange: Uint8Array | undefined,
): AsyncGenerator<Uint8Array> {
  for (let start = 0; start < file.sizeBytes; start += RANGE_BYTES)
    yield start === 0 && firstRange !== undefined ? firstRange : await readRange(access, file, start);
}

/** Copies frames, and joins short ones: each write to zlib is a trip to the thread pool. */
async function* gathered(frames: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let joined = Buffer.alloc(0);
  for await (const frame of frames) {
    joined = Buffer.concat([joined, frame]);
    if (joined.length < FRAME_BYTES) continue;
    yield joined;
    joined = Buffer.alloc(0);
  }
  yield joined;
}

function through(bytes: AsyncIterable<Uint8Array>, transform: Transform): AsyncIterable<Uint8Array> {
  // The pipeline destroys the transform with any error, so its reader gets that error.
  return pipeline(Readable.from(bytes, { objectMode: false }), transform, () => {});
}

function guidOf(key: string): string {
  return shortHash(key, 32);
}
