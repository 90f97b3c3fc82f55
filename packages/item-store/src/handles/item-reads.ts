/*
 * The reads of a dataset or a snapshot: users' keys and values, over the rows of a store.
 *
 * A row is returned only if it has not expired, and if its dataset still exists after the row was fetched.
 */
import type { DatasetKeys } from "../keys/user-key.ts";
import { UNKNOWN } from "../caching/read-cache.ts";
import { ScanExpiredError } from "../errors/store-errors.ts";
import { storedEntryOf, userValueOf } from "../lifetimes/stored-value.ts";
import { pagesOf } from "../scans/scan-steps.ts";
import { unchangingPages } from "./unchanging-scan.ts";
import {
  type Cancellation,
  checkLive,
  copyBytes,
  keepOutcome,
  signalOf,
} from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import { type Binding, checkReadable, tryScan } from "./binding.ts";
import { getMany } from "./get-many.ts";
import { type ScanPlan, scanPlanOf } from "./scan-options.ts";
import type { Bytes, Entry, ScanOptions } from "../types/items.ts";

/** The reads of one handle. `Dataset` documents the calls. */
export class ItemReads {
  readonly #name: string;
  readonly #binding: Binding;
  readonly #keys: DatasetKeys;
  #hasWarned = false;

  constructor(name: string, binding: Binding) {
    this.#name = name;
    this.#binding = binding;
    this.#keys = binding.keys;
  }

  async getMany(keys: readonly Bytes[], options?: Cancellation): Promise<(Uint8Array | undefined)[]> {
    const signal = signalOf(options);
    checkLive(signal, "the read");
    const values = await getMany(this.#keys, keys, (own, key) => this.viewSoon(key, copyOf, signal, own));
    await this.#binding.life?.confirm(signal);
    return values;
  }

  /**
   * Passes a key's value to `read`, synchronously if possible. A hit in the text cache avoids encoding the key.
   * @param own - The key, if it is encoded already.
   */
  viewSoon<T>(
    key: Bytes,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
    own?: Key,
  ): T | Promise<T> {
    checkReadable(this.#binding);
    const { live } = this.#binding;
    const stored =
      typeof key === "string" && live !== undefined && signal?.aborted !== true
        ? live.findText(this.#keys, key, true)
        : UNKNOWN;
    if (stored === UNKNOWN) return this.#view(own ?? this.#keys.key(key), read, signal);
    if (this.#isPlain(stored)) return read(stored && userValueOf(stored));
    return this.living(this.#keys.key(key), copyOf(stored), signal).then((row) =>
      read(row && userValueOf(row)),
    );
  }

  /** A copy of a row that is in memory, if the dataset is known to exist. */
  tryRow(key: Bytes): ReturnType<Binding["store"]["tryGet"]> {
    checkReadable(this.#binding);
    const { life, live, store } = this.#binding;
    const stored =
      typeof key === "string" && live !== undefined ? live.findText(this.#keys, key, false) : UNKNOWN;
    const known = stored === UNKNOWN ? store.tryGet(this.#keys.key(key)) : { value: copyOf(stored) };
    return life?.isCertain === false ? undefined : known;
  }

  /** Returns a fetched row unless it has expired. Rejects if the dataset no longer exists. */
  async living(
    key: Key,
    stored: Uint8Array | undefined,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array | undefined> {
    checkReadable(this.#binding);
    const { life, lifetimes, store } = this.#binding;
    const row = await lifetimes.living(stored, { readAgain: () => store.get(key, signal), signal });
    await life?.confirm(signal);
    return row;
  }

  scan(
    options: ScanOptions | AbortSignal | undefined,
    values: ScanPlan["values"],
  ): AsyncGenerator<readonly Entry[], void, void> {
    const plan = keepOutcome(() => {
      checkReadable(this.#binding);
      return scanPlanOf(this.#binding, options, values);
    });
    return pagesOf({ tryAll: () => tryScan(this.#binding, plan()), pages: () => this.pages(plan) });
  }

  async *pages(plan: () => ScanPlan): AsyncGenerator<readonly Entry[], void, void> {
    const { range, limit, expectedItems, isReverse, signal, moment, onMoment, onPage, values } = plan();
    checkReadable(this.#binding);
    const { life, live } = this.#binding;
    const scan = range && {
      range,
      limit,
      expectedItems,
      isReverse,
      signal,
      moment,
      onMoment,
      values,
      onKeyless: (bytes: number) => this.#warn(bytes),
    };
    const pages = scan && (live?.scanLiving(scan) ?? unchangingPages(this.#binding, scan));
    try {
      for await (const page of pages ?? []) {
        if (life?.isCertain === false) await life.confirm(signal);
        onPage?.(page);
        yield page.map(storedEntryOf);
      }
    } catch (error) {
      // Destroying a dataset also expires its scans. In that case the destruction is the more useful error.
      if (error instanceof ScanExpiredError) await life?.confirm(signal);
      throw error;
    }
    // A scan that ended early because its dataset was destroyed must fail, not look complete.
    if (life?.isCertain === false) await life.confirm(signal);
  }

  /** True if a row that was just fetched needs no check of its lifetime, and its dataset is known to exist. */
  #isPlain(stored: Uint8Array | undefined): boolean {
    const { life, lifetimes } = this.#binding;
    return life?.isCertain !== false && lifetimes.isPlain(stored);
  }

  /** Lends a value to `read` if the dataset still exists after the value was fetched. */
  #view<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): T | Promise<T> {
    const { store, live } = this.#binding;
    const checked = (stored: Uint8Array | undefined): T | Promise<T> =>
      this.#isPlain(stored)
        ? read(stored && userValueOf(stored))
        : this.living(key, copyOf(stored), signal).then((row) => read(row && userValueOf(row)));
    // The cast is safe, because nested promises are flattened.
    return (live === undefined ? store.view(key, checked, signal) : live.viewSoon(key, checked, signal)) as
      | T
      | Promise<T>;
  }

  /** Release 0.1.0 accepted a number as a key and wrote an item that no user key names. It would make a whole scan fail. */
  #warn(valueBytes: number): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#binding.log?.warn(
      { event: "item.without-key", dataset: this.#name, valueBytes },
      "an item has no key that anybody could name: scans leave it out",
    );
  }
}

/** Copies a borrowed value. */
export function copyOf(value: Uint8Array | undefined): Uint8Array | undefined {
  return value && copyBytes(value);
}
