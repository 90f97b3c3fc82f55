/* A signal is the normal end of a service, wherever its run is then. */
import { CancelledError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { ReplicationJobTargets } from "../src/jobs/job-targets.ts";
import { jobOf } from "./memory-world.ts";
import { type Adapt, cutting, volumePair, type VolumePair } from "./volume-pair.ts";

const PRUNING = { keep: "last:1" };
const FORGOTTEN = { id: "old", cursor: "old", place: "old.hf", bases: {}, standing: "forgotten" } as const;

/** The warnings about steps that have succeeded. */
const DONE = /has discarded the snapshots|was destroyed, because|the earlier copy is now/;

/** The calls that follow a complete copy. */
const UPKEEP = ["destroyReplica 1", "recordBackup 1", "releaseObjects 1", "sweepReleased 1", "forget 1"];

test("a run that is stopped at any call does not complain of the steps that it has cancelled", async () => {
  const pair = await volumePair();
  await pair.source.createDataset("mail");
  await pair.run();
  const { calls } = await runUntil(pair, "the end");
  expect(calls).toEqual(expect.arrayContaining([...UPKEEP, "grow 1", "rollBack 1", "destroySnapshots 1"]));

  for (const call of calls) {
    const { complaints, isGood } = await runUntil(pair, call);

    expect({ call, complaints }).toEqual({ call, complaints: [] });
    expect({ call, hasFailedLate: UPKEEP.includes(call) && !isGood }).toEqual({ call, hasFailedLate: false });
  }
}, 900_000);

/** @param last - The name of a call, and its number among the calls of that name. */
async function runUntil(
  pair: VolumePair,
  last: string,
): Promise<{ calls: string[]; complaints: unknown[]; isGood: boolean }> {
  await leaveWork(pair, last);
  const stop = new AbortController();
  const [calls, warnings, answers]: [string[], string[], unknown[]] = [[], [], []];
  const sides = watching((name, call) => {
    calls.push(`${name} ${calls.filter((each) => each.startsWith(`${name} `)).length + 1}`);
    if (calls.at(-1) === last) stop.abort();
    const answer = call();
    answers.push(answer);
    return answer;
  });
  const targets = new ReplicationJobTargets(jobOf({}), [FORGOTTEN]);
  const report = await pair
    .run(PRUNING, sides, { signal: stop.signal, targets, warn: (text) => warnings.push(text) })
    .catch((error: unknown) => {
      if (error !== stop.signal.reason && !(error instanceof CancelledError)) throw error;
      return undefined;
    });
  // A stopped run does not wait for its calls.
  await Promise.allSettled(answers);
  const failed = report?.datasets.filter(({ isGood, state }) => !isGood && state !== "cancelled") ?? [];
  const told = [...warnings, ...(report?.warnings ?? [])].filter((text) => !DONE.test(text));
  return { calls, complaints: [...told, ...failed], isGood: report?.isGood === true };
}

/** Leaves a replaced replica, a deleted object, and the snapshot of a cut run that the source lacks. */
async function leaveWork({ source, run }: VolumePair, photo: string): Promise<void> {
  const [main, files] = [await source.dataset(), await source.objects("files")];
  await source.destroyDataset("mail", { recursive: true });
  await source.createDataset("mail");
  await files.put(photo, "pixels");
  expect((await run(PRUNING)).isGood).toBe(true);
  await files.delete(photo);
  const { snapshot = "" } = await run({}, cutting("mail"));
  for (const dataset of [main, await source.dataset("mail")]) await dataset.destroySnapshot(snapshot);
  for (const { name } of await main.bookmarks()) await main.destroyBookmark(name);
}

/** Passes each call of the sides through `onCall`. The target seems to need growth. */
function watching(onCall: (name: string, call: () => unknown) => unknown): Adapt {
  const watched = <T extends object>(calls: T): T =>
    new Proxy(calls, {
      get(target, name): unknown {
        const value: unknown = Reflect.get(target, name);
        if (typeof value === "object" && value !== null) return watched(value);
        if (typeof value !== "function") return value;
        return (...given: unknown[]): unknown => {
          const call = (): unknown => Reflect.apply(value, target, given);
          return name === "nameOf" ? call() : onCall(String(name), call);
        };
      },
    });
  return async (endpoint) => {
    const facts = { ...(await endpoint.volume.describe()), mayGrow: true, sizeBytes: 1 };
    if (facts.url === "b.hf")
      Object.assign(endpoint.volume, { describe: async () => facts, grow: async () => {} });
    return watched(endpoint);
  };
}
