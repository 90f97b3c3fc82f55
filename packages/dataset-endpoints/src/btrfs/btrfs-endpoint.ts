/*
 * Btrfs as a side of a replication.
 *
 * btrfs has no holds, so `protect` has nothing to do; the kernel itself keeps a snapshot from being destroyed while it
 * is sent. btrfs also keeps no partly received stream, so a transfer cannot be resumed.
 */
import { posix } from "node:path";

import {
  type DatasetOmission,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  type DatasetVersion,
  type EndpointTraits,
  type OptionChecks,
  optionsOf,
  type StreamBypass,
  type TransferStep,
  type TransferStream,
} from "@holdfast/environment";
import {
  checkBoolean,
  checkFunction,
  checkLive,
  checkText,
  defer,
  objectWith,
  outOfRange,
} from "@holdfast/environment/stable";

import { readCommand } from "../commands/run-command.ts";
import type { StartCommand } from "../commands/start-command.ts";
import { EndpointError } from "../endpoint-error.ts";
import { moveBaseNote, readBaseNotes } from "./base-notes.ts";
import { advised, BtrfsCommands } from "./btrfs-commands.ts";
import { type BtrfsDataset, type BtrfsView, BtrfsViewer, type Snapshot } from "./btrfs-view.ts";
import { byteWords } from "./byte-names.ts";
import { fileSystemId } from "./file-system-id.ts";
import { isDatasetPath } from "./find-datasets.ts";
import { omittedFiles, omittedSubvolumes } from "./find-omissions.ts";
import { makeSnapshots } from "./make-snapshots.ts";
import { clearUnderWay, type Destination, receiveSnapshot } from "./receive-snapshot.ts";
import { checkSnapshotName, guidOf, versionOf } from "./snapshot-names.ts";

/** How {@link btrfsEndpoint} finds its datasets. */
export interface BtrfsEndpointOptions {
  /** The absolute path of a folder on a mounted btrfs. Everything below this folder belongs to the endpoint. */
  readonly root: string;
  /** A custom way to start commands, for example with sudo, over ssh or in a container. */
  readonly run?: StartCommand | undefined;
  /**
   * If true, data that is compressed on disk is sent without decompressing it. This requires Linux 6.0 on the sender and btrfs-progs 5.18 on both
   * sides. By default, the stream has a format that every version can read.
   */
  readonly compressed?: boolean | undefined;
  /**
   * Set this to true if the sender must not be able to write outside the root. The endpoint then refuses streams that btrfs cannot confine because
   * they are based on a snapshot in another folder.
   */
  readonly mustConfine?: boolean | undefined;
}

const OPTIONS: OptionChecks<BtrfsEndpointOptions> = {
  root: (name, value) => {
    checkText(name, value);
    if (!value.startsWith("/")) throw outOfRange(name, "an absolute path", value);
  },
  run: checkFunction,
  compressed: checkBoolean,
  mustConfine: checkBoolean,
};

/** The most snapshots that one command destroys. Their paths must fit into its arguments. */
const DESTROYED_AT_ONCE = 100;

/**
 * Creates a replication endpoint for subvolumes of a mounted btrfs. The process needs root privileges, unless `run` gives them to the commands.
 *
 * @example
 * const backup = btrfsEndpoint({ root: "/mnt/backup/alpha" });
 */
export function btrfsEndpoint(given: BtrfsEndpointOptions): DatasetSender & DatasetReceiver {
  objectWith()("options", given);
  const options = optionsOf(given, OPTIONS);
  OPTIONS.root("options.root", options.root);
  return new BtrfsEndpoint(options);
}

class BtrfsEndpoint implements DatasetSender, DatasetReceiver {
  readonly #root: string;
  readonly #isCompressed: boolean;
  readonly #mustConfine: boolean;
  readonly #commands: BtrfsCommands;
  readonly #viewer: BtrfsViewer;

