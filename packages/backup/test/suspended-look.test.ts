import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { endKey, newOwner } from "../src/format/claim-names.ts";
import { takeClaim } from "../src/history/claims.ts";
import { openBucket } from "../src/index.ts";
import { Ownership } from "../src/sending/ownership.ts";

test("a machine that sleeps during its look does not confirm a step, although release 0.4 has pruned the end of its claim", async () => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-look-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const { signal } = new AbortController();
  const access = { bucket: await openBucket(folder), signal };
  const claim = await takeClaim(access, { owner: newOwner(), above: 0, wish: undefined });
  const ownership = new Ownership(join(folder, "volume.hf"), claim.name);
  const position = await ownership.locate(access, { claim: claim.name });
  let hasSlept = false;
  const bucket = Object.assign(await openBucket(folder), {
    remembersMissing: false,
    async read(...values: Parameters<typeof access.bucket.read>) {
      await takeClaim(access, { owner: newOwner(), above: 0, wish: undefined });
      await access.bucket.delete(endKey(claim.number), signal);
      hasSlept = true;
      return await access.bucket.read(...values);
    },
  });

  const look = ownership.confirm({ bucket, signal }, position, () => !hasSlept);

  await expect(look).rejects.toThrow("another sender has claimed");
});
