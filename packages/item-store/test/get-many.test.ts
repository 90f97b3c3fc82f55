import { expect, test } from "vitest";
import { readEach } from "../src/handles/get-many.ts";

test("getMany has 32 reads under way, and starts none after one has failed", async () => {
  const reads: PromiseWithResolvers<undefined>[] = [];
  const keys = Array.from({ length: 100 }, (_, index) => String(index));
  const values = readEach(keys, () => {
    const read = Promise.withResolvers<undefined>();
    reads.push(read);
    return read.promise;
  });

  reads[0]?.reject(new Error("the disk failed"));
  await expect(values).rejects.toThrow("the disk failed");
  for (const read of reads) read.resolve(undefined);
  await Promise.allSettled(reads.map(({ promise }) => promise));

  expect(reads).toHaveLength(32);
});
