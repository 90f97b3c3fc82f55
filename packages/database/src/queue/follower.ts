/* Follows one job from its current status to its end, for a stream of its events or a wait for its result. */
import { checkLive, defer } from "@holdfast/environment/internal";
import { type Decode, decodedEvent, type JobEvent, type StoredEvent } from "@holdfast/job-queue/internal";
import { ClosedError } from "@holdfast/volume";
import type { Scope } from "../handle/scope.ts";
import type { Feed, Sight, Subscriber } from "./feed.ts";
import { Inbox } from "./inbox.ts";
import { JobFailedError, type JobName, JobUnavailableError } from "./job-errors.ts";
import { errorOf } from "./outcomes.ts";

/** The dependencies of a {@link Follower}. */
export interface FollowerParts {
  readonly scope: Pick<Scope, "isClosing"> & { readonly shared: Pick<Scope["shared"], "wallMs"> };
  readonly feed: Pick<Feed, "subscribe" | "sight" | "catchUp">;
  readonly job: JobName;
  readonly signal: AbortSignal | undefined;
  /** True if the job is known to have existed, although it may have left no trace. */
  readonly wasAdded: () => boolean;
}

/**
 * The maximum number of events buffered for a slow consumer. Beyond it they are dropped, and the consumer continues
 * from the current status.
 */
const UNREAD_MAX = 1000;

const WHAT = "the wait for the job";

/** Subscribes to one job on construction. Call either {@link Follower.events} or {@link Follower.result}. */
export class Follower implements Subscriber {
  readonly job: JobName;
  readonly begun: Promise<Sight>;
  readonly inbox: Inbox<readonly [serial: number, event: StoredEvent]>;
  readonly #parts: FollowerParts;
  /** True from a loss of events until the status is fetched again, which also covers further losses. */
  #hasMissed = false;

  constructor(parts: FollowerParts) {
    const { scope, feed, job, signal, wasAdded } = parts;
    checkLive(signal, WHAT);
    this.job = job;
    this.#parts = parts;
    this.inbox = new Inbox(scope, signal, WHAT);
    this.inbox.open(feed.subscribe(this));
    this.begun = this.#sight().then((sight) => {
      if (!sight.isKnown && !wasAdded()) throw new JobUnavailableError(job, "unknown");
      return sight;
    });
    this.begun.catch((error: unknown) => this.fail(error));
  }

  receive(serial: number, event: StoredEvent): void {
    if (this.inbox.count >= UNREAD_MAX) {
      this.inbox.clear();
      this.#hasMissed = false;
      this.miss();
    }
    this.inbox.push([serial, event]);
  }

  miss(): void {
    if (!this.#hasMissed) this.inbox.push([Infinity, this.#missed()]);
    this.#hasMissed = true;
  }

  fail(error: unknown): void {
    this.inbox.fail(error);
  }

  async catchUp(): Promise<void> {
    await this.#parts.feed.catchUp();
    await this.inbox.drained();
  }

  interrupt(): void {
    this.fail(new ClosedError());
  }

  async *events<Result>(decode: Decode): AsyncGenerator<JobEvent<Result>, void, void> {
    for await (const event of this.#untilEnd()) yield decodedEvent<Result>(event, decode);
  }

  /**
   * Waits for the job's result. A job without `keepCompleted` is rejected at once; otherwise success would depend on a
   * race with the job.
   */
  async result<Result>(decode: Decode): Promise<Result> {
    const { job } = this.#parts;
    let last: StoredEvent | undefined;
    const { isKnown, isKept } = await this.begun;
    if (isKept === true) for await (const event of this.#untilEnd()) last = event;
    else this.inbox.close();
    // A handler that returns nothing has `undefined` in the type of its result.
    if (last?.type === "completed" && last.isKept) return (last.result && decode(last.result)) as Result;
    if (last?.type === "failed") throw new JobFailedError(job, errorOf(last));
    if (!isKnown || last?.type === "missed") throw new JobUnavailableError(job, "unknown");
    if (last?.type !== "removed") throw new JobUnavailableError(job, "not-kept");
    throw new JobUnavailableError(job, last.isCancelled === true ? "cancelled" : "removed");
  }

  async *#untilEnd(): AsyncGenerator<StoredEvent, void, void> {
    using _ = defer(() => this.inbox.close());
    let { serial, isKnown, hasSuccessor, event } = await this.begun;
    if (!isKnown && !this.inbox.isClosed) yield this.#missed();
    while (isKnown) {
      event ??= await this.#next(serial);
      const sight: Sight | undefined = event?.type === "missed" ? await this.#sight() : undefined;
      if (event === undefined || this.inbox.isClosed) return;
      if (sight !== undefined && isUnchanged(sight, serial)) {
        event = undefined;
        continue;
      }
      yield event;
      if (event.type === "removed") return;
      if (event.type === "completed" || event.type === "failed") {
        // If the job had a successor (`runAgain`) when the wait began, the caller wants the successor's outcome.
        if (hasSuccessor !== true || event.runsAgain !== true) return;
        hasSuccessor = undefined;
      }
      if (sight === undefined) event = undefined;
      else ({ serial, isKnown, hasSuccessor, event } = sight);
    }
  }

  /** The next event after this serial number, or undefined once the inbox is closed. */
  async #next(afterSerial: number): Promise<StoredEvent | undefined> {
    for (;;) {
      const [serial = Infinity, event] = (await this.inbox.next()) ?? [];
      if (serial > afterSerial) return event;
    }
  }

  #sight(): Promise<Sight> {
    this.#hasMissed = false;
    return this.#parts.feed.sight(this.job.id, this.#parts.signal);
  }

  #missed(): StoredEvent {
    return { type: "missed", id: this.job.id, atMs: this.#parts.scope.shared.wallMs() };
  }
}

/** True if the queue has had no event since `formerSerial` and the job has not ended. Then a poll or an expired watch has lost nothing. */
function isUnchanged({ serial, isKnown, event }: Sight, formerSerial: number): boolean {
  return serial === formerSerial && isKnown && (event === undefined || event.type === "progress");
}
