/*
 * Random programs that do not await their calls. A `Map` that executes the calls in their order must give each result.
 *
 * A cancelled write may or may not take effect, so the judge follows all states that are possible. A write that a full volume has refused
 * has no effect. Any other error fails the program.
 */
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";
import { timeOptions } from "@holdfast/workplace/times";
import * as fc from "fast-check";
import type { Call, Model } from "./call.ts";
import { anyCall, clear, LAST_CALLS } from "./calls.ts";
import { MIB, newWorld, type Subject, type World } from "./world.ts";

/** "calm" programs share a folder. The others get a new one, which grows, is full at 32 MiB, or is restored from its backup at the end. */
export type Climate = "calm" | "growing" | "full" | "backed up";

type Step =
  | {
      readonly call: Call;
      readonly handle: 0 | 1;
      readonly abort: "never" | "before" | "at once" | "next turn";
    }
  | "next turn"
  | "await all"
  | "evict"
  | "contend"
  | "fill";

interface Program {
  readonly climate: Climate;
  readonly steps: readonly Step[];
}

interface Made {
  readonly call: Call;
  readonly outcome: Promise<{ readonly value: unknown } | { readonly code: unknown }>;
}

const LENGTHS: Readonly<Record<Climate, readonly number[]>> = {
  calm: [100, 5000, 150_000],
  "backed up": [100, 5000],
  growing: [300_000, 1_500_000, 3_000_000],
  full: [100_000, 1_000_000, 5_000_000],
};

const SHORTAGES = new Set(["ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED"]);

/** The calm programs of one folder. Each eviction keeps blocks in quarantine while this process lives. */
const PROGRAMS_PER_FOLDER = 100;

export interface Trial {
  readonly seed: number;
  /** The number of the seed's programs to leave out first. */
  readonly firstProgram?: number;
  readonly programsCount: number;
  /** How often each climate comes. */
  readonly weights: Readonly<Partial<Record<Climate, number>>>;
  readonly shrinks?: boolean;
  /** In place of the calls on all parts. */
  readonly calls?: fc.Arbitrary<Call>;
}

/** Rejects with the shortest program that it has found to fail. */
export async function tryPrograms(
  holdfast: Subject,
  { seed, firstProgram = 0, programsCount, weights, shrinks = true, calls }: Trial,
): Promise<void> {
  const programs = Object.entries(weights).map(([climate, weight]) => ({
    weight,
    arbitrary: anyProgram(climate as Climate, calls),
  }));
  let calm: World | undefined;
  let count = 0;
  const play = async ({ climate, steps }: Program): Promise<void> => {
    count += 1;
    if (climate !== "calm") {
      const world = await newWorld(
        holdfast,
        climate === "full" ? 32 * MIB : Infinity,
        climate === "backed up" ? "copies" : undefined,
      );
      return await run(world, { climate, steps }, "").finally(() => world.end());
    }
    calm ??= await newWorld(holdfast);
    await clear(calm.handles[0]);
    await run(calm, { climate, steps }, String(count));
    if (count % PROGRAMS_PER_FOLDER === 0) await calm.end().finally(() => (calm = undefined));
  };
  try {
    const settings = {
      seed,
      numRuns: programsCount,
      endOnFailure: !shrinks,
      noDefaultPlugins: true,
      plugins: [fc.defaultReporter({ includeErrorInReport: true })],
    };
    await fc.assert(fc.property(fc.oneof(...programs), play), {
      ...settings,
      path: String(firstProgram),
    });
  } finally {
    await calm?.end();
  }
}

function anyProgram(climate: Climate, calls = anyCall(LENGTHS[climate])): fc.Arbitrary<Program> {
  const call = fc.record({
    call: calls,
    handle: fc.constantFrom(0 as const, 1 as const),
    abort: fc.oneof(
      { weight: 15, arbitrary: fc.constant("never" as const) },
      fc.constantFrom("before" as const, "at once" as const, "next turn" as const, "next turn" as const),
    ),
  });
  // A full volume has no room for the journal of another membership.
  const trouble = climate === "full" ? "fill" : "evict";
  const step = fc.oneof<fc.WeightedArbitrary<Step>[]>(
    { weight: 240, arbitrary: call },
    { weight: 30, arbitrary: fc.constant("next turn") },
    { weight: 4, arbitrary: fc.constant("await all") },
    { weight: climate === "full" ? 0 : 1, arbitrary: fc.constant("contend") },
    { weight: climate === "calm" ? 1 : 6, arbitrary: fc.constant(trouble) },
  );
  return fc.record({ climate: fc.constant(climate), steps: fc.array(step, { maxLength: 60, size: "max" }) });
}

