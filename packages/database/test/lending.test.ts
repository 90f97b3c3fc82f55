import type { Codec } from "@holdfast/datasets";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere, openPatiently } from "./stage.ts";

const KEYS = ["a", `b${"-".repeat(30)}`, `c${"-".repeat(300)}`];

const valueOf = (key: string): Uint8Array => new Uint8Array(200).fill(key.charCodeAt(0));

/** Two gets and two scans, since the second of each reads what the first has cached. */
async function* valuesOf<T>(db: Database<T>): AsyncGenerator<readonly [string, T | undefined]> {
  for (let round = 0; round < 2; round += 1) {
    for await (const { key, value } of db.scan()) yield [key, value];
    for (const key of KEYS) yield [key, await db.get(key)];
  }
}

async function filled(place: "memory" | "segments", encoding: Codec<Uint8Array> | "bytes") {
  const folder = await newFolder();
  const writer = await openPatiently(folder, { encoding });
  await writer.batch(KEYS.map((key) => ({ key, value: valueOf(key) })));
  if (place === "segments") await writer.close();
  const db = await openHere<Uint8Array>(folder, { encoding });
  await writer.close();
  return db;
}

const KEEPING: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes };

test.each([
  { place: "memory", encoding: "bytes" },
  { place: "segments", encoding: "bytes" },
  { place: "segments", encoding: KEEPING },
] as const)(
  "a value from $place has memory of its own, which its reader may change",
  async ({ place, encoding }) => {
    let count = 0;

    for await (const [key, value] of valuesOf(await filled(place, encoding))) {
      expect(value).toEqual(valueOf(key));
      expect(value?.buffer.byteLength).toBe(200);
      value?.fill(0);
      count += 1;
    }

    expect(count).toBe(4 * KEYS.length);
  },
);

test("a codec that only borrows its bytes gets no copy", async () => {
  const db = await openHere<number>(await newFolder(), {
    encoding: {
      encode: (size) => new Uint8Array(size),
      decode: (bytes) => bytes.buffer.byteLength - bytes.length,
      isBorrowing: true,
    },
  });
  for (const key of KEYS) await db.put(key, 200);

  for await (const [, otherBytes] of valuesOf(db)) expect(otherBytes).toBeGreaterThan(0);
});

test("the items of a scan stay those of its moment while their keys are written again", async () => {
  const db = await filled("memory", "bytes");
  const seen: Uint8Array[] = [];

  for await (const { value } of db.scan()) {
    seen.push(value);
    await db.batch(KEYS.map((key) => ({ key, value: new Uint8Array(200) })));
  }

  expect(seen).toEqual(KEYS.map(valueOf));
});

test("a wrong argument rejects a get, and the first step of a scan", async () => {
  const db = await openHere(await newFolder());

  const [get, scan] = [db.get("\ud800"), db.scan({ from: "\ud800" })];

  await expect(get).rejects.toThrow(RangeError);
  await expect(scan.next()).rejects.toThrow(RangeError);
  expect(await scan.next()).toEqual({ done: true, value: undefined });
});
