/*
 * A part of a side as a side of its own: for whoever is given more than a replication is about.
 */
import type {
  DatasetOmission,
  DatasetReceiver,
  DatasetSender,
  DatasetState,
  DatasetVersion,
  EndpointTraits,
  StreamBypass,
  TransferStep,
  TransferStream,
  VolumeCalls,
} from "@holdfast/environment";
import { objectWith } from "@holdfast/environment/stable";
import { checkPath } from "./remote/endpoint-messages.ts";

type Endpoint = DatasetSender & DatasetReceiver;

/** Returns the part of `endpoint` at `path` and below; "" selects all of it. Closing the result closes `endpoint`. */
export function endpointBelow(endpoint: Endpoint, path: string): Endpoint {
  objectWith("datasets", "dataset", "nameOf")("endpoint", endpoint);
  checkPath("path", path);
  return path === "" ? endpoint : new EndpointBelow(endpoint, path);
}

class EndpointBelow implements DatasetSender, DatasetReceiver {
  readonly volume: VolumeCalls | undefined;
  readonly forget: DatasetSender["forget"];
  readonly bases: DatasetSender["bases"];
  readonly storageId: DatasetReceiver["storageId"];
  readonly #endpoint: Endpoint;
  readonly #root: string;

  constructor(endpoint: Endpoint, root: string) {
    this.#endpoint = endpoint;
    this.#root = root;
    const forget = endpoint.forget?.bind(endpoint);
    this.forget = forget && ((path, ...rest) => forget(this.#whole(path), ...rest));
    const bases = endpoint.bases?.bind(endpoint);
    this.bases = bases && ((path, signal) => bases(this.#whole(path), signal));
    this.storageId = endpoint.storageId?.bind(endpoint);
    const { volume } = endpoint;
    const rollBack = volume?.copying.rollBack;
    this.volume = volume && {
      describe: (signal) => volume.describe(signal),
      create: (...call) => volume.create(...call),
      namedObjects: (path, ...rest) => volume.namedObjects(this.#whole(path), ...rest),
      storedObjects: async () => ({ sender: "", objects: [] }),
      lackingObjects: (path, page, signal) =>
        volume.lackingObjects(
          path === undefined ? path : this.#whole(path),
          { ...page, peers: page.peers?.map((peer) => this.#whole(peer)) },
          signal,
        ),
      sweepObjects: (signal) => volume.sweepObjects(signal),
      upkeep: {
        // A copy of a part is no backup of the volume.
        recordBackup: async () => {},
        passObjects: (paths, heir, ...rest) =>
          volume.upkeep.passObjects(
            paths.map((path) => this.#whole(path)),
            this.#whole(heir),
            ...rest,
          ),
        renameReplica: async (path, newPath, signal) =>
          await volume.upkeep.renameReplica(this.#below(path), this.#below(newPath), signal),
        destroyReplica: async (path, signal) => await volume.upkeep.destroyReplica(this.#below(path), signal),
      },
      copying: {
        stores: async (...call) => ({ ...(await volume.copying.stores(...call)), isWhole: false }),
        putStore: (...call) => volume.copying.putStore(...call),
        putSettings: (path, ...rest) => volume.copying.putSettings(this.#whole(path), ...rest),
        rollBack: rollBack && ((path, ...rest) => rollBack(this.#whole(path), ...rest)),
        receivedObjects: (paths, ...rest) =>
          volume.copying.receivedObjects(
            paths.map((path) => this.#whole(path)),
            ...rest,
          ),
        releaseObjects: (...call) => volume.copying.releaseObjects(...call),
        sweepReleased: (signal) => volume.copying.sweepReleased(signal),
      },
    };
  }

  nameOf(path: string): string {
    return this.#endpoint.nameOf(this.#whole(path));
  }

  async traits(signal?: AbortSignal): Promise<EndpointTraits> {
    const traits = await this.#endpoint.traits(signal);
    return traits.isRootFixed === true ? { ...traits, isRootFixed: false } : traits;
  }

  async *datasets(signal?: AbortSignal): AsyncGenerator<DatasetState> {
    for await (const state of this.#endpoint.datasets(signal)) {
      if (state.path === this.#root) yield { ...state, path: "" };
      else if (state.path.startsWith(`${this.#root}/`))
        yield { ...state, path: state.path.slice(this.#root.length + 1) };
    }
  }

  async dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined> {
    const state = await this.#endpoint.dataset(this.#whole(path), signal);
    return state === undefined ? undefined : { ...state, path };
  }

  async omissions(signal?: AbortSignal): Promise<readonly DatasetOmission[]> {
    const all = (await this.#endpoint.omissions?.(signal)) ?? [];
    return all
      .filter(({ path }) => `${path}/`.startsWith(`${this.#root}/`))
      .map(({ path, reason }) => ({ path: path.slice(this.#root.length + 1), reason }));
  }

  async takeWarnings(signal?: AbortSignal): Promise<readonly string[]> {
    return (await this.#endpoint.takeWarnings?.(signal)) ?? [];
  }

  createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.createSnapshots(
      paths.map((path) => this.#whole(path)),
      name,
      signal,
    );
  }

  destroySnapshots(path: string, versions: readonly DatasetVersion[], signal?: AbortSignal): Promise<void> {
    return this.#endpoint.destroySnapshots(this.#whole(path), versions, signal);
  }

  protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.protect(this.#whole(path), step, job, signal);
  }

  estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined> {
    return this.#endpoint.estimateBytes(this.#whole(path), step, signal);
  }

  send(
    path: string,
    step: TransferStep,
    signal?: AbortSignal,
    bypass?: StreamBypass,
  ): AsyncIterable<Uint8Array> {
    return this.#endpoint.send(this.#whole(path), step, signal, bypass);
  }

  settle(path: string, to: DatasetVersion | undefined, job: string, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.settle(this.#whole(path), to, job, signal);
  }

  createPlaceholder(path: string, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.createPlaceholder(this.#whole(path), signal);
  }

  discardPartial(path: string, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.discardPartial(this.#whole(path), signal);
  }

  receive(path: string, step: TransferStep, bytes: TransferStream, signal?: AbortSignal): Promise<void> {
    return this.#endpoint.receive(this.#whole(path), step, bytes, signal);
  }

  close(): Promise<void> {
    return this.#endpoint.close();
  }

  #below(path: string): string {
    if (path === "") throw new RangeError("the root of a side cannot be renamed or destroyed");
    return this.#whole(path);
  }

  #whole(path: string): string {
    return path === "" ? this.#root : `${this.#root}/${path}`;
  }
}
