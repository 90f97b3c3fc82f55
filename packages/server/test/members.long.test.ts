/* The limit of members, reached by joins. As processes, so many members would take tens of gigabytes. */
import { expect, test } from "vitest";
import { ServerRig, ServerWorld } from "./world/index.ts";

test("of 1,100 members that join at once, 1,024 are admitted and the others refused", async () => {
  const server = await ServerRig.start(await ServerWorld.format(4 * 2 ** 30), 1n);
  const rids = Array.from({ length: 1100 }, (_, index) => 1000n + BigInt(index));

  const outcomes = await Promise.allSettled(rids.map((rid) => server.join(rid)));

  const refusals = outcomes.flatMap((one) => (one.status === "rejected" ? [String(one.reason)] : []));
  expect(refusals).toEqual(Array(76).fill(expect.stringContaining("the volume has 1024 members")));
});
