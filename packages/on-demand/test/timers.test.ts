import { expect, test } from "vitest";
import { Timers } from "../src/fetch-claims/timers.ts";

test("150,000 different deadlines do not overflow the stack", () => {
  const timers = new Timers<number>();
  for (let second = 1; second <= 150_000; second += 1) timers.set(second, second * 1000);

  expect([[...timers.due(2000)], timers.deadline]).toEqual([[1, 2], 3000]);
});
