import { runInNewContext } from "node:vm";
import type { Dataset } from "@holdfast/datasets";
import type { Entry } from "@holdfast/item-store";
import { afterAll, beforeEach, expect, test } from "vitest";
import { removeMemoryDevice } from "@holdfast/block-device";
import { makeVolume } from "../src/index.ts";
import { openPatientVolume } from "./patient-volume.ts";

const URL = "memory:bytes?size=64M";
await makeVolume(URL);
const volume = await openPatientVolume(URL);
let dataset: Dataset;
let datasetCount = 0;

beforeEach(async () => {
  datasetCount += 1;
  dataset = await volume.createDataset(`test-${datasetCount}`);
});

afterAll(async () => {
  await volume.close();
  removeMemoryDevice("bytes");
});

async function contents(): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const { key, value } of dataset.scan())
    found[Buffer.from(key).toString()] = Buffer.from(value).toString();
  return found;
}

/** Spoils an array in every way that its owner has. */
function spoil(bytes: Uint8Array | undefined): void {
  bytes?.fill(0x21);
  if (bytes !== undefined) giveAway(bytes.buffer);
}

/** Sends memory away, as to a worker: nothing of it is left here. */
function giveAway(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) structuredClone(buffer, { transfer: [buffer] });
}

test("whoever changes what was read changes nothing that is stored", async () => {
  await dataset.batch(["a", "b", "c"].map((key) => ({ key, value: `value of ${key}` })));
  const before = await contents();

  spoil(await dataset.get("a"));
  spoil(dataset.tryGet("a")?.value);
  await dataset.transaction(async (transaction) => {
    spoil(await transaction.get("b"));
    transaction.put("c", "value of c");
    spoil(await transaction.get("c"));
  });
  for await (const { key, value } of dataset.scan()) {
    spoil(key);
    spoil(value);
  }
  for await (const page of dataset.pages())
    for (const { key, value } of page) {
      key.fill(0);
      value.fill(0);
    }

  expect(await contents()).toEqual(before);
});

test("a scan goes on where it was, whatever its consumer does with the items", async () => {
  const names = Array.from({ length: 3000 }, (_, index) => `key-${String(index).padStart(4, "0")}`);
  await dataset.batch(names.map((key) => ({ key, value: "value" })));

  const found: string[] = [];
  for await (const page of dataset.pages()) {
    found.push(...page.map(({ key }) => Buffer.from(key).toString()));
    const buffers = new Set(page.map(({ value }) => value.buffer));
    for (const buffer of buffers) giveAway(buffer);
  }

  expect(found).toEqual(names);
});

test("a buffer that is used again before a call has ended changes nothing that was given", async () => {
  const buffer = Buffer.alloc(1);
  const pending: Promise<unknown>[] = [];
  for (const letter of "abcdef") {
    buffer.write(letter);
    pending.push(dataset.put(buffer, buffer));
  }
  for (const letter of "gh") {
    buffer.write(letter);
    pending.push(dataset.batch([{ key: buffer, value: buffer }]));
  }
  await Promise.all(pending);
  await dataset.transaction(async (transaction) => {
    buffer.write("i");
    transaction.put(buffer, buffer);
    buffer.write("a");
    transaction.delete(buffer);
    buffer.write("b");
    const reading = transaction.get(buffer);
    buffer.write("c");
    expect(Buffer.from((await reading) ?? []).toString()).toBe("b");
  });
  const deleting = dataset.delete(buffer);
  buffer.write("d");
  await deleting;

  expect(await contents()).toEqual({ b: "b", d: "d", e: "e", f: "f", g: "g", h: "h", i: "i" });
});

test("the bounds of a scan are those of the call, though it begins later", async () => {
  await dataset.batch(["a", "b", "c", "d"].map((key) => ({ key, value: key })));
  const [from, to] = [Buffer.from("b"), Buffer.from("c")];

  const scan = dataset.scan({ from, to });
  from.write("x");
  to.write("x");
  const found: Entry[] = [];
  for await (const entry of scan) found.push(entry);

  expect(found.map(({ key }) => Buffer.from(key).toString())).toEqual(["b", "c"]);
});

test("bytes are taken whole, whatever memory or realm they are of", async () => {
  const pooled = Buffer.from("pooled");
  const shared = new Uint8Array(new SharedArrayBuffer(2)).fill(0x61);
  const foreign: Uint8Array = runInNewContext("new Uint8Array([98, 98])");

  await dataset.put(pooled, pooled);
  await dataset.put(shared, shared);
  await dataset.put(foreign, foreign);

  expect(await contents()).toEqual({ pooled: "pooled", aa: "aa", bb: "bb" });
});

test("unknown options are refused, and a slip gets the name that was meant", async () => {
  await dataset.put("a", "1");
  const given: object = { revrese: true };
  const other: object = { color: "red" };

  await expect(dataset.scan(given).next()).rejects.toThrow(
    new TypeError('options has no "revrese": did you mean "reverse"?'),
  );
  await expect(dataset.scan(other).next()).rejects.toThrow('options has no "color": it takes from, to');
  const size: object = { size: 64n << 20n };
  await expect(makeVolume("memory:other?size=64M", size)).rejects.toThrow('did you mean "sizeBytes"');
});

test("a call whose signal has been aborted does nothing", async () => {
  const signal = AbortSignal.abort(new Error("enough"));
  const cancelled = { code: "ERR_HOLDFAST_CANCELLED", cause: { message: "enough" } };
  await dataset.put("a", "1");

  await expect(dataset.get("a", { signal })).rejects.toMatchObject(cancelled);
  await expect(dataset.put("a", "2", { signal })).rejects.toMatchObject(cancelled);
  await expect(dataset.delete("a", { signal })).rejects.toMatchObject(cancelled);
  await expect(dataset.scan({ signal }).next()).rejects.toMatchObject(cancelled);
  await expect(dataset.transaction(() => Promise.resolve(), { signal })).rejects.toMatchObject(cancelled);

  expect(await contents()).toEqual({ a: "1" });
});
