import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import {
  bigintIn,
  CancelledError,
  checkBoolean,
  checkBytes,
  checkFields,
  checkLive,
  checkOptions,
  checkText,
  copyBytes,
  integerIn,
  keepOutcome,
  numberIn,
  type OptionChecks,
  ownBytes,
} from "../src/internal.ts";

test.each([
  [42, "key must be a Uint8Array, not 42"],
  [null, "key must be a Uint8Array, not null"],
  ["text", 'key must be a Uint8Array, not "text"'],
  [[1, 2], "key must be a Uint8Array, not an array"],
  [{ length: 2 }, "key must be a Uint8Array, not an object"],
  [new Date(0), "key must be a Uint8Array, not a Date"],
  [new ArrayBuffer(2), "key must be a Uint8Array, not an ArrayBuffer: wrap it in new Uint8Array(…)"],
  [
    new DataView(new ArrayBuffer(2)),
    "key must be a Uint8Array, not a DataView: convert it with new Uint8Array(it.buffer, it.byteOffset, it.byteLength)",
  ],
])("what is no bytes is refused, and the message says what it was: %o", (given, message) => {
  expect(() => checkBytes("key", given)).toThrow(new TypeError(message));
});

test("an array whose memory was transferred is no empty one", () => {
  const bytes = new Uint8Array(8);
  structuredClone(bytes, { transfer: [bytes.buffer] });

  expect(() => checkBytes("value", bytes)).toThrow(
    new TypeError("value is no longer usable: its buffer was transferred or shrunk"),
  );
  expect(() => checkBytes("value", new Uint8Array(0))).not.toThrow();
});

test("bytes of another realm, and of every subclass, are bytes", () => {
  for (const bytes of [
    runInNewContext("new Uint8Array(2)"),
    Buffer.alloc(2),
    new Uint8Array(new SharedArrayBuffer(2)),
  ])
    expect(ownBytes("value", bytes)).toEqual(new Uint8Array(2));
});

test("a copy of a Buffer is in memory of its own", () => {
  const buffer = Buffer.from("abc");
  const copy = copyBytes(buffer);

  buffer.fill(0);

  expect(copy).toEqual(Uint8Array.of(0x61, 0x62, 0x63));
});

test("text that has no UTF-8 is refused: two of them would become one", () => {
  expect(() => ownBytes("key", "a\ud800")).toThrow(RangeError);
  expect(() => checkText("key", "\udc00")).toThrow(
    'key must be text without unpaired surrogates, not "\\udc00"',
  );
  expect(ownBytes("key", "\u{1f600}")).toHaveLength(4);
});

test("numbers are refused outside of their range, fractions where whole ones are meant", () => {
  const limit = integerIn(0, Infinity);

  for (const good of [0, 42, Infinity]) expect(() => limit("limit", good)).not.toThrow();
  for (const bad of [-1, 1.5, Number.NaN, -Infinity])
    expect(() => limit("limit", bad)).toThrow(
      new RangeError(`limit must be a whole number from 0, not ${bad}`),
    );
  expect(() => limit("limit", 10n)).toThrow(new TypeError("limit must be a number, not 10n"));
  expect(() => integerIn(1, 64)("votes", Infinity)).toThrow(RangeError);
  expect(() => numberIn(0, 1)("share", Number.NaN)).toThrow("share must be a number from 0 to 1, not NaN");
  expect(() => bigintIn(0n, 9n)("rid", 10n)).toThrow("rid must be a bigint from 0 to 9, not 10n");
});

interface Example {
  readonly sizeBytes?: number;
  readonly isReverse?: boolean;
  readonly limit?: number;
}

const EXAMPLE: OptionChecks<Example> = {
  sizeBytes: integerIn(0, Infinity),
  isReverse: checkBoolean,
  limit: integerIn(0, Infinity),
};

test.each([
  ["size", "sizeBytes"],
  ["SizeBytes", "sizeBytes"],
  ["size_bytes", "sizeBytes"],
  ["reverse", "isReverse"],
  ["limits", "limit"],
  ["limt", "limit"],
  ["lmiit", "limit"],
  ["limet", "limit"],
])("%s is taken for a slip for %s", (given, meant) => {
  expect(() => checkOptions<Example>("options", { [given]: 1 }, EXAMPLE)).toThrow(
    new TypeError(`options has no "${given}": did you mean "${meant}"?`),
  );
});

test("other names pass, and so does a slip beside the option itself", () => {
  for (const options of [{ colour: 1 }, { timeout: 1 }, { size: 1, sizeBytes: 1 }, { limit: undefined }])
    expect(() => checkOptions<Example>("options", options, EXAMPLE)).not.toThrow();
});

test("a field that is missing is named with its object", () => {
  expect(() => checkFields<Example>("timing", { sizeBytes: 1, isReverse: true }, EXAMPLE)).toThrow(
    new TypeError("timing.limit must be a number, not undefined"),
  );
});

test("a signal that has been aborted ends a call before it begins; what is no signal is refused", () => {
  const reason = new Error("enough");

  expect(() => checkLive(AbortSignal.abort(reason), "the read")).toThrow(new CancelledError("the read"));
  expect(() => checkLive({ signal: AbortSignal.abort() }, "the read")).toThrow(
    new TypeError("signal must be an AbortSignal, not an object"),
  );
  expect(() => checkLive(undefined, "the read")).not.toThrow();
});

test("an outcome is made at once and told when it is asked for", () => {
  const made: string[] = [];
  const good = keepOutcome(() => made.push("good"));
  const bad = keepOutcome(() => {
    throw new Error("bad");
  });

  expect(made).toEqual(["good"]);
  expect(good()).toBe(1);
  expect(bad).toThrow("bad");
});

test("the range of all safe integers does not look cut off", () => {
  expect(() => integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)("by", 1.5)).toThrow(
    "from -9007199254740991 to 9007199254740991, not 1.5",
  );
});
