import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { Recount } from "../src/recount.ts";

test("one slow count does not freeze the figures, and two in a row lengthen the pause", async () => {
  let count = 0;
  const recount = new Recount("Queues", { factor: 1e9, minMs: 0, maxMs: 1e9 }, async () => {
    await sleep(2);
    return { figures: (count += 1), warnings: [] };
  });

  for (let call = 0; call < 3; call += 1) await recount.refresh();

  expect(recount.latest.figures).toBe(2);
});
