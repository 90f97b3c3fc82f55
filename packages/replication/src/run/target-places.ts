/*
 * Makes sure that parents exist at the target before their children. A dataset waits until its parent has arrived. If a
 * parent has nothing to send, or is not replicated, an empty placeholder is created for it. If a parent's first transfer
 * fails, its descendants fail too in this run.
 */
import type { DatasetReceiver } from "@holdfast/environment";
import type { PatienceOptions } from "./patience.ts";
import { type DatasetPair, parentOf } from "./survey.ts";
import { PriorityLimiter } from "./priority-limiter.ts";
import { changeDataset } from "./unfinished-calls.ts";

/** The most placeholders that are created concurrently. At most endpoints, each needs a child process. */
const PLACEHOLDERS_AT_ONCE = 4;

/** Tracks which datasets of a run exist at the target. */
export class TargetPlaces {
  readonly #target: DatasetReceiver;
  readonly #options: PatienceOptions;
  readonly #existing: Set<string>;
  /** One promise for each dataset of the run: true when it exists at the target, false when it will not be sent. */
  readonly #arrivals: Map<string, PromiseWithResolvers<boolean>> = new Map();
  readonly #turns: PriorityLimiter = new PriorityLimiter(PLACEHOLDERS_AT_ONCE);
  readonly #placeholders: Map<string, Promise<void>> = new Map();

  constructor(
    options: PatienceOptions & { readonly target: DatasetReceiver },
    existing: ReadonlySet<string>,
    pairs: readonly DatasetPair[],
  ) {
    this.#target = options.target;
    this.#options = options;
    this.#existing = new Set(existing);
    for (const { targetPath } of pairs) {
      const arrival = Promise.withResolvers<boolean>();
      // Prevents an unhandled rejection: many datasets have no child that waits for them.
      arrival.promise.catch(() => undefined);
      this.#arrivals.set(targetPath, arrival);
    }
  }

  /** Reports that a dataset exists at the target or, with false, that it will not be sent. */
  settled(path: string, isThere: boolean): void {
    if (isThere) this.#existing.add(path);
    this.#arrivals.get(path)?.resolve(isThere);
  }

  /** Reports that the transfer of a dataset has failed. */
  failed(path: string): void {
    this.#arrivals
      .get(path)
      ?.reject(new Error(`${this.#target.nameOf(path)} must exist first, but its replication failed`));
  }

  /** Resolves when no ancestor of `path` can still be replaced. Replacing one would break a running stream to `path`. */
  async ancestorsSettled(path: string): Promise<void> {
    for (let above = parentOf(path); above !== undefined; above = parentOf(above))
      // The failure of an ancestor's transfer is ignored: that ancestor has stayed as it was, so its descendants can go
      // on.
      await this.#arrivals.get(above)?.promise.catch(() => false);
  }

  /** Resolves when the parent of `path` exists. It creates placeholders where needed. */
  async makeRoom(path: string): Promise<void> {
    const parent = parentOf(path);
    if (parent === undefined) return;
    const isThere = await this.#arrivals.get(parent)?.promise;
    if (isThere === true || this.#existing.has(parent)) return;
    await this.makeRoom(parent);
    const placeholder = this.#placeholders.getOrInsertComputed(parent, () => this.#makePlaceholder(parent));
    await placeholder;
  }

  async #makePlaceholder(path: string): Promise<void> {
    await this.#turns.run(0, this.#options.signal, () =>
      changeDataset(
        this.#options,
        { side: this.#target, path },
        `the placeholder ${this.#target.nameOf(path)}`,
        (signal) => this.#target.createPlaceholder(path, signal),
      ),
    );
    this.#existing.add(path);
  }
}
