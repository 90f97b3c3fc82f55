/*
 * Reads logs from the server, for all watchers of one member.
 *
 * Watchers pull pages, so nothing queues for a slow one. Those at the head of a log share one waiting request (head-wait.ts). Watchers that
 * lag behind fetch one at a time, and reuse the pages that others have fetched.
 */
import { Mutex } from "@holdfast/environment/internal";
import { HeadWait, type Listener } from "./head-wait.ts";
import { LogPage } from "./log-page.ts";
import { type LogProblem, WATCHED_DATASETS_MAX, type WatchPorts } from "../ports/watch-ports.ts";
import type { LogPosition } from "../types/watch.ts";

/** The limits of the cache of recent pages, for all logs together. An older page costs a request. */
const PAGES_MAX = 256;
const PAGES_BYTES_MAX = 8 * 1024 * 1024;

const OF_ALL_KEYS: Listener = { prefix: new Uint8Array(0) };

/** A member's state for reading one log. */
interface Feed {
  readonly dataset: bigint;
  head: bigint;
  waiting: HeadWait | undefined;
  readonly fetchMutex: Mutex;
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

  /** Returns the validated start position of a watch. A position that this member has just seen costs no request. */
  async open(dataset: bigint, from: LogPosition | undefined): Promise<LogPosition | LogProblem> {
    if (from !== undefined && this.#isKnown(dataset, from)) return from;
    const { problem, head } = await this.#ports.open(dataset, from);
    if (problem !== undefined) return problem;
    this.#feedAt(dataset, head);
    return from ?? head;
  }

  /**
   * Returns the page with the next change after a position, skipping pages that have none for the listener. After a
   * timeout the page may be empty.
   */
  async next(
    dataset: bigint,
    after: LogPosition,
    signal?: AbortSignal,
    listener: Listener = OF_ALL_KEYS,
  ): Promise<LogPage | LogProblem> {
    const feed = this.#feedAt(dataset, after);
    const isAwaited = feed.waiting?.after.place === after.place;
    if (after.place < feed.head && !isAwaited)
      return (
        this.#find(after) ??
        (await feed.fetchMutex.run(async () => this.#find(after) ?? this.#load(feed, after)))
      );
    if (feed.waiting === undefined) void this.#wait(feed, (feed.waiting = new HeadWait(after)));
    const { waiting } = feed;
    if (waiting.after.place === after.place) return await waiting.join(listener, signal);
    // The shared request is for an earlier position, so a problem that it reports may not apply to this watcher.
    const page = await waiting.join(OF_ALL_KEYS, signal);
    return typeof page !== "string" && page.continues(after) ? page : new LogPage(after);
  }

  async #wait(feed: Feed, waiting: HeadWait): Promise<void> {
    try {
      waiting.pass(await this.#load(feed, waiting.after));
      while (!waiting.isEmpty) {
        this.check();
        waiting.pass(await this.#load(feed, waiting.after));
      }
    } catch (error) {
      waiting.fail(error);
    }
    feed.waiting = undefined;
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

  /** Returns the state of a log, and advances its known head to at least this position. */
  #feedAt(dataset: bigint, { log, place }: LogPosition): Feed {
    const feed = this.#feeds.getOrInsertComputed(log, () => {
      // At this size, at least half of the logs have ended. Forgetting the live ones costs one request each.
      if (this.#feeds.size >= 2 * WATCHED_DATASETS_MAX) this.#feeds.clear();
      return { dataset, head: place, waiting: undefined, fetchMutex: new Mutex() };
    });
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
