/*
 * The catalog of format 1: items of dataset 0 that map names to numbers (docs/internals/protocols/datasets.md).
 *
 * A volume's catalog is read until it is migrated to the datasets tree.
 */
import { utf8 } from "@holdfast/environment";
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import {
  type DatasetDirectory,
  type DatasetInfo,
  type DatasetInfosOptions,
  DatasetPort,
  MAIN_DATASET,
  MAIN_DATASET_NAME,
} from "@holdfast/item-store/internal";
import { Dataset } from "./dataset.ts";
import type { DatasetStore } from "./dataset-store.ts";

/** The id of the dataset that holds the catalog. */
export const CATALOG = 0n;

/** The catalog's record of a dataset. */
export interface CatalogEntry {
  /** The id of the dataset, which is never reused. */
  readonly id: bigint;
}

/** Layout of a catalog entry. */
export const CatalogEntry: StructCodec<CatalogEntry> = struct("CatalogEntry", { id: u64 });

/** The key of the next free id. It cannot collide with a name, because names are printable. */
const NEXT_KEY = Uint8Array.of(0);

/** Bounds around all names; "{" follows "z". */
const ALL_NAMES = { from: "0", to: "{" };

/** The catalog in the items of one store. */
export class ItemCatalog implements Pick<DatasetDirectory, "find" | "list"> {
  readonly #items: Dataset;

  constructor(store: DatasetStore) {
    this.#items = new Dataset(new DatasetPort(store, { id: CATALOG, name: "" }));
  }

  async find(which: string | bigint, signal: AbortSignal | undefined): Promise<DatasetInfo | undefined> {
    if (typeof which === "bigint") return (await this.list({ signal })).find(({ id }) => id === which);
    if (which === MAIN_DATASET_NAME) return infoOf(which, MAIN_DATASET);
    const entry = await this.#items.get(which, { signal });
    return entry && infoOf(which, CatalogEntry.decode(entry).id);
  }

  async list({ under, signal }: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    const infos = [infoOf(MAIN_DATASET_NAME, MAIN_DATASET)];
    for await (const { key, value } of this.#items.scan({ ...ALL_NAMES, ...(signal && { signal }) }))
      infos.push(infoOf(utf8.decode(key), CatalogEntry.decode(value).id));
    return infos.filter(({ name }) => under === undefined || name === under);
  }

  /** The next unused dataset id. */
  async nextNumber(): Promise<bigint> {
    const next = await this.#items.get(NEXT_KEY);
    return next === undefined ? MAIN_DATASET + 1n : CatalogEntry.decode(next).id;
  }
}

function infoOf(name: string, id: bigint): DatasetInfo {
  const flags = { isReadOnly: false, isPlaceholder: false, isReceiving: false, isRestoring: false };
  return { name, id, createdMs: 0, ...flags, nextId: 1n, user: {} };
}
