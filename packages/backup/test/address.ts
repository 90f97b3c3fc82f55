/* A folder as the address of a backup. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type AddressClaim, newOwner } from "../src/format/claim-names.ts";
import type { BucketAccess } from "../src/format/piece-file.ts";
import { type Claimant, takeClaim } from "../src/history/claims.ts";
import { openBucket } from "../src/index.ts";

/** An empty folder that is removed after the test. */
export async function scratch(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-backup-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

export async function emptyAddress(): Promise<BucketAccess> {
  return { bucket: await openBucket(await scratch()), signal: new AbortController().signal };
}

/** By default, the claim of a new database that asks nobody. */
export function seize(access: BucketAccess, claimant: Partial<Claimant> = {}): Promise<AddressClaim> {
  return takeClaim(access, { owner: newOwner(), above: 0, wish: undefined, ...claimant });
}
