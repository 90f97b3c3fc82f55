import { expect, test } from "vitest";
import { portsOf } from "../src/index.ts";
import { simulate } from "./simulated.ts";

const STARVATION = { share: 0.05, stepMs: 1, longStepMs: 1, pieceMs: 10 };

function machine() {
  const simulated = simulate();
  const { world } = simulated;
  const start = (host: string, name: string) => {
    const process = world.startProcess(host, name);
    return { process, ...portsOf(process, simulated) };
  };
  const [one, two, far] = [start("one", "shared"), start("two", "shared"), start("far", "other")];
  world.processorOf("shared").starve(STARVATION);
  const steps: number[] = [];
  const work = ({ process }: typeof one, count: number): void => {
    for (let step = 0; step < count; step++) process.deliver("message", () => steps.push(step));
  };
  return { ...simulated, one, two, far, steps, work };
}

test("the busy processes of a starved machine get its share in equal parts", async () => {
  const { advance, one, two, work } = machine();

  work(one, 500);
  work(two, 500);
  await advance(10_000);

  expect((one.process.ranMs + two.process.ranMs) / 10_000).toBeCloseTo(STARVATION.share, 2);
  expect(one.process.ranMs / two.process.ranMs).toBeCloseTo(1, 1);
});

test("work makes the timers of its process late, and not those of another machine", async () => {
  const { world, advance, one, far, work } = machine();
  const firedMs: number[] = [];

  work(one, 100);
  for (const { clock } of [one, far]) clock.at(clock.now() + 10, () => firedMs.push(world.nowMs));
  await advance(5000);

  expect(firedMs[0]).toBeCloseTo(10, 1);
  expect(firedMs[1]).toBeGreaterThan(1500);
});

test("steps happen once and in their order, through a pause and the end of the starvation", async () => {
  const { world, advance, one, steps, work } = machine();

  work(one, 100);
  await advance(500);
  one.process.pause();
  const doneCount = steps.length;
  await advance(500);
  expect(steps).toHaveLength(doneCount);
  one.process.resume();
  await advance(500);
  world.processorOf("shared").starve(undefined);
  await advance(200);

  expect(steps).toEqual(Array.from({ length: 100 }, (_, step) => step));
});

test("the kernel shows its own processes as waiting, runnable or stopped, until they end", async () => {
  const { advance, one, two, far, work } = machine();
  const seenBy = ({ processes }: typeof one) => processes.activityOf?.(one.processes.own);

  expect(seenBy(two)).toEqual({ state: "waiting", ranMs: 0 });
  work(one, 100);
  await advance(500);
  expect(seenBy(two)).toMatchObject({ state: "runnable" });
  expect(seenBy(two)?.ranMs).toBeGreaterThan(10);
  expect(seenBy(far)).toBeUndefined();
  one.process.pause();
  expect(seenBy(two)).toMatchObject({ state: "stopped" });
  one.process.kill();
  expect(seenBy(two)).toBeUndefined();
});
