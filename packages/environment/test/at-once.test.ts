import { expect, test } from "vitest";
import { after, both, DONE, Mutex, settling } from "../src/internal.ts";

test("a step that is done lets the next one run at once, and any other one later", async () => {
  const ran: string[] = [];

  const first = after(DONE, () => void ran.push("at once"));
  const second = after(Promise.resolve(), () => void ran.push("later"));

  expect([first === DONE, ...ran]).toEqual([true, "at once"]);
  await second;
  expect(ran).toEqual(["at once", "later"]);
});

test("two steps are done when both are, and fail when one does", async () => {
  const waiting = Promise.withResolvers<void>();
  const failure = new Error("the second has failed");

  expect(both(DONE, DONE)).toBe(DONE);
  expect(both(waiting.promise, DONE)).toBe(waiting.promise);
  await expect(both(waiting.promise, Promise.reject(failure))).rejects.toBe(failure);
});

test("what a step throws becomes a rejection", async () => {
  await expect(settling(() => JSON.parse("{"))).rejects.toThrow(SyntaxError);
});

test("a free mutex runs a task at once, and keeps out a task that this one adds", async () => {
  const [mutex, waiting, ran] = [new Mutex(), Promise.withResolvers<void>(), [] as string[]];
  let inner: Promise<unknown> = DONE;

  const outer = mutex.runNow(() => {
    inner = mutex.run(async () => ran.push("inner"));
    ran.push("outer");
    return waiting.promise;
  });
  const last = mutex.runNow(async () => void ran.push("last"));
  await new Promise((resolve) => setImmediate(resolve));
  expect(ran).toEqual(["outer"]);

  waiting.resolve();
  await Promise.all([outer, inner, last]);
  expect(ran).toEqual(["outer", "inner", "last"]);
  await new Promise((resolve) => setImmediate(resolve));
  expect(mutex.runNow(() => DONE)).toBe(DONE);
});
