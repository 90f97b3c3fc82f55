// node worker.mjs VOLUME: start as many as you like. Each job runs in one of them, and runs again if that one dies.
import { setTimeout as sleep } from "node:timers/promises";
import { openVolume } from "holdfast";

const volume = await openVolume(process.argv[2], { onLost: () => process.exit(5) });
const items = (await volume.dataset()).as("json");

for (;;) {
  // The watch begins before the search, so it misses no job and no ended claim.
  const watcher = items.watch({ prefix: "queue/" });
  await watcher.ready;
  const claimed = await claimOldest();
  if (claimed === undefined) {
    console.log("waiting");
    await watcher.next();
  }
  await watcher.return();
  if (claimed !== undefined) await run(claimed);
}

async function claimOldest() {
  for await (const { key, value: job } of items.scan({ prefix: "queue/job/" })) {
    const claim = key.replace("/job/", "/claim/");
    const isMine = await items.transaction(async (transaction) => {
      const isFree =
        (await transaction.get(key)) !== undefined && (await transaction.get(claim)) === undefined;
      // An ephemeral item ends with its process, which frees the job for the others.
      if (isFree) transaction.put(claim, process.pid, { ephemeral: true });
      return isFree;
    });
    if (isMine) return { key, claim, job };
  }
  return undefined;
}

async function run({ key, claim, job }) {
  console.log(`started ${job.name}`);
  await sleep(job.durationMs); // the work
  await items.batch([{ key }, { key: claim }]);
  console.log(`finished ${job.name}`);
}
