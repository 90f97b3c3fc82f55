/* The status names the migrations and the builds that are not finished. */
import { join } from "node:path";
import { type CollectionWorkOptions, declaredOf, declareIndexes, readIndexes } from "@holdfast/collection";
import { buildKeysOf } from "@holdfast/item-store/internal";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { storeOver, subjectOf } from "../../src/collection/called-store.ts";
import { openHere } from "../stage.ts";
import { withRawItems } from "./raw-items.ts";

const indexes = { byN: { fields: ["n"], unique: true } } as const;

async function filled(count: number, location: string = ":memory:") {
  const db = await openHere(location);
  const things = await db.collection("things");
  for (let first = 0; first < count; first += 100)
    await things.batch(
      Array.from({ length: 100 }, (_, at) => ({ key: `${first + at}`, value: { n: first + at } })),
    );
  return { db, things };
}

/** Cancels the work after its first step. The clock stands still from then on. */
async function interrupt(run: (options: CollectionWorkOptions) => Promise<unknown>): Promise<number> {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const stop = new AbortController();
  await expect(
    run({
      signal: stop.signal,
      onProgress: ({ task, doneCount }) => task === "rehearsal" || stop.abort(doneCount),
    }),
  ).rejects.toThrow("cancelled");
  return stop.signal.reason;
}

test.for(["drop", "declare"])(
  "a build whose process has gone is not healthy, until a program does %s its index",
  async (remedy) => {
    const { db, things } = await filled(200);
    const doneCount = await interrupt((options) => db.collection("things", { indexes, ...options }));
    const work = { collection: "things", task: "build", names: ["byN"], doneCount, totalCount: 200 };

    expect(await db.status()).toMatchObject({ isHealthy: true, work: [{ ...work, state: "running" }] });
    vi.advanceTimersByTime(16_000);
    expect(await db.status()).toMatchObject({
      problems: [expect.stringMatching(/index byN.*of about 200 records.*declares it.*dropIndex/)],
      work: [{ ...work, state: "stopped" }],
    });

    await (remedy === "drop" ? things.dropIndex("byN") : db.collection("things", { indexes }));
    expect(await db.status()).toMatchObject({ isHealthy: true });
    expect(await db.status()).not.toHaveProperty("work");
  },
);

test("a rebuild that has stopped is named as one, and its remedy works", async () => {
  const { db } = await filled(200);
  const things = await db.collection("things", { indexes });
  await interrupt((options) => things.rebuild(options));
  vi.advanceTimersByTime(16_000);

  expect((await db.status()).problems).toEqual([
    expect.stringMatching(/rebuild of the index byN.*call rebuild\(\)/),
  ]);
  await things.rebuild();
  expect(await db.status()).not.toHaveProperty("work");
});

test(
  "the migrations of a large collection have their names and their progress",
  { tags: "long" },
  async () => {
    const { db } = await filled(10_200);
    const migrations = ["second", "first"].map((name) => ({ name, change: () => ({ name }) }));

    const doneCount = await interrupt((options) => db.collection("things", { migrations, ...options }));

    expect((await db.status()).work).toEqual([
      {
        collection: "things",
        task: "migration",
        names: ["second", "first"],
        state: "running",
        doneCount,
        totalCount: 10_200,
      },
    ]);
  },
);

test("a build of release 0.7, and notes that the next query finishes, are no problems", async () => {
  const folder = await newFolder();
  const { db } = await filled(200, folder);
  await withRawItems(folder, (items) => {
    const stored = [
      { name: "byN", fields: ["n"], unique: false, id: "ready1" },
      { name: "byN?", fields: ["n"], unique: false, id: "notes1", build: "query1" },
      { name: "old", fields: ["n"], unique: false, id: "index2", build: "older1" },
    ];
    items.put("d", JSON.stringify({ indexes: stored }));
    items.put("bquery1", JSON.stringify({ doneCount: 0, isMarked: true }));
    items.put("bolder1", JSON.stringify({ after: "r0", doneCount: 1 }));
  });

  expect(await db.status()).toMatchObject({
    isHealthy: true,
    work: [
      { task: "preparation", names: ["byN"], state: "stopped", doneCount: 0, totalCount: 200 },
      { task: "build", names: ["old"], state: "unknown", doneCount: 1, totalCount: 200 },
    ],
  });
});

test("a build that waits between two steps renews its mark", { tags: "long" }, async () => {
  const folder = await newFolder();
  await filled(100, folder);
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const dataset = await volume.dataset("things");
  const plain = storeOver(subjectOf("things", volume), (run) => dataset.transaction(run));
  const renewed = Promise.withResolvers<string>();
  let markKey: string | undefined;
  const store: typeof plain = {
    ...plain,
    transact: (body) =>
      plain.transact((items) =>
        body({
          ...items,
          lifetime: async () => ({ expiresMs: 1, expiresAtMs: 1, ephemeral: false }),
          put(key, value, options) {
            if (markKey !== undefined) renewed.resolve(key);
            items.put(key, value, options);
          },
        }),
      ),
    async afterStep() {
      markKey ??= buildKeysOf((await plain.read(readIndexes))[0]?.build ?? "")[2];
      await renewed.promise;
    },
  };

  await declareIndexes(store, declaredOf(indexes), {});

  expect(await renewed.promise).toBe(markKey);
  expect(await plain.read((items) => items.count({ prefix: "c" }))).toBe(0);
});
