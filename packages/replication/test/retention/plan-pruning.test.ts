import type { DatasetVersion } from "@holdfast/environment";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type PruningDecision, type PruningInput, parseKeepRules, planPruning } from "../../src/index.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const YEAR_MS = 365 * DAY_MS;
const NOW_MS = Date.UTC(2026, 0, 31);

/** Snapshots that were made so long before now, in this order. */
function snapshots(agesMs: readonly number[], names: readonly string[] = []): DatasetVersion[] {
  return agesMs.map((ageMs, index) => ({
    kind: "snapshot",
    guid: `g${index}`,
    order: BigInt(index),
    name: names[index] ?? `auto${index}`,
    createdMs: NOW_MS - ageMs,
  }));
}

function prune(
  versions: readonly DatasetVersion[],
  rules: readonly string[],
  rest: Partial<PruningInput> = {},
): readonly PruningDecision[] {
  return planPruning({
    versions,
    rules: parseKeepRules(rules),
    isOwn: () => true,
    protectedGuids: [],
    ...rest,
  });
}

/** "g0 g2": who stays. */
function kept(decisions: readonly PruningDecision[]): string {
  return decisions
    .filter(({ isKept }) => isKept)
    .map(({ snapshot }) => snapshot.guid)
    .join(" ");
}

function reasons(decisions: readonly PruningDecision[]): readonly string[] {
  return decisions.map(({ reason, rule }) => rule ?? reason);
}

test("without rules nothing goes", () => {
  expect(reasons(prune(snapshots([9 * YEAR_MS, 1, 0]), []))).toEqual(["no-rules", "no-rules", "no-rules"]);
});

test("a snapshot goes only if every rule lets it go, and the first rule that keeps it is told", () => {
  const versions = snapshots([4, 3, 2, 1, 0], ["manual_a", "auto", "manual_b", "auto", "auto"]);

  expect(reasons(prune(versions, ["last:2", "regex:^manual_"]))).toEqual([
    "regex:^manual_",
    "expired",
    "regex:^manual_",
    "last:2",
    "last:2",
  ]);
  expect(kept(prune(versions, ["not-regex:^auto"]))).toBe("g0 g2 g4");
});

test("the newest snapshot stays, whatever the rules say: time is counted from it", () => {
  expect(reasons(prune(snapshots([1, 0]), ["regex:^manual_"]))).toEqual(["expired", "newest"]);
});

test("what replication needs, what is held, and what others made stays", () => {
  const versions = snapshots([5, 4, 3, 2, 1], ["auto", "auto", "by hand", "auto", "auto"]).map((version) =>
    version.guid === "g1" ? { ...version, isHeld: true } : version,
  );

  const decisions = prune(versions, ["last:1"], {
    isOwn: ({ name }) => name.startsWith("auto"),
    protectedGuids: ["g0"],
  });

  expect(reasons(decisions)).toEqual(["protected", "held", "foreign", "expired", "last:1"]);
});

test("rules count one's own snapshots alone, and bookmarks are left alone", () => {
  const versions = snapshots([4, 3, 2, 1], ["auto", "auto", "by hand", "by hand"]);
  const bookmark: DatasetVersion = { ...(versions[0] as DatasetVersion), kind: "bookmark" };

  const decisions = prune([bookmark, ...versions], ["last:1"], { isOwn: ({ name }) => name === "auto" });

  expect(reasons(decisions)).toEqual(["expired", "last:1", "foreign", "foreign"]);
});

test("versions come in any order, and decisions from older to newer", () => {
  expect(kept(prune(snapshots([3, 2, 1, 0]).reverse(), ["last:2"]))).toBe("g2 g3");
});

test("a grid keeps the oldest snapshots of each piece of time, and nothing that is older than all of them", () => {
  const ages = [73, 72, 71, 49, 48, 47, 25, 24, 23, 2, 1, 0.5, 0].map((hours) => hours * HOUR_MS);

  const decisions = prune(snapshots(ages), ["grid:1x1h(keep=all) | 1x23h(keep=2) | 2x1d"]);

  const keptHours = decisions
    .filter(({ isKept }) => isKept)
    .map(({ snapshot }) => (NOW_MS - snapshot.createdMs) / HOUR_MS);
  expect(keptHours).toEqual([71, 47, 23, 2, 0.5, 0]);
});

