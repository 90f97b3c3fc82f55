/* `getMany` shows one moment, through each interface. */
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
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

test("long reads of a client at once are not refused for their bytes", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "bytes" });
  await db.batch(KEYS.map((key) => ({ key, value: new Uint8Array(60_000) })));
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const dataset = await (await clientHere(volume)).dataset();

  const results = await Promise.all(Array.from({ length: 12 }, () => dataset.getMany(KEYS)));

  expect(new Set(results.flat().map((value) => value?.length))).toEqual(new Set([60_000]));
});

test("a client's getMany takes more keys and bytes than its transactions may read", async () => {
  const { client } = await served();
  const keys = Array.from({ length: 70_000 }, (_, at) => `key/${at}`);
  await client.put("key/69999", "last");
  await client.put("long", new Uint8Array(100_000));

  const [many, long] = [await client.getMany(keys), await client.getMany(Array(200).fill("long"))];

  expect(many.findIndex(Boolean)).toBe(69_999);
  expect(long.map((value) => value?.length)).toEqual(Array(200).fill(100_000));
});

test("a long getMany does not hang while the client has 32 open transactions", async () => {
  const { client, independent } = await served();
  const all = Promise.withResolvers<void>();
  let openCount = 0;

  const counts = await Promise.all(
    Array.from({ length: 32 }, () =>
      client.transaction(async () => {
        if ((openCount += 1) === 32) all.resolve();
        await all.promise;
        return (await independent.getMany(Array(600).fill("key"))).length;
      }),
    ),
  );

  expect(counts).toEqual(Array(32).fill(600));
});

test("more long reads at once than a client may have open scans all succeed", async () => {
  const { client } = await served();

  const all = await Promise.all(Array.from({ length: 300 }, () => client.getMany(Array(513).fill("key"))));

  expect(new Set(all.map(({ length }) => length))).toEqual(new Set([513]));
});

async function served() {
  const folder = await newFolder();
  await (await openHere(folder, { encoding: "bytes" })).put("key", Uint8Array.of(1));
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  const remote = await clientHere(volume);
  return { client: await remote.dataset(), independent: await remote.dataset("main", { independent: true }) };
}
