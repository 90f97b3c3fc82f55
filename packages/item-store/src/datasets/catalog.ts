/*
 * The catalog: which datasets a volume has, kept as items of dataset 0 so that it is as safe as they are.
 */
import { checkLive, checkText, type Logger, SILENT_LOGGER, utf8 } from "@holdfast/environment";
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import { CATALOG, MAIN_DATASET, Mark, markKey, NEXT_KEY } from "./catalog-keys.ts";
import { batchAcross, type VolumeChange } from "./changes.ts";
import { Dataset, DatasetError, type DatasetStore, type DatasetTransaction } from "./dataset.ts";
import type { DatasetGates } from "./gates.ts";
import { DatasetDestroyedError, Life } from "./life.ts";
import { transactAcross, type VolumeTransaction } from "./volume-transaction.ts";

/** What the catalog keeps of a dataset. */
export interface CatalogEntry {
  /** Number of the dataset, never given twice. */
  readonly id: bigint;
}

/** Layout of a catalog entry. */
export const CatalogEntry: StructCodec<CatalogEntry> = struct("CatalogEntry", { id: u64 });

/** Name of the dataset that every volume has. */
export const MAIN_DATASET_NAME = "main";

/** Names of datasets: what is easy to type and to read, and as long as a file's name. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$/;

/** Bounds around all names; "{" follows "z". */
const ALL_NAMES = { from: "0", to: "{" };

/** The datasets of one store. */
export class Catalog {
  readonly #store: DatasetStore;
  readonly #items: Dataset;
  readonly #log: Logger;

  constructor(store: DatasetStore, log: Logger = SILENT_LOGGER) {
    this.#store = store;
    this.#log = log;
    this.#items = new Dataset(store, "", CATALOG, log);
  }

