import { expect, test } from "vitest";
import { createLimiter } from "../src/limiter.ts";

test("work waits for a free slot, which a failure gives back too", async () => {
  const limit = createLimiter(2);
  const ends = [
    Promise.withResolvers<number>(),
    Promise.withResolvers<number>(),
    Promise.withResolvers<number>(),
  ];
  const begun: number[] = [];
  const results = ends.map((end, index) => limit(() => (begun.push(index), end.promise)));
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
    const limit = createLimiter(1);

    void limit(() => Promise.withResolvers<void>().promise);

    expect(await limit(() => Promise.resolve("done"))).toBe("done");
  },
);
