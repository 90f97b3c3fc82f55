/* Reads the data of a moment's objects, and fetches the starts of the next blobs meanwhile. */
import { copyBytes } from "@holdfast/environment/internal";
import type { KeptObject } from "@holdfast/object-store";
import { sideBySide } from "../buckets/side-by-side.ts";
import type { ChainCursor } from "../format/chain-cursor.ts";
import { encodeEntryKey, ObjectData, Section, wordOf } from "../format/entries.ts";
import { type BucketAccess, readEntries, readRange } from "../format/piece-file.ts";

/** An entry of an object's data. One without an offset ends the object. */
interface Stored extends ObjectData {
  readonly object: KeptObject;
  readonly offset?: number;
  readonly firstRange?: Uint8Array;
}

/** The objects must be read in the given order. The cursor is free again when the last one has been read. */
export class ObjectRanges {
  readonly #access: BucketAccess;
  readonly #stored: AsyncGenerator<Stored, void, void>;

  constructor(access: BucketAccess, cursor: ChainCursor, objects: readonly KeptObject[]) {
    this.#access = access;
    this.#stored = sideBySide(storedOf(cursor, objects), {
      sizeOf: ({ blob }) => blob?.sizeBytes ?? 0,
      run: async (stored) =>
        stored.blob === undefined
          ? stored
          : { ...stored, firstRange: await readRange(access, stored.blob, 0) },
    });
  }

  async *of(object: KeptObject): AsyncGenerator<{ readonly offset: number; readonly bytes: Uint8Array }> {
    for (let next = await this.#stored.next(); next.done !== true; next = await this.#stored.next()) {
      if (next.value.object !== object) continue;
      const { offset, bytes, blob, firstRange } = next.value;
      if (offset === undefined) return;
      if (bytes !== undefined) yield { offset, bytes };
      if (blob === undefined) continue;
      for await (const chunks of readEntries(this.#access, blob, firstRange))
        for (const { key, value } of chunks)
          if (key[0] === Section.blob && value !== undefined)
            yield { offset: Number(wordOf(key, 0)), bytes: value };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stored.return();
  }
}

async function* storedOf(cursor: ChainCursor, objects: readonly KeptObject[]): AsyncGenerator<Stored> {
  for (const object of objects) {
    for await (const page of cursor.under(encodeEntryKey(Section.data, [object.head.store, object.head.id])))
      for (const { key, value } of page)
        if (value !== undefined)
          yield { ...ObjectData.decode(copyBytes(value)), object, offset: Number(wordOf(key, 2)) };
    yield { object };
  }
}
