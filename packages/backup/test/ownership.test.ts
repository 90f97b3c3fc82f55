/* Ownership depends on the names of files alone, so these pieces hold no data. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { SILENT_LOGGER } from "@holdfast/environment";
import { expect, onTestFinished, test } from "vitest";
import { openBucket } from "../src/buckets/open-bucket.ts";
import { type Claim, CLAIMS, MOMENTS_PER_CLAIM, newClaim, newOwner } from "../src/format/claim-names.ts";
import { markKey, type Moment, newHistory, newMoment, pieceKey } from "../src/format/names.ts";
import { putNote } from "../src/history/claims.ts";
import { release } from "../src/history/questions.ts";
import { chooseHistory } from "../src/restoring/choose-history.ts";
import { Ownership } from "../src/sending/ownership.ts";

const HOUR_MS = 3_600_000;

function momentOf({ number, timeMs, owner }: Claim): Moment {
  return newMoment({ number: number * MOMENTS_PER_CLAIM + 2, timeMs, owner });
}

/** A running owner that has been idle for two hours, and the claim that another database wrote an hour ago. */
async function idleOwner() {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-ownership-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const access = { bucket: await openBucket(folder), signal: new AbortController().signal };
  const claim = async (number: number, ageMs: number) => {
    const written = newClaim({ number, timeMs: Date.now() - ageMs, owner: newOwner() });
    await putNote(access, CLAIMS + written.name);
    return written;
  };
  const [history, own] = [newHistory([], undefined), await claim(1, 2 * HOUR_MS)];
  const send = async (to: Moment, from?: Moment) => {
    const key = pieceKey(history, { level: from ? "0" : "base", from, to });
    await putNote(access, key);
    return key;
  };
  const moment = momentOf(own);
  const base = await send(moment);
  await putNote(access, markKey(history));
  const state = { history: history.name, moment: moment.name, lastNumber: moment.number, claim: own.name };
  const ownership = new Ownership(join(folder, "volume.hf"), own.name);
  await ownership.locate(access, state);
  return { access, ownership, state, moment, base, claim, send, earlier: await claim(2, HOUR_MS) };
}

test("a claimant does not displace a confirmed step that is merged and pruned between two of its listings", async () => {
  const { access, ownership, state, moment, base, send, earlier } = await idleOwner();
  const [{ bucket, signal }, confirmed] = [access, momentOf(earlier)];
  const list = bucket.list.bind(bucket);
  let step: string | undefined;
  await release(access, earlier);
  bucket.list = async function* (folder, options) {
    // The other database confirms its step just before the new claim.
    if (
      folder === CLAIMS &&
      step === undefined &&
      (await Readable.from(list(CLAIMS, options)).toArray()).length === 3
    )
      step = await send(confirmed, moment);
    if (step !== undefined && folder.endsWith("/0/") && options.after) {
      await send(confirmed);
      for (const key of [base, step]) await bucket.delete(key, signal);
    }
    yield* list(folder, options);
  };

  await expect(ownership.admit(access, state, {})).rejects.toThrow("lacks changes");
});

test("many restarts after a deploy do not make a restore name the former owner's steps as a branch", async () => {
  const { access, moment, claim, send, earlier } = await idleOwner();
  const last = newMoment({ ...moment, number: moment.number + 1 });
  await send(last, moment);
  const next = momentOf(earlier);
  await send(next, last);
  let newest = await claim(3, 0);
  for (let number = 4; number < 70; number += 1)
    await putNote(access, CLAIMS + (newest = newClaim({ ...newest, number })).name);
  await send(momentOf(newest), next);
  const named: object[] = [];

  await chooseHistory(access, {}, { ...SILENT_LOGGER, warn: (facts: object) => void named.push(facts) });

  expect(named).toEqual([]);
});

test("an owner does not go on after a clone of its disk has sent a step", async () => {
  const { access, ownership, state, moment, send } = await idleOwner();
  const twin = newClaim({ number: 3, timeMs: Date.now(), owner: moment.owner ?? "" });
  await putNote(access, CLAIMS + twin.name);
  await send(momentOf(twin), moment);

  expect(await ownership.locate(access, state)).toMatchObject({ standing: "behind", claim: undefined });
});
