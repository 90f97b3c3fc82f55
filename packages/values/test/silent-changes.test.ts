/* Values that used to change without a word. */
import { expect, onTestFinished, test } from "vitest";
import { copyOf, fromTypedJson, pack, STRUCTURED, toTypedJson } from "../src/index.ts";
import { shown } from "./arbitraries.ts";

const AT = Temporal.Instant.from("2027-03-01T10:00:00.000000001Z");

function stored(value: unknown): unknown {
  return STRUCTURED.decode(Buffer.from(STRUCTURED.encode(value)));
}

function exported(value: unknown): unknown {
  const { plain, notes } = toTypedJson(value);
  return fromTypedJson(JSON.stringify(plain), JSON.stringify(Object.fromEntries(notes)));
}

function withoutTemporal(): void {
  const own = Reflect.getOwnPropertyDescriptor(globalThis, "Temporal") ?? {};
  Reflect.deleteProperty(globalThis, "Temporal");
  onTestFinished(() => void Reflect.defineProperty(globalThis, "Temporal", own));
}

class PolyfilledInstant {
  toJSON(): string {
    return AT.toJSON();
  }
}
Reflect.defineProperty(PolyfilledInstant.prototype, Symbol.toStringTag, { value: "Temporal.Instant" });

test.each([
  ["an instant", AT],
  ["5,000 milliseconds, whose text has 5 seconds", Temporal.Duration.from({ milliseconds: 5000 })],
  [
    "the later of two times with one rounded offset",
    Temporal.Instant.from("1952-10-16T11:19:59Z").toZonedDateTimeISO("Pacific/Niue"),
  ],
  ["a date of another calendar", Temporal.PlainDate.from("2027-04-02[u-ca=hebrew]")],
  ["a Float16Array", Float16Array.of(1.5, -0, Number.NaN)],
])("%s does not come back as text", (_, value) => {
  expect([shown(stored({ value })), shown(exported({ value }))]).toEqual([
    shown({ value }),
    shown({ value }),
  ]);
});

test("a zoned time keeps its instant after the rules of its zone have changed", () => {
  const read = fromTypedJson('"2027-07-01T12:00:00+05:00[Europe/Berlin]"', '{"":"Temporal.ZonedDateTime"}');

  expect(String(read)).toBe("2027-07-01T09:00:00+02:00[Europe/Berlin]");
});

test("an edited date does not lose its time in silence", () => {
  expect(() => fromTypedJson('"2027-07-01T12:00"', '{"":"Temporal.PlainDate"}')).toThrow("another form");
});

test("an instant of a polyfill comes back as the global one, and a subclass keeps its own toJSON", () => {
  class Stamp extends Temporal.Instant {
    override toJSON(): string {
      return "own";
    }
  }

  expect(shown(stored([new PolyfilledInstant(), new Stamp(1n)]))).toBe(shown([AT, "own"]));
});

test("a runtime without Temporal refuses to write or to read such a value, and says why", () => {
  const bytes = pack(copyOf({ at: AT }));
  withoutTemporal();

  expect(() => stored({ at: new PolyfilledInstant() })).toThrow(/^value\.at .* the global Temporal/);
  expect(() => STRUCTURED.decode(bytes)).toThrow("this build of Node.js has no Temporal");
  expect(stored({ at: new Date(5) })).toEqual({ at: new Date(5) });
});

test("the buffer of stored bytes does not hold the other fields", () => {
  const given = {
    hash: "secret",
    avatar: Uint8Array.of(1, 2),
    key: Buffer.of(3),
    inner: new Set([Uint8Array.of(4)]),
  };

  const { avatar, key, inner } = stored(given) as typeof given;

  expect([avatar, key, ...inner].map(({ buffer }) => buffer.byteLength)).toEqual([2, 1, 1]);
  expect(Buffer.isBuffer(avatar)).toBe(false);
});

test.each([{}, { at: new Date(0) }])(
  "a raw JSON number is refused, whatever stands beside it (%#)",
  (others) => {
    expect(() => stored({ price: JSON.rawJSON("19.90"), ...others })).toThrow(/^value\.price is raw JSON/);
  },
);

test("two keys of a map, or members of a set, do not become one", () => {
  const [one, other] = [new URL("https://example.org"), "https://example.org/"];

  expect(() =>
    stored({
      hits: new Map<unknown, number>([
        [one, 1],
        [other, 2],
      ]),
    }),
  ).toThrow(/^value\.hits is a Map with two keys/);
  expect(() => stored({ seen: new Set([one, other]) })).toThrow(/^value\.seen is a Set with two members/);
});

test("the copy of a record with thousands of objects has none at two paths", () => {
  const line = { tags: [new URL("https://example.org")] };

  const { value, converted } = copyOf(Array.from({ length: 2000 }, () => line));

  expect([new Set(value as object[]).size, converted.length]).toEqual([2000, 2000]);
});

test("beside a process of release 0.7, an instant is stored as its text, and a Float16Array is refused", () => {
  const format = { olderProcesses: "web-1" };

  expect(copyOf({ at: AT }, { format })).toMatchObject({
    value: { at: AT.toJSON() },
    isJson: true,
    converted: [],
  });
  expect(() => copyOf({ at: AT, weights: new Float16Array(1) }, { format })).toThrow(
    /^value\.weights is a Float16Array.*: web-1$/,
  );
});
