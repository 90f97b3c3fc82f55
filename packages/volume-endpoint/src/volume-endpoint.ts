/*
 * A volume as sender and receiver of a replication. Its root is a dataset, or the whole volume; the volume itself is no dataset, and is
 * not listed.
 */
import {
  checkLive,
  checkSignal,
  checkText,
  COPY_MARK,
  type DatasetSettings,
  type DatasetState,
  type DatasetVersion,
  defer,
  type EndpointTraits,
  hexId,
  HoldfastError,
  integerIn,
  type LackingObjects,
  MIB,
  type ObjectsPage,
  optionsOf,
  type PartialReceive,
  pathOperand,
  suggestedCommand,
  type TransferStep,
  type TransferStream,
  unlessError,
  type VolumeCalls,
} from "@holdfast/environment/internal";
import {
  checkDatasetName,
  type DatasetInfo,
  isCollection,
  MAIN_DATASET,
} from "@holdfast/item-store/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import { NoSpaceError } from "@holdfast/volume";
import { partialsOf, stateOf } from "./dataset-states.ts";
import { collectionInMain, VolumeEndpointError } from "./endpoint-error.ts";
import { type EndpointOptions, VOLUME_TRAITS, type VolumeEndpoint } from "./endpoint-options.ts";
import { type EndpointParts, GONE } from "./endpoint-parts.ts";
import { checkGiven, checkStoreNames } from "./given-stores.ts";
import { changesOf, ITEM_HEADER_BYTES, receiveItems, sendItems } from "./item-stream.ts";
import { destroyBookmarks, holdStep, moveBookmark, releaseHolds } from "./job-marks.ts";
import { keyBefore } from "./key-position.ts";
import { ObjectGuard } from "./object-guard.ts";
import { namedObjects, objectsReceivedFor, storedObjects } from "./object-lists.ts";
import { receiveObjects, sendObjects } from "./object-stream.ts";
import { ReceivedObjects } from "./received-objects.ts";
import { rollBackReplica } from "./roll-back-replica.ts";
import { tokenEpochProperties } from "./sent-token-epoch.ts";
import { describeStores, takeStore } from "./store-settings.ts";
import { FRAME_BYTES_MAX, FrameReader } from "./stream-frames.ts";
import type { EndpointMember } from "./endpoint-member.ts";
import { adoptObjects, replicaUpkeep } from "./replica-upkeep.ts";

// For tools that read or write streams without a volume.
const FRAME_BYTES = 256 * 1024;

/**
 * The default size of the parts in which a large object is received. Each part costs a commit, during which the stream
 * waits.
 */
const OBJECT_PART_BYTES = 64 * MIB;

/** The versions of this many datasets are requested concurrently. */
const LISTED_AT_ONCE = 16;

/** Makes an endpoint. */
export function volumeEndpoint(parts: EndpointParts, given?: EndpointOptions): VolumeEndpoint {
  const options = optionsOf<EndpointOptions>(given, {
    dataset: checkText,
    stores: checkStoreNames,
    url: checkText,
    frameBytes: integerIn(1, FRAME_BYTES_MAX),
    objectPartBytes: integerIn(MIB, Number.MAX_SAFE_INTEGER),
    signal: checkSignal,
  });
  checkLive(options.signal, "making the endpoint");
  if (options.dataset !== undefined) checkDatasetName("dataset", options.dataset);
  return new Endpoint({ ...parts, givenStores: options.stores && new Set(options.stores) }, options);
}

class Endpoint implements VolumeEndpoint {
  readonly volume: VolumeCalls;
  readonly #parts: EndpointParts;
  readonly #member: EndpointMember;
  readonly #root: string;
  readonly #url: string;
  readonly #frameBytes: number;
  readonly #partBytes: number;
  readonly #guard: ObjectGuard;

