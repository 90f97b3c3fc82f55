/*
 * Seeds spread over processes. A run depends on its seed alone, so what is found does not depend on who runs it: results
 * are added up in the order of the seeds, and the first bad seed is the one of the smallest number.
 */
import { type Child, startModule } from "@holdfast/processes";
import type { ScenarioResult } from "./run-scenario.ts";
import { type SeedsOptions, type SeedsResult, Tally } from "./run-seeds.ts";

/** What a worker is told to do. */
export interface SeedOrder {
  readonly seed: bigint;
  /** It is run a second time, and must come to the same. */
  readonly isTwice: boolean;
  /** The history is wanted even if nothing is wrong. */
  readonly isHistoryWanted: boolean;
}

/** What {@link runSeedsInParallel} works with. */
export interface SeedPoolOptions extends Pick<SeedsOptions, "arguments" | "onProgress"> {
  /** How many processes. */
  readonly jobCount: number;
  /** The module that a worker runs. */
  readonly workerPath: string;
  /** The arguments that a worker parses again. */
  readonly workerArguments: readonly string[];
}

/** A run makes much garbage that dies young, and many errors that are caught: a large nursery and short stacks save a tenth each. */
const WORKER_FLAGS = ["--max-semi-space-size=64", "--stack-trace-limit=3"];

/** Runs the seeds that the arguments ask for in several processes; the result is that of `runSeeds`. */
export async function runSeedsInParallel(options: SeedPoolOptions): Promise<SeedsResult> {
  const pool = new SeedPool(options);
  try {
    return await pool.run();
  } finally {
    pool.end();
  }
}

class SeedPool {
  readonly #options: SeedPoolOptions;
  readonly #tally: Tally;
  readonly #done: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #workers: Child<SeedOrder, ScenarioResult>[] = [];
  /** Runs that wait for those before them, by their place in the order of seeds. */
  readonly #finished: Map<number, ScenarioResult> = new Map();
  #orderedCount = 0;
  /** No seed behind this place matters any more. */
  #end: number;

  constructor(options: SeedPoolOptions) {
    this.#options = options;
    this.#tally = new Tally(options.onProgress);
    this.#end = options.arguments.seedCount;
  }

  async run(): Promise<SeedsResult> {
    const { jobCount, workerPath, workerArguments } = this.#options;
    for (let job = 0; job < jobCount; job++) {
      const worker = startModule<SeedOrder, ScenarioResult>(workerPath, workerArguments, {
        serialization: "advanced",
        flags: [...WORKER_FLAGS, ...process.execArgv],
      });
      this.#workers.push(worker);
      this.#employ(worker).catch((error: unknown) => this.#done.reject(error));
    }
    await this.#done.promise;
    return this.#tally.result();
  }

  end(): void {
    for (const worker of this.#workers) worker.signal("SIGTERM");
  }

  /** Gives a worker one seed after another, while any is left. */
  async #employ(worker: Child<SeedOrder, ScenarioResult>): Promise<void> {
    const { firstSeed, seedCount, twiceCount } = this.#options.arguments;
    while (this.#orderedCount < this.#end) {
      const place = this.#orderedCount;
      this.#orderedCount += 1;
      const order: SeedOrder = {
        seed: firstSeed + BigInt(place),
        isTwice: place < twiceCount,
        isHistoryWanted: place === seedCount - 1,
      };
      this.#take(place, await worker.ask(order));
    }
  }

  /** Takes a run, and adds up all whose turn has come. */
  #take(place: number, run: ScenarioResult): void {
    this.#finished.set(place, run);
    if (run.violations.length > 0) this.#end = Math.min(this.#end, place + 1);
    while (this.#tally.seedCount < this.#end) {
      const next = this.#finished.get(this.#tally.seedCount);
      if (next === undefined) return;
      this.#finished.delete(this.#tally.seedCount);
      this.#tally.add(next);
    }
    this.#done.resolve();
  }
}
