/*
 * Adds jobs outside of transactions. Those that gather during one commit share the next, so they keep their order and never conflict.
 *
 * A write that waits for space holds the queue's lock until it is refused. If a program kept adding to a full database, the workers
 * would get one step between two refusals, although only they make room. So after a refusal the producer backs off while they have
 * jobs.
 */
import { checkLive, KIB, sleep } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../errors.ts";
import { hasCode } from "../../text/errors.ts";
import { Items } from "../items.ts";
import { CallLine, Lanes } from "../order/call-line.ts";
import { Scope } from "../scope.ts";
import type { ItemsParts } from "../transaction-types.ts";
import { type AddedJob, enqueue, type NewJob, storeData } from "./adding.ts";
import { retryConflicts } from "./retry-conflicts.ts";
import { dataKey, HEAD_KEY, headOf, LATER_KEY, TAIL_KEY } from "./records.ts";

/** A batch should stay below the 256 KiB that the server commits for another process. A larger job goes alone. */
const BATCH_BYTES_MAX = 128 * KIB;

/** The approximate size of a job without its data. */
const TICKET_BYTES = 256;

/**
 * The back-off, as a multiple of the time that the refusal took. That time includes the wait for other producers, so many producers
 * back off longer.
 */
const AWAY_FACTOR = 4;
const AWAY_MS_MAX = 5000;

/** The interval of checks whether the workers still have jobs. */
const LOOK_EVERY_MS = 100;

/** The producer of one handle. */
export class Producer {
  readonly #parts: ItemsParts<string>;
  /** For the commits. They are parts of calls that have their place, and that a closing handle waits for. */
  readonly #items: Items<string>;
  readonly #lanes: Lanes<NewJob> = new Lanes(
    {
      commit: (jobs, signal) => this.#commit(jobs, signal),
      maySplit: () => false,
      bytesMax: BATCH_BYTES_MAX,
    },
    "one",
  );
  #awayUntilMs = -Infinity;

  constructor(parts: ItemsParts<string>) {
    this.#parts = parts;
    const inner = { ...parts, scope: new Scope(parts.scope.shared), line: new CallLine() };
    this.#items = new Items(parts.identity.name, inner);
  }

  /** Resolves when the job is durable. */
  add(job: NewJob, signal: AbortSignal | undefined): Promise<AddedJob> {
    const { scope, line } = this.#parts;
    const keys = [job.isDelayed ? LATER_KEY : TAIL_KEY, dataKey(job.ticket.id)];
    const write = { step: job, sizeBytes: TICKET_BYTES + Buffer.byteLength(job.text), signal };
    // The results are those of the commit.
    return scope.call(() => line.write(keys, this.#lanes, write) as Promise<AddedJob>);
  }

  async #commit(jobs: readonly NewJob[], signal: AbortSignal | undefined): Promise<readonly AddedJob[]> {
    // The write meets the same error, and passes it on.
    if (nodeClock.now() < this.#awayUntilMs) await Promise.allSettled([this.#stayAway()]);
    checkLive(signal, "adding the job");
    const begunAtMs = nodeClock.now();
    try {
      return await this.#write(jobs);
    } catch (error) {
      const nowMs = nodeClock.now();
      if (hasCode(error, ...SHORTAGES))
        this.#awayUntilMs = nowMs + Math.min(AWAY_MS_MAX, AWAY_FACTOR * (nowMs - begunAtMs));
      throw error;
    }
  }

  async #stayAway(): Promise<void> {
    while (nodeClock.now() < this.#awayUntilMs && headOf(await this.#items.get(HEAD_KEY)).activeCount > 0)
      await sleep(nodeClock, LOOK_EVERY_MS);
    this.#awayUntilMs = -Infinity;
  }

  #write(jobs: readonly NewJob[]): Promise<readonly AddedJob[]> {
    return retryConflicts(this.#items, async (transaction) => {
      // One request for all ids; the transaction then knows them.
      await transaction.getMany(jobs.flatMap((job) => (job.isNamed ? dataKey(job.ticket.id) : [])));
      const added: AddedJob[] = [];
      for (const job of jobs) added.push(await storeData(transaction, job));
      await enqueue(
        transaction,
        jobs.filter((_job, index) => added[index]?.isNew),
      );
      return added;
    });
  }
}
