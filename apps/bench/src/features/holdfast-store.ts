/* The calls of the suite on Holdfast, with default options. */
import { join } from "node:path";
import type * as Holdfast from "holdfast";
import type { FeatureStore, Player } from "./store.ts";

const WORKER_CONCURRENCY = 64;

/** Opens a database in the folder. */
export async function openHoldfast({ open }: typeof Holdfast, folder: string): Promise<FeatureStore> {
  const db = await open(join(folder, "data"));
  const ending = await db.dataset("ending");
  const records = await db.collection<Player>("records", {
    indexes: { rank: { fields: ["team", "points"] } },
  });
  const queue = await db.queue("jobs", { keepCompleted: { ageMs: 3_600_000 } });
  return {
    putItems: (players) => db.batch(players),
    countItems: () => db.count(),
    deleteItemsBefore: (before) => db.deleteRange({ before }),
    firstKey: async () => (await db.page({ limit: 1 }))[0]?.key,
    putRecords: (players) => records.batch(players),
    countTeam: (team) => records.by("rank").count({ prefix: [team] }),
    putEnding: (players, expiresAtMs) => ending.batch(players.map((player) => ({ ...player, expiresAtMs }))),
    sweep: () => ending.count(),
    nextId: () => db.allocateIds(1),
    addJobs: (length) => Promise.all(Array.from({ length }, (_, number) => queue.add({ number }))),
    async completeJobs(count) {
      let leftCount = count;
      const worker = queue.work(() => {}, { concurrency: WORKER_CONCURRENCY });
      await new Promise<void>((resolve) => {
        worker.on("completed", () => {
          leftCount -= 1;
          if (leftCount === 0) resolve();
        });
      });
      await worker.close();
    },
    cleanJobs: () => queue.clean("completed"),
    async visit(location) {
      const other = await open(location);
      await other.put("a", 1);
      await other.close();
    },
    close: () => db.close(),
  };
}
