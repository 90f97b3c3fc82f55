/* The rows of logs, as a server reaches them through its own member. */
import { HoldfastError } from "@holdfast/environment";
import type { LogSpan, OperationExecutor, PlacedRow } from "@holdfast/item-store";
import { Refusal } from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";
import type { ServiceContext } from "../service.ts";

/** Reads and deletes the rows of logs during one reign. */
export class OwnRows {
  readonly #context: ServiceContext;
  readonly #onChange: (dataset: bigint) => void;
  #executor: OperationExecutor | undefined;

  constructor(context: ServiceContext, onChange: (dataset: bigint) => void) {
    this.#context = context;
    this.#onChange = onChange;
  }

  /** Rows in pages. @throws {@link RefusedError} `busy` */
  async *read(span: LogSpan): AsyncGenerator<readonly PlacedRow[], void, void> {
    try {
      yield* (await this.#reach()).logRows.read(span, this.#context.leadership.term);
    } catch (error) {
      await this.#refuse(span, error);
    }
  }

  /** Deletes rows. @throws {@link RefusedError} `busy` */
  async erase(span: Required<LogSpan>): Promise<void> {
    try {
      await (await this.#reach()).logRows.erase(span);
    } catch (error) {
      await this.#refuse(span, error);
    }
  }

  async #reach(): Promise<OperationExecutor> {
    if (this.#executor !== undefined) return this.#executor;
    const { operationHost, leadership, committer } = this.#context;
    if (operationHost === undefined) throw new RangeError("a server without a store keeps no logs");
    this.#executor = await operationHost.executor(leadership.term);
    // The member outlives reigns, and a later one may be listening by now.
    if (!committer.isStopped) this.#executor.logRows.listen(this.#onChange);
    return this.#executor;
  }

  /**
   * Converts an error into a refusal. A device error must not reach the router: it would end the reign of each server that gets the
   * request.
   */
  async #refuse({ dataset }: LogSpan, err: unknown): Promise<never> {
    const { committer, log } = this.#context;
    if (!(err instanceof HoldfastError)) throw err;
    // This server is leaving. It never answers, so the request goes to the next one.
    if (this.#executor?.isOpen !== true || committer.isStopped)
      return await Promise.withResolvers<never>().promise;
    log.warn({ event: "watch.log-failed", dataset, err }, "the log of a watched dataset cannot be used now");
    throw new RefusedError(Refusal.busy, err.message);
  }
}
