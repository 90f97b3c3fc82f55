/* The S3 bucket on a real server. */
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addVersionedBucket, hasSeaweed, READER_KEY, startSeaweed } from "@holdfast/test-origin";
import { beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { testContract } from "./contract.ts";
import {
  bucketAt,
  expectAllToFail,
  forEachKey,
  keysOf,
  MIB,
  put,
  refused,
  signal,
  textOf,
  useOwnAwsSettings,
} from "./rig.ts";

useOwnAwsSettings();

describe.skipIf(!hasSeaweed())("on SeaweedFS (needs weed on the PATH)", () => {
  let endpoint: string;
  const newBucket = (name = "copies") =>
    bucketAt(`s3://${name}/${randomUUID()}/my app+ü?endpoint=${endpoint}`);

  beforeAll(async () => {
    const folder = await mkdtemp(join(tmpdir(), "holdfast-seaweed-"));
    const server = await startSeaweed({ folder, bucket: "copies" });
    endpoint = server.endpoint;
    return () => server.child.stop("SIGKILL").then(() => rm(folder, { recursive: true }));
  });

  testContract({
    newBucket,
    largeBytes: 16 * MIB + 7,
    leftOversOf: async () =>
      (await (await fetch(`${endpoint}/copies?uploads`)).text()).match(/<UploadId>[^<]+/g) ?? [],
  });

  test.each(["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])("a wrong %s is refused", async (name) => {
    vi.stubEnv(name, "wrong");

    await expectAllToFail(await newBucket(), refused("credentials"));
    await expect(put(await newBucket(), "a/1")).rejects.not.toThrow(/wrong|made-up/);
  });

  test("a missing right is named", async () => {
    vi.stubEnv("AWS_ACCESS_KEY_ID", READER_KEY);

    await expect(put(await newBucket(), "a/1")).rejects.toMatchObject(refused("s3:PutObject"));
  });

  test("a missing bucket does not look empty", async () => {
    await expect(keysOf(await newBucket("absent"), "a/")).rejects.toMatchObject(refused("no such bucket"));
  });

  test("with versions, a history is whole behind more than 1,000 pruned folders", async () => {
    await addVersionedBucket(endpoint, "versions");
    const bucket = await newBucket("versions");
    const keys = Array.from({ length: 1013 }, (_, index) => `h/1/base/${1000 + index}/x`);
    const [kept, pruned] = [keys.slice(-3), keys.slice(0, -3)];
    for (const key of kept) await put(bucket, key);
    await forEachKey(pruned, (key) => put(bucket, key).then(() => bucket.delete(key, signal)));

    expect([await bucket.folders("h/", signal), await keysOf(bucket, "h/1/base/")]).toEqual([["1"], kept]);
  });

  test("requests work under fake timers and a false date", async () => {
    const bucket = await newBucket();
    vi.useFakeTimers({ now: 1e12 });
    onTestFinished(() => void vi.useRealTimers());

    await put(bucket, "a/1");

    expect(await textOf(bucket, "a/1")).toBe("text");
  });
});
