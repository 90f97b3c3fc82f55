/* Turns the changes of a moment into the entries of a piece. */
import { SavedStore } from "@holdfast/member/internal";
import { isUnfinished } from "@holdfast/volume-endpoint/internal";
import { type KeptObject, ObjectHead } from "@holdfast/object-store/internal";
import { type BackupChange, ChangedDataset } from "@holdfast/volume/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import type { BucketEntry } from "../buckets/bucket.ts";
import { sideBySide } from "../buckets/side-by-side.ts";
import {
  type BackupEntry,
  encodeEntryKey,
  INLINE_BYTES_MAX,
  ObjectData,
  type Pages,
  Section,
  textOf,
  VolumeFacts,
} from "../format/entries.ts";
import type { SourceMoment } from "./source-moment.ts";

/** The bytes of an object from `start` on, which the bucket lacks. An append leaves the earlier bytes as they are. */
export interface NewData extends KeptObject {
  readonly start: number;
}

/** Stores the entries of a blob. Several calls run at a time. */
export type PutBlob = (data: NewData, pages: Pages) => Promise<BucketEntry>;

/** The entries of one piece, which can be read once. */
export class StepEntries {
  readonly #source: SourceMoment;
  readonly #catalog: BackupEntry[] = [];
  readonly #data: NewData[] = [];
  readonly #items: AsyncGenerator<readonly BackupEntry[], void, void>;
  #firstItems: readonly BackupEntry[] | undefined;

  /**
   * @param sent - The catalog of the moment that the piece builds on, if `source` lists everything and not just
   * changes. Otherwise an empty list.
   */
  constructor(source: SourceMoment, sent: readonly BackupEntry[]) {
    this.#source = source;
    this.#items = itemPages(source);
    const unmatched = new Map(sent.map((entry) => [textOf(entry.key), entry]));
    for (const change of source.changes) {
      const entry = catalogEntryOf(change);
      if (entry === undefined) continue;
      const former = unmatched.get(textOf(entry.key))?.value;
      unmatched.delete(textOf(entry.key));
      if (former !== undefined && entry.value !== undefined && compareBytes(former, entry.value) === 0)
        continue;
      this.#catalog.push(entry);
      if (change.object?.after === undefined || entry.value === undefined) continue;
      const { name, after: head, before = former && ObjectHead.decode(former) } = change.object;
      const start = before?.id === head.id ? before.attributes.size : 0;
      if (start < head.attributes.size) this.#data.push({ name, head, start });
    }
    for (const { key, value } of unmatched.values())
      if (key[0] !== Section.volume && value !== undefined) this.#catalog.push({ key, value: undefined });
    this.#catalog.sort((a, b) => compareBytes(a.key, b.key));
    this.#data.sort((a, b) => a.head.store - b.head.store || a.head.id - b.head.id);
  }

  /** True if the moment equals the one before it. */
  async isEmpty(): Promise<boolean> {
    if (this.#catalog.length > 0) return false;
    this.#firstItems ??= (await this.#items.next()).value ?? [];
    return this.#firstItems.length === 0;
  }

  async *pages(putBlob: PutBlob): Pages {
    yield [{ key: encodeEntryKey(Section.volume), value: VolumeFacts.encode(this.#source.facts) }];
    yield this.#catalog;
    yield* sideBySide(this.#data, {
      sizeOf: blobBytesOf,
      run: async (data) => {
        const { head, start } = data;
        const bytes = this.#source.bytes(data, start);
        const value = ObjectData.encode(
          blobBytesOf(data) > 0
            ? { blob: await putBlob(data, blobPages(bytes, start)) }
            : { bytes: Buffer.concat(await Array.fromAsync(bytes)) },
        );
        return [{ key: encodeEntryKey(Section.data, [head.store, head.id, start]), value }];
      },
    });
    yield this.#firstItems ?? [];
    yield* this.#items;
  }
}

/** The size of the separate file (blob) for an object's new data; 0 if the data is short enough to be stored in the piece. */
function blobBytesOf({ head, start }: NewData): number {
  const sizeBytes = head.attributes.size - start;
  return sizeBytes > INLINE_BYTES_MAX ? sizeBytes : 0;
}

function catalogEntryOf({ dataset, store, object }: BackupChange): BackupEntry | undefined {
  if (dataset !== undefined)
    return {
      key: encodeEntryKey(Section.dataset, [dataset.id]),
      value: dataset.record && ChangedDataset.encode(dataset),
    };
  if (store !== undefined)
    return {
      key: encodeEntryKey(Section.store, [store.id]),
      value: store.state && SavedStore.encode(store.state),
    };
  if (object === undefined) return undefined;
  const { name, after: head } = object;
  const value = head === undefined || isUnfinished({ name, head }) ? undefined : ObjectHead.encode(head);
  return { key: encodeEntryKey(Section.object, [object.store], name), value };
}

async function* itemPages(source: SourceMoment): AsyncGenerator<readonly BackupEntry[], void, void> {
  for (const dataset of source.changes
    .flatMap(({ items }) => items ?? [])
    .sort((a, b) => Number(a.id - b.id))) {
    const prefix = encodeEntryKey(Section.item, [dataset.id]);
    for await (const page of source.items(dataset))
      // An ephemeral item is sent as a deletion, because it ends with its owner, and the key may have had a permanent
      // value before (Z8 in docs/internals/protocols/lifetimes.md).
      yield page.map(({ key, value, expiresAtMs, ephemeral }) => ({
        key: Buffer.concat([prefix, key]),
        value: ephemeral === true ? undefined : value,
        expiresAtMs,
      }));
  }
}

async function* blobPages(chunks: AsyncIterable<Uint8Array>, start: number): Pages {
  let offset = start;
  for await (const value of chunks) {
    yield [{ key: encodeEntryKey(Section.blob, [offset]), value }];
    offset += value.length;
  }
}
