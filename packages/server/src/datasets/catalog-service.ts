/*
 * Answers the members' questions about datasets, and commits their changes (docs/internals/protocols/datasets.md).
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import { gateLockOf, namesMark } from "@holdfast/item-store/internal";
import {
  AllocateIdsRequest,
  CarryOverRequest,
  CreateDatasetRequest,
  DatasetCommand,
  DatasetOutcome,
  DatasetPage,
  type DatasetTree,
  DestroyDatasetRequest,
  EMPTY_BODY,
  FindDatasetRequest,
  findPage,
  ListDatasetsRequest,
  listPage,
  type Operation,
  PromoteRequest,
  RenameDatasetRequest,
  SetPropertiesRequest,
  VolumeStatfs,
} from "@holdfast/volume/internal";
import type { MessageCodec } from "@holdfast/wire-format";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { withSpace } from "../space/with-space.ts";
import { carryOver, checkCarriedOver } from "./carry-over.ts";
import { createDataset, doomedBy, renameDataset } from "./naming.ts";
import { Objection } from "./objection.ts";
import { occupiedRanges } from "./occupied-ranges.ts";
import { allocateIds, livingDataset, promote, setProperties } from "./properties.ts";

/**
 * Thrown to undo the destruction of a dataset, if the server does not hold the write lock (gate) of every dataset in
 * its subtree yet.
 */
const GATE_OPEN = new Error("the destruction needs further gates");

/**
 * The most attempts to destroy a dataset. Each must hold the write locks (gates) of the whole subtree, and fails if
 * members have meanwhile created or used further datasets there.
 */
const DESTROY_ATTEMPTS_MAX = 16;

