/*
 * Gathers the steps that wait during one commit for the next one, so that they keep their order and share a durable write.
 *
 * If a commit is refused for what one of its steps has asked, its halves are committed one after the other. So each step gets the outcome
 * that it would have had alone.
 */
import { onAbort } from "./on-abort.ts";
import { makeAborter } from "../runtime/web-globals.ts";

/** How steps are committed. */
export interface Gathering<Step> {
  /**
   * Commits steps in their order, all or none.
   *
   * @param signal - Aborts when the callers of all these steps have given up.
   * @returns Their results, if they have any. If it gives fewer results than steps, the other steps are still to do.
   */
  commit(steps: readonly Step[], signal: AbortSignal | undefined): Promise<readonly unknown[] | void>;
  /** True if nothing was written, and some of the steps might succeed without the others. */
  maySplit(error: unknown, steps: readonly Step[]): boolean;
  /** Steps share a commit up to this sum of their sizes. A larger step goes alone. */
  readonly bytesMax: number;
  /** Awaited before the first commit, so that more steps can join it. Without it, only those of the same microtask do. */
  gather?(): Promise<void>;
  /** Awaited after a commit that was not the only work, so that its callers can join the next one. */
  pause?(): Promise<void>;
}

/** A step with its caller. Unless it is withdrawn, one of its functions is called, once. */
export interface Gathered<Step> {
  readonly step: Step;
  readonly sizeBytes: number;
  readonly signal: AbortSignal | undefined;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** One commit at a time, of the steps in the order in which they were added. */
export class Gatherer<Step> {
  readonly #gathering: Gathering<Step>;
  readonly #waiting: Set<Gathered<Step>> = new Set();
  readonly #onIdle: (() => void) | undefined;
  #isRunning = false;
  /** The size of the steps that wait for the first commit; infinite once that has begun. */
  #firstBytes = 0;

  constructor(gathering: Gathering<Step>, onIdle?: () => void) {
    this.#gathering = gathering;
    this.#onIdle = onIdle;
  }

  add(gathered: Gathered<Step>): void {
    this.#waiting.add(gathered);
    this.#firstBytes += gathered.sizeBytes;
    if (!this.#isRunning) void this.#run();
  }

  /** True if a step of this size would wait for no earlier commit. */
  takesAtOnce(sizeBytes: number): boolean {
    return this.#firstBytes + sizeBytes <= this.#gathering.bytesMax;
  }

  /** Takes a step out again. False if its commit has begun. */
  withdraw(gathered: Gathered<Step>): boolean {
    return this.#waiting.delete(gathered);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    await this.#gathering.gather?.();
    this.#firstBytes = Infinity;
    while (this.#waiting.size > 0) {
      const round = this.#takeRound();
      await this.#commit(round);
      if (this.#gathering.pause !== undefined && round.length + this.#waiting.size > 1)
        await this.#gathering.pause();
    }
    this.#isRunning = false;
    this.#firstBytes = 0;
    this.#onIdle?.();
  }

  #takeRound(): readonly Gathered<Step>[] {
    const round: Gathered<Step>[] = [];
    let sizeBytes = 0;
    for (const gathered of this.#waiting) {
      sizeBytes += gathered.sizeBytes;
      if (round.length > 0 && sizeBytes > this.#gathering.bytesMax) break;
      this.#waiting.delete(gathered);
      round.push(gathered);
    }
    return round;
  }

  async #commit(all: readonly Gathered<Step>[]): Promise<void> {
    for (let round = withoutAborted(all); round.length > 0;) {
      const steps = round.map(({ step }) => step);
      let results: readonly unknown[] | void;
      try {
        results = await (round.length === 1
          ? this.#gathering.commit(steps, round[0]?.signal)
          : this.#commitTogether(round, steps));
      } catch (error) {
        return await this.#refused(round, steps, error);
      }
      const doneCount = results?.length ?? round.length;
      for (let index = 0; index < doneCount; index += 1) round[index]?.resolve(results?.[index]);
      round = withoutAborted(round.slice(doneCount));
    }
  }

  async #commitTogether(
    round: readonly Gathered<Step>[],
    steps: readonly Step[],
  ): Promise<readonly unknown[] | void> {
    if (round.some(({ signal }) => signal === undefined))
      return await this.#gathering.commit(steps, undefined);
    const all = makeAborter();
    let wantedCount = round.length;
    const watches = round.map(({ signal }) =>
      onAbort(signal, () => {
        wantedCount -= 1;
        if (wantedCount === 0) all.abort(signal?.reason);
      }),
    );
    try {
      return await this.#gathering.commit(steps, all.signal);
    } finally {
      for (const unwatch of watches) unwatch();
    }
  }

  async #refused(round: readonly Gathered<Step>[], steps: readonly Step[], error: unknown): Promise<void> {
    if (round.length === 1 || !this.#gathering.maySplit(error, steps)) {
      for (const gathered of round) gathered.reject(error);
      return;
    }
    const half = Math.ceil(round.length / 2);
    await this.#commit(round.slice(0, half));
    await this.#commit(round.slice(half));
  }
}

function withoutAborted<Step>(round: readonly Gathered<Step>[]): readonly Gathered<Step>[] {
  const wanted: Gathered<Step>[] = [];
  for (const gathered of round)
    if (gathered.signal?.aborted === true) gathered.reject(gathered.signal.reason);
    else wanted.push(gathered);
  return wanted;
}
