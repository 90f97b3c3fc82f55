/* The stored form is MessagePack as its reference library writes it, and any other bytes are refused. */
import { decode, encode, ExtData } from "@msgpack/msgpack";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { copyOf, MARK, pack, STRUCTURED } from "../src/index.ts";
import { definedValue, PATIENT, runs, SEED, shown, wellFormedText } from "./arbitraries.ts";

/** The numbers and lengths at which MessagePack takes another form. */
const EDGES = [0, 16, 32, 128, 256, 2 ** 15, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 34, 2 ** 53];
const nearEdge = fc.tuple(fc.constantFrom(...EDGES), fc.integer({ min: -1, max: 1 })).map(([a, b]) => a + b);
const length = nearEdge.filter((count) => count >= 0 && count < 300);

const ofMessagePack: fc.Arbitrary<unknown> = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    wellFormedText,
    length.map((count) => "x".repeat(count)),
    fc.constantFrom(null, true, false, Number.NaN, Infinity),
    fc.oneof(
      nearEdge,
      nearEdge.map((number) => 0 - number),
      fc.double().map((number) => number + 0),
    ),
    fc.oneof(
      fc.date({ noInvalidDate: true }),
      nearEdge.map((seconds) => new Date((seconds % 2 ** 40) * 1000)),
    ),
    length.map((count) => new Uint8Array(count).fill(7)),
    fc.tuple(length, tie("value")).map(([count, first]) => [first, ...Array(count).keys()]),
    length.map((count) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`f${at}`, at]))),
    fc.dictionary(wellFormedText, tie("value"), { maxKeys: 3, noNullPrototype: true }),
  ),
})).value;

function marked(value: unknown): Uint8Array {
  return Uint8Array.from([MARK, ...encode(value)]);
}

test(
  `a value has the bytes that earlier releases wrote and compare with (seed ${SEED})`,
  PATIENT,
  async () => {
    const property = fc.property(ofMessagePack, (value) => {
      expect(Uint8Array.from(pack(copyOf(value))).toHex()).toBe(marked(value).toHex());
      expect(shown(STRUCTURED.decode(marked(value)))).toBe(shown(value));
    });

    await fc.assert(property, runs(600));
  },
);

test.each([1, 3, 14, 15, 253, 254, 65_532, 65_533])(
  "an extension of about %i bytes has the library's header",
  (count) => {
    const members = ["x".repeat(count)];

    expect(pack(copyOf(new Set(members))).toHex()).toBe(marked(new ExtData(4, encode(members))).toHex());
  },
);

test(
  `damaged bytes give a value or an error, also if they claim huge lengths (seed ${SEED})`,
  PATIENT,
  async () => {
    const refusals: string[] = [];
    const property = fc.property(
      definedValue,
      fc.nat(),
      fc.integer({ min: 0xc0, max: 0xff }),
      (value, at, byte) => {
        const bytes = Uint8Array.from(pack(copyOf(value)));
        expect(() => STRUCTURED.decode(bytes.subarray(0, 1 + (at % (bytes.length - 1))))).toThrow(TypeError);
        bytes[1 + (at % (bytes.length - 1))] = byte;
        try {
          STRUCTURED.decode(bytes);
        } catch (error) {
          refusals.push(String(error));
        }
      },
    );

    await fc.assert(property, runs(600));
    expect(refusals.length).toBeGreaterThan(100);
    expect(refusals.join()).not.toMatch(/call stack|allocation/);
    for (const nested of [0x91, 0x81])
      expect(() => STRUCTURED.decode(new Uint8Array(1e6).fill(nested).fill(MARK, 0, 1))).toThrow(
        "are not those",
      );
  },
);

test("a value of Temporal has the extension in which release 0.7 refuses an unknown class", () => {
  const stored = pack(copyOf(Temporal.PlainDate.from("2027-04-02")));

  expect(decode(stored.subarray(1))).toEqual(new ExtData(6, encode(["Temporal.PlainDate", "2027-04-02"])));
});
