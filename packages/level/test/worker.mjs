// node worker.mjs FOLDER: does what the lines of its input say, answers each, and never closes its database.
import { createInterface } from "node:readline";
import { HoldfastLevel } from "@holdfast/level";

const db = new HoldfastLevel(process.argv[2], { sizeBytes: 32 << 20, volume: { timing: { courtesyMs: 0 } } });
await db.open();
for await (const line of createInterface({ input: process.stdin })) {
  const [order, key, value] = line.split(" ");
  if (order === "put") await db.put(key, value);
  if (order === "del") await db.del(key);
  if (order === "batches")
    for (let round = 0; round < Number(key); round += 1)
      await db.batch(value.split(",").map((name) => ({ type: "put", key: name, value: String(round) })));
  if (order === "snapshot") await db.snapshot().ready();
  console.log((await db.values({ gt: "k", lt: "l" }).all()).join());
}
void db.put("last", "not awaited");
