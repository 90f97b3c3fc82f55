/*
 * The datasets of a volume, as its server knows them (docs/internals/protocols/datasets.md).
 */
import { cancellable } from "@holdfast/environment/internal";
import {
  type CreateDatasetOptions,
  DatasetDestroyedError,
  type DatasetDirectory,
  type DatasetEditor,
  type DatasetInfo,
  type DatasetInfosOptions,
  datasetOf,
  type DatasetProperties,
  DatasetReadOnlyError,
  type DestroyDatasetOptions,
  MAIN_DATASET,
  type OpenedDataset,
  type RenameDatasetOptions,
  writeBanOf,
} from "@holdfast/item-store/internal";
import { type DatasetStore, ItemCatalog } from "@holdfast/datasets/internal";
import {
  AllocateIdsRequest,
  CARRIED_PER_MESSAGE,
  CarryOverRequest,
  CATALOG_PENDING,
  CreateDatasetRequest,
  DatasetCommand,
  datasetErrorOf,
  DatasetOutcome,
  DatasetPage,
  DestroyDatasetRequest,
  FindDatasetRequest,
  findRequestOf,
  joinPages,
  ListDatasetsRequest,
  type Operation,
  OperationRefusedError,
  PromoteRequest,
  type PropertyChanges,
  type RecallingOperation,
  RenameDatasetRequest,
  SetPropertiesRequest,
} from "@holdfast/volume/internal";
import type { KeyRange } from "@holdfast/wire-format";
import type { ServerLink } from "../link/server-link.ts";

type Link = Pick<ServerLink, "request" | "operation">;
type Signal = AbortSignal | undefined;

/** The directory of one member. */
export class ServerDirectory implements DatasetDirectory, DatasetEditor {
  readonly #link: Link;
  readonly #store: () => DatasetStore;
  #carrying: Promise<void> | undefined;

  constructor(link: Link, store: () => DatasetStore) {
    this.#link = link;
    this.#store = store;
  }

  async find(which: string | bigint, signal: Signal): Promise<DatasetInfo | undefined> {
    const body = FindDatasetRequest.encode(findRequestOf(which));
    return (await joinPages(() => this.#page(DatasetCommand.find, body, signal)))[0];
  }

  list({ under, signal }: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    return joinPages((after) =>
      this.#page(DatasetCommand.list, ListDatasetsRequest.encode({ under, after }), signal),
    );
  }

  create(name: string, { parents = false, properties = {}, signal }: CreateDatasetOptions): Promise<bigint> {
    const fields = { name, parents, ...changesOf(properties) };
    return this.#change(
      DatasetCommand.create,
      (own) => CreateDatasetRequest.encode({ ...own, ...fields }),
      signal,
    );
  }

  editor(): DatasetEditor {
    return this;
  }

  async rename(
    names: { readonly name: string; readonly newName: string },
    { parents = false, signal }: RenameDatasetOptions,
  ): Promise<void> {
    await this.#change(
      DatasetCommand.rename,
      (own) => RenameDatasetRequest.encode({ ...own, ...names, parents }),
      signal,
    );
  }

  destroy(dataset: OpenedDataset, { recursive = false, signal }: DestroyDatasetOptions): Promise<void> {
    return this.#rehearsed(
      DatasetCommand.destroy,
      (own) => DestroyDatasetRequest.encode({ ...own, ...dataset, recursive }),
      signal,
    );
  }

  setProperties(
    dataset: OpenedDataset & Pick<SetPropertiesRequest, "keepsPresent">,
    properties: DatasetProperties,
    signal: Signal,
  ): Promise<void> {
    const fields = { ...dataset, ...changesOf(properties) };
    return this.#rehearsed(
      DatasetCommand.setProperties,
      (own) => SetPropertiesRequest.encode({ ...own, ...fields }),
      signal,
    );
  }

  async promote(dataset: OpenedDataset & Pick<PromoteRequest, "keepsIds">, signal: Signal): Promise<void> {
    await this.#change(
      DatasetCommand.promote,
      (own) => PromoteRequest.encode({ ...own, ...dataset }),
      signal,
    );
  }

  allocateIds(dataset: OpenedDataset, count: number, signal: Signal): Promise<bigint> {
    return this.#change(
      DatasetCommand.allocateIds,
      (own) => AllocateIdsRequest.encode({ ...own, ...dataset, count }),
      signal,
    );
  }

  /** Resolves if the dataset of a lock accepts writes. @throws {@link DatasetReadOnlyError} */
  async checkWritable({ start }: KeyRange): Promise<void> {
    const id = datasetOf(start);
    const info = await this.find(id, undefined);
    if (info === undefined) throw new DatasetDestroyedError(String(id));
    const ban = writeBanOf(info);
    if (ban !== undefined) throw new DatasetReadOnlyError(info.name, ban);
  }

  /** Makes a request that needs the datasets tree. If the server still lacks the catalog of format 1, this member sends it first. */
  async withTree<T>(ask: () => Promise<T>, signal: Signal): Promise<T> {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof OperationRefusedError && error.facts.refusal === CATALOG_PENDING)) throw error;
    }
    this.#carrying ??= this.#carryOver().finally(() => {
      this.#carrying = undefined;
    });
    await cancellable(this.#carrying, signal, "the call on the dataset");
    return await ask();
  }

  /** Sends the catalog of format 1 to the server. Reading under locks waits until the journals of dead members are replayed (X6). */
  async #carryOver(): Promise<void> {
    const catalog = new ItemCatalog(this.#store());
    const send = (part: CarryOverRequest): Promise<unknown> =>
      this.#link.request(DatasetCommand.carryOver, CarryOverRequest.encode(part));
    const all = (await catalog.list({}))
      .filter(({ id }) => id !== MAIN_DATASET)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
    for (let from = 0; from < all.length; from += CARRIED_PER_MESSAGE)
      await send({ datasets: all.slice(from, from + CARRIED_PER_MESSAGE), nextDataset: undefined });
    await send({ datasets: [], nextDataset: await catalog.nextNumber() });
  }

  async #page(command: number, body: Uint8Array, signal: Signal): Promise<DatasetPage> {
    return DatasetPage.decode(await this.withTree(() => this.#link.request(command, body, signal), signal));
  }

  async #change(
    command: number,
    encode: (operation: Operation) => Uint8Array,
    signal: Signal,
  ): Promise<bigint> {
    const reply = await this.withTree(() => this.#link.operation(command, encode, signal), signal);
    const { value, problem, name } = DatasetOutcome.decode(reply);
    if (problem !== undefined) throw datasetErrorOf(problem, name);
    return value;
  }

  async #rehearsed(
    command: number,
    encode: (operation: RecallingOperation) => Uint8Array,
    signal: Signal,
  ): Promise<void> {
    for (const isRehearsal of signal === undefined ? [false] : [true, false])
      await this.#change(command, (operation) => encode({ ...operation, isRehearsal }), signal);
  }
}

function changesOf({
  readOnly: isReadOnly,
  placeholder: isPlaceholder,
  user = {},
}: DatasetProperties): PropertyChanges {
  return { isReadOnly, isPlaceholder, user: Object.entries(user).map(([name, value]) => ({ name, value })) };
}
