/* The calls on the snapshots, bookmarks and holds of a store. The server decides what the handles have not checked. */
import { SnapshotError } from "../errors/past-errors.ts";
import type { DatasetPort } from "../handles/dataset-port.ts";
import type { PastPort } from "../handles/items-port.ts";
import type { PastDataset } from "../ports/past-ports.ts";
import { ScanPace } from "../scans/scan-pace.ts";
import type { SnapshotInfo, SnapshotOptions } from "../types/past.ts";
import { checkSnapshotDatasets, checkSnapshotName, ownOptions, SNAPSHOT_OPTIONS } from "./arguments.ts";
import { ChangeList } from "./change-list.ts";
import type { PastSources } from "./reading.ts";
import { restore } from "./restore.ts";
import { SnapshotReads } from "./snapshot-reads.ts";

/** Gives access to the snapshots, bookmarks and changes of all datasets in a store. */
export class Past {
  readonly #sources: PastSources;

  constructor(sources: Omit<PastSources, "pace" | "destroyedCount">) {
    this.#sources = { ...sources, pace: new ScanPace(), destroyedCount: 0 };
  }

  of(port: DatasetPort): PastPort {
    const sources = this.#sources;
    const [{ ports }, dataset] = [sources, { id: port.id, name: port.name }];
    return {
      async take(name, options) {
        const [own] = await ports.take([dataset], name, options);
        if (own !== undefined) return own;
        throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: dataset.name, name });
      },
      snapshots: (signal) => ports.snapshots(dataset, { signal }),
      bookmarks: (signal) => ports.bookmarks(dataset, { signal }),
      bookmark: (source, name, signal) => ports.bookmark(source, name, { signal }),
      async destroy(base, options) {
        await ports.destroy(base, options);
        sources.destroyedCount += 1;
      },
      setHold: (snapshot, tag, isHeld, signal) =>
        ports[isHeld ? "hold" : "release"](snapshot, tag, { signal }),
      at: (snapshot) => new SnapshotReads(sources, snapshot, port),
      changes: (wanted) => new ChangeList(sources, wanted),
      restore: (snapshot, cloneName, options) => restore(sources, snapshot, cloneName, options),
    };
  }

  /** Takes snapshots of several datasets at one moment. @param open - Resolves with the port of a dataset. */
  async take(
    {
      datasets,
      name,
      options,
    }: {
      readonly datasets: readonly string[];
      readonly name: string;
      readonly options: SnapshotOptions | undefined;
    },
    open: (dataset: string, signal: AbortSignal | undefined) => Promise<DatasetPort>,
  ): Promise<readonly SnapshotInfo[]> {
    checkSnapshotDatasets(datasets);
    checkSnapshotName("name", name);
    const own = ownOptions(options, SNAPSHOT_OPTIONS, "taking the snapshot");
    const found: PastDataset[] = [];
    for (const dataset of new Set<string>(datasets))
      found.push({ name: dataset, id: (await open(dataset, own.signal)).id });
    return await this.#sources.ports.take(found, name, own);
  }
}

/** The snapshots and bookmarks of a port's dataset. */
export function pastOf(port: DatasetPort): PastPort {
  const { store } = port;
  if ("past" in store && store.past instanceof Past) return store.past.of(port);
  throw new TypeError("snapshots need the store of a volume");
}
