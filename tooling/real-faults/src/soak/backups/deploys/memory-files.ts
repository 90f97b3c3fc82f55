import { buffer } from "node:stream/consumers";
import type { Files } from "../continuous/faulty-bucket.ts";

/** What a bucket in memory holds. A listing costs next to nothing there. */
export class Store {
  readonly files: Map<string, Uint8Array> = new Map();
  quotaBytes: number = Infinity;
  /** If present, the keys that a read has missed. They stay missing for reads, as on a mount that remembers such names. */
  missed: Set<string> | undefined;

  get usedBytes(): number {
    return [...this.files.values()].reduce((sum, { length }) => sum + length, 0);
  }
}

export function memoryFiles(store: Store): Files {
  const { files } = store;
  const below = (folder: string): [string, Uint8Array][] =>
    [...files].filter(([key]) => key.startsWith(folder)).sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    async put(key, bytes) {
      const content = await buffer(bytes);
      if (store.usedBytes + content.length > store.quotaBytes) throw new Error("the bucket is full");
      files.set(key, content);
      return content.length;
    },
    async read(key, { start, length }) {
      if (!files.has(key)) store.missed?.add(key);
      return store.missed?.has(key) === true ? undefined : files.get(key)?.subarray(start, start + length);
    },
    async *list(folder, { after = "" }) {
      for (const [key, { length }] of below(folder)) if (key > after) yield { key, sizeBytes: length };
    },
    folders: async (folder) => [
      ...new Set(below(folder).flatMap(([key]) => /^([^/]+)\//.exec(key.slice(folder.length))?.[1] ?? [])),
    ],
    delete: async (key) => void files.delete(key),
  };
}
