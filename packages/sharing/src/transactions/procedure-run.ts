/*
 * One run of a procedure. At the server it reads the state after all admitted writes. It collects the reads to
 * validate and the writes to commit.
 */
import { copyBytes, utf8 } from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import { compareBytes, type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import {
  type DatasetKeys,
  keyName,
  type Lifetimes,
  type Lookup,
  type NamedItem,
  type Operation,
  type ProcedureItems,
  type TextItem,
  type TextRange,
  UNKNOWN,
  userKeyBytes,
  userValueOf,
} from "@holdfast/item-store/internal";

/** The sources from which a procedure reads. */
export interface RunSources {
  readonly lifetimes: Lifetimes;
  /** A key's value after all admitted writes, if it is in memory. */
  expected(item: NamedItem): Lookup;
  /** The admitted writes that are not committed. */
  admitted(): Iterable<Operation>;
  /** The committed value of a key. */
  committed(key: Key): Promise<Uint8Array | undefined>;
  /** The first committed rows of a range. */
  committedIn(range: KeyRange, limit: number): Promise<readonly Operation[]>;
}

/** The transaction of one attempt of a procedure. */
export class ProcedureRun implements ProcedureItems {
  readonly nowMs: number;
  readonly reads: Map<string, NamedItem> = new Map();
  readonly writes: Map<string, NamedItem> = new Map();
  usesReserve = false;
  readonly #sources: RunSources;
  readonly #keys: DatasetKeys;

  constructor(sources: RunSources, keys: DatasetKeys) {
    this.#sources = sources;
    this.#keys = keys;
    this.nowMs = sources.lifetimes.nowMs;
  }

  async getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]> {
    const loading: Promise<void>[] = [];
    for (const text of keys) {
      if (this.writes.has(text) || this.reads.has(text)) continue;
      const item = this.#itemOf(text, undefined);
      const value = this.#sources.expected(item);
      if (value !== UNKNOWN)
        this.reads.set(text, { name: item.name, key: item.key, value: value && copyBytes(value) });
      else loading.push(this.#load(text, item));
    }
    if (loading.length > 0) await Promise.all(loading);
    return keys.map((text) =>
      this.#decodeUnlessExpired((this.writes.get(text) ?? this.reads.get(text))?.value),
    );
  }

  async scan({ from, to, limit }: TextRange): Promise<readonly TextItem[]> {
    const range = { start: this.#keys.key(from), end: this.#keys.key(to) };
    // The admitted writes are captured before the await, because a write that commits meanwhile is removed from them.
    const newer = [...this.#sources.admitted(), ...this.writes.values()].filter(({ key }) =>
      rangeHas(range, key),
    );
    const committed = await this.#sources.committedIn(range, limit + newer.length);
    const rows = new Map([...committed, ...newer].map((row) => [keyName(row.key), row]));
    const items: TextItem[] = [];
    for (const row of [...rows.values()].sort((a, b) => compareBytes(a.key, b.key))) {
      const value = items.length < limit ? this.#decodeUnlessExpired(row.value) : undefined;
      if (value !== undefined) items.push({ key: utf8.decode(userKeyBytes(row.key)), value });
    }
    return items;
  }

  put(key: string, value: string, expiresMs?: number): void {
    this.writes.set(key, this.#itemOf(key, this.#sources.lifetimes.wrap(utf8.encode(value), { expiresMs })));
  }

  delete(key: string): void {
    this.writes.set(key, this.#itemOf(key, undefined));
  }

  useReserve(): void {
    this.usesReserve = true;
  }

  async #load(text: string, item: NamedItem): Promise<void> {
    const value = await this.#sources.committed(item.key);
    this.reads.getOrInsertComputed(text, () => ({ ...item, value: value && copyBytes(value) }));
  }

  #itemOf(text: string, value: Uint8Array | undefined): NamedItem {
    const known = this.reads.get(text);
    const key = known?.key ?? this.#keys.key(text);
    return { name: known?.name ?? keyName(key), key, value };
  }

  /** Decodes a value, unless it had expired when the run began. The items of a procedure are never ephemeral. */
  #decodeUnlessExpired(stored: Uint8Array | undefined): string | undefined {
    if (stored === undefined || (hasLifetime(stored) && readLifetime(stored).endMs <= this.nowMs))
      return undefined;
    return utf8.decode(userValueOf(stored));
  }
}
