/*
 * The calls about snapshots, bookmarks and holds behind `Dataset`. Arguments are checked here; the server decides the rest.
 */
import type { Logger } from "@holdfast/environment/internal";
import { type DatasetPort, type HandleKind } from "../handles/dataset-port.ts";
import { clone, rollback } from "./restore.ts";
import type { CloneOptions, RollbackOptions } from "../types/restoring.ts";
import { ScanPace } from "../scans/scan-pace.ts";
import {
  checkSnapshotDatasets,
  checkSnapshotName,
  DESTROY_OPTIONS,
  IDENTITY_OPTIONS,
  ownOptions,
  ownStrictOptions,
  PAST_OPTIONS,
  SNAPSHOT_OPTIONS,
  wantedBase,
  wantedSnapshot,
} from "./arguments.ts";
import { ChangeList } from "./change-list.ts";
import { SnapshotError } from "../errors/past-errors.ts";
import type { PastItems } from "./past-items.ts";
import type { PastDataset, PastPorts, WantedBase } from "../ports/past-ports.ts";
import type { PastSources } from "./reading.ts";
import { Snapshot } from "./snapshot.ts";
import type {
  BookmarkInfo,
  ChangesOptions,
  DestroySnapshotOptions,
  IdentityOptions,
  PastOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "../types/past.ts";

/** Gives access to the snapshots, bookmarks and changes of all datasets in a store. */
export class Past {
  /** Reads the items of snapshots and bookmarks through the store's caches. */
  readonly items: PastItems;
  readonly #sources: PastSources;

  constructor(sources: Omit<PastSources, "pace" | "destroyedCount">) {
    this.items = sources.items;
    this.#sources = { ...sources, pace: new ScanPace(), destroyedCount: 0 };
  }

  of(dataset: PastDataset, log: Logger): DatasetPast {
    return new DatasetPast(this.#sources, dataset, log);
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
export function pastOf({ store, id, name, log }: DatasetPort): DatasetPast {
  if (!("past" in store && store.past instanceof Past))
    throw new TypeError("snapshots need the store of a volume");
  return store.past.of({ id, name }, log);
}

/** The snapshots and bookmarks of one dataset. `Dataset` documents the calls. */
export class DatasetPast {
  readonly #sources: PastSources;
  readonly #ports: PastPorts;
  readonly #dataset: PastDataset;
  readonly #log: Logger;

  constructor(sources: PastSources, dataset: PastDataset, log: Logger) {
    this.#sources = sources;
    this.#ports = sources.ports;
    this.#dataset = dataset;
    this.#log = log;
  }

  async snapshot(name: string, options?: SnapshotOptions): Promise<SnapshotInfo> {
    checkSnapshotName("name", name);
    const [own] = await this.#ports.take(
      [this.#dataset],
      name,
      ownOptions(options, SNAPSHOT_OPTIONS, "taking the snapshot"),
    );
    if (own === undefined)
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: this.#dataset.name, name });
    return own;
  }

  snapshots(options?: PastOptions): Promise<readonly SnapshotInfo[]> {
    return this.#ports.snapshots(this.#dataset, ownOptions(options, PAST_OPTIONS, "listing the snapshots"));
  }

  bookmarks(options?: PastOptions): Promise<readonly BookmarkInfo[]> {
    return this.#ports.bookmarks(this.#dataset, ownOptions(options, PAST_OPTIONS, "listing the bookmarks"));
  }

  bookmark(text: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo> {
    const { guid, signal } = ownOptions(options, IDENTITY_OPTIONS, "making the bookmark");
    const source = wantedBase(this.#dataset, { argument: "snapshot", text, guid });
    return this.#ports.bookmark(
      source,
      wantedBase(this.#dataset, { argument: "name", text: name, guid }).name,
      { signal },
    );
  }

  destroySnapshot(text: string, options?: DestroySnapshotOptions): Promise<void> {
    const own = ownStrictOptions(options, DESTROY_OPTIONS, "destroying the snapshot");
    return this.#destroy(wantedSnapshot(this.#dataset, { argument: "name", text, guid: own.guid }), own);
  }

  destroyBookmark(text: string, options?: IdentityOptions): Promise<void> {
    const { guid, signal } = ownStrictOptions(options, IDENTITY_OPTIONS, "destroying the bookmark");
    return this.#destroy(
      { ...wantedBase(this.#dataset, { argument: "name", text, guid }), kind: "bookmark" },
      { signal },
    );
  }

  hold(text: string, tag: string, options?: IdentityOptions): Promise<void> {
    const { guid, signal } = ownOptions(options, IDENTITY_OPTIONS, "holding the snapshot");
    checkSnapshotName("tag", tag);
    return this.#ports.hold(wantedSnapshot(this.#dataset, { argument: "snapshot", text, guid }), tag, {
      signal,
    });
  }

  release(text: string, tag: string, options?: IdentityOptions): Promise<void> {
    const { guid, signal } = ownOptions(options, IDENTITY_OPTIONS, "releasing the snapshot");
    checkSnapshotName("tag", tag);
    return this.#ports.release(wantedSnapshot(this.#dataset, { argument: "snapshot", text, guid }), tag, {
      signal,
    });
  }

  at(text: string, options?: IdentityOptions, kind?: HandleKind): Snapshot {
    const { guid } = ownOptions(options, IDENTITY_OPTIONS, "the read");
    return new Snapshot(
      this.#sources,
      wantedSnapshot(this.#dataset, { argument: "snapshot", text, guid }),
      this.#log,
      kind,
    );
  }

  changes(options: ChangesOptions): ChangeList {
    return new ChangeList(this.#sources, this.#dataset, options);
  }

  rollback(snapshot: string, options?: RollbackOptions): Promise<void> {
    return rollback({ sources: this.#sources, dataset: this.#dataset, snapshot }, options);
  }

  clone(snapshot: string, newName: string, options?: CloneOptions): Promise<bigint> {
    return clone({ sources: this.#sources, dataset: this.#dataset, snapshot }, newName, options);
  }

  async #destroy(base: WantedBase, options: SnapshotOptions): Promise<void> {
    await this.#ports.destroy(base, options);
    this.#sources.destroyedCount += 1;
  }
}
