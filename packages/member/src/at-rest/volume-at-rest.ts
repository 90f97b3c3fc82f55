/*
 * Reads a volume that no process has open, without an election, a membership or any write.
 *
 * The last server has resigned and no member is recorded. So the newest record reaches all data, and no journal holds more. A new
 * server announces its term before it changes anything. Each answer is therefore returned only after a check that finds no
 * announcement.
 *
 * A volume whose recorded members are silent is read too, unless this host knows that one lives. Their journals are replayed in memory.
 * A new server commits before it changes anything, and a member that was only paused writes to its journal. So there the check looks for a
 * new entry, and then for a newer record.
 */
import { BTree } from "@holdfast/btree";
import { ManifestMirror } from "@holdfast/compaction";
import {
  type BlockDevice,
  blockOffset,
  checkLive,
  type Clock,
  elapsedOn,
  HoldfastError,
  unlessError,
} from "@holdfast/environment/internal";
import {
  type DatasetInfo,
  type DatasetInfosOptions,
  type DatasetPort,
  ReadCacheBudget,
  type ReadCacheLimits,
  salvageJournal,
} from "@holdfast/item-store/internal";
import { Catalog, type Dataset } from "@holdfast/datasets/internal";
import {
  type CommitRecord,
  findCurrentRecord,
  isStillResting,
  type QuorumRegion,
  readRestingRecord,
} from "@holdfast/quorum/internal";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import {
  type MemberProcess,
  type StatusReply,
  DatasetTree,
  ClosedError,
  livingVoters,
  type WatchPorts,
  readCurrentCommit,
  type MemberRecord,
  type VolumeCommit,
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
} from "@holdfast/volume/internal";
import {
  accountFor,
  ownerProcesses,
  backupStatusAtRest,
  volumeStatusOf,
  VolumeTrees,
  withLivingOwners,
} from "@holdfast/server/internal";
import { foreignVolume } from "../guards/same-volume.ts";
import { type SpaceOptions, spaceOptionsOf } from "../space/space-reader.ts";
import { directoryAtRest } from "./directory-at-rest.ts";
import { ItemStoreAtRest } from "./item-store-at-rest.ts";
import { replayInMemory, type StoredItems } from "./memory-replay.ts";
import { pastAtRest, withPresent } from "./past-at-rest.ts";
import { SilentJournals } from "./silent-journals.ts";

export { ReadOnlyError } from "./item-store-at-rest.ts";
import { type GrowthRoom, withGrowth } from "../space/with-growth.ts";

/** A member opened the volume while this process was reading it without joining. Repeat the read through a server. */
export class NoRestError extends HoldfastError<"ERR_HOLDFAST_NO_REST", Record<string, never>> {
  static override readonly name: string = "NoRestError";

  /** @param pid - The member's process, if this host sees it. */
  constructor(pid?: number) {
    const member = pid === undefined ? "a member" : `a member (process ${pid}, running or paused)`;
    super(
      "ERR_HOLDFAST_NO_REST",
      "retry",
      `${member} has opened the volume: read it as a member, or open it again when all have left`,
      {},
    );
  }
}

/** The interval at which the super block is rechecked. A restore that replaces the volume takes longer than this. */
const IDENTITY_MS = 10;

/** The ports for reading a volume without joining it. The device is open for reading, and the caller closes it. */
export interface PortsAtRest extends Pick<WatchPorts, "wakeVoters" | "lifeOf"> {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly growthRoom?: GrowthRoom | undefined;
  /** Limits the caches of the items. A share of a pool is given back by `close`. */
  readonly cacheLimits?: ReadCacheLimits | undefined;
  /** True if the process of a former member lives on this host. */
  readonly livesHere?: (member: MemberProcess) => Promise<boolean>;
}

/**
 * Reads a volume at rest. Every call rejects with {@link NoRestError} once a process serves or writes to the volume; reads of an open
 * snapshot do so within a second. A scan that has already returned items continues with its point-in-time view.
 */
export class VolumeAtRest {
  readonly #ports: PortsAtRest;
  readonly #superBlock: SuperBlock;
  readonly #layout: VolumeLayout;
  readonly #region: QuorumRegion;
  readonly #record: CommitRecord;
  readonly #state: VolumeState;
  #members: ReadonlyMap<bigint, MemberRecord> = new Map();
  /** If true, this reader goes on although a candidate has announced a later term. Only a newer commit stops it. */
  #isAlone = false;
  /** True if damaged journals are read as far as they can be. */
  #isSalvaging = false;
  #journals: SilentJournals = new SilentJournals(new Set());
  #budget: ReadCacheBudget | undefined;
  #isClosed = false;
  #identifiedMs = -Infinity;
  #stored: Promise<StoredItems> | undefined;
  #openTrees: VolumeTrees | undefined;
  #catalog: Promise<Catalog> | undefined;

