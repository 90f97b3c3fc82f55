/*
 * What a rehearsal has made of each record, so that the pass calls no function a second time.
 *
 * The results come in key order, and are gathered in batches. Each full batch goes to a shelf, so a small collection never needs one.
 * A result is a header, the key, and the new bytes of the record unless it stays as it is.
 */
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import { KIB, type MaybePromise } from "@holdfast/environment/internal";
import { compareTexts } from "./cell.ts";
import type { Index } from "./definitions.ts";
import type { Reread, Shelf } from "./ports.ts";

/** The result for one record. */
export interface KeptResult {
  /** Empty if the record stays as it is. */
  readonly bytes: Uint8Array;
  /** True if the record keeps its entries in the indexes of the rehearsal, and needs no new format. */
  readonly isAlike: boolean;
}

/** What a result was made from. */
export interface Source {
  readonly key: string;
  readonly bytes: Uint8Array;
  /** The number of migrations that the record had still to pass. */
  readonly dueCount: number;
}

interface Batch {
  readonly lastKey: string;
  readonly reread: Reread;
}

const BATCH_BYTES = 960 * KIB;

/** The places of a header's fields, and its length. */
const AT = { valueLength: 0, keyLength: 4, dueCount: 6, isAlike: 8, print: 9, key: 41 } as const;

/** The results of one rehearsal. They are added in key order, and found afterwards. */
export class KeptResults implements AsyncDisposable {
  /** The indexes that {@link KeptResult.isAlike} speaks of. */
  readonly indexes: readonly Index[];
  /** What the first result that needs format 8 has of it. */
  ofNewFormat: string | undefined;
  readonly #shelf: Shelf;
  readonly #batches: Batch[] = [];
  /** The batch that is not on the shelf. */
  #last: Buffer = Buffer.alloc(0);
  #lastBytes = 0;
  /** The batch that was read last, with the start of each result in it. */
  #loaded: { readonly at: number; readonly bytes: Buffer; readonly starts: Map<string, number> } | undefined;

  constructor(shelf: Shelf, indexes: readonly Index[]) {
    [this.#shelf, this.indexes] = [shelf, indexes];
  }

  /** Its result must be awaited before the next call. */
  add({ key, bytes, dueCount }: Source, result: KeptResult): MaybePromise<void> {
    const [start, keyLength] = [this.#lastBytes, Buffer.byteLength(key)];
    const end = start + AT.key + keyLength + result.bytes.length;
    if (end > this.#last.length) this.#last = Buffer.concat([this.#last], Math.max(end, 2 * start));
    const batch = this.#last;
    batch.writeUInt32LE(result.bytes.length, start + AT.valueLength);
    batch.writeUInt16LE(keyLength, start + AT.keyLength);
    batch.writeUInt16LE(dueCount, start + AT.dueCount);
    batch[start + AT.isAlike] = Number(result.isAlike);
    batch.write(printOf(bytes), start + AT.print, "latin1");
    batch.write(key, start + AT.key);
    batch.set(result.bytes, start + AT.key + keyLength);
    this.#lastBytes = end;
    return end < BATCH_BYTES ? undefined : this.#shelve(key);
  }

  /** The result for a record. Undefined if the record is new, or has changed since. "lost" if the shelf no longer has its batch. */
  find(source: Source): MaybePromise<KeptResult | "lost" | undefined> {
    const start = this.#loaded?.starts.get(source.key);
    if (this.#loaded === undefined || start === undefined) return this.#findInOther(source);
    const { bytes: batch } = this.#loaded;
    if (
      batch.readUInt16LE(start + AT.dueCount) !== source.dueCount ||
      batch.toString("latin1", start + AT.print, start + AT.key) !== printOf(source.bytes)
    )
      return undefined;
    const valueStart = start + AT.key + batch.readUInt16LE(start + AT.keyLength);
    const bytes = batch.subarray(valueStart, valueStart + batch.readUInt32LE(start + AT.valueLength));
    return { bytes, isAlike: batch[start + AT.isAlike] === 1 };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#shelf.close();
  }

  async #shelve(lastKey: string): Promise<void> {
    this.#batches.push({ lastKey, reread: await this.#shelf.keep(this.#last.subarray(0, this.#lastBytes)) });
    this.#lastBytes = 0;
  }

  async #findInOther(source: Source): Promise<KeptResult | "lost" | undefined> {
    const at = this.#batches.findIndex(({ lastKey }) => compareTexts(source.key, lastKey) <= 0);
    if (at === this.#loaded?.at) return undefined;
    const batch = this.#batches[at];
    const found = batch === undefined ? this.#last.subarray(0, this.#lastBytes) : await batch.reread();
    if (found === undefined) return "lost";
    const [bytes, starts] = [Buffer.from(found.buffer, found.byteOffset, found.length), new Map()];
    for (let start = 0; start < bytes.length;) {
      const keyEnd = start + AT.key + bytes.readUInt16LE(start + AT.keyLength);
      starts.set(bytes.toString("utf8", start + AT.key, keyEnd), start);
      start = keyEnd + bytes.readUInt32LE(start + AT.valueLength);
    }
    this.#loaded = { at, bytes, starts };
    return await this.find(source);
  }
}

function printOf(bytes: Uint8Array): string {
  return hash("sha256", bytes, "binary");
}
