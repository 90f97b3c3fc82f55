import { Readable } from "node:stream";
import { Semaphore } from "@holdfast/environment/internal";
import { AWS_SETTINGS } from "@holdfast/test-origin";
import { afterEach, beforeEach, expect, onTestFinished, vi } from "vitest";
import { type Bucket, openBucket } from "../../src/index.ts";

export const signal: AbortSignal = new AbortController().signal;
export const MIB = 1 << 20;
export const CANCELLED = { code: "ERR_HOLDFAST_CANCELLED" };

const failing = (code: string, text: string): object => ({ code, message: expect.stringContaining(text) });
export const refused = (text = ""): object => failing("ERR_HOLDFAST_BACKUP_REFUSED", text);
export const unavailable = (text = ""): object => failing("ERR_HOLDFAST_BACKUP_UNAVAILABLE", text);

/** For the tests of a file. */
export function useOwnAwsSettings(): void {
  beforeEach(() => {
    for (const [name, value] of Object.entries(AWS_SETTINGS)) vi.stubEnv(name, value);
  });
  afterEach(() => void vi.unstubAllEnvs());
}

/** A bucket that is closed after the test. By default it outlasts the stalls of a busy machine. */
export async function bucketAt(address: string, silenceMs = 120_000): Promise<Bucket> {
  const bucket = await openBucket(address, { silenceMs });
  onTestFinished(() => bucket.close());
  return bucket;
}

export function put(bucket: Bucket, key: string, content: string | Buffer = "text"): Promise<number> {
  return bucket.put(key, Readable.from([Buffer.from(content)]), signal);
}

export async function textOf(
  bucket: Bucket,
  key: string,
  range = { start: 0, length: 100 },
): Promise<string | undefined> {
  const bytes = await bucket.read(key, range, signal);
  return bytes && Buffer.from(bytes).toString();
}

export function keysOf(bucket: Bucket, folder: string, after?: string): Promise<string[]> {
  return Array.fromAsync(bucket.list(folder, { after, signal }), ({ key }) => key);
}

/** Works on eight keys at a time. */
export async function forEachKey(
  keys: readonly string[],
  work: (key: string) => Promise<unknown>,
): Promise<void> {
  const slots = new Semaphore(8);
  await Promise.all(keys.map((key) => slots.run(() => work(key))));
}

/** Yields so many bytes, runs `midway`, and yields one more. */
export async function* interrupted(sizeBytes: number, midway: () => unknown): AsyncGenerator<Uint8Array> {
  yield Buffer.alloc(sizeBytes);
  await midway();
  yield Buffer.alloc(1);
}

/** Each call that reaches the storage fails like this. */
export async function expectAllToFail(
  bucket: Bucket,
  error: object,
  given: AbortSignal = signal,
): Promise<void> {
  const calls = [
    bucket.put("a/1", Readable.from([Buffer.from("text")]), given),
    bucket.read("a/1", { start: 0, length: 4 }, given),
    bucket.list("a/", { signal: given })[Symbol.asyncIterator]().next(),
    bucket.folders("a/", given),
    bucket.delete("a/1", given),
  ];
  expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => ({ reason: error })));
}