  private constructor(
    ports: PortsAtRest,
    superBlock: SuperBlock,
    { layout, region, record, state }: VolumeCommit,
  ) {
    this.#superBlock = superBlock;
    this.#ports = ports;
    this.#layout = layout;
    this.#region = region;
    this.#record = record;
    this.#state = state;
  }

  /**
   * Returns the volume if it is at rest; undefined if it has a server, a candidate, or a member that did not leave in order.
   *
   * @throws {@link VolumeError} `ERR_HOLDFAST_FORMAT_VERSION`; {@link DeviceError}.
   */
  static async find(superBlock: SuperBlock, ports: PortsAtRest): Promise<VolumeAtRest | undefined> {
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
    const rest = new VolumeAtRest(ports, superBlock, { layout: grown, region, record, state });
    return state.isResigned && (await rest.#hasNoMembers()) ? rest : undefined;
  }

  /**
   * Reads a volume whose members have left or are silent. Making sure that they are silent takes a second.
   * @throws {@link NoRestError} when a member is known to live; {@link VolumeError}; {@link CorruptionError};
   * {@link DeviceError}.
   */
  static async recover(superBlock: SuperBlock, ports: PortsAtRest): Promise<VolumeAtRest> {
    const rest = await VolumeAtRest.ofNewestCommit(superBlock, ports);
    const silent = new Set<bigint>();
    for (const [rid, { process, isEvicted }] of rest.#members) {
      const life = await ports.lifeOf?.({ rid, process });
      if (life === "alive" && !isEvicted) throw new NoRestError(process.pid);
      if (life !== "ended") silent.add(rid);
    }
    rest.#journals = new SilentJournals(silent);
    if (rest.#members.size > 0 && (await livingVoters(rest.#region, ports)).length > 0)
      throw new NoRestError();
    return rest;
  }

  /**
   * Reads the newest commit and the journals without joining, even while members are running. It is for a single
   * command when the volume is too full for another member. The reader misses later writes, and fails once the server
   * commits again.
   * @throws as {@link recover}.
   */
  static async ofNewestCommit(superBlock: SuperBlock, ports: PortsAtRest): Promise<VolumeAtRest> {
    const commit = await readCurrentCommit(superBlock, ports);
    const truncation = await truncationOf(ports.device, commit.layout);
    if (truncation !== undefined) throw truncation;
    const rest = new VolumeAtRest(ports, superBlock, commit);
    rest.#isAlone = true;
    rest.#members = await rest.#read(() => rest.#trees().members.list());
    return rest;
  }

  /**
   * Like {@link ofNewestCommit}, but reads damaged journals as a repair would leave them. The caller must report the lost entries. Each
   * dataset has a snapshot {@link PRESENT}, whose changes can skip damage.
   */
  static async salvage(superBlock: SuperBlock, ports: PortsAtRest): Promise<VolumeAtRest> {
    const rest = await VolumeAtRest.ofNewestCommit(superBlock, ports);
    rest.#isSalvaging = true;
    return rest;
  }

  /** The term of the commit that is read. */
  get term(): bigint {
    return this.#record.term;
  }

  /** The size of the volume. */
  get sizeBytes(): number {
    return Number(blockOffset(this.#layout.blockCount));
  }

  /** Runs `look` on the trees, which it must not change. */
  readTrees<T>(look: (trees: VolumeTrees) => Promise<T>): Promise<T> {
    return this.#read(() => look(this.#trees()));
  }

  /** The volume's items: its segments, together with segments made in memory by replaying the members' journals. */
  async storedItems(): Promise<StoredItems> {
    const { device, clock } = this.#ports;
    const { fsid } = this.#region;
    const manifest = new ManifestMirror(new NodeStore(device, fsid), clock);
    // Concurrent calls share one replay of the journals, so that the journal ends that are watched for new entries
    // match the items that are read.
    this.#stored ??= this.#read(async () =>
      replayInMemory({
        ...this.#ports,
        fsid,
        members: this.#members,
        view: await manifest.follow(this.#state.manifestRoot),
        read: this.#isSalvaging ? salvageJournal : (journal) => this.#journals.replay(journal),
      }),
    ).catch((error: unknown) => {
      this.#stored = undefined;
      throw error;
    });
    return await this.#stored;
  }

  /** Later reads reject with {@link ClosedError}. */
  close(): void {
    this.#isClosed = true;
    this.#budget?.close();
  }

  /** Opens an existing dataset for reading. @throws {@link DatasetError} */
  async dataset(name = "main"): Promise<Dataset> {
    return (await this.#openCatalog()).open(name);
  }

  /** Like {@link dataset}, for the port of the dataset. */
  async port(name: string): Promise<DatasetPort> {
    return (await this.#openCatalog()).port(name);
  }

  /** Names of all datasets. */
  async datasets(): Promise<readonly string[]> {
    return (await this.#openCatalog()).list();
  }

  /** The recorded epoch of the tokens of named locks. */
  get tokenEpoch(): bigint {
    return this.#state.tokenEpoch ?? 0n;
  }

  /** The datasets with their properties. @throws {@link DatasetError} when `under` is unknown. */
  async datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    return (await this.#openCatalog()).infos(options);
  }

  /** Reads the volume's status. `server` is 0, because there is none. */
  async status(): Promise<StatusReply> {
    const trees = this.#trees();
    const { term, terms } = this.#record;
    const { restingHalfBlocks } = sizesFor(this.#layout.dataCount);
    const joinBlocks = 2 * (this.#ports.device.isLocal ? restingHalfBlocks : CHUNK_BLOCKS);
    const place = {
      term,
      terms,
      layout: this.#layout,
      region: this.#region,
      problemOf: () => "",
      joinBlocks,
    };
    const view = await this.#read(() => trees.manifest.view());
    const stored = await this.#read(() => volumeStatusOf({ trees, view }, this.#state, place));
    const processes = await this.#read(() => ownerProcesses(trees));
    const { livesHere = async () => false, clock } = this.#ports;
    const backup = await this.#read(() => backupStatusAtRest(trees, clock.wallMs()));
    const status = {
      ...(backup && { backup }),
      ...(await withLivingOwners(stored, processes, livesHere)),
      server: 0n,
      commits: 0,
      served: [],
      members: [...this.#members].map(([rid, { number, isVoter, isEvicted, address, name }]) => ({
        rid,
        number,
        isVoter,
        isConnected: false,
        isAway: false,
        isEvicted,
        address,
        name,
      })),
    };
    return await withGrowth(status, this.#ports.growthRoom, Number(this.#layout.blockCount * 4096n));
  }

  /** Reports the space used by each dataset, snapshot and object store. The parts add up to the size of the volume. */
  async space(options?: SpaceOptions): Promise<VolumeSpace> {
    const { signal, exact: isExact = false } = spaceOptionsOf(options);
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
        { isExact, unrecorded, isBehind: () => this.#members.size > 0 },
      ),
    );
  }

  #trees(): VolumeTrees {
    const { device } = this.#ports;
    const { dataBlock, dataCount } = this.#layout;
    const { term } = this.#record;
    this.#openTrees ??= new VolumeTrees(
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
    return this.#openTrees;
  }

  #openCatalog(): Promise<Catalog> {
    if (this.#catalog !== undefined) return this.#catalog;
    const made = this.#makeCatalog();
    this.#catalog = made;
    // A failure to open the catalog may be transient, so it is not cached, and the next call tries again.
    made.catch(() => {
      this.#catalog = undefined;
    });
    return made;
  }

  async #makeCatalog(): Promise<Catalog> {
    const { clock } = this.#ports;
    const { fsid } = this.#region;
    const { device, view } = await this.storedItems();
    const { datasetsRoot, hasItemCatalog, manifestVersion } = this.#state;
    const tree = new DatasetTree(new BTree(datasetsRoot, new NodeStore(device, fsid)));
    const past = pastAtRest(tree.bases, { version: manifestVersion, view }, (look) => this.#read(look));
    this.#budget ??= new ReadCacheBudget(this.#isClosed ? {} : this.#ports.cacheLimits);
    const store = new ItemStoreAtRest({
      budget: this.#budget,
      device,
      fsid,
      clock,
      manifest: { version: manifestVersion, view },
      past: this.#isSalvaging ? withPresent(past, () => this.#confirm()) : past,
      confirm: () => this.#confirm(),
    });
    store.directory = directoryAtRest({ hasItemCatalog, store, tree, read: (look) => this.#read(look) });
    return new Catalog(store);
  }

  async #hasNoMembers(): Promise<boolean> {
    const { device } = this.#ports;
    const tree = new BTree(this.#state.membersRoot, new NodeStore(device, this.#region.fsid));
    const members = await unlessError(
      this.#read(() => new MemberRecords(tree).list()),
      NoRestError,
    );
    return members?.size === 0;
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
    if (this.#isClosed) throw new ClosedError();
    // Before looking for new writes, check that the volume's file was not deleted or replaced. Such a file gets no more
    // writes, so the other checks would never notice.
    await this.#ports.device.checkName?.();
    await this.#checkIdentity();
    if (await this.#journals.haveGrown()) throw new NoRestError();
    if (await isStillResting(this.#region, this.#ports, this.#record)) return;
    const { term, seq } = this.#record;
    const newest = this.#isAlone ? await findCurrentRecord(this.#region, this.#ports, term) : undefined;
    if (newest?.type !== "found" || newest.record.term !== term || newest.record.seq !== seq)
      throw new NoRestError();
  }

  /** Checks that the file still holds the same volume. A new volume may leave the old one's blocks intact. */
  async #checkIdentity(): Promise<void> {
    const { device, clock } = this.#ports;
    const nowMs = elapsedOn(clock);
    if (nowMs - this.#identifiedMs < IDENTITY_MS) return;
    if ((await foreignVolume(device, this.#superBlock)) !== undefined) throw new NoRestError();
    this.#identifiedMs = nowMs;
  }
}
