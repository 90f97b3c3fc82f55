import { openBlockDevice, warnOfMount } from "@holdfast/block-device";
import { nodeClock as clock, nodeRandom as random, processWarnings } from "@holdfast/platform-node";
import { formatElection, lead } from "@holdfast/quorum";

const [path, isNew] = process.argv.slice(2);
const device = await openBlockDevice(path);
await warnOfMount(path, processWarnings);
if (isNew) await formatElection({ device, clock, random, overwrite: false });
const leader = await lead({ device, clock, random });
process.on("SIGTERM", () => leader.resign());
console.log(`leading with token ${leader.token}`);
void leader.lost.then((error) => console.log(error ?? "resigned")).finally(() => process.exit());
for await (const work of process.stdin) {
  await leader.check(); // Call it after the work. It throws if another process has taken over.
  console.log(`done under token ${leader.token}: ${work}`);
}
