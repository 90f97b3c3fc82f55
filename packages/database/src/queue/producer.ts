/*
 * Adds and changes jobs outside of transactions. Changes made while a request is in flight are batched into the next one, so they keep
 * their order.
 *
 * A write that waits for space blocks the queue until it is refused. If a program kept adding to a full database, the workers would get
 * one step between two refusals, although only they make room. So after a refusal the producer backs off while they have jobs.
 */
import { checkLive, type Gathering, hasCode, KIB, sleep } from "@holdfast/environment/internal";
import { WEIGHTS } from "@holdfast/item-store/internal";
import {
  bytesIn,
  type Change,
  changeJobs,
  HEAD_KEY,
  headOf,
  idOf,
  type Schedule,
  scheduleKey,
  TAIL_KEY,
  dataTextOf,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../opening/errors.ts";
import { WriteQueues } from "../order/call-line.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";
import { keysOfChange } from "./job-keys.ts";
import { askOf } from "./requests.ts";
import { itemsWithinCall } from "./within-call.ts";

/** As JSON, a batch should stay below the 256 KiB that the server takes from another process. A larger job goes alone. */
const BATCH_BYTES_MAX = 128 * KIB;

/** The approximate size of a job without its id and its data. */
const TICKET_BYTES = 256;

/**
 * The back-off, as a multiple of the time that the refusal took. That time includes the wait for other producers, so many producers
 * back off longer.
 */
const BACKOFF_FACTOR = 4;
const BACKOFF_MS_MAX = 5000;

/** The interval of checks whether the workers still have jobs. */
const LOOK_EVERY_MS = 100;

/** The producer of one handle. */
export class Producer {
  readonly #parts: ItemsParts<string>;
  readonly #adding: WriteQueues<Change> = writeQueuesOf((changes, signal) =>
    this.#commitAdded(changes, signal),
  );
  /** Changes that store no data. A full database accepts them, so they must not share a request with new jobs. */
  readonly #others: WriteQueues<Change> = writeQueuesOf((changes) => this.#commit(changes));
  readonly #scheduling: WriteQueues<Schedule> = writeQueuesOf((schedules) =>
    this.#commitSchedules(schedules),
  );
  #backoffUntilMs = -Infinity;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
  }

  /** Resolves when the change is stored; with false if it had no effect, as when the id of a new job is taken. */
  change(step: Change, signal: AbortSignal | undefined): Promise<boolean> {
    const { scope, line } = this.#parts;
    const text = dataTextOf(step);
    const queues = text === undefined ? this.#others : this.#adding;
    // The cast is safe, because the result comes from `#commit`.
    return scope.call(
      () =>
        line.write(keysOfChange(step), queues, { step, sizeBytes: sizeOf(step), signal }) as Promise<boolean>,
      WEIGHTS.light + WEIGHTS.character * (text?.length ?? 0),
    );
  }

  /** Stores a schedule. The call is also ordered on the tail key, because a change of timing may add the job of a due tick. */
  schedule(step: Schedule, signal: AbortSignal | undefined): Promise<unknown> {
    const { scope, line } = this.#parts;
    const write = { step, sizeBytes: TICKET_BYTES + step.text.length, signal };
    return scope.call(() => line.write([TAIL_KEY, scheduleKey(step.name)], this.#scheduling, write));
  }

  /** Sends schedules concurrently, up to the first name that repeats. Each has its own outcome. */
  async #commitSchedules(schedules: readonly Schedule[]): Promise<readonly unknown[]> {
    const answers = new Map<string, Promise<unknown>>();
    for (const schedule of schedules) {
      if (answers.has(schedule.name)) break;
      answers.set(schedule.name, askOf(this.#parts)("schedule", schedule));
    }
    await Promise.allSettled(answers.values());
    return [...answers.values()];
  }

  #commit(changes: readonly Change[]): Promise<readonly boolean[]> {
    const sizeBytes = changes.reduce((sum, each) => sum + sizeOf(each), 0);
    return changeJobs(askOf(this.#parts, sizeBytes), changes);
  }

  async #commitAdded(
    changes: readonly Change[],
    signal: AbortSignal | undefined,
  ): Promise<readonly boolean[]> {
    // An error during the back-off is ignored, because the write below hits the same error and reports it.
    if (nodeClock.now() < this.#backoffUntilMs) await Promise.allSettled([this.#backOff()]);
    checkLive(signal, "adding the job");
    const begunAtMs = nodeClock.now();
    try {
      return await this.#commit(changes);
    } catch (error) {
      const nowMs = nodeClock.now();
      if (hasCode(error, ...SHORTAGES))
        this.#backoffUntilMs = nowMs + Math.min(BACKOFF_MS_MAX, BACKOFF_FACTOR * (nowMs - begunAtMs));
      throw error;
    }
  }

  async #backOff(): Promise<void> {
    const items = itemsWithinCall(this.#parts);
    while (nodeClock.now() < this.#backoffUntilMs && headOf(await items.get(HEAD_KEY)).activeCount > 0)
      await sleep(nodeClock, LOOK_EVERY_MS);
    this.#backoffUntilMs = -Infinity;
  }
}

/** Waits for one iteration of the event loop, so that changes from separate callbacks share a commit. */
function gather(): Promise<void> {
  return nodeClock.yield();
}

function writeQueuesOf<Step>(commit: Gathering<Step>["commit"]): WriteQueues<Step> {
  return new WriteQueues({ commit, gather, maySplit: () => false, bytesMax: BATCH_BYTES_MAX }, "one");
}

function sizeOf(change: Change): number {
  return TICKET_BYTES + bytesIn(idOf(change)) + Buffer.byteLength(dataTextOf(change) ?? "");
}
