/* The datasets, stores and objects of a moment. Deleting a dataset or a store is one entry, so readers leave out what belonged to it. */
import { copyBytes, utf8 } from "@holdfast/environment/internal";
import type { DatasetInfo } from "@holdfast/item-store";
import { SavedStore } from "@holdfast/member/internal";
import { type KeptObject, ObjectHead } from "@holdfast/object-store/internal";
import { ChangedDataset, type DatasetRecord, NO_PARENT } from "@holdfast/volume/internal";
import type { ChainCursor } from "./chain-cursor.ts";
import { type BackupEntry, encodeEntryKey, Section, tailOf, VolumeFacts, wordOf } from "./entries.ts";
import type { Piece } from "./names.ts";
import { type BucketAccess, readEntries } from "./piece-file.ts";

/** What exists at a moment. */
export interface Catalog {
  readonly volume: VolumeFacts | undefined;
  /** In the order of their ids, except that parents come first. */
  readonly datasets: ReadonlyMap<bigint, DatasetInfo & DatasetRecord>;
  /** In the order of their ids, as are their objects. */
  readonly stores: ReadonlyMap<bigint, { readonly state: SavedStore; readonly objects: KeptObject[] }>;
}

/** Copies of the entries of the catalog, deletions included. They stand at the start of each piece. */
export async function readCatalogEntries(cursor: ChainCursor): Promise<readonly BackupEntry[]> {
  const entries: BackupEntry[] = [];
  for (const section of [Section.volume, Section.dataset, Section.store, Section.object])
    for await (const page of cursor.under(encodeEntryKey(section)))
      for (const { key, value } of page)
        entries.push({ key: copyBytes(key), value: value && copyBytes(value) });
  return entries;
}

/** Reads only the start of a piece, where its first entry describes the volume. */
export async function readVolumeFacts(access: BucketAccess, piece: Piece): Promise<VolumeFacts | undefined> {
  for await (const page of readEntries(access, piece))
    return catalogOf(page.filter(({ key }) => key[0] === Section.volume)).volume;
  return undefined;
}

/** Decodes the entries of a chain that begins with a base. */
export function catalogOf(entries: readonly BackupEntry[]): Catalog {
  let volume: VolumeFacts | undefined;
  const datasets: ChangedDataset[] = [];
  const stores = new Map<bigint, { readonly state: SavedStore; readonly objects: KeptObject[] }>();
  for (const { key, value } of entries) {
    if (value === undefined) continue;
    if (key[0] === Section.volume) volume = VolumeFacts.decode(value);
    else if (key[0] === Section.dataset) datasets.push(ChangedDataset.decode(value));
    else if (key[0] === Section.store)
      stores.set(wordOf(key, 0), { state: SavedStore.decode(value), objects: [] });
    else
      stores
        .get(wordOf(key, 0))
        ?.objects.push({ name: utf8.decode(tailOf(key)), head: ObjectHead.decode(value) });
  }
  for (const { objects } of stores.values()) objects.sort((a, b) => a.head.id - b.head.id);
  return { volume, datasets: withNames(datasets), stores };
}

/** False for a deletion, and for an entry whose dataset or store no longer exists. */
export function isLive({ datasets, stores }: Catalog, { key, value }: BackupEntry): boolean {
  if (value === undefined || key[0] === Section.volume) return value !== undefined;
  return (key[0] === Section.dataset || key[0] === Section.item ? datasets : stores).has(wordOf(key, 0));
}

export function propertiesOf(user: ChangedDataset["user"]): DatasetInfo["user"] {
  return Object.fromEntries(user.map(({ name, value = "" }) => [name, value]));
}

/** Only a dataset that was moved below a younger one needs a further pass. */
function withNames(datasets: readonly ChangedDataset[]): Catalog["datasets"] {
  const named = new Map<bigint, DatasetInfo & DatasetRecord>();
  for (let count = -1; count < named.size;) {
    count = named.size;
    for (const { id, record, user } of datasets) {
      const parent = record && named.get(record.parent);
      if (record === undefined || named.has(id) || (parent === undefined && record.parent !== NO_PARENT))
        continue;
      const name = parent === undefined ? record.part : `${parent.name}/${record.part}`;
      named.set(id, { ...record, name, user: propertiesOf(user) });
    }
  }
  return named;
}
