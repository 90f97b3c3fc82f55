import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { gather } from "./crowd.ts";

test("D16: a body's write gets a slot while all others wait for its turn, so no turn runs out", async () => {
  const { crowd, one } = await gather();
  await crowd.contend();
  const log = (key: string): Promise<void> =>
    one.member.transaction(async (transaction) => {
      transaction.goAlone?.();
      transaction.in(one.items).put(key, "");
    });
  const runCounts = Array.from({ length: 100 }, () => 0);
  const count = (_: number, index: number): Promise<void> =>
    one.items.transaction(async (transaction) => {
      const value = Number(textOf(await transaction.get("counter")));
      if ((runCounts[index] = (runCounts[index] ?? 0) + 1) > 1) await log(`comment/${index}`);
      transaction.put("counter", String(value + 1));
    });

  await crowd.finish(Promise.all(runCounts.map(count)));

  expect(await crowd.read(one)).toBe("100");
  expect(Math.max(...runCounts)).toBe(2);
});
