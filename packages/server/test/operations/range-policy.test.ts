import { DatasetKeys, lockRangeOf, partHas } from "@holdfast/item-store/internal";
import { SERVED_RANGES_MAX } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { HandOvers } from "../../src/operations/hand-overs.ts";
import { RangePolicy } from "../../src/operations/range-policy.ts";

const KEYS = new DatasetKeys(1n);
const range = lockRangeOf(KEYS.key("u"));

type Step = (index: number) => { readonly rid: number; readonly key: string; readonly isWrite?: boolean };

class Rig {
  now = 0;
  readonly reasons: string[] = [];
  readonly policy = new RangePolicy(1n, (_, { reason }) => this.reasons.push(reason));

  /** Serves the range, then uses it once a millisecond until its state changes. Returns why, and after how many tenths of a second. */
  run(step: Step): string {
    this.policy.serve(range, "contended", this.now);
    this.reasons.length = 0;
    let index = 0;
    for (; index < 12_000 && this.reasons.length === 0; index += 1, this.now += 1) {
      const { rid, key, isWrite = true } = step(index);
      this.policy.used(
        BigInt(rid),
        { range, keys: { start: KEYS.key(key), end: KEYS.key(key) }, isWrite },
        this.now,
      );
    }
    return `${this.reasons[0] ?? "unchanged"} ${Math.round(index / 100)}`;
  }
}

const alone: Step = () => ({ rid: 1, key: "u" });
const apart =
  (count: number): Step =>
  (index) => ({ rid: index % count, key: `user:${index % count}:${index}` });

test("each return to served within a minute doubles the time that one writer must be alone (D3)", () => {
  const rig = new Rig();

  expect([rig.run(alone), rig.run(alone), rig.run(alone)]).toEqual([
    "one-writer 10",
    "one-writer 20",
    "one-writer 40",
  ]);
  rig.now += 60_000;
  expect(rig.run(alone)).toBe("one-writer 10");
});

test("a range that is mostly read stays served (D2)", () => {
  expect(new Rig().run((index) => ({ rid: index % 3, key: "u", isWrite: index % 200 === 0 }))).toBe(
    "unchanged 120",
  );
});

test("a writer is not alone while another member reads (D2)", () => {
  expect(
    new Rig().run((index) => ({ rid: Number(index % 250 === 0), key: "u", isWrite: index % 250 > 0 })),
  ).toBe("unchanged 120");
});

test.each([
  ["each 5 s", 2n, 5000, 3],
  ["each 10 s", 2n, 10_000, -1],
  ["from its own reads", 1n, 10, -1],
  ["from a reader that has left", 5n, 10, -1],
])("a writer that takes its range back %s (D2)", (_, reader, pauseMs, contendedAt) => {
  const handOvers = new HandOvers((rid) => rid < 5n);

  const found = [0, 1, 2, 3, 4].findIndex((index) => {
    const { isContended } = handOvers.begin(1n, range, index * pauseMs);
    handOvers.read(reader, range);
    return isContended;
  });

  expect(found).toBe(contendedAt);
});

test("a range is delegated after 10 s without a write", () => {
  const { policy } = new Rig();
  policy.serve(range, "contended", 0);

  expect([policy.list(9999).length, policy.list(10_000).length]).toEqual([1, 0]);
});

test("each key belongs to exactly one part, also keys that no member has used yet (D21)", () => {
  const rig = new Rig();
  rig.run(apart(3));
  const parts = [...(rig.policy.find(range, rig.now)?.parts ?? [])];
  const owners = (key: string): bigint[] =>
    parts.filter(([, part]) => partHas(part, KEYS.key(key))).map(([rid]) => rid);

  expect(["u", "user:0:z", "user:1", "user:1:z", "user:2:", "uz"].map(owners)).toEqual([
    [0n],
    [0n],
    [1n],
    [1n],
    [2n],
    [2n],
  ]);
});

test.each<[string, Step]>([
  ["interleaved keys", (index) => ({ rid: index % 2, key: `u${index}` })],
  ["one key", (index) => ({ rid: index % 2, key: "u" })],
  ["65 members", apart(65)],
])("a range with %s stays served (D21)", (_, step) => {
  expect(new Rig().run(step)).toBe("unchanged 120");
});

test("each split that ends soon doubles the time before the next (D23)", () => {
  const rig = new Rig();

  expect([rig.run(apart(2)), rig.run(apart(2)), rig.run(apart(2))]).toEqual([
    "apart 5",
    "apart 10",
    "apart 20",
  ]);
});

test("no more ranges are served than a status takes", () => {
  const { policy } = new Rig();

  for (let dataset = 0n; dataset <= SERVED_RANGES_MAX; dataset += 1n)
    policy.serve(lockRangeOf(new DatasetKeys(dataset).key("k")), "contended", 0);

  expect(policy.list(0)).toHaveLength(SERVED_RANGES_MAX);
});

test.each([
  ["two members in turn", "1a 2a 1a 2a 1a", 10, 4],
  ["two members in turn, each range once", "1a 2b 1c 2d 2a 1b 2c 1d", 10, 7],
  ["two members in turn, slowly", "1a 2a 1a 2a 1a 2a", 300, -1],
  ["one member that takes over many ranges", "1a 1b 1c 1d 1e 2a 2b 2c 2d 2e", 10, -1],
  ["members that have left", "5a 6a 7a 8a 9a", 10, -1],
])("hand-overs of %s (D2)", (_, requests, pauseMs, contendedAt) => {
  const handOvers = new HandOvers((rid) => rid < 5n);

  const found = requests.split(" ").findIndex((request, index) => {
    const handOver = handOvers.begin(
      BigInt(request.charAt(0)),
      lockRangeOf(KEYS.key(request.charAt(1))),
      index * pauseMs,
    );
    handOver.end(index * pauseMs);
    return handOver.isContended;
  });

  expect(found).toBe(contendedAt);
});

test("contention is noticed on a device where a hand-over takes half a second (D2)", () => {
  const handOvers = new HandOvers(() => true);

  const found = [1n, 2n, 1n, 2n, 1n].map((rid, index) => {
    const handOver = handOvers.begin(rid, range, index * 2000);
    handOver.end(index * 2000 + 500);
    return handOver.isContended;
  });

  expect(found.indexOf(true)).toBe(4);
});
