/* Follows one job from where it stands to its end, for a stream of its events or a wait for its result. */
import { type Cancel, CancelledError, checkLive, onAbort } from "@holdfast/environment/internal";
import { decodedEvent, type JobEvent, parsed, type StoredEvent } from "@holdfast/job-queue/internal";
import { Alarm } from "./alarm.ts";
import type { Feed, Sight, Subscriber } from "./feed.ts";
import { JobFailedError, JobUnavailableError } from "./job-errors.ts";
import { errorOf } from "./outcomes.ts";

/** What a follower works with. */
export interface FollowerParts {
  readonly feed: Feed;
  readonly job: { readonly queue: string; readonly id: string };
  readonly signal: AbortSignal | undefined;
  wallMs(): number;
}

/** The events that wait for a slow loop. Beyond these it misses them, and goes on from the present. */
const UNREAD_MAX = 1000;

const WHAT = "the wait for the job";

/** Begins when it is made. Call either {@link Follower.events} or {@link Follower.result}. */
export class Follower implements Subscriber {
  readonly firstSight: Promise<Sight>;
  readonly #parts: FollowerParts;
  readonly #alarm: Alarm = new Alarm();
  readonly #cancels: readonly Cancel[];
  #unread: (readonly [serial: number, event: StoredEvent])[] = [];
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;

  constructor(parts: FollowerParts) {
    const { feed, job, signal } = parts;
    checkLive(signal, WHAT);
    this.#parts = parts;
    this.#cancels = [
      feed.subscribe(job.id, this),
      onAbort(signal, () => this.fail(new CancelledError(WHAT, { cause: signal?.reason }))),
    ];
    this.firstSight = this.#sight();
    this.firstSight.catch((error: unknown) => this.fail(error));
  }

  receive(serial: number, event: StoredEvent): void {
    if (this.#unread.length >= UNREAD_MAX) {
      this.#unread = [];
      this.miss();
    }
    this.#unread.push([serial, event]);
    this.#alarm.ring();
  }

  miss(): void {
    this.receive(Infinity, { type: "missed", id: this.#parts.job.id, atMs: this.#parts.wallMs() });
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
    this.#leave();
  }

  /** Ends the events without an error. */
  close(): void {
    this.#isClosed = true;
    this.#leave();
  }

  async *events<Result>(): AsyncGenerator<JobEvent<Result>, void, void> {
    for await (const event of this.#untilEnd()) yield decodedEvent<Result>(event);
  }

  /** A job that will not be kept is refused at once. Otherwise the call would work only while the job is slow enough. */
  async result<Result>(): Promise<Result> {
    const { job } = this.#parts;
    let last: StoredEvent | undefined;
    if ((await this.firstSight).isKept === true) for await (const event of this.#untilEnd()) last = event;
    else this.close();
    // A handler that returns nothing has `undefined` in the type of its result.
    if (last?.type === "completed" && last.isKept) return parsed<Result>(last.result) as Result;
    if (last?.type === "failed") throw new JobFailedError(job, errorOf(last));
    throw new JobUnavailableError(job, last?.type === "removed" ? "removed" : "not-kept");
  }

  async *#untilEnd(): AsyncGenerator<StoredEvent, void, void> {
    try {
      let { serial, hasSuccessor, event } = await this.firstSight;
      for (;;) {
        event ??= await this.#next(serial);
        if (event === undefined || this.#isClosed) return;
        yield event;
        if (event.type === "removed") return;
        if (event.type === "completed" || event.type === "failed") {
          // A caller that has asked for a further run means that one.
          if (hasSuccessor !== true || event.runsAgain !== true) return;
          hasSuccessor = undefined;
        }
        if (event.type === "missed") ({ serial, hasSuccessor, event } = await this.#sight());
        else event = undefined;
      }
    } finally {
      this.close();
    }
  }

  /** Undefined once it is closed. */
  async #next(afterSerial: number): Promise<StoredEvent | undefined> {
    while (!this.#isClosed) {
      checkLive(this.#parts.signal, WHAT);
      const [serial = 0, event] = this.#unread.shift() ?? [];
      if (serial > afterSerial) return event;
      if (event !== undefined) continue;
      if (this.#failure !== undefined) throw this.#failure.error;
      this.#alarm.reset();
      await this.#alarm.wait(Infinity);
    }
    return undefined;
  }

  async #sight(): Promise<Sight> {
    const { feed, job, signal } = this.#parts;
    const sight = await feed.sight(job.id, signal);
    if (!sight.isKnown) throw new JobUnavailableError(job, "unknown");
    return sight;
  }

  #leave(): void {
    for (const cancel of this.#cancels) cancel();
    this.#alarm.ring();
  }
}
