/* The input of `import` and `restore`: a file or a pipe, plain or compressed with gzip, as a stream. */
import { createReadStream, type Stats } from "node:fs";
import { access, constants, stat } from "node:fs/promises";
import { addAbortSignal } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { defer, HoldfastError } from "@holdfast/environment/internal";
import type { ObjectProgress } from "@holdfast/object-store";
import { FileError } from "@holdfast/text";
import { factsOfDescriptor } from "@holdfast/volume-node";
import { openInput } from "./object-input.ts";

/** A source of bytes. */
export interface FileInput {
  /** False for a pipe, which can be read only once. */
  readonly isRepeatable: boolean;
  /** The decompressed bytes. Progress counts compressed bytes, because only their total is known. Throws the signal's reason on abort. */
  chunks(signal: AbortSignal, report: (progress: ObjectProgress) => void): AsyncGenerator<Uint8Array>;
}

const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);

/** Opens `path`, or standard input for "-". Waits for the writer of a named pipe, so call it before signals are caught. */
export async function openFileInput(path: string, chunkBytes: number): Promise<FileInput> {
  const failure = (cause: unknown): FileError =>
    new FileError("read", path === "-" ? "standard input" : path, cause);
  const stats = await statsOf(path).catch((error: unknown) => {
    throw failure(error);
  });
  const pipe = path === "-" || stats.isFile() ? undefined : openInput(path);
  const totalBytes = stats.isFile() ? stats.size : undefined;

  async function* packed(
    signal: AbortSignal,
    report: (progress: ObjectProgress) => void,
  ): AsyncGenerator<Uint8Array> {
    const chunks: AsyncIterable<Uint8Array> =
      pipe?.chunks(signal) ??
      addAbortSignal(
        signal,
        path === "-" ? process.stdin : createReadStream(path, { highWaterMark: chunkBytes }),
      );
    let doneBytes = 0;
    for await (const chunk of chunks) {
      doneBytes += chunk.length;
      report({ doneBytes, totalBytes: totalBytes && Math.max(totalBytes, doneBytes) });
      // The buffers of a device are reused.
      yield pipe === undefined ? chunk : Buffer.from(chunk);
    }
  }

  return {
    isRepeatable: path !== "-" && stats.isFile(),
    async *chunks(signal, report) {
      try {
        for await (const chunk of unpacked(packed(signal, report), chunkBytes)) {
          signal.throwIfAborted();
          yield chunk;
        }
      } catch (error) {
        signal.throwIfAborted();
        throw error instanceof HoldfastError ? error : failure(gzipProblem(error) ?? error);
      }
    },
  };
}

async function statsOf(path: string): Promise<Stats> {
  if (path === "-") return factsOfDescriptor(0);
  await access(path, constants.R_OK);
  return await stat(path);
}

async function* unpacked(chunks: AsyncGenerator<Uint8Array>, chunkSize: number): AsyncGenerator<Uint8Array> {
  let head = Buffer.alloc(0);
  while (head.length < GZIP_MAGIC.length) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    await using _ = chunks;
    yield head;
    yield* chunks;
  }
  const isPacked = GZIP_MAGIC.equals(head.subarray(0, GZIP_MAGIC.length));
  yield* isPacked ? gunzipped(all(), chunkSize) : all();
}

/** Node.js takes a zero behind a part of gzip for padding, and drops all that follows. So the rest is checked here. */
async function* gunzipped(chunks: AsyncIterable<Uint8Array>, chunkSize: number): AsyncGenerator<Uint8Array> {
  let [readBytes, dataBytes] = [0, 0];
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      const last = chunk.findLastIndex((byte) => byte !== 0);
      if (last >= 0) dataBytes = readBytes + last + 1;
      readBytes += chunk.length;
      yield chunk;
    }
  }
  const gunzip = createGunzip({ chunkSize });
  const feeding = pipeline(counted(), gunzip);
  // An error of either stream also reaches the reader below.
  feeding.catch(() => {});
  using _ = defer(() => gunzip.destroy());
  yield* gunzip.iterator({ destroyOnReturn: false });
  await feeding;
  if (dataBytes > gunzip.bytesWritten)
    throw new Error("more data follows the zeros behind its gzip data: unpack each part by itself");
}

function gzipProblem(error: unknown): string | undefined {
  if (!(error instanceof Error && "code" in error)) return undefined;
  if (error.code === "Z_BUF_ERROR") return "its gzip data is cut off";
  return error.code === "Z_DATA_ERROR"
    ? `its gzip data is damaged (${error.message}), perhaps also the part that was read`
    : undefined;
}
