import { deferred } from "@holdfast/environment";
import { expect, test } from "vitest";
import { turnsOf } from "../src/turns.ts";

test("work waits for a free turn, which a failure gives back too", async () => {
  const inTurn = turnsOf(2);
  const ends = [deferred<number>(), deferred<number>(), deferred<number>()];
  const begun: number[] = [];
  const results = ends.map((end, index) => inTurn(() => (begun.push(index), end.promise)));
  const settled = Promise.allSettled(results);
  await new Promise((later) => setImmediate(later));
  const first = [...begun];

  ends[0]?.reject(new Error("failed"));
  ends[2]?.resolve(2);
  await results[2];
  ends[1]?.resolve(1);

  expect(first).toEqual([0, 1]);
  expect(await settled).toMatchObject([{ reason: { message: "failed" } }, { value: 1 }, { value: 2 }]);
});

test(
  "work on a disk that hangs does not keep the other volumes waiting for ever",
  { tags: "long" },
  async () => {
    const inTurn = turnsOf(1);

    void inTurn(() => deferred<void>().promise);

    expect(await inTurn(() => Promise.resolve("done"))).toBe("done");
  },
);
