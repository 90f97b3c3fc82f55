/*
 * Brings the events of single jobs to all who follow them through one handle (Q25 in docs/protocols/queues.md).
 *
 * They share one watch, and those that begin together share a request. So an event costs the same among thousands of waiters.
 */
import { type Cancel, hasCode } from "@holdfast/environment/internal";
import type { Watcher, WatchEvent } from "@holdfast/item-store";
import {
  type EventBatch,
  EVENTS_KEY,
  parsed,
  type Sighting,
  type StoredEvent,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { ClosedError } from "@holdfast/volume";
import { Items } from "../items.ts";
import { WriteLanes } from "../order/call-line.ts";
import type { ItemsParts } from "../transaction-types.ts";
import { keysOfJob } from "./job-keys.ts";
import { askOf } from "./requests.ts";

/** Takes the events of one job. */
export interface Subscriber {
  receive(serial: number, event: StoredEvent): void;
  /** Events may have been lost. Further ones come only after a new {@link Feed.sight}. */
  miss(): void;
  fail(error: unknown): void;
}

/** Where a job stood after the events up to `serial`. */
export interface Sight extends Sighting {
  readonly serial: number;
}

type EventWatcher = Watcher<WatchEvent<string, string>>;

/** The longest ids still fit one request. */
const SIGHTED_MAX = 256;

/** The watch outlasts its last subscriber, because the next one often comes soon. It keeps the process alive meanwhile. */
const LINGER_MS = 100;

/** Watches the item that has the events of a queue. */
export function watchEvents(parts: ItemsParts<string>, signal?: AbortSignal): EventWatcher {
  return new Items(parts.identity.name, parts).watch({ prefix: EVENTS_KEY, signal });
}

/** The feed of one handle. */
export class Feed {
  readonly #parts: ItemsParts<string>;
  readonly #subscribers: Map<string, Set<Subscriber>> = new Map();
  readonly #sighting: WriteLanes<string> = new WriteLanes(
    { commit: (ids) => this.#sightAll(ids), maySplit: () => false, bytesMax: SIGHTED_MAX },
    "one",
  );
  #watcher: EventWatcher | undefined;
  #cancelLinger: Cancel | undefined;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
  }

  /** The subscriber gets all events behind its next sight, and perhaps earlier ones. */
  subscribe(id: string, subscriber: Subscriber): Cancel {
    const { scope } = this.#parts;
    // A closing handle waits for handlers, and those may wait for a job that no worker will take any more.
    if (scope.isClosing) throw new ClosedError();
    const forget = scope.addUser(() => subscriber.fail(new ClosedError()));
    const others = this.#subscribers.get(id) ?? new Set();
    this.#subscribers.set(id, others.add(subscriber));
    this.#reviewLinger();
    return () => {
      forget();
      if (others.delete(subscriber) && others.size === 0) this.#subscribers.delete(id);
      this.#reviewLinger();
    };
  }

  /** It has its place among the calls on that job, and before a worker that starts later. */
  sight(id: string, signal: AbortSignal | undefined): Promise<Sight> {
    const { scope, line } = this.#parts;
    // The results are those of the commit.
    return scope.call(
      () =>
        line.write([...keysOfJob(id), EVENTS_KEY], this.#sighting, {
          step: id,
          sizeBytes: 1,
          signal,
        }) as Promise<Sight>,
    );
  }

  async #sightAll(ids: readonly string[]): Promise<readonly Sight[]> {
    await (this.#watcher ?? this.#watch()).ready;
    const { serial, jobs } = (await askOf(this.#parts, 0)("follow", ids)).reply;
    return jobs.map((job) => ({ ...job, serial }));
  }

  #watch(): EventWatcher {
    const watcher = watchEvents(this.#parts);
    this.#watcher = watcher;
    this.#reviewLinger();
    this.#deliver(watcher).catch((error: unknown) => {
      if (this.#watcher !== watcher) return;
      this.#stop();
      for (const subscribers of this.#subscribers.values())
        for (const subscriber of subscribers)
          if (hasCode(error, "ERR_HOLDFAST_WATCH_EXPIRED")) subscriber.miss();
          else subscriber.fail(error);
    });
    return watcher;
  }

  async #deliver(watcher: EventWatcher): Promise<void> {
    for await (const { value } of watcher) {
      const [serial, events] = parsed<EventBatch>(value) ?? [0, []];
      for (const event of events)
        for (const subscriber of this.#subscribers.get(event.id) ?? []) subscriber.receive(serial, event);
    }
  }

  #reviewLinger(): void {
    this.#cancelLinger?.();
    const isUnused = this.#watcher !== undefined && this.#subscribers.size === 0;
    this.#cancelLinger = isUnused ? nodeClock.at(nodeClock.now() + LINGER_MS, () => this.#stop()) : undefined;
  }

  #stop(): void {
    this.#watcher?.close();
    this.#watcher = undefined;
  }
}
