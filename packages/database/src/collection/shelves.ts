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
import { KEPT_RESULTS, type Shelf } from "@holdfast/collection/internal";
import { MIB } from "@holdfast/environment/internal";
import { FileError } from "@holdfast/text";

/** The ephemeral items of one rehearsal. */
export interface ShelfItems {
  put(key: string, value: Uint8Array): Promise<void>;
  get(key: string): Promise<Uint8Array | undefined>;
  /** Ends the items with these keys. */
  end(keys: readonly string[]): Promise<void>;
}

/** A batch with a long record would be too long for one item. */
const PIECE_BYTES = MIB;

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
  const [prefix, keys]: [string, string[]] = [KEPT_RESULTS + randomUUID(), []];
  const fetch = async (first: number, end: number): Promise<Uint8Array | undefined> => {
    const pieces: Uint8Array[] = [];
    for (const key of keys.slice(first, end)) {
      const piece = await items.get(key);
      if (piece === undefined) return undefined;
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  };
  return {
    async keep(bytes) {
      const first = keys.length;
      for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
        const key = `${prefix}${keys.length}`;
        keys.push(key);
        await items.put(key, bytes.subarray(start, start + PIECE_BYTES));
      }
      return fetch.bind(undefined, first, keys.length);
    },
    async close() {
      // An error here would hide how the release has ended. The items then end with their owner.
      if (keys.length > 0) await Promise.allSettled([items.end(keys.splice(0))]);
    },
  };
}
