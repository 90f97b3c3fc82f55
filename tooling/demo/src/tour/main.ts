/*
 * `npm run tour [-- SCENE…]`: plays the scenes, and exits with 1 if a claim is false.
 */
import { inspect } from "node:util";
import { cluster } from "./scenes/cluster.ts";
import { onDemand } from "./scenes/on-demand.ts";
import { recovery } from "./scenes/recovery.ts";
import { replication } from "./scenes/replication.ts";
import { Stage } from "./stage.ts";

const SCENES = [
  { name: "cluster", title: "members share one disk, after scoutfs", play: cluster },
  { name: "recovery", title: "locks outlive their server, after NFSv4", play: recovery },
  { name: "replication", title: "a backup pulls snapshots, after zrepl", play: replication },
  { name: "on-demand", title: "a read outlives the process that fetches, after cachefiles", play: onDemand },
];

const names = SCENES.map(({ name }) => name);
const chosen = process.argv.length > 2 ? process.argv.slice(2) : names;
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined) {
  process.stderr.write(`There is no scene ${JSON.stringify(unknown)}. The scenes are: ${names.join(", ")}\n`);
  process.exit(2);
}

const interruption = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
  process.on(signal, () => interruption.abort(`stopped by ${signal}`));
// A reader such as `head` may close the pipe while a member is paused.
process.stdout.on("error", (error) => interruption.abort(error));

for (const { name, title, play } of SCENES.filter((scene) => chosen.includes(scene.name))) {
  process.stdout.write(`\n${name}: ${title}\n`);
  const stage = new Stage();
  try {
    await stage.play(play, interruption.signal);
  } catch (error) {
    stage.tell("FAILED", inspect(error));
    process.exitCode = 1;
  }
  if (interruption.signal.aborted) break;
}
if (process.exitCode === undefined) process.stdout.write("\nEvery claim was verified.\n");
