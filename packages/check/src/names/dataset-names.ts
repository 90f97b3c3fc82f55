/* Turns keys of segments into datasets, users' keys and snapshots. */
import { ASIDE_LEVEL, datasetOf, groupCutOf, Manifest } from "@holdfast/compaction/internal";
import { isError, U64_MAX, utf8 } from "@holdfast/environment/internal";
import { CatalogEntry } from "@holdfast/datasets/internal";
import {
  datasetRange,
  hasUserKey,
  ItemsAtRest,
  MAIN_DATASET,
  userKeyBytes,
} from "@holdfast/item-store/internal";
import { type BaseRecord, DatasetTree } from "@holdfast/volume";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { datasetItem } from "../audit/tree-items.ts";
import type { CheckRun } from "../check-run.ts";
import type { MetadataCommitCopy } from "../metadata-commit-copy.ts";
import type { ListedSegment } from "../parts/listed-segments.ts";
import type { DamagedItems } from "../report.ts";

/** The dataset whose items are the catalog of format 1. */
const CATALOG = 0n;

/** The names of one commit. */
export class DatasetNames {
  readonly #names: Map<bigint, string> = new Map([[MAIN_DATASET, "main"]]);
  readonly #snapshots: Map<bigint, BaseRecord[]> = new Map();
  /** False if a dataset without a name may exist all the same. */
  #isWhole = true;

  static async read(run: CheckRun, copy: MetadataCommitCopy): Promise<DatasetNames> {
    const names = new DatasetNames();
    const { hasItemCatalog } = copy.commit.state;
    const error = await run.attempt(() =>
      hasItemCatalog ? names.#readCatalog(run, copy) : names.#readTree(copy),
    );
    // The newest entries of a catalog may be in a journal.
    names.#isWhole = !hasItemCatalog && !isError(error);
    for (const item of copy.items("datasets", datasetItem))
      if (item.type === "base" && item.kind === "snapshot")
        names.#snapshots.getOrInsert(item.dataset, []).push(item);
    return names;
  }

  /** The datasets in a range of a segment. */
  itemsIn({ ref, leastCut }: ListedSegment, { start, end }: KeyRange): readonly DamagedItems[] {
    const [first, last] = [datasetOf(start), datasetOf(end)];
    const known = [...this.#names.keys()].filter((id) => first <= id && id <= last);
    const isAside = ref.level === ASIDE_LEVEL;
    const sees = ({ cut }: BaseRecord): boolean => leastCut < cut && (!isAside || cut <= groupCutOf(ref));
    return [...new Set(this.#isWhole ? known : [first, ...known, last].filter(isDataset))].map((id) => ({
      dataset: this.#names.get(id) ?? `#${id}`,
      from: userKeyIn(id, start),
      to: userKeyIn(id, end),
      isLive: !isAside && leastCut !== Infinity,
      snapshots: (this.#snapshots.get(id) ?? []).filter(sees).map(({ name }) => name),
    }));
  }

  async #readTree(copy: MetadataCommitCopy): Promise<void> {
    for await (const { id, name } of new DatasetTree(copy.open("datasets")).all()) this.#names.set(id, name);
  }

  async #readCatalog({ device, clock }: CheckRun, copy: MetadataCommitCopy): Promise<void> {
    const { state, region } = copy.commit;
    const manifest = {
      version: state.manifestVersion,
      view: await new Manifest(copy.open("manifest")).view(),
    };
    const items = new ItemsAtRest({
      device,
      clock,
      fsid: region.fsid,
      manifest,
      confirm: () => Promise.resolve(),
    });
    for await (const page of items.scan(datasetRange(CATALOG)))
      for (const { key, value } of page) {
        const name = utf8.decode(userKeyBytes(key));
        // This key holds the next number.
        if (name !== "\0") this.#names.set(CatalogEntry.decode(value).id, name);
      }
  }
}

/** False for the numbers of keys outside datasets, such as the logs of watches. */
function isDataset(id: bigint): boolean {
  return id >= 0n && id < U64_MAX;
}

function userKeyIn(dataset: bigint, key: Key): Uint8Array | undefined {
  return datasetOf(key) === dataset && hasUserKey(key) ? userKeyBytes(key) : undefined;
}
