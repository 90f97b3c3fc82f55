/*
 * A point-in-time view of a whole volume: an ephemeral snapshot of all datasets, taken while a keep pins all objects. Both end with this
 * member, so a killed backup leaves nothing behind.
 */
import { checkLive, unlessError } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import {
  type DatasetInfo,
  SNAPSHOT_DATASETS_MAX,
  type SnapshotInfo,
  temporarySnapshotName,
} from "@holdfast/item-store/internal";
import { GONE, type ItemSource } from "@holdfast/volume-endpoint/internal";
import type { KeptStore, ObjectKeep } from "../objects/object-keep.ts";
import type { BackupParts } from "./backup-parts.ts";
import { BackupError } from "./backup-types.ts";

/** A dataset with its snapshot for the backup. */
export interface FixedDataset {
  readonly dataset: ItemSource & Pick<Dataset, "estimateChanges">;
  readonly info: DatasetInfo;
  readonly snapshot: SnapshotInfo;
}

/** The content of the volume at the backup's point in time. */
export interface VolumeContent {
  /** Parents first. */
  readonly datasets: readonly FixedDataset[];
  readonly stores: readonly KeptStore[];
  readonly keep: Pick<ObjectKeep, "stream" | "end">;
}

/** The most attempts to take a moment. An attempt fails if a dataset or a store is created or removed during it, or the server changes. */
const ATTEMPTS_MAX = 20;

/** This many snapshots are destroyed concurrently, so that they share commits. */
const DESTROYED_AT_ONCE = 32;

/** Takes and releases a point-in-time view of a volume. */
export class VolumeMoment {
  readonly #parts: BackupParts;
  #keep: ObjectKeep | undefined;
  #name = "";
  readonly #datasets: Dataset[] = [];

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  /** Takes the moment. The signal never cancels a change in flight, so {@link release} knows everything that this call has created. */
  async take(signal: AbortSignal | undefined): Promise<VolumeContent> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      checkLive(signal, "the backup");
      const content = await unlessError(this.#attempt(signal), ...GONE, "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN");
      if (content !== undefined) return content;
      await this.release();
    }
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_DISTURBED",
      `datasets, stores or servers changed during each of ${ATTEMPTS_MAX} attempts to begin the backup: run it again`,
    );
  }

  async release(): Promise<void> {
    await this.#keep?.end();
    // A user's hold takes precedence.
    const codes = [...GONE, "ERR_HOLDFAST_SNAPSHOT_HELD"];
    while (this.#datasets.length > 0)
      await Promise.all(
        this.#datasets
          .splice(0, DESTROYED_AT_ONCE)
          .map((dataset) => unlessError(dataset.destroySnapshot(this.#name), ...codes)),
      );
  }

  async #attempt(signal: AbortSignal | undefined): Promise<VolumeContent | undefined> {
    const { member, objects } = this.#parts;
    const keep = objects.keep();
    this.#keep = keep;
    this.#name = temporarySnapshotName("backup", member.rid, keep.number);
    const before = await member.datasetInfos({ signal });
    // The snapshot would refuse them too, but only after each has been opened.
    if (before.length > SNAPSHOT_DATASETS_MAX)
      throw new RangeError(
        `a backup covers at most ${SNAPSHOT_DATASETS_MAX} datasets, and this volume has ${before.length}`,
      );
    const names = before.map(({ name }) => name);
    for (const name of names) this.#datasets.push(await member.dataset(name, { signal }));
    await keep.begin();
    const snapshots = await member.snapshot(names, this.#name, { ephemeral: true });
    const [stores, infos] = await Promise.all([keep.list(signal), member.datasetInfos({ signal })]);
    // A transaction may have moved items into a dataset that the first list lacks.
    if (stores === undefined || infos.length !== before.length) return undefined;
    const datasets: FixedDataset[] = [];
    for (const [index, info] of infos.entries()) {
      const [dataset, snapshot] = [this.#datasets[index], snapshots[index]];
      if (dataset === undefined || snapshot?.dataset !== info.name || before[index]?.id !== info.id)
        return undefined;
      datasets.push({ dataset, info, snapshot });
    }
    return { datasets, stores, keep };
  }
}
