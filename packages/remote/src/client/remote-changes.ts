/* The changes between two moments, through a member. Each request brings its position, so a list goes on through the next member. */
import { copyBytes, objectWith, ownBytes } from "@holdfast/environment/internal";
import {
  type ChangedEntry,
  CHANGES_OPTIONS,
  type ChangesEstimate,
  type ChangesOptions,
  type OpenedDataset,
  ownOptions,
  unknownBase,
  type WantedBase,
  wantedBase,
  wantedSnapshot,
} from "@holdfast/item-store/internal";
import {
  type ChangesRequest,
  estimateChanges,
  listBookmarks,
  listSnapshots,
  readChanges,
} from "../calls/snapshot-calls.ts";
import { forMembers } from "../errors.ts";
import type { CallQueue } from "./call-queue.ts";

/** One request for changes. Its arguments are checked and copied at once. */
export class RemoteChanges {
  readonly #calls: CallQueue;
  readonly #from: WantedBase | undefined;
  readonly #to: WantedBase;
  readonly #range: Omit<ChangesRequest, "fromGuid" | "toGuid">;
  readonly #signal: AbortSignal | undefined;

  constructor(calls: CallQueue, dataset: OpenedDataset, given: ChangesOptions) {
    objectWith()("options", given);
    const options = ownOptions(given, { ...CHANGES_OPTIONS, onDamage: forMembers }, "listing the changes");
    const { from, to, fromGuid, toGuid, after, prefix, limit = Infinity } = options;
    if (from === undefined && fromGuid !== undefined)
      throw new TypeError("options.fromGuid needs options.from");
    this.#calls = calls;
    this.#to = wantedSnapshot(dataset, { argument: "to", text: to, guid: toGuid });
    this.#from =
      from === undefined ? undefined : wantedBase(dataset, { argument: "from", text: from, guid: fromGuid });
    this.#range = {
      dataset: dataset.name,
      id: dataset.id,
      from,
      to,
      after: after === undefined ? undefined : ownBytes("after", after),
      prefix: prefix === undefined ? undefined : ownBytes("prefix", prefix),
      limit: Math.min(limit, Number.MAX_SAFE_INTEGER),
    };
    this.#signal = options.signal;
  }

  async *pages(): AsyncGenerator<readonly ChangedEntry[], void, void> {
    const signal = this.#signal;
    let request: ChangesRequest = {
      ...this.#range,
      toGuid: await this.#guidOf(this.#to),
      fromGuid: this.#from && (await this.#guidOf(this.#from)),
    };
    for (let isContinued = false; ; isContinued = true) {
      const { changes, isLast } = await this.#calls.ask(readChanges, request, { signal, isContinued });
      const last = changes.at(-1)?.key;
      // The caller may change the keys that it gets.
      request = { ...request, after: last && copyBytes(last), limit: request.limit - changes.length };
      if (changes.length > 0) yield changes;
      if (isLast) return;
    }
  }

  async *entries(): AsyncGenerator<ChangedEntry, void, void> {
    for await (const page of this.pages()) yield* page;
  }

  estimate(): Promise<ChangesEstimate> {
    const request = { ...this.#range, toGuid: this.#to.guid, fromGuid: this.#from?.guid };
    return this.#calls.ask(estimateChanges, request, { signal: this.#signal });
  }

  /** All pages must belong to the same moments, even if their names are given again meanwhile. */
  async #guidOf(base: WantedBase): Promise<string> {
    if (base.guid !== undefined) return base.guid;
    const [request, options] = [
      { dataset: base.dataset.name, id: base.dataset.id },
      { signal: this.#signal },
    ];
    const { found } = await (base.kind === "snapshot"
      ? this.#calls.ask(listSnapshots, request, options)
      : this.#calls.ask(listBookmarks, request, options));
    const version = found.find(({ name }) => name === base.name);
    if (version === undefined) throw unknownBase(base);
    return version.guid;
  }
}
