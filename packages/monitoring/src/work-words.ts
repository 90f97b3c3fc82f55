/* A migration or a build of indexes in words, for `status`, its page and `browse`. */
import { namesText } from "./figures.ts";

/** A migration or a build of indexes that has begun, and is not finished. */
export interface WorkStatus {
  readonly collection: string;
  /** During a "rebuild", the old copies of the indexes answer queries. A query begins a "preparation", to find the records that an index leaves out. */
  readonly task: "migration" | "build" | "rebuild" | "preparation";
  /** The names of the migrations, or of the indexes. */
  readonly names: readonly string[];
  /** It is "stopped" once its process has been silent for 15 s. It is "unknown" for a build by Holdfast 0.7 or earlier. */
  readonly state: "running" | "stopped" | "unknown";
  /** The number of records that it has passed. */
  readonly doneCount: number;
  /** About how many records it must pass in all. Absent if counting them takes too long. */
  readonly totalCount?: number;
}

/** For each task: what holds while it is unfinished, and how it goes on after a stop. */
const WORDS: Readonly<Record<WorkStatus["task"], readonly [effect: string, remedy: string]>> = {
  migration: ["The records have two shapes", "start a release that has its function"],
  build: [
    "No query can use an unfinished index",
    "start a release that declares it, or remove it with dropIndex()",
  ],
  rebuild: ["The old copy answers queries", "call rebuild() of the collection"],
  preparation: ["The index is ready", "the next query that needs the preparation goes on with it"],
};

/** True if a person must act. A preparation goes on by itself. */
export function isProblem({ state, task }: WorkStatus): boolean {
  return state === "stopped" && task !== "preparation";
}

/** Names the work, its state and its progress, and says what to do if it has stopped. It also takes work without names. */
export function workText({ collection, task, names, state, doneCount, totalCount }: WorkStatus): string {
  const [effect, remedy] = WORDS[task];
  const [unnamed, named] =
    task === "migration"
      ? ["A migration", names.length === 1 ? "The migration" : "The run of the migrations"]
      : [`The ${task} of an index`, `The ${task} of the ${names.length === 1 ? "index" : "indexes"}`];
  const subject = `${names.length === 0 ? unnamed : `${named} ${namesText(names)}`} of the collection ${collection}`;
  const total = totalCount === undefined ? "" : ` of about ${totalCount.toLocaleString("en")}`;
  const progress = `${doneCount.toLocaleString("en")}${total} records`;
  switch (state) {
    case "running":
      return `${subject} is running, and has passed ${progress}. ${effect} meanwhile.`;
    case "stopped":
      return `${subject} is unfinished, and no process runs it: it has stopped after ${progress}. ${effect}: ${remedy}.`;
    case "unknown":
      return `${subject} has passed ${progress}. An earlier version of Holdfast does not tell whether it still runs. If that count stays, ${remedy}.`;
  }
}
