/*
 * Where the results of a rehearsal wait for the pass. They lie with the database, are in no backup, and go when their process dies.
 *
 * A folder gets a file without a name, which survives a pause and does not make the volume grow. Other locations have only their volume,
 * so there the results are ephemeral items.
 */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { KEPT_RESULTS, type Shelf } from "@holdfast/collection";
import { KIB } from "@holdfast/environment/internal";
import { FileError } from "@holdfast/text";

/** The ephemeral items of one rehearsal. */
export interface ShelfItems {
  put(items: readonly { readonly key: string; readonly value: Uint8Array }[]): Promise<void>;
  getMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]>;
  /** Ends all items. It gets their keys, some at a time. */
  end(keys: Iterable<readonly string[]>): Promise<void>;
}

/** The size of an item, and the number of those in one call. Both fit the limits of a small volume. */
const [PIECE_BYTES, PIECES_COUNT] = [16 * KIB, 16];

export function fileShelf(folder: string): Shelf {
  const path = join(folder, `.rehearsal-${randomUUID()}`);
  let file: FileHandle | undefined;
  let end = 0;
  const read = async (from: FileHandle, start: number, length: number): Promise<Uint8Array> => {
    const bytes = Buffer.allocUnsafeSlow(length);
    try {
      const { bytesRead } = await from.read(bytes, 0, length, start);
      if (bytesRead < length) throw new Error("the file has ended too early");
      return bytes;
    } catch (cause) {
      throw new FileError("read", `the results of a rehearsal in ${folder}`, cause);
    }
  };
  return {
    async keep(bytes) {
      try {
        if (file === undefined) {
          file = await open(path, "ax+", 0o600);
          await unlink(path);
        }
        await file.appendFile(bytes);
      } catch (cause) {
        throw new FileError("write", `the results of a rehearsal to ${folder}`, cause);
      }
      end += bytes.length;
      return read.bind(undefined, file, end - bytes.length, bytes.length);
    },
    close: async () => await file?.close(),
  };
}

export function itemShelf(items: ShelfItems): Shelf {
  const prefix = KEPT_RESULTS + randomUUID();
  let [count, isClosed] = [0, false];
  function* keysIn(first: number, end: number): Generator<string[]> {
    for (let from = first; from < end; from += PIECES_COUNT)
      yield Array.from({ length: Math.min(PIECES_COUNT, end - from) }, (_, at) => `${prefix}${from + at}`);
  }
  const reread = async (first: number, end: number): Promise<Uint8Array | undefined> => {
    const pieces = (await Array.fromAsync(keysIn(first, end), (keys) => items.getMany(keys))).flat();
    return pieces.every((piece) => piece !== undefined) ? Buffer.concat(pieces) : undefined;
  };
  return {
    async keep(bytes) {
      const first = count;
      count += Math.ceil(bytes.length / PIECE_BYTES);
      let start = 0;
      for (const keys of keysIn(first, count))
        await items.put(keys.map((key) => ({ key, value: bytes.subarray(start, (start += PIECE_BYTES)) })));
      return reread.bind(undefined, first, count);
    },
    async close() {
      if (isClosed || count === 0) return;
      isClosed = true;
      // An error here would hide how the release has ended. The items then end with their owner.
      await Promise.allSettled([items.end(keysIn(0, count))]);
    },
  };
}
