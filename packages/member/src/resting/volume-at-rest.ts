/*
 * A volume that nobody has open, for who only reads: no election, no membership, nothing is written.
 *
 * Its last server has resigned and no member is recorded, so the newest record names all there is, and no journal holds more. Whoever
 * begins to serve announces it before anything changes: each answer is given only after a look that found no announcement.
 */
import { BTree } from "@holdfast/btree";
import { Manifest } from "@holdfast/compaction";
import { type BlockDevice, type Clock, HoldfastError } from "@holdfast/environment";
import { ItemsAtRest, Catalog, type Dataset } from "@holdfast/item-store";
import { type CommitRecord, isStillResting, type QuorumRegion, readRestingRecord } from "@holdfast/quorum";
import {
  type StatusReply,
  MemberRecords,
  FORMAT_VERSION,
  layoutFor,
  type VolumeLayout,
  NodeStore,
  quorumRegionOf,
  sizesFor,
  newerFormatError,
  type SuperBlock,
  VolumeState,
} from "@holdfast/volume";
import { volumeStatusOf, VolumeTrees } from "@holdfast/server";
import { StoreAtRest } from "./store-at-rest.ts";

export { ReadOnlyError } from "./store-at-rest.ts";

/** Somebody has opened a volume that was at rest: what was asked for is to be read again, through a server. */
export class NoRestError extends HoldfastError<"ERR_HOLDFAST_NO_REST", Record<string, never>> {
  constructor() {
    super("ERR_HOLDFAST_NO_REST", "retry", "somebody has begun to serve the volume: read it as a member", {});
  }
}

/** What reading needs. The device is opened for reading, and stays the caller's. */
export interface RestingPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
}

/** Reads a volume that is at rest. Every call rejects with {@link NoRestError} once somebody has begun to serve it. */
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
   * The volume, if nobody has it open; undefined when somebody serves it, stands for that role, or has not left in order.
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
    const rest = new VolumeAtRest(ports, { layout, region }, record, state);
    return state.isResigned && (await rest.#hasNoMembers()) ? rest : undefined;
  }

  /** An existing dataset, to be read. @throws {@link DatasetError} */
  async dataset(name = "main"): Promise<Dataset> {
    return (await this.#openCatalog()).open(name);
  }

  /** Names of all datasets. */
  async datasets(): Promise<readonly string[]> {
    return (await this.#openCatalog()).list();
  }

  /** What the volume says of itself; its server is 0, since there is none. */
  async status(): Promise<StatusReply> {
    const { device } = this.#ports;
    const { dataBlock, dataCount } = this.#layout;
    const { term } = this.#record;
    const trees = new VolumeTrees(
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
    const { terms } = this.#record;
    const place = { term, terms, layout: this.#layout, region: this.#region, problemOf: () => "" };
    const view = await this.#read(() => trees.manifest.view());
    return {
      ...(await this.#read(() => volumeStatusOf({ trees, view }, this.#state, place))),
      server: 0n,
      commits: 0,
      members: [],
    };
  }

  #openCatalog(): Promise<Catalog> {
    if (this.#catalog !== undefined) return this.#catalog;
    const made = this.#makeCatalog();
    this.#catalog = made;
    // The next one who asks reads again: it may have been one request that failed.
    made.catch(() => {
      this.#catalog = undefined;
    });
    return made;
  }

  async #makeCatalog(): Promise<Catalog> {
    const { device, clock } = this.#ports;
    const { fsid } = this.#region;
    const { manifestRoot, manifestVersion } = this.#state;
    const manifest = new Manifest(new BTree(manifestRoot, new NodeStore(device, fsid)));
    const view = await this.#read(() => manifest.view());
    const items = new ItemsAtRest({
      device,
      fsid,
      clock,
      manifest: { version: manifestVersion, view },
      confirm: () => this.#confirm(),
    });
    return new Catalog(new StoreAtRest(items));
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

  /** What `read` gives, unless somebody has begun meanwhile: what looks like damage may be what he wrote. */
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