test("while no snapshots are made, none expire", () => {
  const lastYear = snapshots([3 * HOUR_MS, 2 * HOUR_MS, HOUR_MS, 0].map((ageMs) => ageMs + YEAR_MS));

  expect(kept(prune(lastYear, ["grid:24x1h"]))).toBe("g0 g1 g2 g3");
});

test("a snapshot from the future stays, and doesn't make others look old", () => {
  const versions = snapshots([2 * HOUR_MS, HOUR_MS, -73 * YEAR_MS, 0]);

  expect(reasons(prune(versions, ["grid:2x1h"]))).toEqual(["expired", "grid:2x1h", "future", "grid:2x1h"]);
  expect(reasons(prune(versions, ["last:1"]))).toEqual(["expired", "expired", "future", "last:1"]);
});

test("a clock that leaps ahead by years lets no history expire", () => {
  const versions = snapshots([2 * HOUR_MS, HOUR_MS, -73 * YEAR_MS, -73 * YEAR_MS - HOUR_MS]);

  expect(kept(prune(versions, ["grid:24x1h"]))).toBe("g0 g1 g3");
  expect(kept(prune(versions, ["grid:24x1h(keep=all)"]))).toBe("g0 g1 g2 g3");
});

test("a clock that falls back by years lets no history expire", () => {
  expect(reasons(prune(snapshots([2 * HOUR_MS, HOUR_MS, 50 * YEAR_MS]), ["last:1"]))).toEqual([
    "future",
    "future",
    "last:1",
  ]);
});

test("a grid that prunes after each snapshot keeps a history without large gaps", () => {
  const rules = ["grid:1x3h(keep=all) | 45x1h | 13x1d | 3x7d"];
  const everyMs = HOUR_MS / 2;
  let versions: DatasetVersion[] = [];
  for (let index = 0; index < 48 * 40; index += 1) {
    const name = `auto${index}`;
    versions.push({ kind: "snapshot", guid: name, order: BigInt(index), name, createdMs: index * everyMs });
    versions = prune(versions, rules)
      .filter(({ isKept }) => isKept)
      .map(({ snapshot }) => snapshot);
  }

  const nowMs = versions.at(-1)?.createdMs ?? 0;
  // Neighbours are no further apart than the pieces of the grid are long, where the older one is.
  const gaps = versions.slice(1).map((version, index) => {
    const olderMs = versions[index]?.createdMs ?? 0;
    const ageMs = nowMs - olderMs;
    const pieceMs = ageMs < 2 * DAY_MS ? HOUR_MS : ageMs < 15 * DAY_MS ? DAY_MS : 7 * DAY_MS;
    return { ageMs, pieces: (version.createdMs - olderMs) / pieceMs };
  });
  expect(gaps.filter(({ pieces }) => pieces > 1)).toEqual([]);
  expect(nowMs - (versions[0]?.createdMs ?? 0)).toBeGreaterThan(28 * DAY_MS);
  expect(versions.length).toBeLessThanOrEqual(6 + 45 + 13 + 3 + 1);
});

test("whatever the clocks say, protected, held, foreign and newest snapshots stay", async () => {
  const clock = fc.oneof(
    fc.integer({ min: 0, max: 100 }).map((hours) => NOW_MS + hours * HOUR_MS),
    fc.double({ noNaN: true, noDefaultInfinity: true }),
  );

  await fc.assert(
    fc.property(fc.array(clock, { minLength: 4, maxLength: 12 }), (times) => {
      const versions = times.map((createdMs, index): DatasetVersion => ({
        kind: "snapshot",
        guid: `g${index}`,
        order: BigInt(index),
        name: "auto",
        createdMs,
        isHeld: index === 0,
      }));

      const decisions = prune(versions, ["grid:3x1h"], {
        isOwn: ({ guid }) => guid !== "g1",
        protectedGuids: ["g2"],
      });

      expect(decisions).toHaveLength(versions.length);
      expect([0, 1, 2, versions.length - 1].map((index) => decisions[index]?.isKept)).not.toContain(false);
    }),
  );
});

test("what is wrong with the input is told", () => {
  expect(() => prune(null as unknown as DatasetVersion[], [])).toThrow(
    expect.objectContaining({ code: "ERR_HOLDFAST_REPLICATION_PEER" }),
  );
  expect(() => prune([], [], { protectedGuids: "g1" as unknown as string[] })).toThrow(
    new TypeError('input.protectedGuids must be a list of strings, not "g1"'),
  );
  expect(() => prune([], [], { rules: ["last:3"] as never })).toThrow(TypeError);
});
