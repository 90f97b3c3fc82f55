/* The encoding of records takes little space, and depends neither on the program's prototypes nor on a fault of the runtime. */
import { deepStrictEqual } from "node:assert";
import { encode } from "@msgpack/msgpack";
import * as fc from "fast-check";
import { expect, onTestFinished, test, vi } from "vitest";
import { copyOf, encodeRecord, MARK, pack, STRUCTURED } from "../src/index.ts";
import { definedValue, jsonValue, PATIENT, runs, SEED, shown } from "./arbitraries.ts";

/** The numbers at which MessagePack or JSON needs another byte. */
const EDGES = [0, 10, 32, 100, 128, 256, 1000, 2 ** 15, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53, 1e21];

const small = fc.oneof(
  fc.constantFrom(null, true, false, 0.5, [], {}, "", "\ud800"),
  fc.constantFrom(...EDGES.flatMap((edge) => [edge - 1, edge, -edge, -edge - 1])),
  fc.double(),
  fc.string({ unit: fc.constantFrom("a", "ä", "€", "😀", '"', "\\", "\n", "\u0001"), maxLength: 40 }),
);

/** A text of any length beside the other parts brings records to both sides of the limit. */
const records = fc.oneof(
  fc.dictionary(fc.string({ maxLength: 2 }), small, { noNullPrototype: true }),
  fc.record({ value: fc.oneof(jsonValue, definedValue) }, { noNullPrototype: true }),
  fc
    .tuple(small, fc.nat(40), fc.nat(600))
    .map(([part, count, length]) => ({ a: Array(count).fill(part), b: "x".repeat(length) })),
);

function storedOf(record: unknown): Uint8Array {
  const stored = encodeRecord(copyOf(record));
  return typeof stored === "string" ? new TextEncoder().encode(stored) : Uint8Array.from(stored);
}

test(`no record takes more than 1.3 times what release 0.4.0 stored (seed ${SEED})`, PATIENT, async () => {
  const property = fc.property(records, (record) => {
    const stored = storedOf(record);
    const formerBytes = pack(copyOf(record)).length;

    expect(stored.length).toBeLessThanOrEqual(1.3 * formerBytes);
    expect(shown(STRUCTURED.decode(stored))).toBe(shown(record));
  });

  await fc.assert(property, runs(2000));
});

test(`the copy that the indexes see is what readers get (seed ${SEED})`, PATIENT, async () => {
  const property = fc.property(records, (record) => {
    expect(shown(copyOf(record).value)).toBe(shown(STRUCTURED.decode(storedOf(record))));
  });

  await fc.assert(property, runs(1000));
});

test("a record of words is stored as JSON, and an embedding is not", () => {
  const user = { name: "Ada Lovelace", email: "ada@example.org", born: 1815 };

  expect(encodeRecord(copyOf(user))).toBe(JSON.stringify(user));
  expect(storedOf({ embedding: Array.from({ length: 1536 }, (_, at) => Math.sin(at + 1)) })[0]).toBe(MARK);
});

const TO_JSON = { value: () => "replaced", writable: true };

test.for<[string, object, string, PropertyDescriptor]>([
  ["toJSON of objects", Object.prototype, "toJSON", TO_JSON],
  ["toJSON of arrays", Array.prototype, "toJSON", TO_JSON],
  ["toJSON of strings", String.prototype, "toJSON", TO_JSON],
  ["toJSON of numbers", Number.prototype, "toJSON", TO_JSON],
  ["toJSON of booleans", Boolean.prototype, "toJSON", TO_JSON],
  ["toJSON of bigints", BigInt.prototype, "toJSON", TO_JSON],
  ["an enumerable field of objects", Object.prototype, "added", { ...TO_JSON, enumerable: true }],
  ["an enumerable field of arrays", Array.prototype, "added", { ...TO_JSON, enumerable: true }],
  ["a setter with the name of a field", Object.prototype, "should", { set: () => {} }],
  ["a constant with the name of a field", Object.prototype, "should", { value: 0 }],
])("a record is stored as it is given, although the program has added %s", ([, prototype, name, added]) => {
  const parts = [["a", 1, true], {}, [], { should: 1 }, -0, 1n, "\ud800", JSON.parse('{"__proto__":1}')];
  const given = [0, 500, 5000].flatMap((length) => parts.map((part) => ({ part, text: "x".repeat(length) })));
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());

  Reflect.defineProperty(prototype, name, { ...added, configurable: true });
  let read: unknown[];
  try {
    read = given.map((record) => STRUCTURED.decode(storedOf(record)));
  } finally {
    Reflect.deleteProperty(prototype, name);
  }

  deepStrictEqual(read, given);
  expect(warn).not.toHaveBeenCalled();
});

test("a hole in an array does not become null", () => {
  const text = "x".repeat(500);

  const stored = storedOf({ text, list: Object.assign([], { 1: "b" }) });

  expect(STRUCTURED.decode(stored)).toStrictEqual({ text, list: [undefined, "b"] });
});

test("a long text with umlauts has the bytes that the library writes", () => {
  const record = { text: "Grüße aus Köln. ".repeat(300) };

  expect(STRUCTURED.decode(storedOf(record))).toEqual(record);
  expect(storedOf(record)).toEqual(Uint8Array.from([MARK, ...encode(record)]));
});
