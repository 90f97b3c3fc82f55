import { deferred } from "@holdfast/environment";
import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { DatasetGates } from "../src/datasets/gates.ts";

/** A member alone: it has every lock. */
const HOLD = { writeSeq: 1n, release: (): void => {} };
const locks = { tryAcquire: () => HOLD, acquire: async () => HOLD };

test("X1: a destruction waits for a write of its own member whose caller gave up, and later writes wait for it", async () => {
  const journal = deferred<void>();
  const gate = new DatasetGates({ locks, settled: () => journal.promise }).of(2n);
  const steps: string[] = [];
  const step = (name: string) => async (): Promise<void> => void steps.push(name);
  await expect(gate.inside(() => Promise.reject(new Error("cancelled")))).rejects.toThrow("cancelled");

  const calls = [
    gate.shut(step("destroy")),
    gate.tryInside(step("overtake")) ?? gate.inside(step("write"), undefined, step("verify")),
  ];
  await new ManualClock().advance(1);
  expect(steps).toEqual([]);
  journal.resolve();
  await Promise.all(calls);

  expect(steps).toEqual(["destroy", "verify", "write"]);
});