  constructor(
    parts: EndpointParts,
    { dataset = "", url, frameBytes = FRAME_BYTES, objectPartBytes = OBJECT_PART_BYTES }: EndpointOptions,
  ) {
    const identity = hexId(parts.member.fsid);
    this.#parts = parts;
    this.#member = parts.member;
    this.#root = dataset;
    this.#url = url ?? identity;
    this.#frameBytes = frameBytes;
    this.#partBytes = objectPartBytes;
    this.#guard = new ObjectGuard(parts, dataset);
    this.volume = {
      describe: async () => ({ url: this.#url, identity, sizeBytes: parts.sizeBytes }),
      // Creating the volume does nothing here, because this endpoint's volume is already open.
      create: async () => {},
      namedObjects: async (path, step, position, signal) =>
        await namedObjects(parts, await this.#open(path, signal), {
          ...changesOf(step, signal),
          after: keyBefore(position),
        }),
      storedObjects: async (position, signal) =>
        dataset === "" ? await storedObjects(parts, position, signal) : { sender: identity, objects: [] },
      lackingObjects: (path, page, signal) => this.#lackingObjects(path, page, signal),
      sweepObjects: () => this.#guard.sweep("for-items"),
      upkeep: replicaUpkeep(parts, dataset),
      copying: {
        stores: async (position, signal) => ({
          ...(await describeStores(parts, position, signal)),
          isWhole: dataset === "",
        }),
        putStore: (store, signal) => takeStore(parts, store, signal),
        putSettings: (path, settings, signal) => this.#putSettings(path, settings, signal),
        rollBack: async (path, to, signal) =>
          await rollBackReplica(await this.#open(path, signal), to, signal),
        receivedObjects: async (paths, position, signal) =>
          await objectsReceivedFor(parts, await this.#idsOf(paths, signal), { position, signal }),
        releaseObjects: async (objects) => this.#guard.releaseObjects(objects),
        sweepReleased: () => this.#guard.sweep("released"),
      },
    };
  }

  nameOf(path: string): string {
    const name = this.#whole(path);
    return name === "" ? this.#url : `${this.#url}#${name}`;
  }

  async traits(): Promise<EndpointTraits> {
    return VOLUME_TRAITS;
  }

  async *datasets(signal?: AbortSignal): AsyncGenerator<DatasetState> {
    const partials = await partialsOf(this.#member, signal);
    const infos =
      (await unlessError(this.#member.datasetInfos({ under: this.#root || undefined, signal }), ...GONE)) ??
      [];
    for (let at = 0; at < infos.length; at += LISTED_AT_ONCE) {
      const states = await Promise.all(
        infos
          .slice(at, at + LISTED_AT_ONCE)
          .map((info) => this.#stateOf(info, partials.get(info.id), signal)),
      );
      yield* states.filter((state) => state !== undefined);
    }
  }

  async dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined> {
    const info = await this.#info(path, signal);
    return info && (await this.#stateOf(info, (await partialsOf(this.#member, signal)).get(info.id), signal));
  }

  async createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void> {
    await this.#member.snapshot(
      paths.map((path) => this.#whole(path)),
      name,
      { signal },
    );
  }

  async destroySnapshots(
    path: string,
    versions: readonly DatasetVersion[],
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = await unlessError(this.#open(path, signal), ...GONE);
    if (dataset === undefined) return;
    let held: Error | undefined;
    for (const { name, guid } of versions)
      await unlessError(dataset.destroySnapshot(name, { guid, signal }), ...GONE).catch((error: unknown) => {
        if (!(error instanceof HoldfastError) || error.code !== "ERR_HOLDFAST_SNAPSHOT_HELD") throw error;
        held ??= error;
      });
    if (held !== undefined) throw held;
  }

  async protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void> {
    await holdStep(await this.#open(path, signal), step, { job, signal });
  }

  async estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined> {
    if (step.objects !== undefined) return undefined;
    const { itemCount, sizeBytes } = await (
      await this.#open(path, signal)
    ).estimateChanges(changesOf(step, signal));
    return sizeBytes + itemCount * ITEM_HEADER_BYTES;
  }

  async *send(path: string, step: TransferStep, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    if (step.through.length > 0)
      throw new RangeError("a stream of a volume must contain exactly one snapshot");
    if (step.objects !== undefined) return yield* sendObjects(this.#parts, step, signal);
    const dataset = await this.#open(path, signal);
    const epoch = tokenEpochProperties(
      await this.#member.receiving.tokenEpoch({ signal }),
      step.to.createdMs,
    );
    // The user property that marks a dataset as a copy (`COPY_MARK`) is not sent: the receiver keeps its own.
    const {
      user: { [COPY_MARK]: _, ...user },
      ...info
    } = await dataset.info({ signal });
    yield* sendItems(dataset, step, { info: { ...info, user }, frameBytes: this.#frameBytes, epoch, signal });
  }

  async settle(
    path: string,
    to: DatasetVersion | undefined,
    job: string,
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = await unlessError(this.#open(path, signal), ...GONE);
    if (dataset === undefined) return;
    if (to !== undefined)
      await unlessError(moveBookmark(dataset, to, { job, signal }), "ERR_HOLDFAST_DATASET_DESTROYED");
    await unlessError(releaseHolds(dataset, { job, signal }), ...GONE);
  }

  async forget(path: string, job: string, signal?: AbortSignal): Promise<void> {
    const dataset = await unlessError(this.#open(path, signal), ...GONE);
    if (dataset === undefined) return;
    await releaseHolds(dataset, { job, signal });
    await destroyBookmarks(dataset, { job, signal });
  }

  async createPlaceholder(path: string, signal?: AbortSignal): Promise<void> {
    await this.#makePlace(this.#whole(path), signal);
  }

  async discardPartial(path: string, signal?: AbortSignal): Promise<void> {
    await this.#member.receiving.discard(this.#whole(path), { signal });
  }

  async receive(
    path: string,
    step: TransferStep,
    bytes: TransferStream,
    signal?: AbortSignal,
  ): Promise<void> {
    if (this.#whole(path) === "")
      throw new RangeError(`${this.#url} is a whole volume: name the dataset that is to receive`);
    const frames = new FrameReader(bytes, signal);
    using _ = defer(() => frames.close());
    try {
      if (step.objects === undefined) await this.#receiveItems(path, { step, frames }, signal);
      else await this.#receiveObjects(path, { step, frames }, signal);
    } catch (error) {
      // A lack of space is reported as a full target. If the error came from the sender, the code that runs the
      // transfer reports the sender's error instead.
      throw error instanceof NoSpaceError ? this.#full(error) : error;
    }
  }

  async adoptObjects(path: string, signal?: AbortSignal): Promise<void> {
    const { id } = await (await this.#open(path, signal)).info({ signal });
    await adoptObjects(this.#parts, id, signal);
  }

  close(): Promise<void> {
    return this.#guard.close();
  }

  async #receiveItems(
    path: string,
    { step, frames }: { readonly step: TransferStep; readonly frames: FrameReader },
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = this.#whole(path);
    const checkReady = (): void => {
      if (step.namesObjects === true) this.#guard.check(path);
    };
    try {
      await this.#makePlace(parentOf(dataset), signal);
      await receiveItems(this.#member, frames, { dataset, step, checkReady, signal });
    } catch (error) {
      const isDiverged = error instanceof HoldfastError && error.code === "ERR_HOLDFAST_RECEIVE_DIVERGED";
      throw isDiverged ? this.#conflict(path, await this.dataset(path, signal), error) : error;
    } finally {
      await this.#guard.release(path);
    }
  }

  async #receiveObjects(
    path: string,
    { step, frames }: { readonly step: TransferStep; readonly frames: FrameReader },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.createPlaceholder(path, signal);
    const info = await (await this.#open(path, signal)).info({ signal });
    await this.#checkReceivable(path, info, signal);
    const objects = new ReceivedObjects(this.#parts, {
      root: this.#root,
      dataset: info.id,
      partBytes: this.#partBytes,
      step,
      signal,
    });
    try {
      await receiveObjects(
        frames,
        (sender, object, next) =>
          objects.put({ sender, dataset: info.id, isWithStore: step.isOfStores }, object, next),
        signal,
      );
    } finally {
      await objects.finish();
    }
  }

  async #putSettings(
    path: string,
    { isReadOnly, user }: DatasetSettings,
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = await this.#open(path, signal);
    const info = await dataset.info({ signal });
    await this.#checkReceivable(path, info, signal);
    if (info.id === MAIN_DATASET && isCollection({ user }) && !isCollection(info)) throw collectionInMain();
    // An empty `main` that is to receive a replicated copy becomes a placeholder until its first stream arrives, so
    // that it is not mistaken for an empty database.
    const isAwaited = COPY_MARK in user && !info.isReceiving && !info.isPlaceholder;
    // If the dataset lacks the property that marks it as a copy, it was promoted. Objects that were received for it
    // earlier now belong to its users.
    if (isAwaited && !(COPY_MARK in info.user)) await adoptObjects(this.#parts, info.id, signal);
    await dataset.setProperties(
      { readOnly: isReadOnly, user, ...(isAwaited && { placeholder: true }) },
      { signal },
    );
  }

  async #idsOf(paths: readonly string[], signal?: AbortSignal): Promise<ReadonlySet<bigint>> {
    const names = new Set(paths.map((path) => this.#whole(path)));
    const infos = await this.#member.datasetInfos({ signal });
    return new Set(infos.filter(({ name }) => names.has(name)).map(({ id }) => id));
  }

  async #lackingObjects(
    path: string | undefined,
    page: ObjectsPage,
    signal?: AbortSignal,
  ): Promise<LackingObjects> {
    let info: DatasetInfo | undefined;
    if (path !== undefined) {
      for (const { store } of page.objects) checkGiven(this.#parts, store);
      info = await this.#info(path, signal);
      if (info !== undefined) await this.#checkReceivable(path, info, signal);
      if (page.isOfStores !== true) await this.#guard.keep(path, signal);
    }
    const { peers } = page;
    return await new ReceivedObjects(this.#parts, {
      root: this.#root,
      dataset: info?.id,
      partBytes: this.#partBytes,
      peers: peers && (() => this.#idsOf(peers, signal)),
      signal,
    }).lacking(page);
  }

  /**
   * Throws unless the dataset is a replica, a placeholder or vacant. The server would refuse received items anyway, but
   * objects arrive earlier and must not be replaced either.
   */
  async #checkReceivable(path: string, info: DatasetInfo, signal?: AbortSignal): Promise<void> {
    if (info.isReceiving || info.isPlaceholder) return;
    const state = await this.#stateOf(info, undefined, signal);
    if (state?.isVacant !== true) throw this.#conflict(path, state);
  }

  #full(cause: Error): Error {
    return new VolumeEndpointError(
      "ERR_HOLDFAST_REPLICA_FULL",
      `${this.#url} is full: destroy old snapshots there, or replicate to a larger volume. To see what takes its space: \`${suggestedCommand(["holdfast", "df", pathOperand(this.#url)])}\``,
      { cause },
    );
  }

  #conflict(path: string, state: DatasetState | undefined, cause?: Error): Error {
    const name = this.nameOf(path);
    const newest = state?.versions.findLast(({ kind }) => kind === "snapshot")?.name;
    const reset =
      newest === undefined
        ? ""
        : ` To discard all changes after ${JSON.stringify(newest)} and go on: \`holdfast replicate reset ${suggestedCommand([pathOperand(`${name}@${newest}`)])}\`.`;
    return new VolumeEndpointError(
      "ERR_HOLDFAST_REPLICA_CONFLICT",
      `${name} has diverged: it is not a replica, or differs from its newest snapshot.${reset} To keep it and start anew: \`holdfast replicate set-aside ${suggestedCommand([pathOperand(name)])}\`.`,
      { cause },
    );
  }

  /** Makes a missing dataset and its missing ancestors, as placeholders. */
  async #makePlace(name: string, signal?: AbortSignal): Promise<void> {
    if (name === "" || (await unlessError(this.#member.dataset(name, { signal }), ...GONE)) !== undefined)
      return;
    await this.#makePlace(parentOf(name), signal);
    await unlessError(
      this.#member.createDataset(name, { properties: { placeholder: true }, signal }),
      "ERR_HOLDFAST_DATASET_EXISTS",
    );
  }

  async #stateOf(
    info: DatasetInfo,
    partial: PartialReceive | undefined,
    signal?: AbortSignal,
  ): Promise<DatasetState | undefined> {
    const state = await unlessError(stateOf(this.#member, info, signal), ...GONE);
    const path = this.#root === "" ? info.name : info.name.slice(this.#root.length + 1);
    return state && { ...state, path, ...(partial === undefined ? {} : { partial }) };
  }

  async #info(path: string, signal?: AbortSignal): Promise<DatasetInfo | undefined> {
    if (this.#whole(path) === "") return undefined;
    return await unlessError(
      this.#open(path, signal).then((dataset) => dataset.info({ signal })),
      ...GONE,
    );
  }

  #open(path: string, signal?: AbortSignal): Promise<Dataset> {
    return this.#member.dataset(this.#whole(path), { signal });
  }

  #whole(path: string): string {
    return [this.#root, path].filter((part) => part !== "").join("/");
  }
}

function parentOf(name: string): string {
  return name.split("/").slice(0, -1).join("/");
}
