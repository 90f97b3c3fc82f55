/* Each row of the tables in docs/programs/from-bullmq.md, on BullMQ with a real Redis and on Holdfast. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { type Database, open } from "holdfast";
import { aroundAll, describe, expect, test } from "vitest";
import { withRedis } from "../../src/peers/redis.ts";
import { withDirectory } from "../../src/scratch.ts";
import { JOB_TRIALS } from "./job-trials.ts";
import { OUTCOME_TRIALS } from "./outcome-trials.ts";
import { bullStage } from "./stage.ts";
import { WORKER_TRIALS } from "./worker-trials.ts";

const PAGE = new URL("../../../../docs/programs/from-bullmq.md", import.meta.url);
const TRIALS = Object.entries({ ...JOB_TRIALS, ...OUTCOME_TRIALS, ...WORKER_TRIALS });

let shared: { readonly redisSocket: string | undefined; readonly folder: string; readonly db: Database };

aroundAll((runTests) =>
  withRedis("memory", (_url, redisSocket) =>
    withDirectory(async (folder) => {
      shared = { redisSocket, folder, db: await open(folder) };
      await runTests().finally(() => shared.db.close());
    }),
  ),
);

test("each row of the page has a trial, and each trial has a row", () => {
  const rows = readFileSync(PAGE, "utf8").match(/(?<=^\| )(?!BullMQ \||---).*?(?= \|)/gm);

  expect(TRIALS.map(([row]) => row)).toEqual(rows);
});

describe.each(TRIALS)("%s", (_row, trial) => {
  test("BullMQ does what the page says", async (context) => {
    if (shared.redisSocket === undefined) return context.skip("needs redis-server");
    expect.hasAssertions();
    await trial.bullmq(bullStage(shared.redisSocket));
  });

  test("Holdfast does what the page says", async () => {
    expect.hasAssertions();
    await trial.holdfast(await shared.db.queue(randomUUID()), shared.folder);
  });
});
