/*
 * Copies another Level database byte for byte, so its sublevels and encodings need not be known.
 */
import { hasCode } from "@holdfast/environment/internal";
import type { Change } from "@holdfast/item-store";
import { throwIfAborted } from "./errors.ts";
import { canExist, storedKey } from "./formats.ts";

/** One transaction of an import. */
const STEP_ENTRIES = 4096;
const STEP_BYTES = 1024 * 1024;

/** Bytes of a key that a message shows. */
const SHOWN_KEY_BYTES = 64;

/** The part of an abstract-level database that an import uses. */
export interface ImportSource {
  open(): Promise<void>;
  iterator(options: object): {
    nextv(size: number): Promise<readonly (readonly [unknown, unknown])[]>;
    close(): Promise<void>;
  };
}

/** The progress of an import. */
export interface ImportProgress {
  readonly entryCount: number;
  /** Bytes of keys and values. */
  readonly sizeBytes: number;
}

/** How to import. */
export interface ImportOptions {
  /** Called after each step, when it is durable. */
  readonly onProgress?: ((progress: ImportProgress) => void) | undefined;
  /** Stops the import with `LEVEL_ABORTED`. Entries that were already copied are kept. */
  readonly signal?: AbortSignal | undefined;
}

/** Passes all entries of `source` to `write`. */
export async function importEntries(
  source: ImportSource,
  write: (changes: readonly Change[]) => Promise<unknown>,
  { onProgress, signal }: ImportOptions,
): Promise<ImportProgress> {
  if (typeof source?.iterator !== "function")
    throw new TypeError('source must be a Level database, such as new ClassicLevel("./folder")');
  await source.open();
  const iterator = source.iterator({
    keyEncoding: "buffer",
    valueEncoding: "buffer",
    highWaterMarkBytes: STEP_BYTES,
  });
  let [entryCount, sizeBytes] = [0, 0];
  try {
    for (;;) {
      throwIfAborted(signal);
      // The encodings above make them buffers.
      const entries = (await iterator.nextv(STEP_ENTRIES)) as Entries;
      if (entries.length === 0) return { entryCount, sizeBytes };
      await write(entries.map(([key, value]) => ({ key: storedKey(key), value }))).catch((error: unknown) => {
        throw withCulprit(error, entries);
      });
      entryCount += entries.length;
      for (const [key, value] of entries) sizeBytes += key.length + value.length;
      onProgress?.({ entryCount, sizeBytes });
    }
  } finally {
    await iterator.close();
  }
}

type Entries = readonly (readonly [Buffer, Buffer])[];

/** Names the entry that is too long: the caller could not find it among millions. */
function withCulprit(error: unknown, entries: Entries): unknown {
  const [key] = hasCode(error, "ERR_HOLDFAST_VALUE_TOO_LONG")
    ? entries.reduce((longest, entry) => (entry[1].length > longest[1].length ? entry : longest))
    : (entries.find(([each]) => !canExist(storedKey(each))) ?? []);
  if (key !== undefined && Error.isError(error))
    error.message += ` (see the key that begins with ${JSON.stringify(key.toString("utf8", 0, SHOWN_KEY_BYTES))})`;
  return error;
}
