/* Ownership depends on the names of files alone, so these pieces hold no data. */
import { SILENT_LOGGER } from "@holdfast/environment";
import { expect, test } from "vitest";
import {
  type AddressClaim,
  claimOf,
  CLAIMS,
  endKey,
  MOMENTS_PER_CLAIM,
  newClaim,
  newOwner,
  parseClaim,
} from "../src/format/claim-names.ts";
import { markKey, type Moment, newHistory, newMoment, parseMoment, pieceKey } from "../src/format/names.ts";
import { listClaims, putNote } from "../src/history/claims.ts";
import { release } from "../src/history/talk.ts";
import { parseState } from "../src/history/sender-state.ts";
import { openBucket, withMoment } from "../src/index.ts";
import { chooseHistory } from "../src/restoring/choose-history.ts";
import { Ownership } from "../src/sending/ownership.ts";
import { emptyAddress, seize } from "./address.ts";

const HOUR_MS = 3_600_000;

function momentOf({ number, timeMs, owner }: AddressClaim): Moment {
  return newMoment({ number: number * MOMENTS_PER_CLAIM + 2, timeMs, owner });
}

/** A marked history at an empty address. `send` resolves with the key of the piece. */
async function newAddress() {
  const [access, history] = [await emptyAddress(), newHistory([], undefined)];
  await putNote(access, markKey(history));
  const send = async (to: Moment, from?: Moment) => {
    const key = pieceKey(history, { level: from ? "0" : "base", from, to });
    await putNote(access, key);
    return key;
  };
  return { access, history, send };
}

/** A running owner that has been idle for two hours, and the claim that another database wrote an hour ago. */
async function idleOwner() {
  const { access, history, send } = await newAddress();
  const claim = async (number: number, ageMs: number, owner = newOwner()) => {
    const written = newClaim({ number, timeMs: Date.now() - ageMs, owner });
    await putNote(access, CLAIMS + written.name);
    return written;
  };
  const own = await claim(1, 2 * HOUR_MS);
  const moment = momentOf(own);
  const base = await send(moment);
  const state = { history: history.name, moment: moment.name, lastNumber: moment.number, claim: own.name };
  const ownership = new Ownership(`${access.bucket.address}volume.hf`, own.name);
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
      (await Array.fromAsync(list(CLAIMS, options))).length === 3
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
  const { owner } = await claim(3, 0);
  for (let number = 4; number < 69; number += 1) await claim(number, 0, owner);
  await send(momentOf(await claim(69, 0, owner)), next);
  const named: object[] = [];

  await chooseHistory(access, {}, { ...SILENT_LOGGER, warn: (facts: object) => void named.push(facts) });

  expect(named).toEqual([]);
});

test("an owner does not go on after a clone of its disk has sent a step", async () => {
  const { access, ownership, state, moment, claim, send } = await idleOwner();
  await send(momentOf(await claim(3, 0, moment.owner)), moment);

  expect(await ownership.locate(access, state)).toMatchObject({ standing: "behind", claim: undefined });
});

test("the slower of two deploys does not get the numbers of the other's confirmed steps", async () => {
  const { access, send } = await newAddress();
  const deploy = async (from?: Moment): Promise<Moment> => {
    const to = momentOf(await seize(access));
    await send(to, from);
    return to;
  };
  const base = await deploy();
  const slow = await openBucket(access.bucket.address);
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

test("a machine that sleeps during its look does not confirm a step, although release 0.4 has pruned the end of its claim", async () => {
  const access = await emptyAddress();
  const [{ address }, { signal }] = [access.bucket, access];
  const claim = await seize(access);
  const ownership = new Ownership(`${address}volume.hf`, claim.name);
  const position = await ownership.locate(access, { claim: claim.name });
  let hasSlept = false;
  const bucket = Object.assign(await openBucket(address), {
    remembersMissing: false,
    async read(...values: Parameters<typeof access.bucket.read>) {
      await seize(access);
      await access.bucket.delete(endKey(claim.number), signal);
      hasSlept = true;
      return await access.bucket.read(...values);
    },
  });

  const look = ownership.confirm({ bucket, signal }, position, () => !hasSlept);

  await expect(look).rejects.toThrow("another sender has claimed");
});
