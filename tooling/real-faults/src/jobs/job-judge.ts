/* Judges the notes of processes that use a queue. A call is noted before it begins and after its answer. */
import type { JobCounts } from "holdfast";

/** The interval of the schedule. */
export const TICK_MS = 500;

/** One line of the notes. */
export type JobNote =
  | { readonly type: "adding"; readonly id: string; readonly attempts: number }
  | { readonly type: "added" | "removing" | "removed" | "not-removed" | "retrying"; readonly id: string }
  | { readonly type: "start"; readonly id: string; readonly attempt: number; readonly pid: number }
  | { readonly type: "end"; readonly id: string; readonly pid: number }
  | { readonly type: "changed" | "saw"; readonly id: string; readonly version: number }
  | { readonly type: "disturbed"; readonly pid: number };

/** What a run came to. */
export interface JobVerdict {
  readonly jobsCount: number;
  readonly startsCount: number;
  readonly removedCount: number;
  readonly ticksCount: number;
  readonly changesCount: number;
  readonly disturbancesCount: number;
  readonly faults: readonly string[];
}

interface Story {
  readonly attempts: number;
  state: "adding" | "added" | "removing" | "removed";
  retriesCount: number;
  readonly starts: number[];
  /** The process of the latest start, and its disturbances before that. */
  last?: { readonly pid: number; readonly atCount: number };
  hasEnded: boolean;
}

const TICK_PREFIX = "tick@";

/** Takes the notes in their order. */
export class JobJudge {
  readonly #stories: Map<string, Story> = new Map();
  readonly #versions: Map<string, { changed: number; saw: number }> = new Map();
  /** The kills and stops of each process. */
  readonly #disturbances: Map<number, number> = new Map();
  /** The jobs that have started again after their end. */
  readonly #repeated: { readonly id: string; readonly pid: number; readonly atCount: number }[] = [];
  readonly #faults: string[] = [];
  #changesCount = 0;

  take(note: JobNote): void {
    if (note.type === "disturbed") this.#disturbances.set(note.pid, this.#disturbancesOf(note.pid) + 1);
    else if ("version" in note) {
      const versions = this.#versions.get(note.id) ?? { changed: 0, saw: 0 };
      this.#versions.set(note.id, { ...versions, [note.type]: Math.max(versions[note.type], note.version) });
      this.#changesCount += Number(note.type === "changed");
    } else if (note.type === "adding") this.#stories.set(note.id, newStory(note.attempts));
    else this.#continue(note);
  }

  /** @param failed - The ids of the failed jobs, once no job waits or runs. */
  verdict({ done }: Pick<JobCounts, "done">, failed: ReadonlySet<string>): JobVerdict {
    const faults = [...this.#faults];
    const stories = [...this.#stories];
    let [leastDone, mostDone] = [0, 0];
    for (const [id, { state, hasEnded }] of stories) {
      if (failed.has(id) || state === "removed") continue;
      if (state === "added" && !hasEnded) faults.push(`${id} was added, and has neither ended nor failed`);
      leastDone += Number(hasEnded && state !== "removing");
      mostDone += Number(hasEnded);
    }
    if (done < leastDone || done > mostDone)
      faults.push(`${done} jobs are done, not ${leastDone} to ${mostDone}`);
    for (const { id, pid, atCount } of this.#repeated)
      if (this.#disturbancesOf(pid) === atCount)
        faults.push(`${id} started after its end in an undisturbed process`);
    for (const [id, { changed, saw }] of this.#versions)
      if (saw < changed) faults.push(`version ${changed} of ${id} never started`);
    const ticks = [...new Set([...this.#stories.keys(), ...failed])].filter((id) =>
      id.startsWith(TICK_PREFIX),
    );
    const times = ticks.map((id) => Date.parse(id.slice(TICK_PREFIX.length))).sort((a, b) => a - b);
    for (const [index, atMs] of times.slice(1).entries())
      if (atMs - Number(times[index]) !== TICK_MS)
        faults.push(`the tick before ${new Date(atMs).toISOString()} has no job`);
    return {
      jobsCount: stories.length,
      startsCount: stories.reduce((sum, [, { starts }]) => sum + starts.length, 0),
      removedCount: stories.filter(([, { state }]) => state === "removed").length,
      ticksCount: ticks.length,
      changesCount: this.#changesCount,
      disturbancesCount: [...this.#disturbances.values()].reduce((sum, count) => sum + count, 0) / 2,
      faults,
    };
  }

  #continue(note: Extract<JobNote, { id: string }>): void {
    const { id } = note;
    const story =
      this.#stories.get(id) ??
      (id.startsWith(TICK_PREFIX) ? { ...newStory(Infinity), state: "added" } : undefined);
    if (story === undefined) return void this.#faults.push(`nobody added ${id}`);
    this.#stories.set(id, story);
    if (note.type === "start") this.#started(story, note);
    else if (note.type === "end") story.hasEnded = true;
    else if (note.type === "retrying") story.retriesCount += 1;
    else if (note.type === "not-removed") story.state = "added";
    else if (note.type === "added" || note.type === "removing" || note.type === "removed")
      story.state = note.type;
  }

  #started(story: Story, { id, attempt, pid }: Extract<JobNote, { type: "start" }>): void {
    const { starts, last, attempts, retriesCount } = story;
    if (story.state === "removed") this.#faults.push(`${id} started after its removal`);
    if (starts.filter((other) => other === attempt).length > retriesCount)
      this.#faults.push(`attempt ${attempt} of ${id} started twice`);
    if (attempt > attempts) this.#faults.push(`${id} started more than ${attempts} times`);
    if (story.hasEnded && last !== undefined) this.#repeated.push({ id, ...last });
    starts.push(attempt);
    story.last = { pid, atCount: this.#disturbancesOf(pid) };
  }

  #disturbancesOf(pid: number): number {
    return this.#disturbances.get(pid) ?? 0;
  }
}

function newStory(attempts: number): Story {
  return { attempts, state: "adding", retriesCount: 0, starts: [], hasEnded: false };
}