/** The datasets tree at one server. */
export class CatalogService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [DatasetCommand.find, this.#question(FindDatasetRequest, findPage)],
    [DatasetCommand.list, this.#question(ListDatasetsRequest, listPage)],
    [DatasetCommand.create, this.#change(CreateDatasetRequest, (...call) => this.#create(...call))],
    [DatasetCommand.rename, this.#change(RenameDatasetRequest, (...call) => this.#rename(...call))],
    [DatasetCommand.destroy, this.#change(DestroyDatasetRequest, (...call) => this.#destroy(...call))],
    [
      DatasetCommand.setProperties,
      this.#change(SetPropertiesRequest, (...call) => this.#setProperties(...call)),
    ],
    [DatasetCommand.promote, this.#change(PromoteRequest, (...call) => this.#promote(...call))],
    [DatasetCommand.allocateIds, this.#change(AllocateIdsRequest, (_rid, ids) => this.#allocateIds(ids))],
    [DatasetCommand.carryOver, (_rid, body) => this.#carryOver(CarryOverRequest.decode(body))],
    [DatasetCommand.statfs, () => this.#statfs()],
    [DatasetCommand.deletedBlocks, () => this.#deletedBlocks()],
  ]);
  readonly #context: ServiceContext;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  #question<R>(
    codec: MessageCodec<R>,
    look: (tree: DatasetTree, request: R) => Promise<DatasetPage>,
  ): Handler {
    return async (_rid, body) => {
      const [request, { committer }] = [codec.decode(body), this.#context];
      checkCarriedOver(committer.committed);
      return DatasetPage.encode(await committer.readCommitted(({ datasets }) => look(datasets, request)));
    };
  }

  #change<R extends Operation>(
    codec: MessageCodec<R>,
    make: (rid: bigint, request: R) => Promise<Uint8Array>,
  ): Handler {
    return async (rid, body) => {
      const [request, { committer, compactor }] = [codec.decode(body), this.#context];
      checkCarriedOver(committer.committed);
      try {
        return await withSpace(compactor, false, () => make(rid, request));
      } catch (error) {
        if (!(error instanceof Objection)) throw error;
        // The request was refused, but the refusal may rest on uncommitted changes or on the stale tree of a deposed
        // server. Or a former server has already executed this very operation. So the committed state is confirmed and
        // searched for its result first.
        const known = await committer.readCommitted(({ members }) => members.result(rid, request.operation));
        return known ?? DatasetOutcome.encode({ value: 0n, problem: error.problem, name: error.dataset });
      }
    };
  }

  #once(
    rid: bigint,
    operation: Operation,
    apply: (trees: VolumeTrees) => Promise<bigint | void>,
  ): Promise<Uint8Array> {
    return this.#context.operations.once(rid, operation, async (trees) => done((await apply(trees)) ?? 0n));
  }

  #create(rid: bigint, request: CreateDatasetRequest): Promise<Uint8Array> {
    return this.#once(rid, request, async (trees) => {
      const dataset = await createDataset(trees, request.name, { ...request, createdMs: this.#wallMs() });
      await setProperties(trees, dataset, request);
      return dataset.id;
    });
  }

  #rename(rid: bigint, request: RenameDatasetRequest): Promise<Uint8Array> {
    return this.#once(rid, request, (trees) =>
      renameDataset(trees, { ...request, createdMs: this.#wallMs() }),
    );
  }

  async #destroy(rid: bigint, request: DestroyDatasetRequest): Promise<Uint8Array> {
    const { committer, locks, operationHost } = this.#context;
    for (let attempt = 1; attempt <= DESTROY_ATTEMPTS_MAX; attempt += 1) {
      const { ids } = await committer.read(({ datasets }) => doomedBy(datasets, request));
      const shut = new Set(ids);
      const commit = async (): Promise<Uint8Array> => {
        if (request.isRehearsal) return done(0n);
        const outcome = await this.#once(rid, request, async ({ datasets }) => {
          const doomed = await doomedBy(datasets, request);
          if (doomed.ids.some((id) => !shut.has(id))) throw GATE_OPEN;
          await datasets.destroy(doomed.top);
        });
        operationHost?.onDatasetDestroyed?.();
        return outcome;
      };
      try {
        return await locks.seize(ids.map(gateLockOf), commit);
      } catch (error) {
        if (error !== GATE_OPEN) throw error;
      }
    }
    throw new Objection("growing", request.name);
  }

  async #setProperties(rid: bigint, request: SetPropertiesRequest): Promise<Uint8Array> {
    const { datasets, locks } = this.#context;
    const { id, isReadOnly, isPlaceholder, isRehearsal, user } = request;
    const commit = async (): Promise<Uint8Array> => {
      if (isRehearsal) return done(0n);
      const hasItems = isPlaceholder === true && (await occupiedRanges(this.#context, id, 1)).length > 0;
      return await this.#once(rid, request, async (trees) => {
        const dataset = await livingDataset(trees.datasets, request);
        // Only an empty dataset may become a placeholder, because replication replaces a placeholder without asking.
        if (isPlaceholder === true && (hasItems || (await trees.datasets.bases.hasAny([id]))))
          throw new Objection("used", dataset.name);
        await setProperties(trees, dataset, request);
      });
    };
    const change = (): Promise<Uint8Array> =>
      isReadOnly === true || isPlaceholder === true ? datasets.bar(id, commit) : commit();
    // A change between plain dataset and collection takes the dataset's gate (its lock), so that members look the kind
    // up again.
    const mayChangeKind = namesMark(Object.fromEntries(user.map(({ name, value }) => [name, value])));
    const outcome = await (mayChangeKind ? locks.seize([gateLockOf(id)], change) : change());
    if (isPlaceholder === false) this.#context.hooks().datasetPromoted();
    return outcome;
  }

  async #promote(rid: bigint, request: PromoteRequest): Promise<Uint8Array> {
    const outcome = await this.#once(rid, request, (trees) => promote(trees, request, this.#wallMs()));
    this.#context.hooks().datasetPromoted();
    return outcome;
  }

  /**
   * For reserved ids the commit is only its check, which shows that no successor has given greater ones (X8). The result is not
   * stored, since that would need a record: a repeated request gets new ids.
   */
  async #allocateIds(request: AllocateIdsRequest): Promise<Uint8Array> {
    return done(await this.#context.committer.mutate(({ datasets }) => allocateIds(datasets, request)));
  }

  async #carryOver(request: CarryOverRequest): Promise<Uint8Array> {
    await this.#context.committer.mutate((trees) => carryOver(trees, request));
    return EMPTY_BODY;
  }

  #statfs(): Promise<Uint8Array> {
    const { committer, sizes } = this.#context;
    return committer.readCommitted(async ({ free, dataBlocks }) =>
      VolumeStatfs.encode({
        blockBytes: BLOCK_BYTES,
        totalBlocks: BigInt(dataBlocks),
        freeBlocks: BigInt(free.freeBlocks),
        availableBlocks: BigInt(Math.max(0, (await free.wholeBlocks()) - sizes.kept.data)),
      }),
    );
  }

  /**
   * Estimates the blocks that deletions will free, assuming that each hides one item of average size. With snapshots, which may keep
   * those items, the estimate is 0.
   */
  async #deletedBlocks(): Promise<Uint8Array> {
    const { view, bases } = await this.#context.compactor.lookWithBases();
    const hasSnapshots = [...bases.values()].some(({ snapshots }) => snapshots.length > 0);
    let [blocks, items, deletions] = [0, 0, 0];
    for (const { extent, itemCount, tombstoneCount } of hasSnapshots ? [] : view.levels.flat()) {
      blocks += extent.lengthBlocks;
      items += itemCount - tombstoneCount;
      deletions += tombstoneCount;
    }
    return done(BigInt(Math.floor(blocks * Math.min(1, deletions / Math.max(1, items)))));
  }

  #wallMs(): number {
    return Math.max(0, Math.floor(this.#context.clock.wallMs()));
  }
}

function done(value: bigint): Uint8Array {
  return DatasetOutcome.encode({ value, problem: undefined, name: "" });
}
