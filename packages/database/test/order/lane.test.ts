/* The order of calls that take the lane, and of those that it declines (D42). */
import { importMutants } from "@holdfast/mutants";
import { expect, onTestFinished, test } from "vitest";
import * as subject from "./subject.ts";
import { newWorld, type Subject } from "./world.ts";

async function lastValueAfterDecline(holdfast: Subject): Promise<string | undefined> {
  const world = await newWorld(holdfast);
  onTestFinished(() => world.end());
  const [{ db }] = world.handles;
  await world.contend();
  // A value that is too long for the server takes its lock away. The other member's read leaves it only READ, so it declines the next put.
  await db.put("k1", "x".repeat(300_000));
  await (await world.other.dataset()).count();

  const [, found] = await Promise.all([db.put("k2", "declined"), db.get("k2")]);
  return found;
}

test("a put that the lane declines keeps its place before later calls (D42)", async () => {
  expect(await lastValueAfterDecline(subject)).toBe("declined");
});

test("a mutant lets a later call pass a declined put", { tags: "long" }, async () => {
  const rule = "lane-declined-keeps-place";
  const without = await importMutants<Subject>(new URL("subject.ts", import.meta.url), [rule]);

  expect(await lastValueAfterDecline(without(rule))).toBeUndefined();
});

test("increments of a served counter return each number once, with the end of the first", async () => {
  const world = await newWorld(subject);
  onTestFinished(() => world.end());
  const [{ db }] = world.handles;
  await world.contend();
  const count = () => db.increment("k3", 1, { expiresMs: 3_600_000, withLifetime: true });

  const counts = [await count(), ...(await Promise.all([count(), count()])), await count()];

  expect(counts.map(({ value }) => value)).toEqual([1, 2, 3, 4]);
  const { expiresAtMs } = (await db.lifetime("k3")) ?? {};
  expect(counts.map((each) => each.expiresAtMs ?? 0)).toEqual(Array(4).fill(expiresAtMs));
});

test.for([{ expiresMs: 0 }, { expiresMs: Number.NaN }, { expiresMs: 5, expiresAtMs: 5 }])(
  "a wrong lifetime is refused in a served range too: %o",
  async (options) => {
    const world = await newWorld(subject);
    onTestFinished(() => world.end());
    const [{ db }] = world.handles;
    await world.contend();

    await expect(db.put("k4", "", options)).rejects.toThrow("expiresMs");
    await expect(db.increment("k4", 1, options)).rejects.toThrow("expiresMs");
  },
);
