/*
 * Delivers job events to all subscribers of one handle (Q25 in docs/internals/protocols/queues.md).
 *
 * Subscribers share one watch, and those that begin together share a request. So an event costs the same even with thousands of
 * waiters. The watch waits for no subscriber, because the log of a small database keeps less than one burst of jobs.
 */
import { type Cancel, hasCode, unlessError } from "@holdfast/environment/internal";
import type { Watcher, WatchEvent } from "@holdfast/item-store";
import {
  type EventBatch,
  EVENTS_KEY,
  parsed,
  type Sighting,
  type Sightings,
  type StoredEvent,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { Items } from "../items/items.ts";
import { WriteQueues } from "../order/call-line.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";
import { Alarm } from "./alarm.ts";
import { keysOfJob } from "./job-keys.ts";
import { askOf } from "./requests.ts";
import type { ClosingFollower } from "./shutdown.ts";

/** Receives the events of one job, or of all jobs. */
export interface Subscriber extends ClosingFollower {
  receive(serial: number, event: StoredEvent): void;
  /** Called when events may have been lost. Further ones come only after a new {@link Feed.sight} or {@link Feed.position}. */
  miss(expiry?: unknown): void;
  fail(error: unknown): void;
}

/** The status of a job after the events up to `serial`. */
export interface Sight extends Sighting {
  readonly serial: number;
}

type EventWatcher = Watcher<WatchEvent<string, string>>;

/** The maximum number of jobs in one status request, chosen so that even the longest ids fit. */
const SIGHTED_MAX = 256;

/** The watch outlasts its last subscriber, because the next one often comes soon. It keeps the process alive meanwhile. */
const LINGER_MS = 100;

/** When the database has no free watch, subscribers poll every `POLL_MS`, and a watch is retried every `UNWATCHED_MS`. */
const POLL_MS = 500;
const UNWATCHED_MS = 30_000;

const TOO_MANY = "ERR_HOLDFAST_DATASET_LIMIT";

/** The feed of one handle. */
export class Feed {
  readonly #parts: ItemsParts<string>;
  /** The subscribers by job id. Subscribers to all jobs are listed under `undefined`. */
  readonly #subscribers: Map<string | undefined, Set<Subscriber>> = new Map();
  readonly #sighting: WriteQueues<string> = new WriteQueues(
    { commit: (ids) => this.#sightAll(ids), maySplit: () => false, bytesMax: SIGHTED_MAX },
    "one",
  );
  readonly #delivered: Alarm = new Alarm();
  #watcher: EventWatcher | undefined;
  /** The serial number of the last events that the watch has delivered. */
  #serial: number | undefined;
  #catchingUp: Promise<void> | undefined;
  #unwatchedUntilMs = -Infinity;
  #cancelLinger: Cancel | undefined;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
  }

  /** Adds a subscriber. It gets all events after its next {@link Feed.sight}, and possibly earlier ones. */
  subscribe(subscriber: Subscriber): Cancel {
    const { scope } = this.#parts;
    const id = subscriber.job?.id;
    scope.check();
    const forget = scope.shutdown.addFollower(subscriber);
    const others = this.#subscribers.get(id) ?? new Set();
    this.#subscribers.set(id, others.add(subscriber));
    this.#reviewLinger();
    return () => {
      forget();
      if (others.delete(subscriber) && others.size === 0) this.#subscribers.delete(id);
      this.#reviewLinger();
    };
  }

  /** Fetches a job's status. The request is ordered with the other calls on that job, and before any worker that starts later. */
  sight(id: string, signal: AbortSignal | undefined): Promise<Sight> {
    const { scope, line } = this.#parts;
    // The cast is safe, because the result comes from `#sightAll`.
    return scope.call(
      () =>
        line.write([...keysOfJob(id), EVENTS_KEY], this.#sighting, {
          step: id,
          sizeBytes: 1,
          signal,
        }) as Promise<Sight>,
    );
  }

  /** Fetches the serial number after which all events will be delivered. The request is ordered with all calls on the queue. */
  position(signal: AbortSignal | undefined): Promise<number> {
    const { scope, line } = this.#parts;
    return scope.call(() => line.alone({}, async () => (await this.#follow([])).serial, { signal }));
  }

  /** Resolves when the subscribers have received the events up to now, or have missed them. */
  catchUp(): Promise<void> {
    return (this.#catchingUp ??= this.#catchUp().finally(() => (this.#catchingUp = undefined)));
  }

  async #catchUp(): Promise<void> {
    const serial = await this.position(undefined);
    while ((this.#serial ?? Infinity) < serial) await this.#delivered.next();
  }

  async #sightAll(ids: readonly string[]): Promise<readonly Sight[]> {
    const mayWatch = this.#watcher !== undefined || nodeClock.now() >= this.#unwatchedUntilMs;
    const followed = mayWatch ? await unlessError(this.#follow(ids), TOO_MANY) : undefined;
    const { serial, jobs } = followed ?? (await this.#poll(ids));
    return jobs.map((job) => ({ ...job, serial }));
  }

  async #follow(ids: readonly string[]): Promise<Sightings> {
    const watcher = this.#watcher ?? this.#watch();
    await watcher.ready;
    const { reply } = await askOf(this.#parts, 0)("follow", ids);
    if (this.#watcher === watcher) this.#serial ??= reply.serial;
    return reply;
  }

  async #poll(ids: readonly string[]): Promise<Sightings> {
    const { reply } = await askOf(this.#parts, 0)("follow", ids);
    const polling = [...new Set(ids.slice(0, reply.jobs.length))].flatMap((id) =>
      Array.from(this.#subscribers.get(id) ?? []),
    );
    nodeClock.at(nodeClock.now() + POLL_MS, () => polling.forEach((subscriber) => subscriber.miss()));
    return reply;
  }

  #watch(): EventWatcher {
    const watcher = new Items(this.#parts.identity.name, this.#parts).watch({ prefix: EVENTS_KEY });
    this.#watcher = watcher;
    this.#reviewLinger();
    this.#deliver(watcher).catch((error: unknown) => {
      if (this.#watcher !== watcher) return;
      this.#stop();
      // If no watch is free, the status requests that waited for this one handle the error themselves.
      if (hasCode(error, TOO_MANY)) this.#unwatchedUntilMs = nodeClock.now() + UNWATCHED_MS;
      else this.#lose(error);
    });
    return watcher;
  }

  #lose(error: unknown): void {
    for (const subscribers of this.#subscribers.values())
      for (const subscriber of subscribers)
        if (hasCode(error, "ERR_HOLDFAST_WATCH_EXPIRED")) subscriber.miss(error);
        else subscriber.fail(error);
  }

  async #deliver(watcher: EventWatcher): Promise<void> {
    for await (const { value } of watcher) {
      const [serial, events] = parsed<EventBatch>(value) ?? [0, []];
      for (const event of events)
        for (const id of [event.id, undefined])
          for (const subscriber of this.#subscribers.get(id) ?? []) subscriber.receive(serial, event);
      this.#serial = serial;
      this.#delivered.ring();
    }
  }

  #reviewLinger(): void {
    this.#cancelLinger?.();
    const isUnused = this.#watcher !== undefined && this.#subscribers.size === 0;
    this.#cancelLinger = isUnused ? nodeClock.at(nodeClock.now() + LINGER_MS, () => this.#stop()) : undefined;
  }

  #stop(): void {
    this.#watcher?.close();
    [this.#watcher, this.#serial] = [undefined, undefined];
    this.#delivered.ring();
  }
}
