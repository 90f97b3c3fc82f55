/*
 * The judge's rules for watches. Each watcher gets each post once, in one order for all, and only posts that are durable. A post that
 * was answered before another began comes first.
 */
import { type Post, tallyKey } from "./books.ts";
import type { Note } from "./notes.ts";

interface Watcher {
  /** The latest number by writer. */
  readonly numbers: Map<string, number>;
  latest: string | undefined;
}

/** Takes the notes of one run in their order. */
export class FeedJudge {
  readonly #fault: (text: string) => void;
  readonly #begunCounts: Map<string, number> = new Map();
  /** For each post that began, the latest one that was answered by then. */
  readonly #predecessors: Map<string, Post | undefined> = new Map();
  /** For each post, the one that a watcher saw next. */
  readonly #successors: Map<string, string> = new Map();
  readonly #watchers: Map<string, Watcher> = new Map();
  #answered: Post | undefined;

  constructor(fault: (text: string) => void) {
    this.#fault = fault;
  }

  take(note: Note): void {
    const writer = note.worker;
    const number = this.#begunCounts.get(writer) ?? 0;
    if (note.type === "began" && note.activity === "watch") {
      this.#begunCounts.set(writer, number + 1);
      this.#predecessors.set(nameOf({ writer, number: number + 1 }), this.#answered);
    }
    if (note.type === "ended" && note.activity === "watch") this.#answered = { writer, number };
    if (note.type === "saw") this.#saw(note.watcher, note.post);
  }

  /** Compares what was seen with the tallies at the end. */
  compare(counts: ReadonlyMap<string, number>): void {
    for (const [name, { numbers }] of this.#watchers)
      for (const [writer, number] of numbers)
        if (number > (counts.get(tallyKey("watch", writer)) ?? 0))
          this.#fault(`${name} saw ${nameOf({ writer, number })}, which the volume has lost`);
  }

  #saw(name: string, post: Post): void {
    const watcher = this.#watchers.get(name) ?? { numbers: new Map(), latest: undefined };
    this.#watchers.set(name, watcher);
    const seen = nameOf(post);
    const flaw = this.#flawOf(watcher, post);
    if (flaw !== undefined) this.#fault(`${name} saw ${seen} ${flaw}`);
    else if (watcher.latest !== undefined) this.#successors.set(watcher.latest, seen);
    watcher.numbers.set(post.writer, post.number);
    watcher.latest = seen;
  }

  #flawOf({ numbers, latest }: Watcher, post: Post): string | undefined {
    const seen = nameOf(post);
    if (!this.#predecessors.has(seen)) return "before it was written";
    const former = numbers.get(post.writer);
    if (former !== undefined && post.number !== former + 1) return `after post ${former} of that writer`;
    const before = this.#predecessors.get(seen);
    if (before !== undefined && (numbers.get(before.writer) ?? Infinity) < before.number)
      return `without ${nameOf(before)}, which was answered before it began`;
    const successor = latest === undefined ? undefined : this.#successors.get(latest);
    if (successor !== undefined && successor !== seen) return `where another watcher saw ${successor}`;
    return undefined;
  }
}

function nameOf({ writer, number }: Post): string {
  return `post ${number} of ${writer}`;
}
