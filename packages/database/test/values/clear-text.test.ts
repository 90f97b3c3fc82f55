/* The codec of `open` may encrypt. It applies only to the items of that handle. */
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";

const MASKED = {
  encode: (value: unknown) => Buffer.from(JSON.stringify(value)).map((byte) => byte ^ 0x55),
  decode: (bytes: Uint8Array): unknown =>
    JSON.parse(Buffer.from(bytes.map((byte) => byte ^ 0x55)).toString()),
};

test("nothing stores clear text beside a codec that encrypts, and a refusal creates nothing", async () => {
  const db = await openHere(":memory:", { encoding: MASKED });

  for (const [opening, advice] of [
    [() => db.dataset("notes"), '"structured"'],
    [() => db.collection("patients"), 'encoding: "structured"'],
    [() => db.collection("patients", { dryRun: true }), 'encoding: "structured"'],
    [() => db.queue("letters"), 'encoding: "structured"'],
    [() => db.objects("scans"), 'encoding: "bytes"'],
  ] as const)
    await expect(opening()).rejects.toMatchObject({
      code: "mistake.encoding",
      message: expect.stringContaining(advice),
    });
  expect(await db.datasets()).toEqual(["main"]);
});

test("a program that names the encoding may store clear text beside its codec", async () => {
  const db = await openHere(":memory:", { encoding: MASKED });
  const patients = await db.collection("patients", { encoding: "structured" });
  const scans = await db.objects("scans", { encoding: "bytes" });

  await patients.put("ada", { born: new Date(5) });
  const letters = await db.queue("letters", { encoding: "structured" });
  await letters.add({ to: "ada" }, { id: "first" });
  await scans.put("ada", "x-ray");

  expect(await patients.get("ada")).toEqual({ born: new Date(5) });
  expect(await letters.get("first")).toMatchObject({ data: { to: "ada" } });
  expect(await scans.stat("ada")).toMatchObject({ name: "ada" });
});

test("a collection and a store of objects refuse a codec, which they would not apply", async () => {
  const db = await openHere(":memory:", { encoding: MASKED });

  await expect(db.collection("patients", { encoding: MASKED as never })).rejects.toThrow('"structured"');
  await expect(db.objects("scans", { encoding: MASKED as never })).rejects.toThrow('"bytes"');
});
