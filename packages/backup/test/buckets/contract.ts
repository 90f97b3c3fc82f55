/* What every bucket promises. */
import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import type { Bucket } from "../../src/index.ts";
import { CANCELLED, expectAllToFail, forEachKey, interrupted, keysOf, put, signal, textOf } from "./rig.ts";

interface Subject {
  readonly newBucket: () => Promise<Bucket>;
  /** A file of this size is written in several parts. */
  readonly largeBytes: number;
  /** What unfinished puts have left. */
  readonly leftOversOf: (bucket: Bucket) => Promise<readonly string[]>;
}

export function testContract({ newBucket, largeBytes, leftOversOf }: Subject): void {
  async function holding(keys: readonly string[]): Promise<Bucket> {
    const bucket = await newBucket();
    await forEachKey(keys.toReversed(), (key) => put(bucket, key));
    return bucket;
  }

  test("a range is shorter at the end of its file, and a missing file has none", async () => {
    const bucket = await newBucket();

    expect([await put(bucket, "a/1", "0123456789"), await put(bucket, "a/2", "")]).toEqual([10, 0]);

    expect(
      await Promise.all([0, 3, 8, 12].map((start) => textOf(bucket, "a/1", { start, length: 4 }))),
    ).toEqual(["0123", "3456", "89", ""]);
    expect([await textOf(bucket, "a/2"), await textOf(bucket, "a/3")]).toEqual(["", undefined]);
    expect(await Array.fromAsync(bucket.list("a/", { signal }))).toEqual([
      { key: "a/1", sizeBytes: 10 },
      { key: "a/2", sizeBytes: 0 },
    ]);
  });

  test("a listing has the greater keys of its folder in order, wherever it starts", async () => {
    const keys = ["a/0/1-x", "a/0/2-x", "a/1/3-x", "a/1/4-x", "a/3/5-x"];
    const bucket = await holding([...keys, "ab/1", "b/1"]);

    for (const after of ["", "a/0/0", "a/0/2", "a/0/2-x", "a/1/4", "a/2/0", "a/4/0", "b"])
      expect(await keysOf(bucket, "a/", after)).toEqual(keys.filter((key) => key > after));
    expect(await keysOf(bucket, "none/")).toEqual([]);
  });

  test("a listing of more than 1,000 keys is whole", { tags: "long" }, async () => {
    const keys = Array.from({ length: 1050 }, (_, index) => `a/${index >> 8}/${1000 + index}`);
    const bucket = await holding(keys);

    expect(await keysOf(bucket, "a/")).toEqual(keys);
    expect(await keysOf(bucket, "a/", keys[9])).toEqual(keys.slice(10));
  });

  test("a folder exists as long as it has a file at any depth", async () => {
    const pruned = [...Array.from({ length: 12 }, (_, index) => `h/1/0/${index}/x`), "h/2/0/0/x"];
    const bucket = await holding([...pruned, "h/1/base/0/x", "h/1.b/x", "h/file"]);
    expect(await bucket.folders("h/", signal)).toEqual(["1", "1.b", "2"]);

    for (const key of [...pruned, "h/3/none"]) await bucket.delete(key, signal);

    expect(await bucket.folders("h/", signal)).toEqual(["1", "1.b"]);
    expect(await keysOf(bucket, "h/")).toEqual(["h/1.b/x", "h/1/base/0/x", "h/file"]);
  });

  test("a large file arrives whole, although its source uses one buffer for all chunks", async () => {
    const [bucket, content] = [await newBucket(), randomBytes(largeBytes)];
    async function* chunks(): AsyncGenerator<Uint8Array> {
      const chunk = Buffer.alloc(100_003);
      for (let start = 0; start < largeBytes; start += chunk.length)
        yield chunk.subarray(0, content.copy(chunk, 0, start));
    }

    expect(await bucket.put("a/1", chunks(), signal)).toBe(largeBytes);

    const read = await bucket.read("a/1", { start: 0, length: largeBytes + 1 }, signal);
    expect(read && content.equals(read)).toBe(true);
  });

  test("an error of the source passes unchanged, and leaves nothing", async () => {
    const bucket = await newBucket();
    const error = Object.assign(new Error("the volume's disk"), { code: "EIO", syscall: "read" });
    const bytes = interrupted(largeBytes, async () => {
      expect([await keysOf(bucket, "a/"), await leftOversOf(bucket)]).toEqual([[], [expect.any(String)]]);
      throw error;
    });

    await expect(bucket.put("a/1", bytes, signal)).rejects.toBe(error);

    expect([await keysOf(bucket, "a/"), await leftOversOf(bucket)]).toEqual([[], []]);
  });

  test("cancelled calls leave nothing", async () => {
    const [bucket, stop] = [await newBucket(), new AbortController()];

    await expect(
      bucket.put(
        "a/1",
        interrupted(largeBytes, () => stop.abort()),
        stop.signal,
      ),
    ).rejects.toMatchObject(CANCELLED);
    await expectAllToFail(bucket, CANCELLED, stop.signal);

    expect([await keysOf(bucket, "a/"), await leftOversOf(bucket)]).toEqual([[], []]);
  });

  test("a small file may be put again, also twice at once", async () => {
    const bucket = await holding(["a/1", "a/1"]);

    await put(bucket, "a/1");

    expect([await keysOf(bucket, "a/"), await textOf(bucket, "a/1")]).toEqual([["a/1"], "text"]);
  });

  test("a put succeeds while the last other file of its folder is deleted", async () => {
    const bucket = await newBucket();

    await Promise.all(
      ["a/b/c/1", "a/b/c/2"].map(async (key) => {
        for (let round = 0; round < 20; round += 1) {
          await put(bucket, key);
          expect(await textOf(bucket, key)).toBe("text");
          await bucket.delete(key, signal);
        }
      }),
    );
  });
}