  /**
   * An existing dataset.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`.
   */
  async open(name: string, signal?: AbortSignal): Promise<Dataset> {
    checkText("name", name);
    checkLive(signal, "opening the dataset");
    if (name === MAIN_DATASET_NAME) return new Dataset(this.#store, name, MAIN_DATASET, this.#log);
    return this.#handle(name, await idOf(name, (key) => this.#items.get(key, signal)));
  }

  /**
   * A new dataset.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_EXISTS`.
   * @throws RangeError when the name is not 1 to 255 letters, digits, dots, dashes and underscores.
   */
  async create(name: string, signal?: AbortSignal): Promise<Dataset> {
    checkNewName("name", name);
    checkLive(signal, "creating the dataset");
    const id = await this.#items.transaction(async (transaction) => {
      if ((await transaction.get(name)) !== undefined)
        throw new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", name);
      const next = await transaction.get(NEXT_KEY);
      const given = next === undefined ? MAIN_DATASET + 1n : CatalogEntry.decode(next).id;
      transaction.put(NEXT_KEY, CatalogEntry.encode({ id: given + 1n }));
      transaction.put(name, CatalogEntry.encode({ id: given }));
      return given;
    }, signal);
    return this.#handle(name, id);
  }

  /**
   * Gives a dataset another name, in one step. Its handles keep working.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`, `ERR_HOLDFAST_DATASET_EXISTS`.
   * @throws RangeError for "main", and for a new name that {@link create} would refuse.
   */
  async rename(name: string, newName: string, signal?: AbortSignal): Promise<void> {
    refuseMain(name, "renamed");
    checkNewName("newName", newName);
    checkLive(signal, "renaming the dataset");
    const change = async (transaction: DatasetTransaction): Promise<void> => {
      const id = await idOf(name, (key) => transaction.get(key));
      if ((await transaction.get(newName)) !== undefined)
        throw new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", newName);
      checkLive(signal, "renaming the dataset");
      transaction.delete(name);
      transaction.put(newName, CatalogEntry.encode({ id }));
      transaction.put(markKey(Mark.renamed, id), "");
    };
    await this.#gates()
      .of(CATALOG)
      .shut(() => this.#items.transaction(change), signal);
  }

  /**
   * Ends a dataset, in one step, after the writes to it that are under way. The server's member then removes its items (remains.ts).
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`.
   * @throws RangeError for "main".
   */
  async destroy(name: string, signal?: AbortSignal): Promise<void> {
    refuseMain(name, "destroyed");
    checkLive(signal, "destroying the dataset");
    const gates = this.#gates();
    const id = await idOf(name, (key) => this.#items.get(key, signal));
    const change = async (transaction: DatasetTransaction): Promise<void> => {
      // Another dataset has taken the name meanwhile. The name was free in between, and the caller cannot have meant the new one.
      if ((await idOf(name, (key) => transaction.get(key))) !== id)
        throw new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
      checkLive(signal, "destroying the dataset");
      transaction.delete(name);
      transaction.delete(markKey(Mark.renamed, id));
      transaction.put(markKey(Mark.destroyed, id), "");
    };
    // Without the signal: the gates stay shut until the outcome is known.
    const commit = async (): Promise<void> => {
      await gates.of(CATALOG).shut(() => this.#items.transaction(change));
      gates.onCatalogChange();
    };
    await gates.of(id).shut(commit, signal);
  }

  /** Names of all datasets, in order. One that is being renamed appears once. */
  async list(signal?: AbortSignal): Promise<readonly string[]> {
    checkLive(signal, "listing the datasets");
    const read = async (): Promise<readonly string[]> => {
      const names = [MAIN_DATASET_NAME];
      for await (const { key } of this.#items.scan({ ...ALL_NAMES, ...(signal && { signal }) }))
        names.push(utf8.decode(key));
      return names.sort();
    };
    return await (this.#store.gates?.of(CATALOG).inside(read, signal) ?? read());
  }

  /** The created datasets with their numbers, for display: one that is being renamed may come twice, or not at all. */
  async *entries(signal: AbortSignal): AsyncGenerator<CatalogEntry & { readonly name: string }> {
    for await (const { key, value } of this.#items.scan({ ...ALL_NAMES, signal }))
      yield { ...CatalogEntry.decode(value), name: utf8.decode(key) };
  }

  /** Like {@link Dataset.transaction}, over any datasets of this store. */
  transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, signal?: AbortSignal): Promise<T> {
    return transactAcross(this.#store, run, signal);
  }

  /** Like {@link Dataset.batch}, over any datasets of this store. */
  batch(changes: readonly VolumeChange[], signal?: AbortSignal): Promise<void> {
    return batchAcross(this.#store, changes, signal);
  }

  #handle(name: string, id: bigint): Dataset {
    const { gates } = this.#store;
    // The name first: a rename between the two reads has set the mark.
    const verify = async (signal: AbortSignal | undefined): Promise<void> => {
      const entry = await this.#items.get(name, signal);
      if (entry !== undefined && CatalogEntry.decode(entry).id === id) return;
      if ((await this.#items.get(markKey(Mark.renamed, id), signal)) === undefined)
        throw new DatasetDestroyedError(name);
    };
    return new Dataset(this.#store, name, id, this.#log, gates && new Life(id, gates, verify));
  }

  #gates(): DatasetGates {
    const { gates } = this.#store;
    if (gates === undefined) throw new TypeError("renaming and destroying datasets needs an ItemStore");
    return gates;
  }
}

async function idOf(name: string, get: (key: string) => Promise<Uint8Array | undefined>): Promise<bigint> {
  const entry = NAME.test(name) ? await get(name) : undefined;
  if (entry === undefined) throw new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
  return CatalogEntry.decode(entry).id;
}

function checkNewName(argument: string, name: string): void {
  checkText(argument, name);
  if (!NAME.test(name))
    throw new RangeError(
      `"${name}" cannot name a dataset: 1 to 255 letters, digits, dots, dashes and underscores can, with a letter or digit first`,
    );
  if (name === MAIN_DATASET_NAME) throw new DatasetError("ERR_HOLDFAST_DATASET_EXISTS", name);
}

function refuseMain(name: string, done: "renamed" | "destroyed"): void {
  checkText("name", name);
  if (name === MAIN_DATASET_NAME)
    throw new RangeError(`the dataset "${name}" cannot be ${done}: every volume has it`);
}
