/* A collection in a plain dataset, whose items a test can see. A mutant is a copy of this module. */
import {
  applyChanges,
  checkIndexes,
  checkStoredArrays,
  declaredOf,
  declareIndexes,
  readIndexes,
  type Writes,
} from "@holdfast/collection";
import type { Dataset } from "@holdfast/datasets";
import { PRESENT_FORMAT, STRUCTURED } from "@holdfast/values";
import { expect } from "vitest";
import { storeOver, subjectOf } from "../../src/collection/called-store.ts";

export function collectionIn(dataset: Dataset) {
  const plain = storeOver(subjectOf("users", PRESENT_FORMAT), (body, options) =>
    dataset.transaction(body, { signal: options?.signal }),
  );
  const readEntries: string[] = [];
  const noted = (items: Writes): Writes => ({
    ...items,
    getMany(keys) {
      readEntries.push(...keys);
      return items.getMany(keys);
    },
  });
  const holds = { count: 0 };
  const troubles: (() => Promise<unknown>)[] = [];
  const store: typeof plain = {
    ...plain,
    holdCaches() {
      holds.count += 1;
      return () => void (holds.count -= 1);
    },
    takeReadView: async () => ({
      read: (body) => plain.read(body).finally(() => troubles.pop()?.()),
      release: () => {},
    }),
    transact: (body, options) => plain.transact((items) => body(noted(items)), options),
  };
  return {
    dataset,
    holds,
    readEntries,
    /** Runs `trouble` at the end of the next count. */
    duringCount: (trouble: () => Promise<unknown>) => troubles.push(trouble),
    write: (changes: readonly { key: string; value?: unknown; expiresMs?: number }[]) =>
      plain.transact((items) =>
        applyChanges(
          plain,
          items,
          changes.map(({ value, ...rest }) => ({
            ...rest,
            record: value === undefined ? undefined : { value, bytes: STRUCTURED.encode(value) },
          })),
        ),
      ),
    build: (indexes: unknown) => declareIndexes(store, declaredOf(indexes), {}),
    /** Resolves with the progress that was reported. */
    async buildUpTo(count: number, indexes: unknown) {
      const [aborter, counts] = [new AbortController(), [] as number[]];
      const onProgress = ({ doneCount }: { doneCount: number }) =>
        counts.push(doneCount) > 0 && doneCount >= count && aborter.abort();
      await expect(
        declareIndexes(store, declaredOf(indexes), { onProgress, signal: aborter.signal }),
      ).rejects.toThrow("cancelled");
      return counts;
    },
    /** Leaves the position that release 0.4 stores when it has passed the records up to `key`. */
    checkAsRelease4: (key: string) =>
      plain.transact(async (items) => {
        const [index] = await readIndexes(items);
        items.put(`b${index?.build}`, JSON.stringify({ after: `r${key}`, doneCount: 1 }));
      }),
    check: () => checkIndexes(plain, {}),
    checkSample: (indexes: unknown) =>
      checkStoredArrays({ ...plain, loosely: plain.read }, declaredOf(indexes), {}),
    positions: () => plain.read((items) => items.count({ prefix: "b" })),
  };
}
