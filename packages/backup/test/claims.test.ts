import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { newOwner } from "../src/format/claim-names.ts";
import { claimAbove, listClaims, mayHaveEnded, oldClaimKeys, takeClaim } from "../src/history/claims.ts";
import { openBucket } from "../src/index.ts";

const claimant = (above = 0) => ({ owner: newOwner(), above, wish: undefined });

async function emptyAddress() {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-claims-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return { bucket: await openBucket(folder), signal: new AbortController().signal };
}

test.each([0, 7])("a claimant that has missed a claim gets no number, even above %i", async (above) => {
  const access = await emptyAddress();
  await takeClaim(access, claimant());

  expect(await claimAbove(access, [], claimant(above))).toBeUndefined();
});

test("a bucket whose listings are late is refused before anything is confirmed", async () => {
  const access = await emptyAddress();
  access.bucket.list = () => Readable.from([]);

  await expect(takeClaim(access, claimant())).rejects.toThrow("strong consistency");
});

test("of two databases that claim at once, exactly one does not find the end of its claim", async () => {
  const access = await emptyAddress();

  const claims = await Promise.all([takeClaim(access, claimant()), takeClaim(access, claimant())]);

  claims.sort((a, b) => a.number - b.number);
  expect(await Promise.all(claims.map((claim) => mayHaveEnded(access, claim)))).toEqual([true, false]);
});

test(
  "only the newest claims are read and kept, and an address refuses one too many",
  { tags: "long" },
  async () => {
    const access = await emptyAddress();
    for (let count = 0; count < 70; count += 1) await takeClaim(access, claimant());

    expect((await listClaims(access)).at(-1)?.number).toBe(7);
    // Each former owner has a claim and a bell.
    expect(await oldClaimKeys(access, 70)).toHaveLength(2 * 6);
    expect(await oldClaimKeys(access, 3)).toHaveLength(2 * 2);
    await expect(takeClaim(access, claimant(9_000_000))).rejects.toThrow("new address");
  },
);
