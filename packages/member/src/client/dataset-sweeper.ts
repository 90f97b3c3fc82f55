/*
 * Removes what destroyed datasets have left, in the background, while this process serves (docs/protocols/datasets.md).
 *
 * It looks at the start of a reign, and whenever it loses the catalog's gate. A destroyer takes that gate before it commits, so the sweeper
 * also learns of one that is killed before it could send a message.
 */
import {
  type Cancel,
  type Clock,
  doublingPause,
  type Logger,
  makeAborter,
  onAbort,
  sleep,
} from "@holdfast/environment";
import { type ItemStore, Remains, type RemainsServer } from "@holdfast/item-store";
import {
  ClosedError,
  Command,
  ConfirmReignRequest,
  DropSegmentsReply,
  DropSegmentsRequest,
  OperationRefusedError,
  Refusal,
} from "@holdfast/volume";
import type { LeavingStep } from "../leaving.ts";
import type { ServerLink } from "./server-link.ts";

/** Share of the time for closing that a sweep may take. The next server does the rest. */
const CLOSE_SHARE = 0.1;

/** Segments that compaction uses are asked for again, so often and after such pauses. Then their items are deleted instead. */
const BUSY_ATTEMPTS_MAX = 50;
const BUSY_PAUSE_MS = 100;

/** Pauses after failed sweeps. */
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;

/** What a sweeper works with. */
export interface DatasetSweeperOptions {
  readonly link: Pick<ServerLink, "request" | "termAfter">;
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
  /** False while the sweep is only a routine look, which closing does not wait for. */
  #hasWork = false;
  #failureCount = 0;
  #cancelRetry: Cancel = () => {};

  constructor(options: DatasetSweeperOptions) {
    this.#options = options;
  }

  /** Begins, once the member has its store. */
  start(store: ItemStore): void {
    this.#store = store;
    store.gates.onCatalogChange = () => {
      this.look();
      this.#hasWork = this.#running !== undefined;
    };
    this.look();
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
        // The link may still lead to the former server, whose refusal would look like that of a successor.
        await this.#options.link.termAfter(term - 1n);
        await this.#sweep(store, this.#serverOf(term));
        this.#failureCount = 0;
      } catch (error) {
        const isSucceeded =
          error instanceof OperationRefusedError && error.facts.refusal === Refusal.otherReign;
        if (!isSucceeded && this.#term() === term) this.#retryLater(error);
      }
    }
    this.#running = undefined;
    this.#hasWork = false;
  }

  async #sweep(store: ItemStore, server: RemainsServer): Promise<void> {
    await server.confirmReign();
    const remains = new Remains(store, server, this.#stop.signal);
    for (const dataset of await remains.list()) {
      this.#hasWork = true;
      await remains.remove(dataset);
      this.#options.log.info(
        { event: "dataset.swept", dataset },
        "the items of a destroyed dataset are removed",
      );
    }
  }

  #serverOf(term: bigint): RemainsServer {
    const { link, clock } = this.#options;
    const { signal } = this.#stop;
    return {
      confirmReign: async () => {
        await link.request(Command.confirmReign, ConfirmReignRequest.encode({ term }), signal);
      },
      dropSegments: async (dataset) => {
        const request = DropSegmentsRequest.encode({ term, dataset });
        for (let attempt = 1; attempt <= BUSY_ATTEMPTS_MAX; attempt += 1) {
          if (
            DropSegmentsReply.decode(await link.request(Command.dropSegments, request, signal)).busyCount ===
            0
          )
            break;
          await sleep(clock, BUSY_PAUSE_MS, signal);
        }
        // Dropped deletions no longer hide their items, and the sweep must see those.
        await this.#options.refreshManifest();
      },
    };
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
