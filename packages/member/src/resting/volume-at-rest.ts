/*
 * Reads a volume that no process has open, without an election, a membership or any write.
 *
 * The last server has resigned and no member is recorded. So the newest record reaches all data, and no journal holds more. A new
 * server announces its term before it changes anything. Each answer is therefore returned only after a check that finds no
 * announcement.
 */
import { BTree } from "@holdfast/btree";
import { ManifestMirror } from "@holdfast/compaction";
import { type BlockDevice, checkLive, type Clock, HoldfastError } from "@holdfast/environment";
import {
  ItemsAtRest,
  Catalog,
  type Dataset,
  type DatasetInfo,
  type DatasetInfosOptions,
} from "@holdfast/item-store";
import { type CommitRecord, isStillResting, type QuorumRegion, readRestingRecord } from "@holdfast/quorum";
import {
  type StatusReply,
  DatasetTree,
  MemberRecords,
  FORMAT_VERSION,
  grownLayout,
  truncationOf,
  layoutFor,
  type VolumeLayout,
  NodeStore,
  quorumRegionOf,
  sizesFor,
  newerFormatError,
  type SuperBlock,
  type VolumeSpace,
  VolumeState,
} from "@holdfast/volume";
import { accountFor, volumeStatusOf, VolumeTrees } from "@holdfast/server";
import { checkSpaceOptions, type SpaceOptions } from "../client/space-reader.ts";
import { directoryAtRest } from "./directory-at-rest.ts";
import { pastAtRest } from "./past-at-rest.ts";
import { StoreAtRest } from "./store-at-rest.ts";

export { ReadOnlyError } from "./store-at-rest.ts";

/** A process has opened the volume that was at rest. Repeat the read through a server. */
export class NoRestError extends HoldfastError<"ERR_HOLDFAST_NO_REST", Record<string, never>> {
  constructor() {
    super("ERR_HOLDFAST_NO_REST", "retry", "somebody has begun to serve the volume: read it as a member", {});
  }
}

/** The ports for reading. The device is open for reading, and the caller closes it. */
export interface RestingPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
}

/** Reads a volume at rest. Every call rejects with {@link NoRestError} once a process has begun to serve the volume; an open snapshot within a second. */
export class VolumeAtRest {
  readonly #ports: RestingPorts;
  readonly #layout: VolumeLayout;
  readonly #region: QuorumRegion;
  readonly #record: CommitRecord;
  readonly #state: VolumeState;
  #catalog: Promise<Catalog> | undefined;

  private constructor(
    ports: RestingPorts,
    place: { readonly layout: VolumeLayout; readonly region: QuorumRegion },
    record: CommitRecord,
    state: VolumeState,
  ) {
    this.#ports = ports;
    this.#layout = place.layout;
    this.#region = place.region;
    this.#record = record;
    this.#state = state;
  }

