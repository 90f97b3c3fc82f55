/*
 * Lets a server read and delete the rows of logs, in the store of its own member.
 *
 * Reading needs no lease: rows never change, so a stale lock shows at worst a shorter log.
 */
import { CancelledError } from "@holdfast/environment";
import {
  acquireAll,
  checkedSizeBytes,
  logKey,
  type LogSpan,
  type PlacedRow,
  placeOfKey,
  type ScanItem,
  submit,
} from "@holdfast/item-store/internal";
import type { ExecutorSources } from "./executor-sources.ts";

const PLACE_MAX = (1n << 128n) - 1n;

/** The number of deletions per transaction, chosen to fit the reserve of the shortest journal. */
const BATCH_ROWS = 512;

/** The number of concurrent deleting transactions. One at a time could not keep up with many concurrent puts. */
const BATCHES_AT_ONCE = 64;

/** Access to the rows of the change logs in one store. */
export class LogRows {
  readonly #sources: ExecutorSources;

  constructor(sources: ExecutorSources) {
    this.#sources = sources;
  }

  /** Replaces the listener, which is called when a log may have grown since it was read (J4). */
  listen(onChange: (dataset: bigint) => void): void {
    this.#sources.logs.onChange = onChange;
  }

  /** Reads the rows of a log, page by page. @throws {@link CancelledError} in a later term, whose log may be another one (J5). */
  async *read(span: LogSpan, term: bigint): AsyncGenerator<readonly PlacedRow[], void, void> {
    for await (const page of this.#scan(span)) {
      if (this.#sources.ports.term() !== term) throw new CancelledError("the reading of a former server");
      yield page.map(({ key, value }) => ({ place: placeOfKey(key), bytes: value }));
    }
  }

  /** Deletes rows. That needs no free space beyond the reserve for deletions. */
  async erase(span: Required<LogSpan>): Promise<void> {
    const places: bigint[] = [];
    const eraseListed = async (): Promise<void> => {
      const batches: Promise<void>[] = [];
      while (places.length > 0) batches.push(this.#delete(span.dataset, places.splice(0, BATCH_ROWS)));
      await Promise.all(batches);
    };
    for await (const page of this.#scan(span)) {
      places.push(...page.map(({ key }) => placeOfKey(key)));
      if (places.length >= BATCH_ROWS * BATCHES_AT_ONCE) await eraseListed();
    }
    await eraseListed();
  }

  #scan({ dataset, after, last = PLACE_MAX }: LogSpan): AsyncIterable<readonly ScanItem[]> {
    return this.#sources.scan({ start: logKey(dataset, after + 1n), end: logKey(dataset, last) });
  }

  async #delete(dataset: bigint, places: readonly bigint[]): Promise<void> {
    const { ports, ranges, commits, itemsBytesMax } = this.#sources;
    const operations = places.map((place) => ({ key: logKey(dataset, place) }));
    const itemsBytes = checkedSizeBytes(operations, itemsBytesMax());
    const log = ranges.of(logKey(dataset, 0n));
    const held = await acquireAll(ports.locks, new Map([[log, "write"]]), undefined);
    const seqs = operations.map(() => held.get(log)?.writeSeq ?? 0n);
    await submit(commits, { operations, seqs, itemsBytes, held }, undefined);
  }
}
