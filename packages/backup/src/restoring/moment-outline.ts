/* What a restore needs to know of a moment besides the bytes of a backup file. */
import type { Continuation } from "@holdfast/member/internal";
import type { MomentOutline } from "@holdfast/volume-node";
import type { IdCounters } from "@holdfast/volume/internal";
import type { Catalog } from "../format/catalog.ts";
import type { VolumeFacts } from "../format/entries.ts";

/** The catalog of a whole moment. */
export type MomentCatalog = Catalog & { readonly volume: VolumeFacts };

/** Far more datasets and objects than a volume creates and destroys after its youngest living one. */
const DATASETS_GAP = 1n << 30n;
const OBJECTS_GAP = 2 ** 40;

/** @param heir - Given if the restored volume continues the chain. */
export function outlineOf(
  catalog: MomentCatalog,
  heir: Omit<Continuation, "counters" | "datasets" | "stores"> | undefined,
): MomentOutline {
  const { volume, datasets, stores } = catalog;
  return {
    usedBytes: volume.sizeBytes - volume.unusedBytes,
    continuation: heir && {
      ...heir,
      counters: volume.counters ?? countersAbove(catalog),
      datasets: [...datasets.values()],
      stores,
    },
  };
}

/** Pieces of release 0.3.0 have no counters. The ids of destroyed things cannot be read from the chain, because merges drop them from some paths only. */
function countersAbove({ datasets, stores }: Catalog): IdCounters {
  let [dataset, object] = [0n, 0];
  for (const id of datasets.keys()) if (id > dataset) dataset = id;
  for (const [id, { objects }] of stores) object = Math.max(object, Number(id), objects.at(-1)?.head.id ?? 0);
  return { nextDataset: dataset + DATASETS_GAP, lastObject: object + OBJECTS_GAP };
}
