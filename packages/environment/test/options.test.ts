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
  strictOptionsOf,
} from "@holdfast/environment/internal";

interface Example {
  readonly from?: string;
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly isReverse?: boolean;
  readonly signal?: AbortSignal;
}

const EXAMPLE: OptionChecks<Example> = {
  from: checkText,
  limit: integerIn(0, Infinity),
  reverse: checkBoolean,
  isReverse: checkBoolean,
  signal: checkSignal,
};

const { signal } = new AbortController();

/** The messages of the warnings about options that `run` causes. */
async function warningsOf(run: () => void): Promise<readonly string[]> {
  const messages: string[] = [];
  const listen = (warning: Error & { code?: string }): void => {
    if (warning.code === "option.unknown") messages.push(warning.message);
  };
  process.on("warning", listen);
  try {
    run();
    await new Promise(setImmediate);
  } finally {
    process.off("warning", listen);
  }
  return messages;
}

test("a signal is taken in the options and in their place", () => {
  for (const given of [signal, { signal }]) {
    expect(optionsOf(given, EXAMPLE).signal).toBe(signal);
    expect(strictOptionsOf(given, EXAMPLE).signal).toBe(signal);
    expect(signalOf(given)).toBe(signal);
  }
  expect([signalOf(undefined), signalOf({})]).toEqual([undefined, undefined]);
});

test.each([null, 5, "text", [], new Date(0), new Map(), Promise.resolve(), new Uint8Array(1)])(
  "%o does not pass for empty options",
  (given) => {
    expect(() => signalOf(given as never)).toThrow("options must be an object such as { signal }");
  },
);

test("both spellings of an option are one option", () => {
  for (const given of [{ reverse: true }, { isReverse: true }, { reverse: true, isReverse: true }])
    expect(optionsOf<Example>(given, EXAMPLE)).toEqual({ isReverse: true });

  expect(() => optionsOf<Example>({ reverse: true, isReverse: false }, EXAMPLE)).toThrow("different values");
  expect(() => optionsOf({ reverse: "yes" } as never, EXAMPLE)).toThrow("reverse must be true or false");
});

test.each(
  `after before until since olderThan upperBound keyPrefix exclusiveStartKey startAfter offset skip maxItems timeout ifAbsent onlyIf
   createIfMissing expectedVersion where filter nx dryRun dry_run isDryRun shared mode noWait keysOnly overwrite force ttl`.split(
    /\s+/,
  ),
)("%s states a bound, a condition or a mode, and is refused", (name) => {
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

test("a harmless unknown option is left out, with one warning that does not show its value", async () => {
  const given = { limit: 1, requestId: "secret" };

  const warnings = await warningsOf(() => {
    for (let round = 0; round < 3; round += 1)
      expect(optionsOf<Example>(given, EXAMPLE)).toEqual({ limit: 1 });
  });

  expect(warnings).toEqual([
    'options has no "requestId", which is ignored: it takes from, limit, reverse, signal',
  ]);
});

test("tuning options of other stores are harmless", async () => {
  const given = { sync: true, fillCache: false, highWaterMark: 16, pageSize: 10, appVersion: 2 };

  expect(await warningsOf(() => optionsOf(given as object, EXAMPLE))).toHaveLength(5);
});

test("text in the place of a range is not answered with advice about signals", () => {
  expect(() => strictOptionsOf<object>("user:" as never, { ...EXAMPLE, prefix: () => {} })).toThrow(
    'options must be an object such as { prefix }, not "user:"',
  );
});

test("a call that cannot be undone refuses harmless names too", () => {
  expect(() => strictOptionsOf({ comment: "old" } as never, EXAMPLE)).toThrow('options has no "comment"');
});

test("undefined and inherited fields say nothing, but known options may be inherited", () => {
  class Query {
    readonly before = undefined;
    get limit(): number {
      return 2;
    }
    reverse(): void {}
  }

  expect(strictOptionsOf(new Query() as object, EXAMPLE)).toEqual({ limit: 2 });
  expect(strictOptionsOf(Object.create({ after: "a", from: "b" }), EXAMPLE)).toEqual({ from: "b" });
});

test("a size is a whole number or a bigint", () => {
  const check = sizeUpTo(1n << 60n);

  for (const size of [0, 4096, 4096n, 1n << 60n]) expect(() => check("sizeBytes", size)).not.toThrow();
  for (const size of [-1, 1.5, 2 ** 53, Infinity, -1n, 1n << 61n])
    expect(() => check("sizeBytes", size)).toThrow(RangeError);
  expect(() => check("sizeBytes", "4G")).toThrow(TypeError);
});
