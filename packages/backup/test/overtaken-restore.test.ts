import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment/internal";
import { expect, onTestFinished, test } from "vitest";
import { claimOf, MOMENTS_PER_CLAIM, newOwner, parseClaim } from "../src/format/claim-names.ts";
import { markKey, type Moment, newHistory, newMoment, parseMoment, pieceKey } from "../src/format/names.ts";
import { listClaims, putNote, takeClaim } from "../src/history/claims.ts";
import { parseState } from "../src/history/sender-state.ts";
import { openBucket, withMoment } from "../src/index.ts";

test("the slower of two deploys does not get the numbers of the other's confirmed steps", async () => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-overtaken-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const access = { bucket: await openBucket(folder), signal: new AbortController().signal };
  const history = newHistory([], undefined);
  // Only the names of the pieces matter.
  const deploy = async (from?: Moment): Promise<Moment> => {
    const { number, owner, timeMs } = await takeClaim(access, {
      owner: newOwner(),
      above: 0,
      wish: undefined,
    });
    const to = newMoment({ number: number * MOMENTS_PER_CLAIM + 1, owner, timeMs });
    await putNote(access, pieceKey(history, { level: from === undefined ? "base" : "0", from, to }));
    return to;
  };
  await putNote(access, markKey(history));
  const base = await deploy();
  const slow = await openBucket(folder);
  slow.folders = async (key, signal) => {
    const hasJustClaimed = (await listClaims(access)).length === 2;
    if (hasJustClaimed) await deploy(base);
    return await access.bucket.folders(key, signal);
  };

  const state = await withMoment({ ...access, bucket: slow, log: SILENT_LOGGER }, { claims: true }, (found) =>
    Promise.resolve(parseState(found.senderState)),
  );

  expect([claimOf(parseMoment(state?.moment)), parseClaim(state?.claim)?.number]).toEqual([3, 4]);
});
