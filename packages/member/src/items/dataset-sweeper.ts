/*
 * Removes the remaining data of destroyed datasets, in the background, while this process serves (docs/internals/protocols/datasets.md).
 *
 * The sweeper runs at the start of a reign, and after each destruction. Every step may be repeated, and the record of the dataset is
 * removed last.
 */
import {
  type Cancel,
  type Clock,
  doublingPause,
  type Logger,
  makeAborter,
  onAbort,
  sleep,
} from "@holdfast/environment/internal";
import { deleteRemains } from "@holdfast/sharing/internal";
import { itemLockOf } from "@holdfast/item-store/internal";
import type { ItemStore } from "@holdfast/sharing";
import {
  ClosedError,
  Command,
  ConfirmReignRequest,
  DatasetCommand,
  DESTROYED_PER_MESSAGE,
  DestroyedReply,
  DropSegmentsReply,
  DropSegmentsRequest,
  EMPTY_BODY,
  OperationRefusedError,
  Refusal,
  RemainsReply,
} from "@holdfast/volume/internal";
import type { LeavingStep } from "../leaving/leaving.ts";
import type { ServerDirectory } from "./server-directory.ts";
import type { ServerLink } from "../link/server-link.ts";

/** Share of the time for closing that a sweep may take. The next server does the rest. */
const CLOSE_SHARE = 0.1;

/** The retries for dropping segments that compaction is using. After the last attempt, their items are deleted one by one instead. */
const BUSY_ATTEMPTS_MAX = 50;
const BUSY_PAUSE_MS = 100;

/** Datasets that are emptied together, so that they share commits and checks. Each may hold a page of a scan. */
const DATASETS_AT_ONCE = 16;

/** Pauses after failed sweeps. */
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;

/** Options of {@link DatasetSweeper}. */
export interface DatasetSweeperOptions {
  readonly link: Pick<ServerLink, "request" | "termAfter">;
  readonly directory: Pick<ServerDirectory, "withTree">;
  readonly clock: Clock;
  readonly log: Logger;
  /** The time limit of closing. */
  readonly closeMs: number;
  /** The term in which this process serves; undefined if it does not. */
  ownTerm(): bigint | undefined;
  refreshManifest(): Promise<void>;
}

/** The sweeper of one member. */
export class DatasetSweeper {
  readonly #options: DatasetSweeperOptions;
  readonly #stop: ReturnType<typeof makeAborter> = makeAborter();
  #store: ItemStore | undefined;
  #running: Promise<void> | undefined;
  #isDue = false;
  /** False while the sweep is only a routine check, which closing does not wait for. */
  #hasWork = false;
  #failureCount = 0;
  #cancelRetry: Cancel = () => {};

  constructor(options: DatasetSweeperOptions) {
    this.#options = options;
  }

  /** Begins, once the member has its store. */
  start(store: ItemStore): void {
    this.#store = store;
    this.look();
  }

  /** The server of this process has destroyed a dataset. */
  destroyed(): void {
    this.look();
    this.#hasWork = this.#running !== undefined;
  }

