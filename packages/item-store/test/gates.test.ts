import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { gateLockOf } from "../src/keys/dataset-locks.ts";
import { DatasetGates } from "../src/handles/gates.ts";

test("a destruction waits for a write whose caller gave up, and later writes look for the dataset again (X1)", async () => {
  const journal = Promise.withResolvers<void>();
  const steps: string[] = [];
  const step = (name: string) => async (): Promise<void> => void steps.push(name);
  const hold = { writeSeq: 1n, release: (): void => void steps.push("release") };
  const locks = { tryAcquire: () => hold, acquire: async () => hold };
  const gates = new DatasetGates({ locks, settled: () => journal.promise });
  const [gate, clock] = [gates.of(2n), new ManualClock()];
  const givenUp = gate.inside(() => Promise.reject(new Error("cancelled")), undefined, step("verify"));
  await expect(givenUp).rejects.toThrow("cancelled");

  await clock.advance(1);
  expect(steps).toEqual(["verify"]);
  journal.resolve();
  await clock.advance(1);
  gates.revoked(gateLockOf(2n).start);
  await (gate.tryInside(step("overtake")) ?? gates.of(2n).inside(step("write"), undefined, step("verify")));

  expect(steps).toEqual(["verify", "release", "verify", "write", "release"]);
});
