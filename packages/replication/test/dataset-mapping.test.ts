import { expect, test } from "vitest";
import { checkDatasetMapping, parseDatasetMapping } from "../src/index.ts";

interface Case {
  readonly rule: string;
  readonly patterns: Readonly<Record<string, string>>;
  readonly targets: Readonly<Record<string, string | undefined>>;
}

const CASES: readonly Case[] = [
  {
    rule: "the target replaces the pattern's path, whether it has more names or fewer",
    patterns: { "ssd<": "vault/berlin/fast", "hdd/media/photos<": "pictures" },
    targets: {
      ssd: "vault/berlin/fast",
      "ssd/mail/inbox": "vault/berlin/fast/mail/inbox",
      "hdd/media/photos": "pictures",
      "hdd/media/photos/2024": "pictures/2024",
      "hdd/media": undefined,
    },
  },
  {
    rule: "the pattern with the longest path wins",
    patterns: { "<": "rest", "ssd<": "daily", "ssd/shop/orders<": "hourly" },
    targets: {
      ssd: "daily",
      "ssd/shop": "daily/shop",
      "ssd/shop/orders": "hourly",
      "ssd/shop/orders/open": "hourly/open",
    },
  },
  {
    rule: "< alone replaces the name of the pool",
    patterns: { "<": "vault/oslo" },
    targets: { hdd: "vault/oslo", "ssd/wiki/uploads": "vault/oslo/wiki/uploads" },
  },
  {
    rule: "an exclusion with < also excludes the datasets below",
    patterns: { "ssd/ci<": "builds", "ssd/ci/cache<": "!" },
    targets: { "ssd/ci/logs": "builds/logs", "ssd/ci/cache": undefined, "ssd/ci/cache/npm": undefined },
  },
  {
    rule: "an exclusion without < leaves the datasets below to a wider pattern",
    patterns: { "<": "vault", "hdd/guests": "!", usb: "!" },
    targets: {
      "hdd/guests": undefined,
      "hdd/guests/router": "vault/guests/router",
      usb: undefined,
      "usb/scans": "vault/scans",
    },
  },
  {
    rule: "a pattern matches whole names",
    patterns: { "ssd/mail<": "post", "ssd<": "vault" },
    targets: { "ssd/mailman": "vault/mailman", "ssd2/mail": undefined },
  },
  {
    rule: "a path with .. has no target",
    patterns: { "ssd/wiki<": "pages", "<": "vault" },
    targets: { "ssd/wiki/../keys": undefined, "hdd/../..": undefined },
  },
];

test.each(CASES)("$rule", ({ patterns, targets }) => {
  // The order in which the patterns are written must not count.
  for (const entries of [Object.entries(patterns), Object.entries(patterns).reverse()]) {
    const targetOf = parseDatasetMapping(Object.fromEntries(entries));

    expect(Object.keys(targets).map((source) => [source, targetOf(source)])).toEqual(Object.entries(targets));
  }
});

test("a pattern without < is for one dataset, and its target is used as it is", () => {
  const targetOf = parseDatasetMapping({ "pool/data": "backup/of data" });

  expect([targetOf("pool/data"), targetOf("pool/data/home")]).toEqual(["backup/of data", undefined]);
});

test("an empty target is the target's root, not a refusal", () => {
  const targetOf = parseDatasetMapping({ "pool/data<": "" });

  expect([targetOf("pool/data"), targetOf("pool/data/home")]).toEqual(["", "home"]);
});

test.each([
  [
    "backup<",
    'in its target "backup<", "<" at character 7 is out of place: only a pattern has a "<", and only one, at its end',
  ],
  ["/backup", 'in its target "/backup", "/" at character 1 has no name beside it: write "backup"'],
  [true, 'true must be a path at the target, or "!" for datasets that stay out'],
])("a target can't be %j", (target, problem) => {
  expect(() => parseDatasetMapping({ "pool<": target as string })).toThrow(
    expect.objectContaining({ code: "ERR_HOLDFAST_REPLICATION_RULE", message: `rule "pool<": ${problem}` }),
  );
});

test("two datasets of different pools that meet in one place are refused", () => {
  const targetOf = parseDatasetMapping({ "<": "backup" });

  expect(() => checkDatasetMapping(targetOf, ["tank/home", "pool/home"])).toThrow(
    '"tank/home" and "pool/home" would both go to "backup/home": map them to different places',
  );
});

test("a dataset that comes to stand below a strange one is refused", () => {
  const targetOf = parseDatasetMapping({ "tank<": "backup", "pool<": "backup/pool" });

  expect(() => checkDatasetMapping(targetOf, ["pool", "pool/a", "tank"])).toThrow(
    '"tank" and "pool" would go to "backup" and "backup/pool", one below the other, but are not so at the source: map them to places side by side',
  );
});

test("a mapping that keeps datasets apart is good, also where it moves some of them elsewhere", () => {
  const targetOf = parseDatasetMapping({ "tank<": "", "tank/home<": "people", "pool<": "!" });

  expect(() =>
    checkDatasetMapping(targetOf, ["tank", "tank/a", "tank/a/b", "tank/home", "tank/home/ada", "pool"]),
  ).not.toThrow();
});
