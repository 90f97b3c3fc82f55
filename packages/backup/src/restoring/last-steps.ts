/* Adds to a draft what the owner has sent since the draft's moment, so that a hand-over stops the writes only briefly. */
import { isDeepStrictEqual } from "node:util";
import { hasCode } from "@holdfast/environment/internal";
import { COLLECTION_DEFINITIONS, writeBanOf } from "@holdfast/item-store/internal";
import { type Dataset, portOf } from "@holdfast/datasets/internal";
import type { Member } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import { ChangedDataset } from "@holdfast/volume/internal";
import { propertiesOf, readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import { type BackupEntry, encodeEntryKey, Section, tailOf, VolumeFacts, wordOf } from "../format/entries.ts";
import type { Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import type { MomentCatalog } from "./moment-outline.ts";

/** Resolves with the catalog after the steps. Undefined if they change more than items and ids, so that the restore must begin again. */
export async function addSteps(
  access: BucketAccess,
  { member, catalog }: { readonly member: Member; readonly catalog: MomentCatalog },
  steps: readonly Piece[],
): Promise<MomentCatalog | undefined> {
  const { signal } = access;
  await using cursor = new ChainCursor(access, steps);
  try {
    const later = catalogAfter(catalog, await readCatalogEntries(cursor));
    for (const info of [...(later?.datasets.values() ?? [])].sort((a, b) => Number(a.id - b.id))) {
      let dataset: Dataset | undefined;
      for await (const page of cursor.under(encodeEntryKey(Section.item, [info.id]))) {
        if (writeBanOf(info) !== undefined) return undefined;
        await write((dataset ??= await member.dataset(info.name, { signal })), page);
      }
      // A snapshot raises the cut, so these items count as sent like the restored ones.
      await dataset?.snapshot("added", { signal });
      await dataset?.destroySnapshot("added", { signal });
    }
    return later;
  } catch (error) {
    if (hasCode(error, "ERR_HOLDFAST_TRANSACTION_TOO_LARGE")) return undefined;
    throw error;
  }
}

function catalogAfter(catalog: MomentCatalog, entries: readonly BackupEntry[]): MomentCatalog | undefined {
  let { volume } = catalog;
  const datasets = new Map(catalog.datasets);
  for (const { key, value } of entries) {
    if (value !== undefined && key[0] === Section.volume) {
      volume = VolumeFacts.decode(value);
      continue;
    }
    const known = key[0] === Section.dataset ? datasets.get(wordOf(key, 0)) : undefined;
    if (known === undefined || value === undefined) return undefined;
    const { record, user } = ChangedDataset.decode(value);
    const now = { ...known, ...record, user: propertiesOf(user) };
    if (!isDeepStrictEqual({ ...known, nextId: now.nextId }, now)) return undefined;
    datasets.set(known.id, now);
  }
  return { ...catalog, volume, datasets };
}

async function write(dataset: Dataset, page: readonly BackupEntry[]): Promise<void> {
  await dataset.transaction(async (items) => {
    // A collection accepts only the writes of transactions that have read its index definitions.
    if (portOf(dataset).holdsCollection) await items.get(COLLECTION_DEFINITIONS);
    for (const { key, value, expiresAtMs } of page)
      if (value === undefined || (expiresAtMs ?? Infinity) <= nodeClock.wallMs()) items.delete(tailOf(key));
      else items.put(tailOf(key), value, { expiresAtMs });
  });
}
