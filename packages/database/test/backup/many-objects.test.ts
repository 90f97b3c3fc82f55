/* Each request for a blob is held until a second one has begun, so these tests hang if objects travel one at a time. */
import { randomBytes } from "node:crypto";
import { type Bucket, openBucket, verifyMoments } from "@holdfast/backup";
import { expect, onTestFinished, test } from "vitest";
import { backedUp, contentOf } from "./stage.ts";

/** Holds back the first call for a blob in all buckets of this kind. Returns the keys of such calls. */
function needPairs(bucket: Bucket, name: "put" | "read"): readonly string[] {
  const kind: Bucket = Object.getPrototypeOf(bucket);
  const [call, second] = [Reflect.get(kind, name), Promise.withResolvers<void>()];
  const keys: string[] = [];
  Reflect.set(kind, name, async function held(this: Bucket, key: string, ...rest: unknown[]) {
    if (key.startsWith("objects/")) {
      if (keys.push(key) > 1) second.resolve();
      await second.promise;
    }
    return await Reflect.apply(call, this, [key, ...rest]);
  });
  onTestFinished(() => void Reflect.set(kind, name, call));
  return keys;
}

test("objects do not travel one at a time: to the backup, into a restore, or to be verified", async () => {
  const { db, address, restored } = await backedUp();
  const [files, bucket] = [await db.objects("files"), await openBucket(address)];
  for (let index = 0; index < 12; index += 1)
    await files.put(`${index}`, randomBytes([80_000, 0, 100][index % 3] ?? 0));
  await db.put("order", 1);

  const sent = needPairs(bucket, "put");
  await db.flushBackup();
  expect(sent).toHaveLength(4);

  const read = needPairs(bucket, "read");
  expect(await contentOf(await restored())).toEqual(await contentOf(db));
  expect(read.toSorted()).toEqual(sent.toSorted());

  const verified = needPairs(bucket, "read");
  await verifyMoments({ bucket, signal: new AbortController().signal });
  expect(verified.toSorted()).toEqual(sent.toSorted());
});
