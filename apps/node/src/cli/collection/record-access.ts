/* Presents a collection as a dataset of only its records, so that the commands on items serve both. Each write keeps the indexes. */
import { applyChanges, MIXING, recordKeyOf, RECORDS, type Writes } from "@holdfast/collection";
import { MIB, utf8 } from "@holdfast/environment/internal";
import type { DatasetInfo, Entry } from "@holdfast/item-store/internal";
import { Expectation } from "@holdfast/datasets/internal";
import {
  type Call,
  type CallOptions,
  compareAndSet,
  deleteItems,
  deleteKeys,
  getLifetime,
  getValue,
  getValues,
  type PageRange,
  readChanges,
  type SentChange,
  watchItems,
  writeItems,
} from "@holdfast/remote";
import { STRUCTURED } from "@holdfast/values";
import { type AccessScan, CommandAccess } from "@holdfast/volume-node";
import type { Choice, Destination } from "../import/destination.ts";
import { type CommandStore, commandStore } from "./command-store.ts";
import { innerKey, innerScan, outerItem, outerValue, parseRecord, parseRecordKey } from "./record-items.ts";

/** A range of records is deleted in several transactions. Each ends at the first of these limits. */
const STEP = { count: 200, bytes: MIB } as const;

/** Lets the commands on items read and write the records of one collection. */
export class RecordAccess extends CommandAccess implements Destination {
  /** True if an export fills an empty collection. It then gets what its source has held, also two types in an indexed field. */
  isRestoring = false;
  readonly #store: CommandStore;
  readonly #answers: Map<object, unknown> = new Map();

  constructor(inner: CommandAccess, info: DatasetInfo) {
    super(inner);
    this.#store = commandStore(inner, info);
    this.#answerReads(inner);
    this.#answerWrites();
  }

  override call<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    options?: CallOptions,
  ): Promise<Reply> {
    // The cast is safe: `#answer` stores only answers whose types match their call.
    const answer = this.#answers.get(call) as ((request: Request) => Promise<Reply>) | undefined;
    return answer?.(request) ?? super.call(call, request, options);
  }

  override async *pages(source: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void> {
    for await (const page of super.pages(source, innerScan(scan))) yield page.map((item) => outerItem(item));
  }

  override count(source: string, scan: AccessScan, onProgress: (count: number) => void): Promise<number> {
    return super.count(source, innerScan(scan), onProgress);
  }

  putAfterReading<T>(keys: readonly Buffer[], choose: Choice<T>): Promise<T> {
    return this.#store.transact(async (items) => {
      const choice = choose(await items.getMany(keys.map((key) => RECORDS + parseRecordKey(key))));
      await this.#apply(items, choice.puts);
      return choice;
    });
  }

  #answer<Request, Reply>(
    call: Call<Request, Reply>,
    answer: NoInfer<(request: Request) => Promise<Reply>>,
  ): void {
    this.#answers.set(call, answer);
  }

  #answerReads(inner: CommandAccess): void {
    this.#answer(getValue, async ({ source, key }) => {
      const { value } = await inner.call(getValue, { source, key: innerKey(key) });
      return { value: value && outerValue(value) };
    });
    this.#answer(getValues, ({ source, keys }) =>
      inner.call(getValues, { source, keys: keys.map((key) => innerKey(key)) }),
    );
    this.#answer(getLifetime, ({ dataset, key }) => inner.call(getLifetime, { dataset, key: innerKey(key) }));
    this.#answer(watchItems, async (request) => {
      const page = await inner.call(watchItems, { ...request, prefix: innerKey(request.prefix) });
      return { ...page, events: page.events.map((event) => outerItem(event)) };
    });
    this.#answer(readChanges, async ({ prefix, after, ...rest }) => {
      const page = await inner.call(readChanges, {
        ...rest,
        prefix: innerKey(prefix),
        after: after && innerKey(after),
      });
      return { ...page, changes: page.changes.map((change) => outerItem(change)) };
    });
  }

  #answerWrites(): void {
    const { transact } = this.#store;
    this.#answer(writeItems, async ({ writes }) => {
      const all = writes.flatMap(({ changes }) => changes);
      await transact((items) => this.#apply(items, all));
      return {};
    });
    this.#answer(compareAndSet, ({ expected, change }) =>
      transact(async (items) => {
        const key = parseRecordKey(change.key);
        const stored = await items.get(RECORDS + key);
        const isSet =
          expected === undefined
            ? stored === undefined
            : new Expectation(STRUCTURED, parseRecord(expected).bytes).isMetBy(
                stored && new Uint8Array(stored),
              );
        if (isSet) await this.#apply(items, [change]);
        return { isSet };
      }),
    );
    this.#answer(deleteKeys, ({ keys }) =>
      transact(async (items) => {
        const changes = Array.from(new Set(keys.map(parseRecordKey)), (key) => ({ key }));
        const stored = await Promise.all(changes.map(({ key }) => items.get(RECORDS + key)));
        await applyChanges(this.#store, items, changes);
        return { deleted: stored.filter(Boolean).length };
      }),
    );
    this.#answer(deleteItems, ({ range }) => transact((items) => this.#deleteSome(items, range)));
  }

  async #apply(items: Writes, given: readonly SentChange[]): Promise<void> {
    const changes = given.map(({ key, value, expiresMs, expiresAtMs }) => ({
      key: parseRecordKey(key),
      record: value && parseRecord(value),
      expiresMs,
      expiresAtMs,
    }));
    await applyChanges(this.#store, items, changes, this.isRestoring ? MIXING : undefined);
  }

  async #deleteSome(
    items: Writes,
    range: PageRange,
  ): Promise<{ count: number; after: Uint8Array | undefined }> {
    const [prefix = RECORDS, from, to, after] = [range.prefix, range.from, range.to, range.after].map(
      (bound) => bound && RECORDS + (bound.length === 0 ? "" : parseRecordKey(bound)),
    );
    const changes: { key: string }[] = [];
    let sizeBytes = 0;
    for await (const { key, value } of items.scan({ prefix, from, to, after, limit: STEP.count })) {
      changes.push({ key: recordKeyOf(key) });
      sizeBytes += value.length;
      if (sizeBytes >= STEP.bytes) break;
    }
    await applyChanges(this.#store, items, changes);
    const last = changes.at(-1);
    return { count: changes.length, after: last && Buffer.from(utf8.encode(last.key)) };
  }
}
