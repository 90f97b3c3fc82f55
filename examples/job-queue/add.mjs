// node add.mjs FOLDER NAME [DURATION_MS]: adds a job for worker.mjs.
import { open } from "holdfast";

const [folder, name, durationMs = "1000"] = process.argv.slice(2);
const db = await open(folder);
const reports = await db.queue("reports");

// The order and its job are stored together, or not at all.
await db.transaction(async (transaction) => {
  transaction.put(`report/${name}`, "ordered");
  await transaction.in(reports).add({ name, durationMs: Number(durationMs) });
});
console.log(`added ${name}`, await reports.counts());
