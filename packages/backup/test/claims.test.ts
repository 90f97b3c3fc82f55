import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { newOwner } from "../src/format/claim-names.ts";
import { claimAbove, listClaims, mayHaveEnded, oldClaimKeys } from "../src/history/claims.ts";
import { emptyAddress, seize } from "./address.ts";

test.each([0, 7])("a claimant that has missed a claim gets no number, even above %i", async (above) => {
  const access = await emptyAddress();
  await seize(access);

  expect(await claimAbove(access, [], { owner: newOwner(), above, wish: undefined })).toBeUndefined();
});

test("a bucket whose listings are late is refused before anything is confirmed", async () => {
  const access = await emptyAddress();
  access.bucket.list = () => Readable.from([]);

  await expect(seize(access)).rejects.toThrow("strong consistency");
});

test("of two databases that claim at once, exactly one does not find the end of its claim", async () => {
  const access = await emptyAddress();

  const claims = await Promise.all([seize(access), seize(access)]);

  claims.sort((a, b) => a.number - b.number);
  expect(await Promise.all(claims.map((claim) => mayHaveEnded(access, claim)))).toEqual([true, false]);
});

test(
  "only the newest claims are read and kept, and an address refuses one too many",
  { tags: "long" },
  async () => {
    const access = await emptyAddress();
    for (let count = 0; count < 70; count += 1) await seize(access);

    expect((await listClaims(access)).at(-1)?.number).toBe(7);
    // Each former owner has a claim and a bell.
    expect(await oldClaimKeys(access, 70)).toHaveLength(2 * 6);
    expect(await oldClaimKeys(access, 3)).toHaveLength(2 * 2);
    await expect(seize(access, { above: 9_000_000 })).rejects.toThrow("new address");
  },
);
