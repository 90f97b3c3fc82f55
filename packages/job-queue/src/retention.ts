/*
 * Retention of completed and failed jobs (Q21 to Q23 in docs/internals/protocols/queues.md).
 *
 * Jobs expire by three rising values, called gauges: the time, and the numbers of completed and of failed jobs that had a keep rule. For
 * each gauge in its rule, a kept job has a mark: an index entry with the value at which the job is deleted. So no job's rule affects
 * another job. The head record has a lower bound for the first mark of each gauge, so the cost of a job does not depend on how many are
 * kept.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { outcomeEventOf, type StoredEvent } from "./events.ts";
import {
  completedKey,
  dataKey,
  type Ending,
  endOf,
  failedKey,
  type Gauge,
  goneKey,
  type KeepRule,
  markPrefix,
  newestFailedKey,
  numberIn,
  parsed,
  pointerKey,
  required,
  resultKey,
  sortable,
} from "./records.ts";
import type { Kept, States } from "./states.ts";

/**
 * An outcome stays readable for at least this long under any keep rule, so that a caller who waits right after `add`
 * finds it. A failover of the server takes less time.
 */
const OUTCOME_MS_MIN = 30_000;

/** A step may delete this many expired jobs, plus one for each job that it ends, so a backlog shrinks. */
const TRIMMED_MAX = 128;

/** A step deletes no further job once it has copied this many characters of outcomes. */
const COPIED_LENGTH_MAX = 256_000;

const GAUGES: readonly Gauge[] = ["completed", "failed", "time"];

/** The state of a job that has ended. */
export type EndState = Exclude<Gauge, "time">;

/** Keeps and deletes ended jobs within one transaction. */
export class Retention {
  readonly #items: ProcedureItems;
  readonly #states: States;
  #trimsLeftCount = TRIMMED_MAX;
  #copiedLength = 0;

  constructor(items: ProcedureItems, states: States) {
    this.#items = items;
    this.#states = states;
  }

