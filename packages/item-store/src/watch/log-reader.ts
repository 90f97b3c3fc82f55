/*
 * Reads logs from the server, for all watchers of one member.
 *
 * Watchers pull pages, so nothing queues for a slow one. Those at the head of a log share one waiting request. Those behind it take turns,
 * and find the pages that others have fetched.
 */
import { CancelledError, type Deferred, deferred, Mutex, onAbort } from "@holdfast/environment/internal";
import { LogPage } from "./log-page.ts";
import { type LogProblem, WATCHED_DATASETS_MAX, type WatchPorts } from "./ports.ts";
import type { LogPosition } from "./position.ts";

/** The newest pages that are kept, of all logs together. An older one costs a request. */
const PAGES_MAX = 256;
const PAGES_BYTES_MAX = 8 * 1024 * 1024;

type Waiting = Set<Deferred<LogPage | LogProblem>>;

/** What a member knows of one log. */
interface Feed {
  readonly dataset: bigint;
  head: bigint;
  /** The watchers that wait for the request at the head. One that ends leaves it, as it could not leave a shared promise. */
  waiting: Waiting | undefined;
  readonly turn: Mutex;
}

/** The reader of one member. */
export class LogReader {
  /** Throws if the store has ended. */
  readonly check: () => void;
  readonly #ports: WatchPorts;
  readonly #feeds: Map<bigint, Feed> = new Map();
  readonly #pages: LogPage[] = [];
  #pagesBytes = 0;

  constructor(ports: WatchPorts, check: () => void) {
    this.#ports = ports;
    this.check = check;
  }

  /** Where a watch begins. A position that this member has just seen costs no request. */
  async open(dataset: bigint, from: LogPosition | undefined): Promise<LogPosition | LogProblem> {
    if (from !== undefined && this.#isKnown(dataset, from)) return from;
    const { problem, head } = await this.#ports.open(dataset, from);
    if (problem !== undefined) return problem;
    this.#feedAt(dataset, head);
    return from ?? head;
  }

  /** The page with the change behind a position. After a long wait it may be empty. */
  async next(dataset: bigint, after: LogPosition, signal?: AbortSignal): Promise<LogPage | LogProblem> {
    const feed = this.#feedAt(dataset, after);
    if (after.place < feed.head)
      return (
        this.#find(after) ?? (await feed.turn.run(async () => this.#find(after) ?? this.#load(feed, after)))
      );
    const answer = deferred<LogPage | LogProblem>();
    const isFirst = feed.waiting === undefined;
    const waiting = (feed.waiting ??= this.#wait(feed, after));
    waiting.add(answer);
    const unwatch = onAbort(signal, () => {
      waiting.delete(answer);
      answer.reject(new CancelledError("the watch"));
    });
    const page = await answer.promise.finally(unwatch);
    if (isFirst) return page;
    // The shared request may be for an earlier place, and then its problem need not be this watcher's.
    return typeof page !== "string" && page.continues(after) ? page : new LogPage(after);
  }

  #wait(feed: Feed, after: LogPosition): Waiting {
    const waiting: Waiting = new Set();
    this.#load(feed, after)
      .finally(() => (feed.waiting = undefined))
      .then(
        (page) => waiting.forEach((answer) => answer.resolve(page)),
        (error: unknown) => waiting.forEach((answer) => answer.reject(error)),
      );
    return waiting;
  }

  async #load(feed: Feed, after: LogPosition): Promise<LogPage | LogProblem> {
    const page = new LogPage(after);
    let { place } = after;
    do {
      const { problem, head, rows } = await this.#ports.read(feed.dataset, { log: after.log, place });
      if (problem !== undefined && problem !== "trimmed") this.#feeds.delete(after.log);
      if (problem !== undefined) return problem;
      if (head.place > feed.head) feed.head = head.place;
      page.add(rows);
      place = rows.at(-1)?.place ?? place;
    } while (page.isUnfinished);
    if (page.changes.length > 0) this.#keep(page);
    return page;
  }

  #isKnown(dataset: bigint, position: LogPosition): boolean {
    const feed = this.#feeds.get(position.log);
    return (
      feed?.dataset === dataset &&
      (feed.head === position.place || this.#pages.some((page) => page.knows(position)))
    );
  }

  /** The feed of a log that reaches at least to this position. */
  #feedAt(dataset: bigint, { log, place }: LogPosition): Feed {
    let feed = this.#feeds.get(log);
    if (feed === undefined) {
      // Half of them have ended by then. Forgetting the others costs a request each.
      if (this.#feeds.size >= 2 * WATCHED_DATASETS_MAX) this.#feeds.clear();
      feed = { dataset, head: place, waiting: undefined, turn: new Mutex() };
      this.#feeds.set(log, feed);
    }
    if (place > feed.head) feed.head = place;
    return feed;
  }

  #find(after: LogPosition): LogPage | undefined {
    return this.#pages.findLast((page) => page.continues(after));
  }

  #keep(page: LogPage): void {
    while (this.#pages.length >= PAGES_MAX || this.#pagesBytes > PAGES_BYTES_MAX)
      this.#pagesBytes -= this.#pages.shift()?.sizeBytes ?? 0;
    this.#pages.push(page);
    this.#pagesBytes += page.sizeBytes;
  }
}
