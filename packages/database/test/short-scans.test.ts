import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { openHere } from "./stage.ts";

const DONE = { value: undefined, done: true };

/** Its locks are cached, so that a short scan needs no wait. */
async function warm(): Promise<Database<string>> {
  const db = await openHere<string>(await newFolder(), {
    encoding: {
      encode: (text) => text,
      decode(bytes) {
        if (bytes.length > 1) throw new Error("too long");
        return Buffer.from(bytes).toString();
      },
    },
  });
  await db.batch(["k1", "k2", "k3"].map((key) => ({ key, value: key.slice(1) })));
  await db.count({ prefix: "k" });
  return db;
}

test("a short scan has the moment of its first step, and steps that are asked for together come in order", async () => {
  const db = await warm();
  const scan = db.scan({ prefix: "k", limit: 2 });
  await db.put("k0", "0");

  const steps = Promise.all([scan.next(), scan.next(), scan.next(), scan.next()]);
  await db.delete("k1");

  expect((await steps).map(({ value }) => value?.value)).toEqual(["0", "1", undefined, undefined]);
});

test("a short scan gives the items before one that cannot be decoded, and ends with it", async () => {
  const db = await warm();
  await db.put("k2", "22");

  const scan = db.scan({ prefix: "k" });

  expect((await scan.next()).value).toEqual({ key: "k1", value: "1" });
  await expect(scan.next()).rejects.toMatchObject({ code: "ERR_HOLDFAST_DECODING" });
  expect(await scan.next()).toEqual(DONE);
});

test("a short scan ends with `return` and `throw`, also before its first step", async () => {
  const db = await warm();
  const [unbegun, left, thrown] = [
    db.scan({ prefix: "k" }),
    db.scan({ prefix: "k" }),
    db.scan({ prefix: "k" }),
  ];
  await Promise.all([left.next(), thrown.next()]);

  expect([await unbegun.return(), await left.return()]).toEqual([DONE, DONE]);
  await expect(thrown.throw(new Error("stop"))).rejects.toThrow("stop");

  expect([await unbegun.next(), await left.next(), await thrown.next()]).toEqual([DONE, DONE, DONE]);
});

test("a short scan is refused if its signal has aborted, or its database is closed", async () => {
  const db = await warm();

  const cancelled = db.scan({ prefix: "k", signal: AbortSignal.abort() });
  await expect(cancelled.next()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  const late = db.scan({ prefix: "k" });
  await db.close();

  await expect(late.next()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
});

test("a loop of short scans lets other events have their turn", async () => {
  const db = await warm();
  let hasTurned = false;
  setImmediate(() => (hasTurned = true));

  for (let count = 0; count < 1000; count += 1) await db.scan({ prefix: "k" }).next();

  expect(hasTurned).toBe(true);
});
