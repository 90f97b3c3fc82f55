import { KIB } from "@holdfast/environment/internal";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as scenarios from "./upload-scenarios.ts";

const without = await importMutants<typeof scenarios>(new URL("upload-scenarios.ts", import.meta.url), [
  "results-stay-with-receipt",
  "drafts-stay-with-receipt",
]);

test.each(["follows", "serves"] as const)(
  "an append from a stream happens once, at whichever step a member that %s is evicted (W20, O13)",
  async (subject) => {
    const { faults, offsets } = await scenarios.stopUploadAtEachStep(subject);

    expect(faults).toEqual([]);
    expect(offsets).toContain(192 * KIB);
  },
);

test.each([
  ["results-stay-with-receipt", /was not written/],
  ["drafts-stay-with-receipt", /was not written/],
])("the steps of an append show the lack of the rule %s", async (rule, fault) => {
  expect((await without(rule).stopUploadAtEachStep("follows")).faults.join()).toMatch(fault);
});

test("the draft of an evicted writer is freed when its process exits (O13)", async () => {
  expect(await scenarios.blocksOfLostWriter(true, 2000)).toEqual([
    expect.toSatisfy((blocks) => blocks > 0n),
    0n,
  ]);
});

test("the draft of a writer whose end no server sees is freed after ten minutes (O13)", async () => {
  expect(await scenarios.blocksOfLostWriter(false, 600_000)).toEqual([
    expect.toSatisfy((blocks) => blocks > 0n),
    0n,
  ]);
});
