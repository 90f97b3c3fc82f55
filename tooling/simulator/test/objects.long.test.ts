import type { ObjectTreeEntry } from "@holdfast/object-store/internal";
import { expect, test } from "vitest";
import {
  auditObjects,
  generateBytes,
  MemberCluster,
  NameHistory,
  parseSimulateArguments,
  planRun,
  runScenario,
  sweepCrashes,
  VersionJudge,
} from "../src/index.ts";

const MEMBERS = { membersMin: 3, membersMax: 3 };
test.each([
  ["a put and its appends", [0, 2, 3], /^right$/],
  ["two puts", [0, 1], /misplaced/],
  ["one append twice", [0, 2, 2], /misplaced/],
  ["a write to another name", [4], /no whole write/],
  ["less than the write that was answered with it", [0, 2], /stands for two writes/],
])("the judge of bytes decides on a version that holds %s", (_, order, verdict) => {
  const judge = new VersionJudge();
  const writes = ["a", "a", "a", "a", "b"].map((name, index) =>
    generateBytes(judge.begin({ name, size: 9, isAppend: index >= 2 })),
  );
  const bytes = Buffer.concat(order.flatMap((index) => writes[index] ?? []));
  const info = { name: "a", version: "v", size: bytes.length };
  judge.acknowledged({ tag: 4 }, info);

  expect(judge.read(info, bytes) ?? "right").toMatch(verdict);
});

test.each([
  [10, []],
  [15, []],
  [20, ["not-linearizable"]],
  [null, ["not-linearizable"]],
])("an unanswered append of 5 bytes to 10 counts at most once: size %s", (out, types) => {
  const history = new NameHistory();
  history.begin({ k: "a", f: "write", v: 10 })({});
  history.begin({ k: "a", f: "add", v: 5 });
  history.begin({ k: "a", f: "read" })({ out });

  expect(history.violations().map(({ type }) => type)).toEqual(types);
});

test("the audit finds an extent that nothing will free", () => {
  const extent = { offset: 0, bytes: 1, start: 640n, lengthBlocks: 64, seal: new Uint8Array(8) };
  const entry: ObjectTreeEntry = { type: "extent", object: 7, extent };

  expect(auditObjects([entry, { type: "dropped", object: 7 }])).toEqual([]);
  expect(auditObjects([entry])).toEqual(["nothing in the objects tree refers to 7"]);
});

test("some seeds have objects, and that changes nothing else in their plans", () => {
  const plans = Array.from({ length: 20 }, (_, seed) => planRun(BigInt(seed), MEMBERS));

  expect(new Set(plans.map(({ config }) => config.objects.storeClientCount > 0)).size).toBe(2);
  for (const plan of plans) {
    const bare = planRun(plan.seed, { ...MEMBERS, objects: "none" });
    expect({ ...plan, config: { ...plan.config, objects: bare.config.objects, hasQueue: false } }).toEqual(
      bare,
    );
  }
});

test("a broken rule runs without objects unless they are asked for", () => {
  expect(parseSimulateArguments(["--break", "splitter"]).objects).toBe("none");
  expect(parseSimulateArguments(["--break", "splitter", "--objects", "cache"]).objects).toBe("cache");
  expect(() => parseSimulateArguments(["--objects", "all"])).toThrow("none, store, cache, both");
});

test("stores and caches stay right while members crash", async () => {
  const wishes = { ...MEMBERS, objects: "both", faults: ["crash"], chaosMs: 1200 } as const;

  const { violations, counters } = await runScenario({ ...wishes, seed: 2n, cluster: new MemberCluster() });

  expect(violations).toEqual([]);
  expect(counters.map(([name]) => name)).toEqual(
    expect.arrayContaining(["fault crash", "object-put", "cache-read"]),
  );
});

test("a deletion under a reader survives the server's death at each of its writes", async () => {
  const { crashCount, last } = await sweepCrashes({
    seed: 1n,
    operation: "drop",
    victim: "server",
    moment: "within",
  });

  expect(last.violations).toEqual([]);
  expect(crashCount).toBeGreaterThanOrEqual(6);
});
