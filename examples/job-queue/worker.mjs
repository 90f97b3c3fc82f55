// node worker.mjs FOLDER: start as many as you like. Each job runs in one of them, and runs again if that one dies.
import { setTimeout as sleep } from "node:timers/promises";
import { open } from "holdfast";

const db = await open(process.argv[2]);
const reports = await db.queue("reports");

reports.work(async ({ data, signal }) => {
  console.log(`started ${data.name}`);
  await sleep(data.durationMs, undefined, { signal }); // the work
  await db.put(`report/${data.name}`, "ready");
  console.log(`finished ${data.name}`);
});
console.log("waiting");

// The running job ends first. Under `npm start`, one Ctrl-C arrives twice, so the listener stays.
process.on("SIGINT", () => db.close());
