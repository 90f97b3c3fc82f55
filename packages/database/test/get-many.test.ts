/* `getMany` shows one moment, through each interface. */
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { clientHere, openHere } from "./stage.ts";

const KEYS = Array.from({ length: 40 }, (_, at) => `${String.fromCodePoint(65 + at)}/account`);

const BATCHES_COUNT = 60;

test("getMany does not show half of another member's batch", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const records = await db.collection("accounts");
  await using writer = await openPatientVolume(join(folder, "volume.hf"));
  await using reader = await openPatientVolume(join(folder, "volume.hf"));
  const client = await clientHere(reader);
  const [items, clientRecords] = [(await writer.dataset()).as(), await client.collection("accounts")];
  const readers = {
    open: db,
    collection: records,
    openVolume: (await reader.dataset()).as(),
    client: (await client.dataset()).as(),
    "collection of a client": clientRecords,
  };
  const torn = new Set<string>();
  let isWriting = true;

  const write = async (): Promise<void> => {
    for (let round = 1; round <= BATCHES_COUNT; round += 1) {
      const changes = KEYS.map((name) => ({ key: name, value: { round } }));
      await Promise.all([items.batch(changes), (round % 2 === 0 ? records : clientRecords).batch(changes)]);
    }
  };
  const reads = Object.entries(readers).map(async ([name, handle]) => {
    const seen = new Set<string>();
    for (let isLast = false; !isLast; await nextTurn()) {
      isLast = !isWriting;
      const values = new Set((await handle.getMany(KEYS)).map((value) => JSON.stringify(value)));
      if (values.size > 1) torn.add(name);
      for (const value of values) seen.add(value);
    }
    return seen.size > 2;
  });
  const [, ...haveSeenChanges] = await Promise.all([write().finally(() => (isWriting = false)), ...reads]);

  expect([...torn]).toEqual([]);
  expect(haveSeenChanges).not.toContain(false);
});

test("long reads of a client at once do not exceed the memory of its transactions", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "bytes" });
  await db.batch(KEYS.map((key) => ({ key, value: new Uint8Array(60_000) })));
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const dataset = await (await clientHere(volume)).dataset();

  const results = await Promise.all(Array.from({ length: 12 }, () => dataset.getMany(KEYS)));

  expect(new Set(results.flat().map((value) => value?.length))).toEqual(new Set([60_000]));
});
