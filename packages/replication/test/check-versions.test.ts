import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type PlanInput, ReplicationError, checkPartial, checkVersions, planDataset } from "../src/index.ts";
import { history } from "./histories.ts";

const version = { kind: "snapshot", guid: "a", order: 1n, name: "daily", createdMs: 0 };

test.each([
  [null, "tank must be a list, not null"],
  [{}, "tank must be a list, not an object"],
  [[null], "tank[0] must be an object, not null"],
  [Array.from({ length: 1 }), "tank[0] must be an object, not undefined"],
  [[version, { ...version, kind: "clone" }], 'tank[1].kind must be "snapshot" or "bookmark", not "clone"'],
  [[{ ...version, guid: "" }], 'tank[0].guid must be text that is not empty, not ""'],
  [[{ ...version, order: 1 }], "tank[0].order must be a bigint, not 1"],
  [[{ ...version, name: 7 }], "tank[0].name must be text that is not empty, not 7"],
  [[{ ...version, createdMs: NaN }], "tank[0].createdMs must be a number, not NaN"],
  [[{ ...version, isHeld: "no" }], 'tank[0].isHeld must be true or false, not "no"'],
  [
    [version, { ...version, guid: "b", name: "weekly" }],
    'tank has two states with order 1: "daily" and "weekly"',
  ],
])("rule 18: a list of versions that can't be is refused: %#", (versions, message) => {
  expect(() => checkVersions("tank", versions)).toThrow(
    expect.objectContaining({ code: "ERR_HOLDFAST_REPLICATION_PEER", message }),
  );
});

test("a bookmark may have guid and order of its snapshot", () => {
  expect(() => checkVersions("tank", [version, { ...version, kind: "bookmark" }])).not.toThrow();
});

test.each([null, "x", {}, { toGuid: "a" }, { toGuid: "a", fromGuid: "", position: "" }])(
  "rule 18: a partial receive that can't be is refused: %#",
  (partial) => {
    expect(() => checkPartial("tank", partial)).toThrow(
      expect.objectContaining({ code: "ERR_HOLDFAST_REPLICATION_PEER" }),
    );
  },
);

test("rule 18: whatever a side says leads to a plan or to an error of its own kind", async () => {
  const oddVersion = fc.record(
    {
      kind: fc.oneof(fc.constantFrom("snapshot", "bookmark"), fc.anything()),
      guid: fc.oneof(fc.constantFrom("a", "b", "c"), fc.anything()),
      order: fc.oneof(fc.bigInt({ min: 0n, max: 9n }), fc.anything()),
      name: fc.oneof(fc.string(), fc.anything()),
      createdMs: fc.oneof(fc.integer(), fc.anything()),
    },
    { requiredKeys: [] },
  );
  const nearlyRight = fc.oneof(fc.constantFrom(...history("a b #b c")), oddVersion, fc.anything());
  const said = fc.oneof(fc.array(nearlyRight, { maxLength: 5 }), fc.anything());
  const partial = fc.oneof(
    fc.record({ toGuid: fc.constantFrom("a", "b", "c"), position: fc.string() }),
    fc.anything(),
  );

  await fc.assert(
    fc.property(said, said, partial, fc.boolean(), (sender, receiver, kept, isLikeZfs) => {
      const input = {
        sender,
        receiver,
        partial: kept,
        initial: "all",
        intermediate: "all",
        baseIsNewest: isLikeZfs,
        ranges: isLikeZfs,
      } as PlanInput;

      expect(outcomeOf(() => planDataset(input).state)).toMatch(/^([a-z-]+|ERR_HOLDFAST_REPLICATION_PEER)$/);
    }),
    { numRuns: 1000 },
  );
});

function outcomeOf(call: () => string): string {
  try {
    return call();
  } catch (error) {
    if (error instanceof ReplicationError) return error.code;
    throw error;
  }
}