  constructor({ root, run, compressed: isCompressed = false, mustConfine = false }: BtrfsEndpointOptions) {
    this.#root = posix.resolve(root);
    this.#isCompressed = isCompressed;
    this.#mustConfine = mustConfine;
    this.#commands = new BtrfsCommands(run);
    this.#viewer = new BtrfsViewer(this.#root, this.#commands);
  }

  nameOf(path: string): string {
    checkText("path", path);
    return posix.join(this.#root, path);
  }

  async traits(signal?: AbortSignal): Promise<EndpointTraits> {
    checkLive(signal, "the question for traits");
    const root = (await this.#viewer.recall(() => true, signal))?.root;
    return {
      baseIsNewest: false,
      verifiesReceive: true,
      bookmarks: false,
      ranges: false,
      ...(root !== undefined && root.folder === root.point && { isRootFixed: true }),
      remedies: { setAside: "mv -T {dataset} {dataset}.old", rename: "mv -T {dataset} {place}" },
    };
  }

  async *datasets(signal?: AbortSignal): AsyncGenerator<DatasetState, void, undefined> {
    checkLive(signal, "the list of datasets");
    const view = await this.#viewer.look(signal);
    if (view === undefined) return;
    for (const dataset of view.datasets.values()) yield await this.#stateOf(view, dataset, signal);
  }

  async dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined> {
    checkText("path", path);
    checkLive(signal, "the look at a dataset");
    const view = await this.#viewer.look(signal);
    const dataset = view?.datasets.get(path);
    return view && dataset && this.#stateOf(view, dataset, signal);
  }

  async omissions(signal?: AbortSignal): Promise<readonly DatasetOmission[]> {
    checkLive(signal, "the list of what is left out");
    const view = await this.#viewer.look(signal);
    const root = view?.datasets.get("");
    if (view === undefined || root === undefined) return [];
    const hasItsFiles =
      root.subvolume !== undefined && !(await this.#viewer.isPlaceholder(view, root, signal));
    const isSnapshot = root.subvolume === undefined && view.isTaken("");
    const files = hasItsFiles || isSnapshot ? [] : await omittedFiles(this.#commands, view, signal);
    return [...omittedSubvolumes(view), ...files];
  }

  async createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void> {
    checkSnapshotName(name);
    checkLive(signal, "the snapshots");
    const view = await this.#existingView(signal, (seen) => paths.every((path) => seen.datasets.has(path)));
    const datasets = [...new Set(paths)].map((path) => this.#existingDataset(view, path));
    using _ = defer(() => this.#viewer.forget());
    await makeSnapshots(this.#commands, view, { datasets, name }, signal);
  }

  async destroySnapshots(
    path: string,
    versions: readonly DatasetVersion[],
    signal?: AbortSignal,
  ): Promise<void> {
    checkText("path", path);
    checkLive(signal, "the end of snapshots");
    const view = await this.#existingView(signal);
    const guids = new Map(versions.map(({ order, guid }) => [order, guid]));
    const meant = this.#existingDataset(view, path).snapshots.filter(
      (snapshot) => guids.get(snapshot.id) === guidOf(snapshot),
    );
    const doomed = meant.filter(({ isShared }) => isShared !== true).map(({ openPath }) => openPath);
    this.#viewer.forget();
    for (let start = 0; start < doomed.length; start += DESTROYED_AT_ONCE) {
      const some = doomed.slice(start, start + DESTROYED_AT_ONCE);
      await this.#commands.run(["btrfs", "subvolume", "delete", ...some], signal);
    }
    const shared = meant.find(({ isShared }) => isShared);
    if (shared !== undefined)
      throw new EndpointError(
        "ERR_HOLDFAST_ENDPOINT_BUSY",
        `${shared.openPath} belongs to a subvolume other than ${this.nameOf(path)}, and is kept`,
        { path },
      );
  }

  async storageId(signal?: AbortSignal): Promise<string> {
    checkLive(signal, "the question for the file system");
    return await fileSystemId(this.#commands, this.#root, signal);
  }

  async protect(path: string, _step: TransferStep, job: string, signal?: AbortSignal): Promise<void> {
    checkText("path", path);
    checkText("job", job);
    checkLive(signal, "the protection of snapshots");
  }

  async settle(
    path: string,
    to: DatasetVersion | undefined,
    job: string,
    signal?: AbortSignal,
  ): Promise<void> {
    checkText("path", path);
    checkText("job", job);
    checkLive(signal, "the release of snapshots");
    if (to === undefined) return;
    const view = await this.#viewer.recall(
      ({ datasets }) => findSnapshot(datasets.get(path), to) !== undefined,
      signal,
    );
    const dataset = view?.datasets.get(path);
    const base = findSnapshot(dataset, to);
    if (dataset !== undefined && base !== undefined)
      await moveBaseNote(this.#commands, dataset, { job, base }, signal);
  }

  async forget(path: string, job: string, signal?: AbortSignal): Promise<void> {
    checkText("path", path);
    checkText("job", job);
    checkLive(signal, "the end of a base");
    const dataset = await this.#recalled(path, signal);
    if (dataset !== undefined) await moveBaseNote(this.#commands, dataset, { job, base: undefined }, signal);
  }

  async bases(path: string, signal?: AbortSignal): Promise<readonly string[]> {
    checkText("path", path);
    checkLive(signal, "the list of bases");
    const dataset = await this.#recalled(path, signal);
    if (dataset === undefined) return [];
    return (await readBaseNotes(this.#commands, dataset, signal)).map(({ guid }) => guid);
  }

  /** There is no estimate: the kernel could give one only by walking through all data of the stream. */
  async estimateBytes(path: string, _step: TransferStep, signal?: AbortSignal): Promise<undefined> {
    checkText("path", path);
    checkLive(signal, "the estimate");
  }

  async *send(
    path: string,
    { from, to }: TransferStep,
    signal?: AbortSignal,
    bypass?: StreamBypass,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    checkText("path", path);
    checkLive(signal, "the stream");
    const needed = from === undefined ? [to] : [from, to];
    const view = await this.#existingView(signal, (seen) =>
      needed.every((version) => findSnapshot(seen.datasets.get(path), version) !== undefined),
    );
    const dataset = this.#existingDataset(view, path);
    const format = this.#isCompressed ? ["--proto", "2", "--compressed-data"] : [];
    const base = from === undefined ? [] : ["-p", this.#existingSnapshot(dataset, from)];
    const words = ["btrfs", "send", "-q", ...format, ...base, this.#existingSnapshot(dataset, to)];
    try {
      yield* readCommand(byteWords(words), { ...this.#commands.optionsOf(signal), bypass });
    } catch (error) {
      this.#viewer.forget();
      throw advised(error);
    }
  }

  async createPlaceholder(path: string, signal?: AbortSignal): Promise<void> {
    checkText("path", path);
    checkLive(signal, "the placeholder");
    await this.#destination(path, signal);
  }

  async discardPartial(path: string, signal?: AbortSignal): Promise<void> {
    checkText("path", path);
    checkLive(signal, "the end of a partial stream");
    const view = await this.#viewer.look(signal);
    const dataset = view?.datasets.get(path);
    if (view === undefined || dataset === undefined) return;
    this.#viewer.forget();
    await clearUnderWay(this.#commands, { view, dataset }, signal);
  }

  async receive(
    path: string,
    step: TransferStep,
    bytes: TransferStream,
    signal?: AbortSignal,
  ): Promise<void> {
    checkText("path", path);
    checkSnapshotName(step.to.name);
    checkLive(signal, "the stream");
    let isRead = false;
    async function* read(): AsyncGenerator<Uint8Array, void, undefined> {
      isRead = true;
      yield* bytes;
    }
    using _ = defer(() => {
      // Ends a stream that was never read, because its sender may be waiting for a reader.
      if (!isRead)
        void bytes[Symbol.asyncIterator]()
          .return?.()
          .catch(() => undefined);
    });
    try {
      const destination = await this.#destination(path, signal, step.from);
      // The snapshot may have arrived already: the sender retries if the acknowledgement was lost.
      if (findSnapshot(destination.dataset, step.to) !== undefined) return;
      const tools = { viewer: this.#viewer, commands: this.#commands, mustConfine: this.#mustConfine };
      await receiveSnapshot(tools, destination, { step, bytes: read(), bypass: bytes.bypass }, signal);
    } catch (error) {
      this.#viewer.forget();
      throw error;
    }
  }

  async takeWarnings(signal?: AbortSignal): Promise<readonly string[]> {
    return this.#commands.warnings.take(signal);
  }

  async close(): Promise<void> {
    // Closing does nothing, because the endpoint keeps nothing open between calls.
  }

  /** Returns the dataset that receives a stream. Creates its folder if it has none. */
  async #destination(
    path: string,
    signal: AbortSignal | undefined,
    from?: DatasetVersion,
  ): Promise<Destination> {
    const view = await this.#viewer.recall(({ datasets }) => {
      const dataset = datasets.get(path);
      // The cached listing of subvolumes is used only if it has the stream's base snapshot: it may have been begun, for
      // another dataset, before that snapshot arrived.
      const hasBase = from === undefined || findSnapshot(dataset, from) !== undefined;
      return isReady(dataset) && dataset?.underWay.length === 0 && hasBase;
    }, signal);
    if (!isReady(view?.datasets.get(path))) {
      if (!isDatasetPath(path) || path.split("/").some((part) => part === "." || part === "..")) {
        throw new EndpointError(
          "ERR_HOLDFAST_ENDPOINT_NAME",
          `a dataset cannot be created at ${this.nameOf(path)}`,
          { path },
        );
      }
      await this.#viewer.makeReceiver(path, view, signal);
    }
    const made = view ?? (await this.#existingView(signal));
    return { view: made, dataset: this.#existingDataset(made, path) };
  }

  /** Lists the subvolumes again, unless the cached listing satisfies `isEnough`. */
  async #existingView(
    signal: AbortSignal | undefined,
    isEnough: (view: BtrfsView) => boolean = () => false,
  ): Promise<BtrfsView> {
    const view = await this.#viewer.recall(isEnough, signal);
    if (view !== undefined) return view;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_NAME",
      `there is no folder ${this.#root}; is the disk mounted?`,
      { root: this.#root },
    );
  }

  async #recalled(path: string, signal: AbortSignal | undefined): Promise<BtrfsDataset | undefined> {
    return (await this.#viewer.recall(({ datasets }) => datasets.has(path), signal))?.datasets.get(path);
  }

  #existingDataset({ datasets }: BtrfsView, path: string): BtrfsDataset {
    const dataset = datasets.get(path);
    if (dataset !== undefined) return dataset;
    throw new EndpointError("ERR_HOLDFAST_ENDPOINT_MISSING", `there is no subvolume ${this.nameOf(path)}`, {
      path,
    });
  }

  #existingSnapshot(dataset: BtrfsDataset, version: DatasetVersion): string {
    const snapshot = findSnapshot(dataset, version);
    if (snapshot !== undefined) return snapshot.openPath;
    const { path } = dataset;
    const { guid, name } = version;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_MISSING",
      `the snapshot "${name}" of ${this.nameOf(path)} is gone; plan anew`,
      { path, guid },
    );
  }

  async #stateOf(
    view: BtrfsView,
    dataset: BtrfsDataset,
    signal: AbortSignal | undefined,
  ): Promise<DatasetState> {
    const isPlaceholder = await this.#viewer.isPlaceholder(view, dataset, signal);
    return { path: dataset.path, isPlaceholder, versions: dataset.snapshots.map(versionOf) };
  }
}

/** False for a missing dataset, and for a plain folder that only contains other datasets. */
function isReady(dataset: BtrfsDataset | undefined): boolean {
  return dataset !== undefined && (dataset.isReceiver || dataset.subvolume !== undefined);
}

function findSnapshot(dataset: BtrfsDataset | undefined, { guid }: DatasetVersion): Snapshot | undefined {
  return dataset?.snapshots.find((snapshot) => guidOf(snapshot) === guid);
}
