// node cron.mjs VOLUME [INTERVAL_MS]: start it on several hosts. The job runs once in each interval, in one of them.
import { setTimeout as sleep } from "node:timers/promises";
import { openVolume } from "holdfast";

const [url, interval = "60000"] = process.argv.slice(2);
const intervalMs = Number(interval);
const volume = await openVolume(url);
const state = await volume.dataset();
console.log("standing by");

// An evicted process ends with an error: let its service manager start it again.
for (;;) {
  const leader = await volume.leader("cron");
  while (leader.isHeld) {
    const tick = Math.floor(Date.now() / intervalMs);
    if (await claim(tick * intervalMs)) console.log(`tick ${tick} runs with token ${leader.token}`);
    await sleep(intervalMs - (Date.now() % intervalMs));
  }
}

// The leadership keeps jobs from overlapping. This record keeps a new leader from repeating a tick.
// It is written before the job, so a crash loses a run rather than doubling it.
// It holds the time of the tick, because its number would depend on the interval.
function claim(tickMs) {
  return state.transaction(async (transaction) => {
    const last = Number(new TextDecoder().decode(await transaction.get("cron:last")));
    if (tickMs > last) transaction.put("cron:last", String(tickMs));
    return tickMs > last;
  });
}
