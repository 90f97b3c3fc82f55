import { expect, test } from "vitest";
import { type KeyPlace, KeyQueues } from "../src/served/key-queues.ts";

const holding = (...places: KeyPlace[]): boolean[] => places.map(({ ready }) => ready === undefined);

test("only a passing entry takes a free key for which a blocked entry waits (D19)", () => {
  const queues = new KeyQueues();
  queues.enter(["a"], "in-order");
  const blocked = queues.enter(["a", "b"], "passing");

  const later = [queues.enter(["b"], "in-order"), queues.enter(["b"], "passing")];

  expect(holding(blocked, ...later)).toEqual([false, false, true]);
});

test("an entry also passes a blocked one after it has had to wait (D19)", () => {
  const queues = new KeyQueues();
  queues.enter(["a"], "in-order");
  const holder = queues.enter(["b"], "in-order");
  const waiters = [queues.enter(["a", "b"], "in-order"), queues.enter(["b"], "passing")];

  queues.leave(holder);

  expect(holding(...waiters)).toEqual([false, true]);
});

test("a passing entry does not pass one that can go on (D19)", () => {
  const queues = new KeyQueues();
  const holder = queues.enter(["a", "b"], "in-order");
  const waiters = [queues.enter(["b"], "in-order"), queues.enter(["a", "b"], "passing")];

  queues.leave(holder);
  queues.leave(holder);

  expect(holding(...waiters)).toEqual([true, false]);
  for (const waiter of waiters) queues.leave(waiter);
  expect([queues.isEmpty, queues.has("a"), queues.has("b")]).toEqual([true, false, false]);
});