async function run(world: World, { climate, steps }: Program, tag: string): Promise<void> {
  const made: Made[] = [];
  const troubles: Promise<unknown>[] = [];
  const make = (call: Call, handle: 0 | 1, signal?: AbortSignal): Made["outcome"] => {
    const outcome = call.make(world.handles[handle], { signal, tag }).then(
      (value) => ({ value }),
      (error: Error) => ({ code: Reflect.get(error, "code") ?? error }),
    );
    made.push({ call, outcome });
    return outcome;
  };
  const settle = (): Promise<unknown> => Promise.all([...made.map(({ outcome }) => outcome), ...troubles]);
  for (const step of steps) {
    if (step === "next turn") await nextTurn();
    else if (step === "await all") await settle();
    else if (step === "contend") await world.contend();
    else if (step === "evict") troubles.push(Promise.all(troubles).then(() => world.evict()));
    else if (step === "fill") troubles.push(fill(world));
    else {
      const abort = step.call.isCancellable === true ? step.abort : "never";
      const aborter = abort === "never" ? undefined : new AbortController();
      if (abort === "before") aborter?.abort();
      const outcome = make(step.call, step.handle, aborter?.signal);
      if (abort === "at once") aborter?.abort();
      else if (abort === "next turn") setImmediate(() => aborter?.abort());
      if (step.call.isAwaited === true) await outcome;
    }
  }
  await settle();
  for (const call of LAST_CALLS) void make(call, 0);
  await judge(made, climate);
  if (climate === "backed up") await compareWithRestored(world);
}

async function compareWithRestored({ folder, handles: [{ holdfast, db }] }: World): Promise<void> {
  await db.flushBackup();
  await (
    await holdfast.open(`${folder}-restored`, {
      encoding: "text",
      backup: { address: join(folder, "../copies"), restoreOnly: true },
      volume: timeOptions(),
    })
  ).close();
  const [original, restored] = [
    await itemsIn(holdfast, folder),
    await itemsIn(holdfast, `${folder}-restored`),
  ];
  if (!isDeepStrictEqual(original, restored))
    throw new Error(`the backup has ${inspect(restored)} in place of ${inspect(original)}`);
}

async function itemsIn(holdfast: Subject, folder: string): Promise<readonly unknown[]> {
  const volume = await holdfast.openVolume(join(folder, "volume.hf"), { ...timeOptions(), longValues: true });
  const items: unknown[] = [];
  try {
    for (const name of await volume.datasets())
      for await (const item of (await volume.dataset(name)).scan()) items.push({ name, ...item });
  } finally {
    await volume.close();
  }
  return items;
}

/** Writes more than the folder takes. */
async function fill({ handles: [{ db }] }: World): Promise<void> {
  const puts = Array.from({ length: 40 }, (_, index) => db.put(`filling/${index}`, "f".repeat(MIB / 2)));
  for (const put of await Promise.allSettled(puts))
    if (put.status === "rejected" && !SHORTAGES.has(put.reason.code)) throw put.reason;
}

async function judge(made: readonly Made[], climate: Climate): Promise<void> {
  const possible = new Map<string, readonly Model[]>();
  const outcomes = await Promise.all(made.map(({ outcome }) => outcome));
  for (const [index, { call }] of made.entries()) {
    const outcome = outcomes[index] ?? { code: "none" };
    const seen = "code" in outcome ? outcome.code : outcome.value;
    if (climate === "full" && SHORTAGES.has(String(seen))) continue;
    const before = possible.get(call.part) ?? [new Map()];
    const after = before.map((model) => new Map(model));
    const results = after.map((model) => call.apply(model));
    const states =
      seen === "ERR_HOLDFAST_CANCELLED"
        ? [...before, ...after]
        : after.filter((_, at) => isDeepStrictEqual(results[at], seen));
    if (states.length === 0)
      throw new Error(
        `not the order of the calls: call ${index}, ${call.toString()}, gave ${inspect(seen)} in place of ${inspect(results)}`,
      );
    possible.set(call.part, [
      ...new Map(
        states.map((model) => [JSON.stringify([...model].sort(([a], [b]) => (a < b ? -1 : 1))), model]),
      ).values(),
    ]);
  }
}
