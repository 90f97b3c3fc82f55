/*
 * One stream from the source to the target.
 *
 * The order of the steps makes an interruption safe at any point. The source holds the snapshots before the first byte.
 * The target then confirms by guid that it has the last one. Only then does the source move its cursor and release the
 * holds.
 */
import type { DatasetVersion, StreamBypass, TransferStep, TransferStream } from "@holdfast/environment";
import { defer, unlessAborted } from "@holdfast/environment/stable";
import { ReplicationError } from "../replication-error.ts";
import { bringObjects, withOmitted } from "./bring-objects.ts";
import type { EventFeed } from "./events.ts";
import type { SettledOptions } from "./options.ts";
import type { OmittedObjects } from "./outcome.ts";
import { StallLimit } from "./patience.ts";
import type { DatasetPair, Survey } from "./survey.ts";
import type { Throttle } from "./throttle.ts";
import type { PriorityLimiter } from "./priority-limiter.ts";
import { changeDataset, noteIfGivenUp } from "./unfinished-calls.ts";
import type { VolumeSurvey } from "./volume-survey.ts";

/** The least time between two progress events of one stream, in milliseconds. */
const PROGRESS_MS = 500;

/** What streams of one run share. */
export interface TransferContext {
  readonly options: SettledOptions;
  readonly survey: Survey;
  readonly feed: EventFeed;
  readonly throttle: Throttle;
  readonly turns: PriorityLimiter;
  /** One stream of objects at a time, so that an object that two datasets name is sent once. */
  readonly objectTurns: PriorityLimiter;
  /** What the run has found out about the two volumes. Undefined for file systems, and in a dry run. */
  readonly volumes: VolumeSurvey | undefined;
}

/** The counts of what was transferred for one dataset. */
export interface Tally {
  snapshotsCount: number;
  bytes: number;
  newest: DatasetVersion | undefined;
  /** The last step that was begun. */
  attempted: TransferStep | undefined;
  omitted: readonly OmittedObjects[];
  /**
   * Where each stream of objects so far has started: its first object, and what was left to send. A retry that starts
   * at a new point shows that the attempt before it made progress.
   */
  readonly objectPlaces: Set<string>;
}

/** A tally before the first byte. */
export function newTally(): Tally {
  return {
    snapshotsCount: 0,
    bytes: 0,
    newest: undefined,
    attempted: undefined,
    omitted: [],
    objectPlaces: new Set(),
  };
}

/** Sends one step of a dataset's plan, which takes its replica from one version to the next. */
export async function transfer(
  context: TransferContext,
  pair: DatasetPair,
  step: TransferStep,
  tally: Tally,
): Promise<void> {
  const { options, turns } = context;
  const { source, job, signal } = options;
  const name = `${source.nameOf(pair.path)}@${step.to.name}`;
  const sent = { side: source, path: pair.path };
  tally.attempted = step;
  // Holding snapshots and moving the cursor do not count against the limit of concurrent streams: an endpoint can do
  // both for many datasets at once.
  await changeDataset(options, sent, `holding ${name}`, (end) => source.protect(pair.path, step, job, end));
  await turns.run(step.to.createdMs, signal, async () => {
    const { from, to } = step;
    context.feed.tell({ type: "step", path: pair.path, to, ...(from === undefined ? {} : { from }) });
    const { namesObjects, omitted } = await bringObjects(context, pair, step, (objects) =>
      streamObjects(context, pair, { ...step, objects }, tally),
    );
    await stream(context, pair, namesObjects ? { ...step, namesObjects } : step, tally);
    tally.omitted = omitted.reduce(withOmitted, tally.omitted);
  });
  countArrival(tally, step);
  await changeDataset(options, sent, `moving the cursor to ${name}`, (end) =>
    source.settle(pair.path, step.to, job, end),
  );
}

/** Notes that the target has the versions of a step. */
export function countArrival(tally: Tally, { through, to }: TransferStep): void {
  if (tally.newest?.guid === to.guid) return;
  tally.snapshotsCount += through.length + 1;
  tally.newest = to;
}

/** Streams the stored objects that a transfer step lists from the source to the target. */
export function streamObjects(
  context: TransferContext,
  pair: DatasetPair,
  step: TransferStep,
  tally: Tally,
): Promise<void> {
  const { objects = [] } = step;
  tally.objectPlaces.add(
    `${objects[0]?.version} ${objects.length} ${objects.reduce((sum, { offset = 0 }) => sum + offset, 0)}`,
  );
  const copiedLimits = context.volumes?.copy?.copiedLimits;
  return stream(context, pair, copiedLimits === undefined ? step : { ...step, copiedLimits }, tally);
}

/** Pipes the stream of one step from the source to the target. */
async function stream(
  context: TransferContext,
  pair: DatasetPair,
  step: TransferStep,
  tally: Tally,
): Promise<void> {
  const { options } = context;
  const { source, target } = options;
  const { to } = step;
  const what = `the stream of ${source.nameOf(pair.path)}@${to.name}`;
  const patience = new StallLimit(options, what);
  const { signal } = patience;
  const bytes = new MeteredStream(context, pair, step, tally, patience);
  using _ = defer(() => patience.end());
  try {
    const receiving = target.receive(pair.targetPath, step, bytes, signal);
    await patience.wait(noteIfGivenUp({ side: target, path: pair.targetPath }, { what, signal }, receiving));
    if (step.objects === undefined && context.survey.targetTraits.verifiesReceive !== true)
      await checkReceived(options, pair.targetPath, to, patience);
  } catch (error) {
    // The sender's error is preferred, because the receiver sees only that the stream was cut short.
    throw signal.aborted ? error : (bytes.error ?? error);
  }
}

