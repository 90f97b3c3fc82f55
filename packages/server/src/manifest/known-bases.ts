/*
 * The cuts of all snapshots and bookmarks in the server's memory. Each plan needs them, and the tree may hold very many.
 */
import type { DatasetBases, VolumeBases } from "@holdfast/compaction";
import type { BaseRecord } from "@holdfast/volume";
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** A snapshot whose datasets are not known yet. It may cover `datasets`, and any dataset that has a base. */
export interface AssumedSnapshot {
  readonly cut: number;
  readonly datasets: ReadonlySet<bigint>;
}

/** Follows the bases of one reign. */
export class KnownBases {
  /** A change of this field takes effect at the next {@link follow}. */
  assumed: AssumedSnapshot | undefined;
  readonly #onLoss: () => void;
  #current: VolumeBases = new Map();
  #bases: VolumeBases | undefined;

  /** @param onLoss - Called when a base is found to be gone. */
  constructor(onLoss: () => void) {
    this.#onLoss = onLoss;
  }

  /** The bases as of the last {@link follow}. Snapshots that are still being cut are among them (V5). */
  get current(): VolumeBases {
    return this.#current;
  }

  /** Reads what has changed. No change may be under way, since it could still be undone. */
  async follow(trees: VolumeTrees): Promise<void> {
    const { assumed } = this;
    const recorded = await this.#read(trees);
    this.#current = assumed === undefined ? recorded : withSnapshot(recorded, assumed);
  }

  async #read({ datasets }: VolumeTrees): Promise<VolumeBases> {
    const changed = datasets.bases.takeChanged();
    const before = this.#bases;
    if (before !== undefined && changed.length === 0) return before;
    const bases = new Map(before);
    for (const dataset of changed) bases.delete(dataset);
    const scans =
      before === undefined ? [datasets.bases.between()] : changed.map((id) => datasets.bases.between(id, id));
    for (const scan of scans) for await (const each of byDataset(scan)) bases.set(each.dataset, each);
    this.#bases = bases;
    const hasLost = (dataset: bigint, list: "snapshots" | "all"): boolean => {
      const left = new Set(bases.get(dataset)?.[list]);
      return before?.get(dataset)?.[list].some((cut) => !left.has(cut)) ?? false;
    };
    if (changed.some((dataset) => hasLost(dataset, "snapshots") || hasLost(dataset, "all"))) this.#onLoss();
    return bases;
  }
}

function withSnapshot(recorded: VolumeBases, { cut, datasets }: AssumedSnapshot): VolumeBases {
  const withCut = (cuts: readonly number[] = []): readonly number[] =>
    cuts.includes(cut) ? cuts : [...cuts, cut].sort((a, b) => a - b);
  const bases = new Map<bigint, DatasetBases>();
  for (const dataset of [...recorded.keys(), ...datasets]) {
    const { snapshots, all } = recorded.get(dataset) ?? {};
    bases.set(dataset, { dataset, snapshots: withCut(snapshots), all: withCut(all) });
  }
  return bases;
}

async function* byDataset(scan: AsyncIterable<BaseRecord>): AsyncGenerator<DatasetBases, void, void> {
  const records: BaseRecord[] = [];
  for await (const record of scan) {
    if (records[0]?.dataset !== record.dataset) yield* summaryOf(records.splice(0));
    records.push(record);
  }
  yield* summaryOf(records);
}

function summaryOf(records: readonly BaseRecord[]): DatasetBases[] {
  const snapshots = cutsOf(records.filter(({ kind }) => kind === "snapshot"));
  return records.slice(0, 1).map(({ dataset }) => ({ dataset, snapshots, all: cutsOf(records) }));
}

function cutsOf(records: readonly BaseRecord[]): number[] {
  return [...new Set(records.map(({ cut }) => cut))].sort((a, b) => a - b);
}
