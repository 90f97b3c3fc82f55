/* The writes of one attempt of a transaction. */
import { partitionPoint } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import {
  bytesOfName,
  HEAP_ARRAY_BYTES_MAX,
  keyName,
  leastWriteBytes,
  type Operation,
  WriteSize,
} from "@holdfast/item-store/internal";

/**
 * Beyond this many keys, short writes are kept as text until the commit. As arrays they take ten times their size in the
 * journal, and would fill a small heap before they reach the limit of a transaction.
 */
const UNPACKED_COUNT_MAX = 65_536;

/** A write without its key, and with the bytes of its value as characters. */
interface PackedWrite extends Pick<Operation, "isRelaxed"> {
  readonly text: string | undefined;
}

/** The last write of each key. Keys are sorted only when a scan needs that. */
export class WriteSet {
  readonly #byName: Map<string, Operation | PackedWrite> = new Map();
  readonly #size: WriteSize = new WriteSize();
  /** The names of the keys in sorted order, which is also the order of the keys. */
  #sorted: string[] = [];
  #unsorted: string[] = [];
  #each: Operation[] | undefined;
  /**
   * How many of the newest writes in the list `#each` are not yet in the map `#byName`. They are entered only on
   * demand, because most are never looked up.
   */
  #unnamedCount = 0;

  /**
   * The writes to commit: the last one for each key, in the order of the keys' first writes. After {@link keepEach},
   * all writes in call order.
   *
   * @throws {@link TransactionTooLargeError} if a write was refused.
   */
  get all(): readonly Operation[] {
    this.#size.check();
    return this.#each ?? [...this.byName.values()];
  }

  /** The number of writes to commit. */
  get count(): number {
    return this.#each?.length ?? this.#byName.size;
  }

  /** From now on a write that is replaced is committed too, so that watches report it. */
  keepEach(): void {
    this.#each ??= [...this.byName.values()];
  }

  get byName(): ReadonlyMap<string, Operation> {
    this.#catchUp();
    if (this.#byName.size > UNPACKED_COUNT_MAX)
      for (const [name, write] of this.#byName) this.#byName.set(name, unpacked(name, write));
    // The cast is safe: no packed write is left.
    return this.#byName as ReadonlyMap<string, Operation>;
  }

  get(name: string): Operation | undefined {
    this.#catchUp();
    const write = this.#byName.get(name);
    return write && unpacked(name, write);
  }

  /** @throws {@link TransactionTooLargeError} if no volume could take the writes. */
  set(write: Operation): void {
    if (this.#each === undefined) return this.#name(write);
    this.#size.add(leastWriteBytes(write));
    this.#each.push(write);
    this.#unnamedCount += 1;
  }

  /** The writes to a range, in key order. */
  within({ start, end }: KeyRange): readonly Operation[] {
    this.#catchUp();
    this.#sort();
    const [from, to] = [this.#placeOf(keyName(start)), this.#placeOf(`${keyName(end)}\0`)];
    return this.#sorted.slice(from, to).flatMap((name) => this.get(name) ?? []);
  }

  #catchUp(): void {
    if (this.#unnamedCount === 0) return;
    for (const write of this.#each?.slice(-this.#unnamedCount) ?? []) this.#name(write);
    this.#unnamedCount = 0;
  }

  #name(write: Operation): void {
    const name = keyName(write.key);
    const before = this.#byName.get(name);
    if (this.#each === undefined) {
      if (before !== undefined) this.#size.remove(leastWriteBytes(unpacked(name, before)));
      this.#size.add(leastWriteBytes(write));
    }
    if (before === undefined) this.#unsorted.push(name);
    // A relaxed write that replaces a strict write of the same key becomes strict, because any strict write makes its
    // whole transaction durable (W22).
    const last = before && write.isRelaxed === true ? { ...write, isRelaxed: before.isRelaxed } : write;
    const isLarge = this.#each === undefined && this.#byName.size > UNPACKED_COUNT_MAX;
    this.#byName.set(name, isLarge ? packed(last) : last);
  }

  /**
   * Adds the newly written keys to the sorted list: one by one if they are few, and otherwise by sorting everything. A
   * transaction may scan after each write, or after a million.
   */
  #sort(): void {
    if (this.#unsorted.length > Math.log2(this.#sorted.length))
      this.#sorted = this.#sorted.concat(this.#unsorted).sort();
    else for (const name of this.#unsorted) this.#sorted.splice(this.#placeOf(name), 0, name);
    this.#unsorted = [];
  }

  /** The index at which a key's name belongs in the sorted list of written keys. */
  #placeOf(name: string): number {
    return partitionPoint(this.#sorted.length, (at) => (this.#sorted[at] ?? name) < name);
  }
}

function packed(write: Operation): Operation | PackedWrite {
  const { value, isRelaxed } = write;
  return (value?.length ?? 0) > HEAP_ARRAY_BYTES_MAX ? write : { text: value && keyName(value), isRelaxed };
}

function unpacked(name: string, write: Operation | PackedWrite): Operation {
  if ("key" in write) return write;
  const { text, isRelaxed } = write;
  return { key: bytesOfName(name), value: text === undefined ? undefined : bytesOfName(text), isRelaxed };
}