/** Verifies that the target has the received version, because the source releases the old base next. */
async function checkReceived(
  { target }: SettledOptions,
  path: string,
  to: DatasetVersion,
  patience: StallLimit,
): Promise<void> {
  patience.moved();
  const state = await patience.wait(Promise.resolve(target.dataset(path, patience.signal)));
  if (state?.isPlaceholder !== true && state?.versions.some(({ guid }) => guid === to.guid) === true) return;
  throw new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_PEER",
    `${target.nameOf(path)} lacks ${to.name} after its stream: receive must add a version with the guid of step.to`,
    { guid: to.guid },
  );
}

/** A stream that counts its bytes, obeys the bandwidth limit, and reports its progress. */
class MeteredStream implements TransferStream {
  /** Why the sender ended the stream early. */
  error: unknown;
  readonly bypass: StreamBypass | undefined;
  readonly #context: TransferContext;
  readonly #pair: DatasetPair;
  readonly #step: TransferStep;
  readonly #tally: Tally;
  readonly #patience: StallLimit;
  #bytes = 0;
  #toldMs: number;
  #toldBytes = 0;
  #expectedBytes: number | undefined;
  #isEstimated = false;

  constructor(
    context: TransferContext,
    pair: DatasetPair,
    step: TransferStep,
    tally: Tally,
    patience: StallLimit,
  ) {
    this.#context = context;
    this.#pair = pair;
    this.#step = step;
    this.#tally = tally;
    this.#patience = patience;
    this.#toldMs = context.options.clock.now();
    this.bypass = context.throttle.isLimited ? undefined : { moved: (bytes) => this.#movedBeside(bytes) };
  }

  /** The stream throws as soon as it is given up. Otherwise a source that hangs would keep the receiver at work for ever. */
  [Symbol.asyncIterator](): AsyncIterableIterator<Uint8Array> {
    const { signal } = this.#patience;
    const pieces = this.#pieces();
    const inTime = <T>(work: Promise<T>): Promise<T> => unlessAborted(work, signal, () => signal.reason);
    return {
      next: () => inTime(pieces.next()),
      return: () =>
        inTime(pieces.return(undefined)).catch((error: unknown) => {
          // An error of closing after the abort is ignored: the reader has its own reason to leave, and may not expect
          // another error.
          if (!signal.aborted) throw error;
          return { done: true, value: undefined } as const;
        }),
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  }

  async *#pieces(): AsyncGenerator<Uint8Array> {
    const { source } = this.#context.options;
    // Only errors during a read from the source are kept. When the receiver stops reading, the source may fail too, but
    // the receiver has the real cause.
    let isReading = true;
    try {
      const { signal } = this.#patience;
      for await (const piece of source.send(this.#pair.path, this.#step, signal, this.bypass)) {
        // A source may ignore the abort signal and keep yielding data that nobody reads. Throwing here leaves the loop,
        // which ends the source's stream.
        if (signal.aborted) throw signal.reason;
        this.#count(piece.length);
        const delay = this.#context.throttle.pass(piece.length);
        if (delay !== undefined) await this.#patience.pause(delay);
        this.#patience.moved();
        isReading = false;
        yield piece;
        isReading = true;
        this.#patience.moved();
        this.#tellProgress();
      }
    } catch (error) {
      if (isReading) this.error = error;
      throw error;
    }
  }

  #movedBeside(bytes: number): void {
    this.#count(bytes);
    this.#patience.moved();
    this.#tellProgress();
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    this.#tally.bytes += bytes;
  }

  #tellProgress(): void {
    const { feed, options } = this.#context;
    const nowMs = options.clock.now();
    const passedMs = nowMs - this.#toldMs;
    if (passedMs < PROGRESS_MS || !feed.isRead) return;
    this.#estimate();
    feed.tell({
      type: "progress",
      path: this.#pair.path,
      to: this.#step.to,
      bytes: this.#bytes,
      bytesPerSecond: ((this.#bytes - this.#toldBytes) / passedMs) * 1000,
      ...(this.#expectedBytes === undefined ? {} : { expectedBytes: this.#expectedBytes }),
    });
    this.#toldMs = nowMs;
    this.#toldBytes = this.#bytes;
  }

  /**
   * Asks the source for the stream's size. That is done only for a stream that lasts, because the estimate would take
   * longer than a short stream.
   */
  #estimate(): void {
    if (this.#isEstimated) return;
    this.#isEstimated = true;
    const { source } = this.#context.options;
    // The async wrapper turns a missing `estimateBytes` into a rejection. An endpoint that is written in plain
    // JavaScript may lack that method.
    (async () => await source.estimateBytes(this.#pair.path, this.#step, this.#patience.signal))().then(
      (bytes) => {
        this.#expectedBytes = bytes;
      },
      // Without an estimate, the progress just shows no total.
      () => undefined,
    );
  }
}