  /**
   * Returns the volume if it is at rest; undefined if it has a server, a candidate, or a member that did not leave in order.
   *
   * @throws {@link VolumeError} `ERR_HOLDFAST_FORMAT_VERSION`; {@link DeviceError}.
   */
  static async find(superBlock: SuperBlock, ports: RestingPorts): Promise<VolumeAtRest | undefined> {
    const { device } = ports;
    const layout = layoutFor(superBlock.blockCount * 4096n, superBlock.termsMax);
    const region = quorumRegionOf(superBlock, layout);
    const record = await readRestingRecord(region, ports);
    if (record === undefined) return undefined;
    const state = VolumeState.decode(record.payload);
    if (state.formatVersion > FORMAT_VERSION) throw newerFormatError(state, device.url);
    const grown = grownLayout(layout, state.addedBlocks);
    const truncation = await truncationOf(device, grown);
    if (truncation !== undefined) throw truncation;
    const rest = new VolumeAtRest(ports, { layout: grown, region }, record, state);
    return state.isResigned && (await rest.#hasNoMembers()) ? rest : undefined;
  }

  /** Opens an existing dataset for reading. @throws {@link DatasetError} */
  async dataset(name = "main"): Promise<Dataset> {
    return (await this.#openCatalog()).open(name);
  }

  /** Names of all datasets. */
  async datasets(): Promise<readonly string[]> {
    return (await this.#openCatalog()).list();
  }

  /** The datasets with their properties. @throws {@link DatasetError} when `under` is unknown. */
  async datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    return (await this.#openCatalog()).infos(options);
  }

  /** Reads the volume's status. `server` is 0, because there is none. */
  async status(): Promise<StatusReply> {
    const trees = this.#trees();
    const { term, terms } = this.#record;
    const place = { term, terms, layout: this.#layout, region: this.#region, problemOf: () => "" };
    const view = await this.#read(() => trees.manifest.view());
    return {
      ...(await this.#read(() => volumeStatusOf({ trees, view }, this.#state, place))),
      server: 0n,
      commits: 0,
      served: [],
      members: [],
    };
  }

  /** What each dataset, snapshot and object store holds; the parts add up to the volume. */
  async space(options: SpaceOptions = {}): Promise<VolumeSpace> {
    checkSpaceOptions(options);
    const { signal, isExact = false } = options;
    const { device, clock } = this.#ports;
    const trees = this.#trees();
    const pause = async (): Promise<void> => {
      await clock.yield();
      checkLive(signal, "measuring the space");
    };
    const unrecorded = this.#state.hasItemCatalog ? await this.datasetInfos() : undefined;
    return await this.#read(() =>
      accountFor(
        { device, fsid: this.#region.fsid, pause, read: (look) => look(trees) },
        { isExact, unrecorded },
      ),
    );
  }

  #trees(): VolumeTrees {
    const { device } = this.#ports;
    const { dataBlock, dataCount } = this.#layout;
    const { term } = this.#record;
    return new VolumeTrees(
      {
        device,
        fsid: this.#region.fsid,
        rid: 0n,
        term,
        data: { start: dataBlock, lengthBlocks: Number(dataCount) },
        sizes: sizesFor(dataCount),
      },
      this.#state,
    );
  }

  #openCatalog(): Promise<Catalog> {
    if (this.#catalog !== undefined) return this.#catalog;
    const made = this.#makeCatalog();
    this.#catalog = made;
    // The failure may be transient, so the next call reads again.
    made.catch(() => {
      this.#catalog = undefined;
    });
    return made;
  }

  async #makeCatalog(): Promise<Catalog> {
    const { device, clock } = this.#ports;
    const { fsid } = this.#region;
    const { manifestRoot, manifestVersion } = this.#state;
    const manifest = new ManifestMirror(new NodeStore(device, fsid), clock);
    const view = await this.#read(() => manifest.follow(manifestRoot));
    const { datasetsRoot, hasItemCatalog } = this.#state;
    const tree = new DatasetTree(new BTree(datasetsRoot, new NodeStore(device, fsid)));
    const items = new ItemsAtRest({
      device,
      fsid,
      clock,
      manifest: { version: manifestVersion, view },
      past: pastAtRest(tree.bases, { version: manifestVersion, view }, (look) => this.#read(look)),
      confirm: () => this.#confirm(),
    });
    const store = new StoreAtRest(items);
    store.directory = directoryAtRest({ hasItemCatalog, store, tree, read: (look) => this.#read(look) });
    return new Catalog(store);
  }

  async #hasNoMembers(): Promise<boolean> {
    const { device } = this.#ports;
    const tree = new BTree(this.#state.membersRoot, new NodeStore(device, this.#region.fsid));
    try {
      return (await this.#read(() => new MemberRecords(tree).list())).size === 0;
    } catch (error) {
      if (error instanceof NoRestError) return false;
      throw error;
    }
  }

  /**
   * Runs `read`, then confirms that the volume is still at rest. It confirms after an error too: a new server's writes can look like
   * damage.
   */
  async #read<T>(read: () => Promise<T>): Promise<T> {
    let result: T;
    try {
      result = await read();
    } catch (error) {
      await this.#confirm();
      throw error;
    }
    await this.#confirm();
    return result;
  }

  async #confirm(): Promise<void> {
    if (!(await isStillResting(this.#region, this.#ports, this.#record))) throw new NoRestError();
  }
}