  /** Sweeps if this process serves. */
  look(): void {
    if (this.#store === undefined || this.#term() === undefined) return;
    this.#isDue = true;
    this.#running ??= this.#run(this.#store);
  }

  /** Stops, or returns a step that first gives the sweep a short time: a program that destroys a dataset and closes then frees its space. */
  leave(): readonly LeavingStep[] {
    if (this.#hasWork) return [{ name: "destroyed datasets", run: () => this.#finish() }];
    this.stop();
    return [];
  }

  /** Stops for good. */
  stop(): void {
    this.#cancelRetry();
    this.#stop.abort(new ClosedError());
  }

  async #finish(): Promise<void> {
    const { clock } = this.#options;
    const cancel = clock.at(clock.now() + this.#options.closeMs * CLOSE_SHARE, () => this.stop());
    await Promise.race([this.#running, new Promise<void>((resolve) => onAbort(this.#stop.signal, resolve))]);
    cancel();
    this.stop();
  }

  #term(): bigint | undefined {
    return this.#stop.signal.aborted ? undefined : this.#options.ownTerm();
  }

  async #run(store: ItemStore): Promise<void> {
    for (let term = this.#term(); this.#isDue && term !== undefined; term = this.#term()) {
      this.#isDue = false;
      this.#cancelRetry();
      try {
        // Wait until the link has reached this term's server. The former server's refusal would be mistaken for that of a successor.
        await this.#options.link.termAfter(term - 1n);
        await this.#sweep(store, term);
        this.#failureCount = 0;
      } catch (error) {
        const hasSuccessor =
          error instanceof OperationRefusedError && error.facts.refusal === Refusal.otherReign;
        if (!hasSuccessor && this.#term() === term) this.#retryLater(error);
      }
    }
    this.#running = undefined;
    this.#hasWork = false;
  }

  async #sweep(store: ItemStore, term: bigint): Promise<void> {
    const { directory } = this.#options;
    await this.#ask(Command.confirmReign, ConfirmReignRequest.encode({ term }));
    const list = (): Promise<Uint8Array> => this.#ask(DatasetCommand.listDestroyed, EMPTY_BODY);
    const { datasets } = DestroyedReply.decode(await directory.withTree(list, this.#stop.signal));
    const subjects = datasets.map((dataset) => ({ term, dataset }));
    while (subjects.length > 0) {
      this.#hasWork = true;
      await this.#remove(store, subjects.splice(0, DATASETS_AT_ONCE));
    }
    this.#isDue ||= datasets.length === DESTROYED_PER_MESSAGE;
  }

  async #remove(store: ItemStore, subjects: readonly DropSegmentsRequest[]): Promise<void> {
    const sweeps = subjects.map((subject) => ({ subject, emptied: this.#empty(store, subject) }));
    // All sweeps must settle before a failure triggers a retry (X4).
    await Promise.allSettled(sweeps.map(({ emptied }) => emptied));
    // In order, because a child is found only through its parent.
    for (const { subject, emptied } of sweeps) {
      await emptied;
      await this.#ask(DatasetCommand.forget, DropSegmentsRequest.encode(subject));
      this.#options.log.info(
        { event: "dataset.swept", dataset: subject.dataset },
        "the items of a destroyed dataset are removed",
      );
    }
  }

  async #empty(store: ItemStore, subject: DropSegmentsRequest): Promise<void> {
    const request = DropSegmentsRequest.encode(subject);
    await this.#ask(DatasetCommand.strip, request);
    // Drop segments before the recall too, because members may need the space to flush their items.
    await this.#dropSegments(request);
    await this.#ask(DatasetCommand.recall, request);
    await this.#dropSegments(request);
    // The dropped segments may have held tombstones. The sweep must see the items that these were hiding.
    await this.#options.refreshManifest();
    const { firstBytes } = RemainsReply.decode(await this.#ask(DatasetCommand.findRemains, request));
    const ranges = firstBytes.map((byte) => itemLockOf(subject.dataset, byte));
    await deleteRemains(store, ranges, this.#stop.signal);
  }

  async #dropSegments(request: Uint8Array): Promise<void> {
    for (let attempt = 1; attempt <= BUSY_ATTEMPTS_MAX; attempt += 1) {
      if (DropSegmentsReply.decode(await this.#ask(Command.dropSegments, request)).busyCount === 0) return;
      await sleep(this.#options.clock, BUSY_PAUSE_MS, this.#stop.signal);
    }
  }

  #ask(command: number, body: Uint8Array): Promise<Uint8Array> {
    return this.#options.link.request(command, body, this.#stop.signal);
  }

  #retryLater(error: unknown): void {
    const { clock, log } = this.#options;
    this.#failureCount += 1;
    const pauseMs = doublingPause(this.#failureCount, RETRY_MS_MIN, RETRY_MS_MAX);
    log.warn(
      { event: "dataset.sweep-failed", pauseMs, err: error },
      "the sweep for destroyed datasets failed and will be repeated",
    );
    this.#cancelRetry = clock.at(clock.now() + pauseMs, () => this.look());
  }
}
