/*
 * The catalog: checks the arguments of calls that name datasets, passes them to the store's directory, and makes handles.
 */
import {
  checkBoolean,
  checkLive,
  checkSignal,
  checkText,
  invariant,
  type Logger,
  optionsOf,
  signalOf,
  type SignalOptions,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import {
  checkDatasetName,
  type CreateDatasetOptions,
  createOptionsOf,
  type DatasetDirectory,
  DatasetError,
  type DatasetInfo,
  type DatasetInfosOptions,
  DatasetPort,
  type DatasetProperties,
  type DestroyDatasetOptions,
  existenceOf,
  isCollection,
  isDatasetName,
  MAIN_DATASET,
  MAIN_DATASET_NAME,
  type RenameDatasetOptions,
} from "@holdfast/item-store/internal";
import { Dataset } from "./dataset.ts";
import type { DatasetStore } from "./dataset-store.ts";

/** The datasets of one store. */
export class Catalog {
  readonly #store: DatasetStore;
  readonly #directory: DatasetDirectory;
  readonly #log: Logger;

  constructor(store: DatasetStore, log: Logger = SILENT_LOGGER) {
    this.#store = store;
    this.#log = log;
    invariant(store.directory !== undefined, "the store of a volume has a directory");
    this.#directory = store.directory;
  }

  /**
   * An existing dataset.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`.
   */
  async open(name: string, options?: SignalOptions): Promise<Dataset> {
    return new Dataset(await this.port(name, options));
  }

  /** Like {@link open}, for the port of the dataset. */
  async port(name: string, options?: SignalOptions): Promise<DatasetPort> {
    checkText("name", name);
    const signal = signalOf(options);
    checkLive(signal, "opening the dataset");
    return this.#portOf(
      name,
      name === MAIN_DATASET_NAME ? { id: MAIN_DATASET } : await this.#find(name, signal),
    );
  }

  /**
   * A new dataset.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_EXISTS`; `ERR_HOLDFAST_DATASET_UNKNOWN` for a missing parent.
   * @throws RangeError when a part of the name is not 1 to 255 letters, digits, dots, dashes and underscores.
   */
  async create(name: string, options?: CreateDatasetOptions): Promise<Dataset> {
    return new Dataset(await this.createPort(name, options));
  }

  /** Like {@link create}, for the port of the dataset. */
  async createPort(name: string, options?: CreateDatasetOptions): Promise<DatasetPort> {
    checkNewName("name", name);
    const own = createOptionsOf(options);
    checkLive(own.signal, "creating the dataset");
    return this.#portOf(name, { id: await this.#directory.create(name, own), user: own.properties?.user });
  }

  /**
   * Gives a dataset another name, in one step. Its children come along, and all handles keep working.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`, `ERR_HOLDFAST_DATASET_EXISTS`.
   * @throws RangeError for "main", for a new name below the old one, and for one that {@link create} would refuse.
   */
  async rename(name: string, newName: string, options?: RenameDatasetOptions): Promise<void> {
    refuseMain(name, "renamed");
    checkNewName("newName", newName);
    if (newName.startsWith(`${name}/`))
      throw new RangeError(`the dataset "${name}" cannot move below itself`);
    const own = optionsOf<RenameDatasetOptions>(options, { parents: checkBoolean, signal: checkSignal });
    checkLive(own.signal, "renaming the dataset");
    if (!isDatasetName(name)) throw unknown(name);
    await this.#directory.editor().rename({ name, newName }, own);
  }

  /**
   * Destroys a dataset atomically, after the writes to it that are in flight. The server's member then removes its
   * items.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`.
   * @throws {@link DatasetStateError} `ERR_HOLDFAST_DATASET_NOT_EMPTY`, `ERR_HOLDFAST_DATASET_HELD`.
   * @throws RangeError for "main".
   */
  async destroy(name: string, options?: DestroyDatasetOptions): Promise<void> {
    refuseMain(name, "destroyed");
    const own = optionsOf<DestroyDatasetOptions>(options, {
      recursive: checkBoolean,
      signal: checkSignal,
    });
    checkLive(own.signal, "destroying the dataset");
    await this.#directory.editor().destroy({ name, id: (await this.#find(name, own.signal)).id }, own);
  }

  /** Names of all datasets, in the order of {@link infos}. */
  async list(options?: SignalOptions): Promise<readonly string[]> {
    return (await this.infos({ signal: signalOf(options) })).map(({ name }) => name);
  }

  /**
   * The datasets by name, each directly before those below it. A dataset that is being renamed appears once.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN` for `under`.
   */
  async infos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    const { under, signal } = optionsOf<DatasetInfosOptions>(options, {
      under: checkText,
      signal: checkSignal,
    });
    checkLive(signal, "listing the datasets");
    const infos =
      under === undefined || isDatasetName(under) ? await this.#directory.list({ under, signal }) : [];
    if (under !== undefined && infos.length === 0) throw unknown(under);
    // Slashes are replaced for sorting. They sort after dots and dashes, which would put "a-b" between "a" and "a/b".
    const keyed = infos.map((info) => ({ info, key: info.name.replaceAll("/", " ") }));
    return keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ info }) => info);
  }

  #portOf(
    name: string,
    { id, user = {} }: { readonly id: bigint; readonly user?: DatasetProperties["user"] },
  ): DatasetPort {
    const kind = isCollection({ user }) ? "collection" : "plain";
    const life = id === MAIN_DATASET ? undefined : existenceOf(this.#store, name, id, kind !== "plain");
    return new DatasetPort(this.#store, { id, name, kind }, { log: this.#log, life });
  }

  async #find(name: string, signal: AbortSignal | undefined): Promise<DatasetInfo> {
    const info = isDatasetName(name) ? await this.#directory.find(name, signal) : undefined;
    if (info === undefined) throw unknown(name);
    return info;
  }
}

function unknown(name: string): DatasetError {
  return new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
}

function checkNewName(argument: string, name: string): void {
  checkDatasetName(argument, name);
  if (name === MAIN_DATASET_NAME) throw new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", name);
}

function refuseMain(name: string, done: "renamed" | "destroyed"): void {
  checkText("name", name);
  if (name === MAIN_DATASET_NAME)
    throw new RangeError(`the dataset "${name}" cannot be ${done}: every volume has it`);
}
