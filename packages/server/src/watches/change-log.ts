/*
 * The log of one dataset at the server: answers watchers, trims the log, and ends it (docs/internals/protocols/watches.md).
 *
 * A position is checked after its rows were read (J5). A floor is committed before the rows below it are deleted (J7).
 * A watch begins only at a place that this log has (J9). A restored copy of the volume lacks the places of the lost history.
 */
import { defer, Mutex } from "@holdfast/environment/internal";
import {
  isPlaceIn,
  type LogAnswer,
  type LogPosition,
  type LogProblem,
  type PlacedRow,
  WATCHED_DATASETS_MAX,
} from "@holdfast/item-store/internal";
import { LogRecord } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { LogTail } from "./log-tail.ts";
import { endLogging, startLogging } from "./logging.ts";
import type { OwnRows } from "./own-rows.ts";
import { distanceMs, keptBytesOf, recordedPlace, retained, RETENTION_MS, REVIEW_MS } from "./retention.ts";

/** The parts of the server that a {@link ChangeLog} uses. */
export interface LogContext extends ServiceContext {
  readonly rows: OwnRows;
  /** All logs of the reign. */
  readonly logs: ReadonlyMap<bigint, ChangeLog>;
}

const NO_RECORD: LogRecord = { log: 0n, floor: 0n, usedMs: 0, stretches: [] };

/** The stored `usedMs` is updated only at this age, so an idle watch costs few commits. */
const USE_LAG_MS = 2 * REVIEW_MS;

/** A log ends when `usedMs` reaches this age. It allows for a watcher whose request has been pending for a whole review interval. */
const UNUSED_MS = RETENTION_MS + USE_LAG_MS + REVIEW_MS;

/** One log in one reign. */
export class ChangeLog {
  readonly tail: LogTail;
  /** True if a watcher has asked for this log since the last roll call. */
  wasAsked = true;
  readonly #context: LogContext;
  readonly #dataset: bigint;
  /** Held for each change of the record. */
  readonly #mutex: Mutex = new Mutex();
  #record: LogRecord;
  /** The part of the tail's bytes that the record accounts for. */
  #recordedBytes = 0;
  /** The size of the log's stretches at the last review. */
  #sizeBytes = 0;
  #erased = 0n;
  #usedMs: number;
  #openingCount = 0;

  constructor(context: LogContext, dataset: bigint, record: LogRecord = NO_RECORD) {
    this.#context = context;
    this.#dataset = dataset;
    this.#record = record;
    this.#usedMs = record.usedMs;
    this.tail = new LogTail(recordedPlace(record), (span) => context.rows.read({ ...span, dataset }));
  }

  /** True if no part of the log is on the volume, and no watcher is starting it. */
  get isGone(): boolean {
    return this.#record === NO_RECORD && this.#openingCount === 0;
  }

  /** True while writes are logged. */
  get isOn(): boolean {
    return this.#context.committer.watched.has(this.#dataset);
  }

