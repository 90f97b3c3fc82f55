/*
 * The datasets, snapshots and stores that one session has opened. Opening one asks the server, so the result is cached.
 * Calls that share a cached entry keep their order.
 */
import { errorClass, type ErrorClass, type ErrorOf } from "@holdfast/environment/internal";
import { type Dataset, portOf, type Snapshot } from "@holdfast/datasets/internal";
import { DatasetError, type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import type { ObjectStore } from "@holdfast/object-store";
import type { DatasetName, Source } from "../messages/item-messages.ts";
import type { ServedVolume } from "./served-volume.ts";

/** The most cached entries of each kind. The oldest is evicted, and opened again when it is needed. */
const KEPT_MAX = 256;

/** A client has opened a dataset under a name that now leads to another one. */
interface ReplacedError extends ErrorOf<"ERR_HOLDFAST_DATASET_DESTROYED", { dataset: string }> {}
const ReplacedError: ErrorClass<ReplacedError> = errorClass(
  { name: "ReplacedError", code: "ERR_HOLDFAST_DATASET_DESTROYED", category: "usage" },
  ({ dataset }) =>
    `the dataset that was opened as "${dataset}" has been renamed or destroyed, so this call had no effect; open it again`,
);

/** The cache of the datasets, snapshots and stores that one client's session has opened. */
export class Openings {
  readonly #volume: ServedVolume;
  readonly #datasets: Map<string, Promise<Dataset>> = new Map();
  readonly #lookUps: Map<string, Promise<Dataset>> = new Map();
  readonly #snapshots: Map<string, Promise<Snapshot>> = new Map();
  readonly #stores: Map<string, Promise<ObjectStore>> = new Map();

  constructor(volume: ServedVolume) {
    this.#volume = volume;
  }

  /**
   * Rights are granted by name, so a dataset is always looked up by its name. The id verifies that the name still means
   * the same dataset.
   */
  dataset({ name, id }: DatasetName): Promise<Dataset> {
    if (id === undefined) return this.#lookUp(name);
    return kept(this.#datasets, `${id} ${name}`, async () => {
      const dataset = await this.#volume.dataset(name);
      if ((await dataset.info()).id !== id) throw new ReplacedError({ dataset: name });
      return dataset;
    });
  }

  /**
   * Looks up the dataset that has this name now, without the cache. A cached handle could follow a rename to a name for
   * which the key has no rights.
   */
  async present(name: string, id: bigint | undefined): Promise<Dataset> {
    if (id === undefined) return await this.#volume.dataset(name);
    const dataset = await this.#volume.dataset(name).catch((error: unknown) => {
      throw error instanceof DatasetError ? new ReplacedError({ dataset: name }) : error;
    });
    if ((await dataset.info()).id !== id) throw new ReplacedError({ dataset: name });
    return dataset;
  }

  items({ dataset, snapshot }: Source): Promise<Dataset | Snapshot> {
    if (snapshot === undefined) return this.dataset(dataset);
    const { name, guid } = snapshot;
    if (dataset.id === undefined || guid === undefined)
      return this.dataset(dataset).then((items) => items.at(name, { guid }));
    return kept(this.#snapshots, JSON.stringify([dataset.name, name, guid]), async () =>
      (await this.dataset(dataset)).at(name, { guid }),
    );
  }

  store(name: string): Promise<ObjectStore> {
    return kept(this.#stores, name, () => this.#volume.objects(name, { create: false }));
  }

  /** Drops the cached handle of a store, because its name may belong to a new store by now. */
  forgetStore(name: string): void {
    this.#stores.delete(name);
  }

  /**
   * Drops the cached handle of a dataset that its first receive has changed from plain to collection or the reverse.
   * That handle is invalid, and the client opens the dataset again.
   */
  async forgetOtherKind(info: DatasetInfo): Promise<void> {
    const name = `${info.id} ${info.name}`;
    const [known] = await Promise.allSettled([this.#datasets.get(name)]);
    if (
      known.status === "fulfilled" &&
      known.value &&
      portOf(known.value).holdsCollection !== isCollection(info)
    )
      this.#datasets.delete(name);
  }

  /** Calls share a look-up that is under way. Later calls look the name up again, because it may then mean another dataset, or none. */
  #lookUp(name: string): Promise<Dataset> {
    const known = this.#lookUps.get(name);
    if (known !== undefined) return known;
    const opening = this.#volume.dataset(name);
    const forget = (): void => void this.#lookUps.delete(name);
    this.#lookUps.set(name, opening);
    opening.then(forget, forget);
    return opening;
  }
}

function kept<T>(openings: Map<string, Promise<T>>, name: string, open: () => Promise<T>): Promise<T> {
  const known = openings.get(name);
  if (known !== undefined) return known;
  const [oldest = ""] = openings.keys();
  if (openings.size >= KEPT_MAX) openings.delete(oldest);
  const opening = open();
  openings.set(name, opening);
  opening.catch(() => openings.delete(name));
  return opening;
}
