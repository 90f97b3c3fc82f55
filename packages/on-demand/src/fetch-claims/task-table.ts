/*
 * Finds tasks by what they ask.
 *
 * There is one task for each question, and no two tasks lack the same byte (P1). So all readers of a byte share one fetch.
 */
import { partitionPoint } from "@holdfast/environment/internal";
import { piecesOf } from "../pieces.ts";
import { type ByteRange, rangesWithout } from "../ranges.ts";
import type { RangeWanted } from "./events.ts";
import { type Question, Task } from "./task.ts";

/** The tasks of one cache. */
export class TaskTable {
  readonly #all: Set<Task> = new Set();
  readonly #byQuestion: Map<string, Task> = new Map();
  /** For each object, its missing runs in order. */
  readonly #runs: Map<number, TaskRange[]> = new Map();

  /** All tasks, oldest first. */
  get all(): ReadonlySet<Task> {
    return this.#all;
  }

  /** The task for a version or a page. It is created if there is none. */
  ask(question: Question, now: number): Task {
    const task = this.#byQuestion.getOrInsertComputed(questionKey(question), () => new Task(question, now));
    this.#all.add(task);
    return task;
  }

  /** Creates tasks for the parts of the gaps that have none. */
  cover({ asker, object, gaps, plan }: RangeWanted, now: number): void {
    const runs = this.#runs.get(object.id) ?? [];
    for (const gap of gaps) {
      const uncovered = within(runs, gap).reduce<readonly ByteRange[]>(rangesWithout, [gap]);
      for (const piece of uncovered.flatMap((part) => [...piecesOf(part, plan)])) {
        const task = new Task({ name: asker.name, object }, now);
        task.missing = [piece];
        task.isAhead = true;
        runs.splice(firstBeyond(runs, piece.start), 0, { ...piece, task });
        this.#all.add(task);
        this.#runs.set(object.id, runs);
      }
    }
  }

  /** The tasks that lack a byte of the range, in order. */
  lacking(object: number, range: ByteRange): readonly Task[] {
    return [...new Set(within(this.#runs.get(object) ?? [], range).map(({ task }) => task))];
  }

  /** Replaces the missing runs of a task by some of their parts. */
  narrow(task: Task, missing: readonly ByteRange[]): void {
    const { object } = task.question;
    if (object === undefined) return;
    const runs = this.#runs.get(object.id) ?? [];
    for (const { start } of task.missing) runs.splice(firstBeyond(runs, start), 1);
    for (const run of missing) runs.splice(firstBeyond(runs, run.start), 0, { ...run, task });
    task.missing = missing;
    if (runs.length === 0) this.#runs.delete(object.id);
  }

  delete(task: Task): void {
    this.#all.delete(task);
    if (task.question.object === undefined) this.#byQuestion.delete(questionKey(task.question));
    else this.narrow(task, []);
  }
}

interface TaskRange extends ByteRange {
  readonly task: Task;
}

function questionKey({ name, after }: Question): string {
  return JSON.stringify([name, after]);
}

function within(runs: readonly TaskRange[], { start, end }: ByteRange): readonly TaskRange[] {
  return runs.slice(firstBeyond(runs, start), firstBeyond(runs, end) + 1).filter((run) => run.start < end);
}

/** The index of the first run that ends after `offset`. */
function firstBeyond(runs: readonly TaskRange[], offset: number): number {
  return partitionPoint(runs.length, (at) => (runs[at]?.end ?? Infinity) <= offset);
}
