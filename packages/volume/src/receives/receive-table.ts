/*
 * Receives in the datasets tree (docs/internals/protocols/snapshots.md). Their segments stand in the manifest.
 */
import { utf8 } from "@holdfast/environment";
import { DATASET_PART_LENGTH_MAX } from "@holdfast/item-store/internal";
import {
  bool,
  type MessageCodec,
  message,
  optional,
  string,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { BASE_NAME_LENGTH_MAX } from "../datasets/dataset-records.ts";
import type { DatasetPlace, DatasetTree } from "../datasets/dataset-tree.ts";
import { DatasetSection, type TreeSection } from "../datasets/tree-section.ts";

/** What only rollbacks and clones have. */
export interface RestoreRecord {
  /** The receive ends with this member. */
  readonly owner: bigint;
  /** The dataset of the snapshot. */
  readonly source: bigint;
  /** Where a clone will stand; undefined for a rollback. */
  readonly place: DatasetPlace | undefined;
  readonly isDemotion: boolean;
}

/** A receive that is under way. A dataset has at most one. */
export interface ReceiveRecord {
  /** For a clone, a number that no dataset has yet. */
  readonly dataset: bigint;
  readonly run: bigint;
  readonly session: number;
  /** The snapshot that a stream builds on. */
  readonly fromGuid: string | undefined;
  /** Name, identity and time of the snapshot whose content the dataset gets. */
  readonly snapshot: string;
  readonly guid: string;
  readonly createdMs: number;
  /** Undefined for a stream. */
  readonly restore: RestoreRecord | undefined;
}

export const ReceiveRecord: MessageCodec<ReceiveRecord> = message("ReceiveRecord", {
  dataset: uint64,
  run: uint64,
  session: uint53,
  fromGuid: optional(string(32)),
  snapshot: string(BASE_NAME_LENGTH_MAX),
  guid: string(32),
  createdMs: uint53,
  restore: optional(
    message<RestoreRecord>("RestoreRecord", {
      owner: uint64,
      source: uint64,
      place: optional(
        message<DatasetPlace>("DatasetPlace", { parent: uint64, part: string(DATASET_PART_LENGTH_MAX) }),
      ),
      isDemotion: bool,
    }),
  ),
});

/** Reads and writes receives. */
export class ReceiveTable {
  /** The runs whose staged segments are to be freed, by number. */
  readonly discarded: TreeSection;
  readonly #records: TreeSection;
  readonly #heads: TreeSection;

  constructor(datasets: DatasetTree) {
    this.discarded = datasets.section(DatasetSection.discarded);
    this.#records = datasets.section(DatasetSection.receive);
    this.#heads = datasets.section(DatasetSection.head);
  }

  async get(dataset: bigint): Promise<ReceiveRecord | undefined> {
    const value = await this.#records.get([dataset]);
    return value && ReceiveRecord.decode(value);
  }

  /** The receives of the datasets from this number on. */
  async *all(from = 0n): AsyncGenerator<ReceiveRecord, void, void> {
    for await (const { value } of this.#records.scan([], [from])) yield ReceiveRecord.decode(value);
  }

  put(record: ReceiveRecord): Promise<void> {
    return this.#records.put([record.dataset], ReceiveRecord.encode(record));
  }

  async remove(dataset: bigint): Promise<void> {
    await this.#records.delete([dataset]);
  }

  /** The GUID of the snapshot whose content a receiving dataset has. That snapshot may have been destroyed. */
  async head(dataset: bigint): Promise<string | undefined> {
    const value = await this.#heads.get([dataset]);
    return value && utf8.decode(value);
  }

  async setHead(dataset: bigint, guid: string | undefined): Promise<void> {
    await (guid === undefined
      ? this.#heads.delete([dataset])
      : this.#heads.put([dataset], utf8.encode(guid)));
  }
}
