/*
 * The bytes that `object put` stores: a file, a device, a named pipe or standard input.
 *
 * Pipes are read through the event loop. A read that blocks in the thread pool would keep the process from ending after Ctrl-C.
 */
import { closeSync, openSync, read, type Stats } from "node:fs";
import { Socket } from "node:net";
import { addAbortSignal } from "node:stream";
import { isatty, ReadStream } from "node:tty";
import { promisify } from "node:util";
import { FileError } from "@holdfast/text";
import { factsOfDescriptor } from "@holdfast/volume-node";

/** An open input. */
export interface ObjectInput {
  /** Undefined if it is not known beforehand. */
  readonly size: number | undefined;
  /** Reads it once, and closes it. A chunk is valid until the next one is requested. */
  chunks(signal: AbortSignal): AsyncIterable<Uint8Array>;
}

const CHUNK_BYTES = 1024 * 1024;

/** Opens `path`, or standard input for "-". Waits for the writer of a named pipe, so call it before signals are caught. */
export function openInput(path: string): ObjectInput {
  const failure = (cause: unknown): FileError =>
    new FileError("read", path === "-" ? "standard input" : path, cause);
  let descriptor: number;
  try {
    descriptor = path === "-" ? 0 : openSync(path, "r");
  } catch (error) {
    throw failure(error);
  }
  const stats = factsOfDescriptor(descriptor);
  if (stats.isDirectory()) throw failure("it is a directory");
  return {
    // Files of /proc and /sys state a size that they do not have, and standard input may be partly read.
    size: path !== "-" && stats.isFile() && stats.size > CHUNK_BYTES ? stats.size : undefined,
    async *chunks(signal) {
      try {
        if (isatty(descriptor)) yield* addAbortSignal(signal, new ReadStream(descriptor));
        else if (stats.isFIFO() || stats.isSocket())
          yield* addAbortSignal(signal, new Socket({ fd: descriptor, writable: false }));
        else yield* fileChunks(descriptor, stats);
      } catch (error) {
        signal.throwIfAborted();
        throw failure(error);
      }
    },
  };
}

/** Reads one chunk ahead, into two buffers in turn. */
async function* fileChunks(descriptor: number, before: Stats): AsyncGenerator<Uint8Array, void, void> {
  const start = (buffer: Buffer): Promise<{ bytesRead: number; buffer: Buffer }> => {
    const started = promisify(read)(descriptor, buffer, 0, CHUNK_BYTES, null);
    // A failure of the read-ahead is thrown when that chunk is awaited.
    started.catch(() => {});
    return started;
  };
  let spare: Buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  let reading = start(Buffer.allocUnsafe(CHUNK_BYTES));
  try {
    for (let done = await reading; done.bytesRead > 0; done = await reading) {
      reading = start(spare);
      spare = done.buffer;
      yield done.buffer.subarray(0, done.bytesRead);
    }
    const after = factsOfDescriptor(descriptor);
    if (before.isFile() && (after.size !== before.size || after.mtimeMs !== before.mtimeMs))
      throw new Error("it changed while it was read, so nothing was stored");
  } finally {
    await Promise.allSettled([reading]);
    if (descriptor !== 0) closeSync(descriptor);
  }
}
