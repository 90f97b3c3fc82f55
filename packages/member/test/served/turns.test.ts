import { portOf } from "@holdfast/datasets/internal";
import { runAttempts, TransactionPort } from "@holdfast/item-store/internal";
import { HEAD_KEY } from "@holdfast/job-queue/internal";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { gather } from "./crowd.ts";

test("a body's write gets a slot while all others wait for its turn, so no turn runs out (D16)", async () => {
  const { crowd, one } = await gather();
  await crowd.contend();
  const log = (key: string): Promise<void> =>
    runAttempts(
      one.member.store,
      async (attempt) => {
        attempt.inner.goAlone();
        new TransactionPort(attempt, portOf(one.items)).put(key, "", {});
      },
      undefined,
    );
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

test("transactions with jobs that find their key taken do not wait for each other's turns to run out (D19)", async () => {
  const { crowd, one } = await gather();
  const [items, jobs] = [portOf(one.items), portOf(await crowd.finish(one.member.createDataset("jobs")))];
  const signUp = (): Promise<boolean> =>
    runAttempts(
      items.store,
      async (attempt) => {
        const users = new TransactionPort(attempt, items);
        if ((await users.getMany(["ada"], undefined))[0] !== undefined) return false;
        users.put("ada", "", {});
        new TransactionPort(attempt, jobs).enclose({ key: HEAD_KEY, request: '[{"remove":"a"},false]' });
        return true;
      },
      undefined,
    );
  const sinceMs = crowd.world.clock.now();

  const outcomes = await crowd.finish(Promise.all(Array.from({ length: 40 }, signUp)));

  expect(outcomes.filter(Boolean)).toHaveLength(1);
  // A turn lasts 50 ms of the simulated clock.
  expect(crowd.world.clock.now() - sinceMs).toBeLessThan(200);
});

/** A transaction whose key another member writes during each run. Tells its outcome, and how many of those writes waited for a whole turn. */
async function contended(isSlow: (run: number) => boolean): Promise<{ outcome: unknown; heldCount: number }> {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  const { clock } = crowd.world;
  const waits: Promise<number>[] = [];
  const committed = one.items.transaction(async (transaction) => {
    await transaction.get("counter");
    const sinceMs = clock.now();
    const run = waits.push(
      other.items.put("counter", `run ${waits.length}`).then(() => clock.now() - sinceMs),
    );
    // The first six runs outlast their shorter turns.
    await crowd.sleep(run < 7 ? 30 * 2 ** (run - 1) : isSlow(run) ? 1200 : 20);
    transaction.put("counter", "own");
    return "committed";
  });
  const outcome = await crowd.finish(committed.catch((error: { code: string }) => error.code));
  const waitsMs = await crowd.finish(Promise.all(waits));
  return { outcome, heldCount: waitsMs.filter((waitMs) => waitMs > 900).length };
}

test.each<[string, (run: number) => boolean]>([
  ["one slow run", (run) => run === 7],
  ["ten slow runs in a row", (run) => run < 17],
  ["a delay in every second run", (run) => run % 2 === 1],
])("a contended transaction commits after %s (D19)", async (_name, isSlow) => {
  expect((await contended(isSlow)).outcome).toBe("committed");
});

test.each<[string, number, (run: number) => boolean]>([
  ["always", 2, () => true],
  ["whenever it has a turn", 6, (run) => run % 3 !== 0],
])(
  "a body that is slow %s holds other writers up for %i full turns (D19)",
  async (_name, heldCount, isSlow) => {
    expect(await contended(isSlow)).toEqual({ outcome: "ERR_HOLDFAST_CONFLICT", heldCount });
  },
);
