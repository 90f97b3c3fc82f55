/* The leases of workers beside a server that is short of processor time. */
import { join } from "node:path";
import { type Ask, askQueue } from "@holdfast/job-queue";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";
import { until } from "./stage.ts";

const ELSEWHERE = { hostName: "other", bootId: "other", namespace: "1", pid: 1, startTime: "1" };

/** Takes a job as a worker on another host, which then falls silent. */
function claim(ask: Ask, leaseMs: number): Promise<unknown> {
  return ask("step", {
    worker: "silent",
    number: 1,
    claimant: { process: ELSEWHERE, leaseMs, beat: 1 },
    ended: [],
    running: [],
    wantedCount: 1,
    solo: "pass",
    isRenewalDue: false,
  });
}

test("an idle worker does not stretch the leases of others after the server has recovered", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { volume: { usesServerThread: false } });
  const [short, long] = [await db.queue("short"), await db.queue("long")];
  await Promise.all([short.add("short"), long.add("long")]);
  const other = await openPatientVolume(join(folder, "volume.hf"));
  const ask = askQueue(await other.dataset("queues/short"));
  await claim(ask, 1500);
  await claim(askQueue(await other.dataset("queues/long")), 6000);
  await until(async () => {
    const asked = ask("index", null);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    return (await asked).slowdown === 9;
  });
  await short.add("first step");
  const taken: unknown[] = [];
  short.work(({ data }) => taken.push(data));
  await until(async () => (await short.counts()).done > 0);

  // A server without company orders no slowdown. Each of these jobs makes the second worker take a fresh step.
  await other.close();
  long.work(({ data }) => data === "long" && taken.push(data));
  await until(async () => (await long.add("step"), taken.length > 1));

  expect(taken.slice(0, 2)).toEqual(["first step", "short"]);
});
