import type { Task } from "./task.ts";

/** Tasks in turns: one of each name, then the next of each. A name with many tasks delays another name by one task. */
export class FairQueue {
  readonly #byName: Map<string, Set<Task>> = new Map();

  get first(): Task | undefined {
    return this.#byName.values().next().value?.values().next().value;
  }

  /** A task that is already queued keeps its place. */
  add(task: Task): void {
    const { name } = task.question;
    this.#byName.getOrInsertComputed(name, () => new Set()).add(task);
  }

  delete(task: Task): void {
    const tasks = this.#byName.get(task.question.name);
    tasks?.delete(task);
    if (tasks?.size === 0) this.#byName.delete(task.question.name);
  }

  /** Sends a name to the back, because it had its turn. */
  rotate(name: string): void {
    const tasks = this.#byName.get(name);
    if (tasks === undefined) return;
    this.#byName.delete(name);
    this.#byName.set(name, tasks);
  }
}
