/* Serves watchers, and looks after the logs of watched datasets (docs/internals/protocols/watches.md). Without a log it has no timer. */
import { type Cancel, HoldfastError } from "@holdfast/environment";
import type { LogAnswer } from "@holdfast/item-store";
import { LogRecord, LogReply, LogRequest, WatchCommand } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { ChangeLog, type LogContext, refusal } from "./change-log.ts";
import { LogPlaces } from "./log-places.ts";
import { endLogging } from "./logging.ts";
import { OwnRows } from "./own-rows.ts";
import { REVIEW_MS } from "./retention.ts";

/** The watches of one reign. */
export class WatchService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [WatchCommand.open, this.#handler((request) => this.#open(request))],
    [WatchCommand.read, this.#handler(({ dataset, after }) => after && this.#logs.get(dataset)?.read(after))],
  ]);
  readonly #context: LogContext;
  readonly #logs: Map<bigint, ChangeLog> = new Map();
  readonly #places: LogPlaces;
  readonly #loaded: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #due: Set<bigint> = new Set();
  readonly #tidying: Map<bigint, Promise<void>> = new Map();
  #cancelReview: Cancel | undefined;
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = {
      ...context,
      logs: this.#logs,
      rows: new OwnRows(context, (dataset) => this.#wake(dataset)),
    };
    this.#places = new LogPlaces(context, this.#logs);
  }

  opened(): void {
    this.#context.committer
      .read(async ({ datasets }) => {
        for await (const entry of datasets.logs.scan())
          this.#logs.set(
            entry.word(0),
            new ChangeLog(this.#context, entry.word(0), LogRecord.decode(entry.value)),
          );
      })
      .then(() => this.#loaded.resolve(), this.#context.onFatal);
  }

  /** Reviews start only after recovery, because their lock requests would shorten the time that absent members have to return. */
  recovered(): void {
    void this.#loaded.promise.then(() => this.#review());
  }

  datasetReplaced(dataset: bigint): void {
    this.#wake(dataset);
  }

  tidied(): Promise<unknown> | undefined {
    return this.#logs.size === 0 ? undefined : Promise.all(this.#tidying.values());
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelReview?.();
  }

  /** @param ask - Returns undefined if there is no such log. */
  #handler(ask: (request: LogRequest) => Promise<LogAnswer> | undefined): Handler {
    return async (_rid, body) => {
      const request = LogRequest.decode(body);
      await this.#loaded.promise;
      const answer = (await ask(request)) ?? refusal("ended");
      if (answer.problem === undefined) return LogReply.encode(answer);
      // This also checks the reign: a successor may know the position.
      const found = await this.#context.committer.readCommitted((trees) =>
        trees.datasets.get(request.dataset),
      );
      return LogReply.encode(refusal(found === undefined ? "destroyed" : answer.problem));
    };
  }

  #open({ dataset, after }: LogRequest): Promise<LogAnswer> | undefined {
    if (after === undefined) return this.#places.open(dataset, () => this.#start(dataset));
    return this.#logs
      .get(dataset)
      ?.check(after)
      .finally(() => this.#tidySoon(dataset));
  }

  #start(dataset: bigint): Promise<LogAnswer> {
    const log = this.#logs.getOrInsertComputed(dataset, () => new ChangeLog(this.#context, dataset));
    return log.open().finally(() => this.#tidySoon(dataset));
  }

  async datasetDestroyed(dataset: bigint): Promise<void> {
    const { committer } = this.#context;
    if (!committer.watched.has(dataset)) return;
    await committer.mutate((trees) => endLogging(trees, dataset));
    this.#wake(dataset);
  }

  /** Reviews all logs, and answers the pending requests. Only members that still have watchers ask again. */
  #review(): void {
    for (const dataset of this.#logs.keys()) this.#wake(dataset);
  }

  #wake(dataset: bigint): void {
    this.#logs.get(dataset)?.tail.wake();
    this.#tidySoon(dataset);
  }

  #tidySoon(dataset: bigint): void {
    const { clock, onFatal } = this.#context;
    const log = this.#logs.get(dataset);
    if (log === undefined || this.#isClosed) return;
    this.#due.add(dataset);
    if (!this.#tidying.has(dataset)) this.#tidying.set(dataset, this.#tidy(dataset, log).catch(onFatal));
    this.#cancelReview ??= clock.at(clock.now() + REVIEW_MS, () => {
      this.#cancelReview = undefined;
      this.#review();
    });
  }

  async #tidy(dataset: bigint, log: ChangeLog): Promise<void> {
    try {
      while (this.#due.delete(dataset) && !this.#isClosed) await log.tidy();
    } catch (err) {
      if (!(err instanceof HoldfastError)) throw err;
      this.#context.log.debug(
        { event: "watch.trim-failed", dataset, err },
        "a log is trimmed at its next review",
      );
    }
    this.#tidying.delete(dataset);
    if (log.isGone) this.#logs.delete(dataset);
  }
}
