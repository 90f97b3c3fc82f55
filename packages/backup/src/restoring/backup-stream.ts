/* Turns a chain of pieces into the bytes of an ordinary backup file, which the usual restore reads. */
import { copyBytes } from "@holdfast/environment/internal";
import { backupFrames, type BackupInfo, restoreBytesOf } from "@holdfast/member/internal";
import type { KeptObject } from "@holdfast/object-store";
import { catalogOf, readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import { type BackupEntry, encodeEntryKey, Section, tailOf } from "../format/entries.ts";
import { type Piece, shortHash } from "../format/names.ts";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import type { MomentCatalog } from "./moment-outline.ts";
import { ObjectRanges } from "./object-ranges.ts";

/** The backup of the moment that a chain leads to. It calls `onCatalog` before the first bytes. @throws {@link DamagedFileError} */
export async function* backupStream(
  access: BucketAccess,
  chain: readonly Piece[],
  onCatalog?: (catalog: MomentCatalog) => void,
): AsyncGenerator<Uint8Array, void, void> {
  const last = chain.at(-1);
  if (last === undefined) throw new RangeError("a chain needs a base");
  await using cursor = new ChainCursor(access, chain);
  const { volume, ...catalog } = catalogOf(await readCatalogEntries(cursor));
  if (volume === undefined) throw new DamagedFileError(last.key, "does not describe its volume");
  onCatalog?.({ ...catalog, volume });
  const stores = [...catalog.stores.values()];
  const objects = stores.flatMap((store) => store.objects);
  const datasets = Array.from(catalog.datasets, ([id, info]) => ({
    info,
    snapshot: { name: "moment", guid: shortHash(`${last.to.name} ${id}`, 32) },
    dataset: { info: () => Promise.resolve(info), changePages: () => itemsOf(cursor, id) },
  }));
  const info: BackupInfo = {
    ...volume,
    createdMs: last.to.timeMs,
    restoreBytes: restoreBytesOf(volume),
    datasetsCount: datasets.length,
    storesCount: stores.length,
    objectsCount: objects.length,
  };
  await using ranges = new ObjectRanges(access, cursor, objects);
  const keep = {
    stream: (_store: string, object: KeptObject) => readObject(ranges, object, last),
    end: () => Promise.resolve(),
  };
  const source = { datasets, stores, keep, tokenEpoch: volume.tokenEpoch };
  for await (const frame of backupFrames(info, source, access)) yield copyBytes(frame);
}

async function* itemsOf(
  cursor: ChainCursor,
  dataset: bigint,
): AsyncGenerator<readonly BackupEntry[], void, void> {
  for await (const page of cursor.under(encodeEntryKey(Section.item, [dataset])))
    yield page
      .filter(({ value }) => value !== undefined)
      .map(({ key, value, expiresAtMs }) => ({ key: tailOf(key), value, expiresAtMs }));
}

/**
 * The bytes of an object. A renamed object was sent again, so its stored ranges may overlap.
 *
 * @param last - The last piece of the chain. It is reported as damaged if the pieces are intact but do not fit together.
 */
async function* readObject(
  ranges: ObjectRanges,
  object: KeptObject,
  last: Piece,
): AsyncGenerator<Uint8Array> {
  let doneBytes = 0;
  for await (const { offset, bytes } of ranges.of(object)) {
    if (offset > doneBytes) break;
    const fresh = bytes.subarray(doneBytes - offset);
    doneBytes += fresh.length;
    if (fresh.length > 0) yield fresh;
  }
  if (doneBytes !== object.head.attributes.size)
    throw new DamagedFileError(last.key, `lacks data of the object ${JSON.stringify(object.name)}`);
}
