// node cron.mjs FOLDER [INTERVAL_MS]: start it several times. The job runs once in each interval, in one of them.
import { setTimeout as sleep } from "node:timers/promises";
import { open } from "holdfast";

const [folder, interval = "60000"] = process.argv.slice(2);
const intervalMs = Number(interval);
const db = await open(folder);
console.log("standing by");

// A leader that loses the lead, as after a long pause, campaigns again.
await db.leader("cron", async (lead) => {
  while (lead.isHeld) {
    const tick = Math.floor(Date.now() / intervalMs);
    if (await claim(tick * intervalMs)) console.log(`tick ${tick} runs with token ${lead.token}`);
    await sleep(intervalMs - (Date.now() % intervalMs));
  }
});

// The leadership keeps jobs from overlapping. This record keeps a new leader from repeating a tick.
// It is written before the job, so a crash loses a run rather than doubling it.
// It holds the time of the tick, because its number would depend on the interval.
function claim(tickMs) {
  return db.transaction(async (transaction) => {
    const last = (await transaction.get("cron:last")) ?? 0;
    if (tickMs > last) transaction.put("cron:last", tickMs);
    return tickMs > last;
  });
}
