/*
 * `npm run soak -- continuous-backups`: the drill of backups with the option `backup` (drill.ts).
 * A seed fixes the settings, the kill and each writer's choices. The order of concurrent events varies from run to run.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openBucket } from "@holdfast/backup";
import { Drill } from "./drill.ts";
import { runSeeds } from "./run-seeds.ts";

const { values } = parseArgs({
  options: { seed: { type: "string", default: "1" }, count: { type: "string", default: "200" } },
});

await runSeeds(values, async (options) => {
  const folderBucket = await openBucket(join(options.directory, "bucket"));
  await new Drill({ ...options, folderBucket }).run();
});