  /** Answers with the head, after starting the log if need be. */
  async open(): Promise<LogAnswer> {
    this.#usedMs = this.#nowMs();
    this.wasAsked = true;
    this.#openingCount += 1;
    using _ = defer(() => (this.#openingCount -= 1));
    const problem = await this.#mutex.run(() => this.#start());
    if (problem !== undefined) return refusal(problem);
    const { log } = this.#record;
    await this.tail.catchUp();
    await this.#context.leadership.check();
    return { problem: undefined, head: { log, place: this.tail.head }, rows: [] };
  }

  /** Tells whether a watch can begin at a position. */
  async check(from: LogPosition): Promise<LogAnswer> {
    await this.#reach(from);
    const isKnown = this.#problemAt(from) === undefined && (await this.#has(from.place));
    const answer = this.#answer(from, []);
    return isKnown || answer.problem !== undefined ? answer : refusal("ended");
  }

  /** Returns the rows after a position. At the head of the log it waits for the next wake-up, and may then return no rows. */
  async read(after: LogPosition): Promise<LogAnswer> {
    const { tail } = this;
    const { news } = tail;
    this.wasAsked = true;
    await this.#reach(after);
    if (this.#problemAt(after) !== undefined) return this.#answer(after, []);
    if (after.place >= tail.head) await news.then(() => this.#reach(after));
    return this.#answer(after, after.place < tail.head ? await tail.pageAfter(after.place) : []);
  }

  /** Ends the logging, even if there are watchers. */
  end(): Promise<void> {
    return this.#mutex.run(() => this.#endIf(() => true));
  }

  /** Deletes the rows that are past retention, and the whole log once it has ended. Calls must not overlap. */
  async tidy(): Promise<void> {
    if (this.#record === NO_RECORD) return;
    const ended = await this.#mutex.run(() => this.#review());
    const { floor } = this.#record;
    if (floor > this.#erased)
      await this.#context.rows.erase({ dataset: this.#dataset, after: this.#erased, last: floor });
    this.#erased = floor;
    if (ended !== undefined) await this.#mutex.run(() => this.#forget(ended));
  }

  async #reach(position: LogPosition): Promise<void> {
    if (this.#problemAt(position) !== undefined) return;
    this.#usedMs = this.#nowMs();
    await this.tail.catchUp();
  }

  async #has(place: bigint): Promise<boolean> {
    if (place >= this.tail.head) return place === this.tail.head;
    const [row] = place === this.#record.floor ? [] : await this.tail.pageAfter(place - 1n);
    // The floor may have risen to this place during the read.
    return place === this.#record.floor || (row !== undefined && isPlaceIn(row, place));
  }

  #problemAt({ log, place }: LogPosition): LogProblem | undefined {
    if (!this.isOn || log !== this.#record.log) return "ended";
    return place < this.#record.floor ? "trimmed" : undefined;
  }

  #answer(after: LogPosition, rows: readonly PlacedRow[]): LogAnswer {
    return { problem: this.#problemAt(after), head: { log: after.log, place: this.tail.head }, rows };
  }

  async #start(): Promise<LogProblem | undefined> {
    const { committer, datasets, random, log } = this.#context;
    const dataset = this.#dataset;
    if (this.isOn) return undefined;
    const start = async (trees: VolumeTrees): Promise<LogProblem | undefined> => {
      if ((await trees.datasets.get(dataset)) === undefined) return "destroyed";
      if ((await trees.datasets.watched.count()) >= WATCHED_DATASETS_MAX) return "too-many";
      await startLogging(trees, dataset);
      // Change the log's id before the commit, so that positions of the former log are never valid in the new one. The id is random,
      // because a copy of the volume would repeat a counter.
      this.#record = { ...this.#record, log: random.u64(), usedMs: this.#usedMs };
      await trees.datasets.logs.put([dataset], LogRecord.encode(this.#record));
      return undefined;
    };
    const problem = await datasets.bar(dataset, () => committer.mutate(start));
    if (problem === undefined) log.debug({ event: "watch.log-started", dataset }, "a dataset is watched");
    return problem;
  }

  /** Applies the retention rules and commits the result. Resolves with the record if the log has ended. */
  async #review(): Promise<LogRecord | undefined> {
    const { committer, device } = this.#context;
    await this.#endIf(() => distanceMs(this.#nowMs(), this.#usedMs) >= UNUSED_MS);
    // Read this before catching up: only a log that had already ended is sure to have no rows after the head.
    const isOn = this.isOn;
    await this.tail.catchUp();
    const isFull = await committer.read(async (trees) => !trees.hasSpareBlocks);
    let othersBytes = -this.#sizeBytes;
    for (const log of this.#context.logs.values()) othersBytes += log.#sizeBytes;
    const keptBytes = keptBytesOf({
      sizeBytes: device.sizeBytes,
      logCount: committer.watched.size,
      othersBytes,
      isFull,
    });
    const { head, passedBytes } = this.tail;
    const state = { head, looseBytes: passedBytes - this.#recordedBytes, nowMs: this.#nowMs() };
    const kept = retained(this.#record, { ...state, keptBytes: isOn ? keptBytes : 0 });
    if (kept !== this.#record || distanceMs(this.#usedMs, kept.usedMs) >= USE_LAG_MS) {
      const record = { ...kept, usedMs: this.#usedMs };
      await committer.mutate((trees) => trees.datasets.logs.put([this.#dataset], LogRecord.encode(record)));
      this.#record = record;
      if (recordedPlace(record) === head) this.#recordedBytes = passedBytes;
    }
    this.#sizeBytes = kept.stretches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    return isOn ? undefined : this.#record;
  }

  async #endIf(isDue: () => boolean): Promise<void> {
    const { committer, datasets } = this.#context;
    if (!this.isOn || !isDue()) return;
    await datasets.bar(this.#dataset, async () => {
      if (isDue()) await committer.mutate((trees) => endLogging(trees, this.#dataset));
    });
    this.tail.wake();
  }

  async #forget(ended: LogRecord): Promise<void> {
    const { committer, log } = this.#context;
    if (this.#record !== ended || this.#openingCount > 0) return;
    await committer.mutate((trees) => trees.datasets.logs.delete([this.#dataset]));
    this.#record = NO_RECORD;
    // Reset the head to the place at which a later server would also start an empty log.
    this.tail.head = 0n;
    log.debug({ event: "watch.log-removed", dataset: this.#dataset }, "a dataset is no longer watched");
  }

  #nowMs(): number {
    return Math.floor(this.#context.clock.wallMs());
  }
}

/** Builds the answer that reports a problem. */
export function refusal(problem: LogProblem): LogAnswer {
  return { problem, head: { log: 0n, place: 0n }, rows: [] };
}
