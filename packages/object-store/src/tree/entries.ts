/* The entries of the objects tree, decoded one by one, for audits of a volume. */
import { checkBytes, utf8 } from "@holdfast/environment/internal";
import type { Format } from "@holdfast/wire-format";
import { type ObjectExtent, ObjectHead, StoreCounts } from "../protocol/records.ts";
import { NAME_PART_BYTES, ObjectKey, ObjectSection } from "./keys.ts";
import { ChunkEntry, MissingEntry, NameEntry, ObjectTotals, RangeEntry, StoreEntry } from "./values.ts";

/** One entry. Exactly those with an `extent` own blocks. */
export type ObjectTreeEntry =
  | ({ readonly type: "totals" } & ObjectTotals)
  | ({ readonly type: "counts"; readonly store: number } & StoreCounts)
  | ({ readonly type: "store"; readonly name: string } & StoreEntry)
  | { readonly type: "dropped-store"; readonly store: number }
  | { readonly type: "draft"; readonly owner: bigint; readonly object: number }
  | { readonly type: "dropped"; readonly object: number }
  | ({ readonly type: "chunk"; readonly start: bigint } & ChunkEntry)
  | { readonly type: "use"; readonly store: number; readonly object: number; readonly name: string }
  | ({ readonly type: "name"; readonly parent: number; readonly part: Uint8Array } & NameEntry)
  | ({ readonly type: "missing"; readonly store: number } & MissingEntry)
  | { readonly type: "head"; readonly head: ObjectHead }
  | { readonly type: "extent"; readonly object: number; readonly extent: ObjectExtent }
  | { readonly type: "appended"; readonly object: number; readonly offset: number; readonly draft: number };

/** The formats of the tree. */
export const OBJECT_TREE_FORMATS: readonly Format[] = [
  { signature: `ObjectKey${JSON.stringify(ObjectSection)}/${NAME_PART_BYTES}` },
  ObjectTotals,
  StoreCounts,
  StoreEntry,
  ChunkEntry,
  NameEntry,
  ObjectHead,
  RangeEntry,
  MissingEntry,
];

/** Decodes an entry. @throws RangeError or `MessageError` when it is malformed. */
export function objectTreeEntry(key: Uint8Array, value: Uint8Array): ObjectTreeEntry {
  checkBytes("key", key);
  checkBytes("value", value);
  const word = (index: number): number => Number(ObjectKey.word(key, index));
  switch (key[0] ?? -1) {
    case ObjectSection.totals:
      return { type: "totals", ...ObjectTotals.decode(value) };
    case ObjectSection.counts:
      return { type: "counts", store: word(0), ...StoreCounts.decode(value) };
    case ObjectSection.store:
      return { type: "store", name: nameOf(ObjectKey.text(key, 0)), ...StoreEntry.decode(value) };
    case ObjectSection.droppedStore:
      return { type: "dropped-store", store: word(0) };
    case ObjectSection.draft:
      return { type: "draft", owner: ObjectKey.word(key, 0), object: word(1) };
    case ObjectSection.dropped:
      return { type: "dropped", object: word(0) };
    case ObjectSection.chunk:
      return { type: "chunk", start: ObjectKey.word(key, 0), ...ChunkEntry.decode(value) };
    case ObjectSection.use:
      return { type: "use", store: word(0), object: word(2), name: nameOf(value) };
    case ObjectSection.name:
      return { type: "name", parent: word(0), part: ObjectKey.text(key, 1), ...NameEntry.decode(value) };
    case ObjectSection.object: {
      if (ObjectKey.text(key, 1).length === 0) return { type: "head", head: ObjectHead.decode(value) };
      const { extent, draft } = RangeEntry.decode(value);
      if (extent === undefined) return { type: "appended", object: word(0), offset: word(1), draft };
      return { type: "extent", object: word(0), extent };
    }
    case ObjectSection.missing:
      return { type: "missing", store: word(0), ...MissingEntry.decode(value) };
    default:
      throw new RangeError(`key is not in any section of the objects tree: ${key[0]}`);
  }
}

function nameOf(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (cause) {
    throw new RangeError("a name is not valid UTF-8", { cause });
  }
}
