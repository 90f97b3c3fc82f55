/* Changes that the model of the drill leaves out. Their datasets have names that begin with "chores". */
import { randomBytes } from "node:crypto";
import type { Database } from "holdfast";

/** What the start of a new release does to a database. None of it is data. */
export const CHORES = ["queue", "schedule", "worker", "dataset", "index", "ids", "ephemeral"] as const;

/** "records" gives an index something to hold. "ballast" replaces a large value. */
export type Chore = (typeof CHORES)[number] | "records" | "ballast";

/** @param release - It makes the names of new queues, datasets and indexes. */
export async function doChore(db: Database, chore: Chore, release: string): Promise<unknown> {
  switch (chore) {
    case "queue":
      return await db.queue(`chores-${release}`);
    case "schedule":
      return await (await db.queue(`chores-${release}`)).schedule("daily", { everyMs: 86_400_000, data: {} });
    case "worker":
      return (await db.queue("chores")).work(async () => {});
    case "dataset":
      return await db.dataset(`chores-${release}`);
    case "index":
      return await db.collection("chores", { indexes: { [release]: { fields: ["team"] } } });
    case "ids":
      return await (await db.dataset("main")).allocateIds(5, { pooled: true });
    case "ephemeral":
      return await db.put(`present-${release}`, true, { ephemeral: true });
    case "records":
      return await (await db.collection("chores")).add({ team: release });
    case "ballast":
      return await (await db.dataset("chores-ballast")).put("all", randomBytes(200_000).toString("hex"));
  }
}
