import { buffer } from "node:stream/consumers";
import type { Files } from "../continuous/faulty-bucket.ts";

/** The files of a bucket in memory, where a listing costs next to nothing. */
export function memoryFiles(): Files {
  const files = new Map<string, Uint8Array>();
  const below = (folder: string): [string, Uint8Array][] =>
    [...files].filter(([key]) => key.startsWith(folder)).sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    async put(key, bytes) {
      const content = await buffer(bytes);
      files.set(key, content);
      return content.length;
    },
    read: async (key, { start, length }) => files.get(key)?.subarray(start, start + length),
    async *list(folder, { after = "" }) {
      for (const [key, { length }] of below(folder)) if (key > after) yield { key, sizeBytes: length };
    },
    folders: async (folder) => [
      ...new Set(below(folder).flatMap(([key]) => /^([^/]+)\//.exec(key.slice(folder.length))?.[1] ?? [])),
    ],
    delete: async (key) => void files.delete(key),
  };
}
