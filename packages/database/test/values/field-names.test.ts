/* Names of fields, and keys, that decoders tend to refuse or to misread. */
import { inspect } from "node:util";
import { STRUCTURED } from "@holdfast/values";
import { expect, test } from "vitest";
import { all, openHere } from "../stage.ts";

/** Shows the order of fields too, and is not misled by one that is named `constructor`. */
function shown(value: unknown): string {
  return inspect(value, { depth: Infinity, maxStringLength: Infinity });
}

test.each(["constructor", "prototype"])("a field named %s comes back in its place", async (name) => {
  const db = await openHere(":memory:");
  const fields = { before: new Date(0), [name]: { [name]: [1n, name] }, after: Uint8Array.of(1) };

  for (const value of [
    fields,
    [new Map([[fields, new Set([fields])]])],
    { ...fields, text: `\ufeff${"x".repeat(300)}` },
    { ...fields, text: "x".repeat(100_000) },
    { ...fields, odd: { [`\ud800${name}`]: 1, [name]: fields } },
  ]) {
    await db.put("key", value);
    expect(shown(await db.get("key"))).toBe(shown(value));
  }
});

test("such fields are read from the bytes that release 0.6 stores", () => {
  const bytes = Buffer.from("\xc1\x82\xabconstructor\x01\xa9prototype\x02", "latin1");

  expect(JSON.stringify(STRUCTURED.decode(bytes))).toBe('{"constructor":1,"prototype":2}');
});

test("ranges and cursors with umlauts skip no record", async () => {
  const db = await openHere(":memory:");
  const cities = await db.collection("cities");
  const keys = ["Köln", "Kērpen", "München"];
  await cities.batch(keys.map((key) => ({ key, value: {} })));

  const { cursor } = await cities.page({ limit: 1 });

  expect((await cities.page({ limit: 5, cursor })).items.map(({ key }) => key)).toEqual(keys.slice(1));
  expect(await all(cities.scan({ from: "Köln", to: "Kērpen" }))).toHaveLength(2);
});
