import { expect, test } from "vitest";
import {
  checkBoolean,
  checkSignal,
  checkText,
  integerIn,
  type OptionChecks,
  optionsOf,
  signalOf,
  sizeUpTo,
} from "@holdfast/environment/internal";

interface Example {
  readonly from?: string;
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly signal?: AbortSignal;
}

const EXAMPLE: OptionChecks<Example> = {
  from: checkText,
  limit: integerIn(0, Infinity),
  reverse: checkBoolean,
  signal: checkSignal,
};

const { signal } = new AbortController();

test("a signal is taken in the options, and refused in their place", () => {
  const polyfilled = new (class {
    aborted = false;
  })();

  expect(optionsOf({ signal }, EXAMPLE).signal).toBe(signal);
  expect([signalOf({ signal }), signalOf(undefined), signalOf({})]).toEqual([signal, undefined, undefined]);
  expect(() => signalOf({ signal: 5 } as never)).toThrow("signal must be an AbortSignal");
  for (const given of [signal, polyfilled])
    expect(() => signalOf(given as never)).toThrow("options must be an object such as { signal }");
});

test.each([null, 5, "text", [], new Date(0), new Map(), Promise.resolve(), new Uint8Array(1)])(
  "%o does not pass for empty options",
  (given) => {
    expect(() => signalOf(given as never)).toThrow("options must be an object such as { signal }");
  },
);

test("an option has one spelling", () => {
  expect(optionsOf<Example>({ reverse: true }, EXAMPLE)).toEqual({ reverse: true });
  expect(() => optionsOf({ isReverse: true } as never, EXAMPLE)).toThrow('did you mean "reverse"');
  expect(() => optionsOf({ reverse: "yes" } as never, EXAMPLE)).toThrow("reverse must be true or false");
});

test.each(
  `after before until since olderThan upperBound keyPrefix exclusiveStartKey startAfter offset skip maxItems timeout ifAbsent onlyIf
   createIfMissing expectedVersion where filter nx dryRun dry_run isDryRun shared mode noWait keysOnly overwrite force ttl
   backup encryptionKey requestId sync highWaterMark`.split(/\s+/),
)("the unknown option %s is refused", (name) => {
  expect(() => signalOf({ [name]: false })).toThrow(
    new TypeError(`options has no "${name}": it takes signal`),
  );
});

test.each([
  ["gte", "from"],
  ["count", "limit"],
  ["lmiit", "limit"],
  ["descending", "reverse"],
  ["reversed", "reverse"],
  ["abortSignal", "signal"],
])("the refusal of %s points to %s", (name, meant) => {
  expect(() => optionsOf({ [name]: 1 }, EXAMPLE)).toThrow(`did you mean "${meant}"`);
});

test("the refusal of an unknown option does not show its value", () => {
  expect(() => optionsOf({ limit: 1, requestId: "secret" } as never, EXAMPLE)).toThrow(
    new TypeError('options has no "requestId": it takes from, limit, reverse, signal'),
  );
});

test("text in the place of a range is not answered with advice about signals", () => {
  expect(() => optionsOf<object>("user:" as never, { ...EXAMPLE, prefix: () => {} })).toThrow(
    'options must be an object such as { prefix }, not "user:"',
  );
});

test("undefined and inherited fields say nothing, but known options may be inherited", () => {
  class Query {
    readonly before = undefined;
    get limit(): number {
      return 2;
    }
  }

  expect(optionsOf(new Query() as object, EXAMPLE)).toEqual({ limit: 2 });
  expect(optionsOf(Object.create({ after: "a", from: "b" }), EXAMPLE)).toEqual({ from: "b" });
});

test("a size is a whole number or a bigint", () => {
  const check = sizeUpTo(1n << 60n);

  for (const size of [0, 4096, 4096n, 1n << 60n]) expect(() => check("sizeBytes", size)).not.toThrow();
  for (const size of [-1, 1.5, 2 ** 53, Infinity, -1n, 1n << 61n])
    expect(() => check("sizeBytes", size)).toThrow(RangeError);
  expect(() => check("sizeBytes", "4G")).toThrow(TypeError);
});