  /** Counts an ended job that has a keep rule, and returns its sequence number. */
  async count(state: EndState): Promise<number> {
    this.#trimsLeftCount += 1;
    return ((await this.#change()).numbers[state] += 1);
  }

  /** Writes the expiry marks of a job. Call {@link Retention.count} first. */
  async keep(ending: Ending): Promise<void> {
    const kept = await this.#change();
    const { state } = factsOf(ending);
    if (state === "completed") kept.completedCount += 1;
    for (const { gauge, key } of marksOf(ending)) {
      this.#items.put(key, encodeJson(state));
      if (numberIn(key) > firstMarkOf(kept, gauge)) continue;
      kept.from[gauge] = markPrefix(gauge) + sortable(numberIn(key));
      // All workers must learn the earlier expiry time, because this worker may be closed by then.
      if (gauge === "time") await this.#states.wakeWorkers();
    }
  }

  /** Deletes a completed or failed job, but not its data. */
  async takeOut(ending: Ending): Promise<void> {
    const { id } = ending.ticket;
    for (const { key } of marksOf(ending)) this.#items.delete(key);
    if ("failedAtMs" in ending) {
      this.#items.delete(failedKey(id));
      this.#items.delete(newestFailedKey(ending));
      (await this.#states.read("head")).head.failedCount -= 1;
      return this.#states.changed("head");
    }
    this.#items.delete(completedKey(id));
    if (ending.resultLength !== undefined) this.#items.delete(resultKey(id));
    (await this.#change()).completedCount -= 1;
  }

  /** Deletes a completed or failed job with its data. A completed job's id stays taken for the rest of `keepIdMs`. */
  async discard(ending: Ending): Promise<void> {
    const { id, keepIdMs } = ending.ticket;
    await this.takeOut(ending);
    if ("failedAtMs" in ending) this.#items.delete(pointerKey(id));
    releaseId(this.#items, id, "failedAtMs" in ending ? 0 : keepIdMs - this.#ageMsOf(ending));
  }

  /** Keeps the last event of a job that is deleted at its end, for the waits that begin just after it. */
  async keepOutcome(event: StoredEvent): Promise<void> {
    // Only in a queue with this state does a job that completes delete the outcome of an earlier job with its id.
    await this.#change();
    this.#items.put(goneKey(event.id), encodeJson(event), OUTCOME_MS_MIN);
  }

  /** Deletes a batch of expired jobs. Returns the milliseconds until more may expire, or undefined if none expires by age. */
  async trim(kept: Kept): Promise<number | undefined> {
    const { nowMs } = this.#items;
    for (const gauge of GAUGES) {
      const level = gauge === "time" ? Math.floor(nowMs) : kept.numbers[gauge];
      const from = kept.from[gauge];
      if (from === undefined || numberIn(from) > level) continue;
      kept.from[gauge] = await this.#trimGauge(gauge, from, level);
      this.#states.changed("head");
      if (firstMarkOf(kept, gauge) <= level) return 0;
    }
    return kept.from.time === undefined ? undefined : numberIn(kept.from.time) - nowMs;
  }

  /** Deletes jobs whose marks are at or below `level`. Returns the new lower bound for the gauge's marks. */
  async #trimGauge(gauge: Gauge, from: string, level: number): Promise<string | undefined> {
    const prefix = markPrefix(gauge);
    const to = prefix + sortable(level + 1);
    const marks = await this.#items.scan({ from, to, limit: this.#trimsLeftCount + 1 });
    const texts = await this.#items.getMany(
      marks.map(({ key, value }) =>
        (parsed<EndState>(value) === "failed" ? failedKey : completedKey)(key.slice(to.length + 1)),
      ),
    );
    for (const [index, { key }] of marks.entries()) {
      if (this.#trimsLeftCount === 0 || this.#copiedLength > COPIED_LENGTH_MAX) return key;
      await this.#leave(required<Ending>(key, texts[index]));
    }
    // Only the time needs an exact bound, because workers wait for it.
    if (gauge !== "time") return to;
    return (await this.#items.scan({ from: to, to: endOf(prefix), limit: 1 }))[0]?.key;
  }

  async #leave(ending: Ending): Promise<void> {
    const leftMs = OUTCOME_MS_MIN - this.#ageMsOf(ending);
    if (leftMs > 0) {
      const text = encodeJson(await outcomeEventOf(this.#items, ending));
      this.#items.put(goneKey(ending.ticket.id), text, leftMs);
      this.#copiedLength += text.length;
    }
    this.#trimsLeftCount -= 1;
    await this.discard(ending);
  }

  /** The age is clamped to 0, because the clock may have gone back. */
  #ageMsOf(ending: Ending): number {
    return Math.max(0, Math.floor(this.#items.nowMs - factsOf(ending).atMs));
  }

  async #change(): Promise<Kept> {
    const { head } = await this.#states.read("head");
    this.#states.changed("head");
    return (head.kept ??= { completedCount: 0, numbers: { completed: 0, failed: 0 }, from: {} });
  }
}

/** Deletes the data of a job, and frees its id after this time. */
export function releaseId(items: ProcedureItems, id: string, afterMs: number): void {
  if (afterMs > 0) items.put(dataKey(id), "null", afterMs);
  else items.delete(dataKey(id));
}

/** True if a kept job has exceeded its maximum age, and only awaits deletion by a worker. */
export function isOverAge(ending: Ending | undefined, nowMs: number): boolean {
  if (ending === undefined) return false;
  const { atMs, rule } = factsOf(ending);
  return atMs + (rule?.ageMs ?? Infinity) <= nowMs;
}

/** When a job has completed or failed. */
export function endedAtMsOf(ending: Ending): number {
  return factsOf(ending).atMs;
}

function factsOf(ending: Ending): { state: EndState; atMs: number; rule: KeepRule | undefined } {
  return "failedAtMs" in ending
    ? { state: "failed", atMs: ending.failedAtMs, rule: ending.ticket.keepFailed }
    : { state: "completed", atMs: ending.finishedAtMs, rule: ending.ticket.keepCompleted };
}

function marksOf(ending: Ending): readonly { readonly gauge: Gauge; readonly key: string }[] {
  const { state, atMs, rule: { ageMs, count } = {} } = factsOf(ending);
  const levels: (readonly [Gauge, number])[] = [];
  if (ageMs !== undefined) levels.push(["time", Math.ceil(atMs + ageMs)]);
  if (count !== undefined) levels.push([state, (ending.number ?? 0) + count]);
  return levels.map(([gauge, level]) => ({
    gauge,
    key: `${markPrefix(gauge)}${sortable(level)}/${ending.ticket.id}`,
  }));
}

function firstMarkOf({ from }: Kept, gauge: Gauge): number {
  const key = from[gauge];
  return key === undefined ? Infinity : numberIn(key);
}
