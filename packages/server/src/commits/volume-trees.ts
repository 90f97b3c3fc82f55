/*
 * The server's working copy of the volume's metadata: six trees, the free space, and the blocks granted for metadata.
 *
 * A node is written only to a block that an earlier committed record granted to this server (S1 in ARCHITECTURE.md). An extent taken in one
 * commit is therefore usable from the next commit on, and the server always takes enough in advance. The opening commit changes no tree: it
 * takes one of the spares that earlier commits reserved.
 */
import {
  type Extent,
  extentBetween,
  extentEnd,
  FreeSpace,
  type FreeSpaceSnapshot,
  isQuarantineAlarming,
  MetadataGrant,
  type QuarantineEntry,
  quarantineEntry,
  quarantineKey,
  quarantineRange,
  quarantineValue,
  quarantineWith,
  quarantineWithout,
  SERVER_GRANT_BLOCKS_MAX,
} from "@holdfast/alloc-extent/internal";
import { BTree, NodeCache, type TreeSnapshot } from "@holdfast/btree";
import { type BlockDevice, invariant } from "@holdfast/environment";
import type { ExtentWish } from "@holdfast/quorum";
import { CHUNK_BLOCKS, SEGMENT_BLOCKS_MIN } from "@holdfast/segment/internal";
import type { BlockRef } from "@holdfast/wire-format";
import {
  DatasetTree,
  NodeBatch,
  NodeStore,
  type BlockUse,
  type VolumeLayout,
  type VolumeSizes,
  type OrphanedGrant,
  METADATA_GRANTS_MAX,
  VolumeState,
  NO_EVIDENCE,
  UNKNOWN_OWNER,
  MemberRecords,
  LONG_HALF_ROOM,
  NoSpaceError,
  withoutBlocks,
} from "@holdfast/volume/internal";
import { sparedBlocksMax } from "@holdfast/item-store/internal";
import { hasObjects, ObjectTree } from "../objects/tree/object-tree.ts";
import type { FormerServerFacts } from "../reign/former-servers.ts";
import { surplusGrant } from "./surplus-grants.ts";
import { type PendingChanges, WorkingManifest } from "./working-manifest.ts";

/** Options of {@link VolumeTrees}. */
export interface VolumeTreesOptions {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** The member id of the server that writes these trees. */
  readonly rid: bigint;
  readonly term: bigint;
  /** The blocks of the volume that belong to extents. */
  readonly data: Extent;
  /** Sizes of grants and spares, and the reserves that data may not use. */
  readonly sizes: Pick<
    VolumeSizes,
    | "grantBlocks"
    | "journalHalfBlocks"
    | "sparesCount"
    | "kept"
    | "keptRunBlocks"
    | "restingHalfBlocks"
    | "segmentBlocks"
  >;
  /** True if fencing would free no quarantined blocks, because the processes that own them are alive on this host. */
  readonly isQuarantineOfLiving?: () => boolean;
}

/** The state to restore when a change fails. */
export interface VolumeTreesSnapshot {
  readonly trees: readonly TreeSnapshot[];
  readonly free: FreeSpaceSnapshot;
  readonly manifest: PendingChanges | undefined;
  readonly state: VolumeState;
  readonly newSlots: Extent | undefined;
  readonly data: Extent;
}

/**
 * The owner of retained blocks in the quarantine: no process can write to them any more, but trees still reached them when that was
 * confirmed. No member has this rid.
 */
export const NOBODY = 0n;

/** Nodes kept in memory over all trees of a server, about 4 KiB each. */
const NODE_CACHE_COUNT = 4096;

/** The most tree nodes that allocating the server's next metadata extent may itself make dirty. */
const GRANT_AHEAD_NODES = 8;

/**
 * The n of a shortcut for estimating free space: if more than 2/n of the volume is free, whole chunks are not counted,
 * and 1/n is assumed to be fragments smaller than a chunk.
 */
const PLENTY_SHARE = 8;

/** 1 GiB of free space has at most 4,096 runs of whole chunks, which a status can count. */
const COUNTED_FREE_BLOCKS_MAX = 1 << 18;

/** Blocks reserved for a server's last commit: more than returning its extents can dirty. */
const RESIGNING_BLOCKS = 24;

/** Shortest run of unused blocks that is worth an entry in the free space. */
const GIVEN_BACK_BLOCKS_MIN = 16;

/**
 * The volume grows rather than reuse the freed blocks that a long scan still reads, but only while its data area is
 * below this multiple of the used blocks, plus 256 MiB.
 */
const SCAN_ROOM = { factor: 4, extraBlocks: 65_536 } as const;

/** True if the volume has a tree whose size its users decide. Its nodes can outgrow the grants of one server. */
export function hasGrowingTree(state: VolumeState): boolean {
  return hasObjects(state) || state.datasetsRoot.address !== 0n;
}

/**
 * Thrown to undo a change that would reuse freed blocks that a running scan still reads, so that the volume can grow
 * first.
 */
export class ScanInTheWaySignal extends Error {
  /** The size of the data area that was too small. */
  readonly dataBlocks: number;

  constructor(dataBlocks: number) {
    super("a running scan reads the blocks that are left");
    this.dataBlocks = dataBlocks;
  }
}

/** The trees of one server. */
export class VolumeTrees {
  readonly members: MemberRecords;
  readonly manifest: WorkingManifest;
  readonly free: FreeSpace;
  readonly objects: ObjectTree;
  readonly datasets: DatasetTree;
  /** While true, taking blocks may throw {@link ScanInTheWaySignal}. The committer sets it for each change. */
  protectsScans = false;
  readonly #options: VolumeTreesOptions;
  readonly #trees: {
    readonly free: BTree;
    readonly manifest: BTree;
    readonly members: BTree;
    readonly quarantine: BTree;
    readonly objects: BTree;
    readonly datasets: BTree;
  };
  readonly #metadata: MetadataGrant;
  #state: VolumeState;
  #data: Extent;
  /** Blocks that this server is turning into term slots. Records list them among its grants, but no node goes there. */
  #newSlots: Extent | undefined;
  #isStateDirty = false;
  #seq = 1n;
  #isResigning = false;
  /**
   * The peak number of used blocks since the last time that no freed block was being kept for a running scan. It limits
   * how far the volume grows for scans. A peak is used so that this limit does not shrink when a program deletes the
   * items that it scans.
   */
  #usedBlocksPeak: number;
  /**
   * The peak number of blocks that items have used. It limits how far the volume grows to protect running scans.
   * Journals and spares are left out, because they grow with the volume. 0 until the manifest is read.
   */
  #itemBlocksPeak = 0;
  #droppedElsewhere = 0;
  #reachedElsewhereCount = 0;
  /** The first block of each metadata grant that this server has given up since {@link reachedElsewhere} last ran. */
  readonly #newlyRetired: Set<bigint> = new Set();

  constructor(options: VolumeTreesOptions, opened: VolumeState) {
    const { device, fsid, data } = options;
    this.#options = options;
    this.#state = opened;
    this.#data = data;
    const reader = new NodeStore(device, fsid);
    const cache = new NodeCache(NODE_CACHE_COUNT);
    const open = (root: BlockRef): BTree => new BTree(root, reader, { cache });
    this.#trees = {
      free: open(opened.freeRoot),
      manifest: open(opened.manifestRoot),
      members: open(opened.membersRoot),
      quarantine: open(opened.quarantineRoot),
      objects: open(opened.objectsRoot),
      datasets: open(opened.datasetsRoot),
    };
    this.members = new MemberRecords(this.#trees.members);
    this.objects = new ObjectTree(this.#trees.objects);
    this.datasets = new DatasetTree(this.#trees.datasets);
    this.manifest = new WorkingManifest(this.#trees.manifest, reader);
    this.free = new FreeSpace(this.#trees.free, data, opened.free, CHUNK_BLOCKS);
    this.#usedBlocksPeak = data.lengthBlocks - opened.free.freeBlocks;
    this.#metadata = new MetadataGrant();
    for (const extent of opened.metadataGrants) this.#metadata.addGrant(extent);
    this.#metadata.commitStarted();
    this.#metadata.commitDone();
  }

  /** The size of the data area. */
  get dataBlocks(): number {
    return this.#data.lengthBlocks;
  }

  /** The member that serves. */
  get server(): bigint {
    return this.#options.rid;
  }

  /** The data area. */
  get data(): Extent {
    return this.#data;
  }

  /** The state that the next commit will record, except for the roots of changed trees. */
  get state(): VolumeState {
    return this.#state;
  }

  /** Changes counters and lists of the state. */
  amend(change: Partial<VolumeState>): void {
    this.#state = { ...this.#state, ...change };
    this.#isStateDirty = true;
  }

  /**
   * Checks that the changes fit into one commit.
   *
   * @throws RangeError when the state does not fit a record.
   * @throws {@link NoSpaceError} `ERR_HOLDFAST_NO_SPACE` when more nodes have changed than blocks are granted for them.
   */
  checkFits(): void {
    if (this.#isStateDirty) VolumeState.encode(this.#state);
    const needed = this.#dirtyNodes + GRANT_AHEAD_NODES;
    if (needed > this.#metadata.availableBlocks) throw new NoSpaceError(needed, "the metadata of one change");
  }

  /** True if a commit has something to write. */
  get isDirty(): boolean {
    return this.#isStateDirty || Object.values(this.#trees).some((tree) => tree.isChanged);
  }

  /** True if the next change should wait for a commit: dirty nodes already need half of the granted blocks. */
  get isCrowded(): boolean {
    return this.#dirtyNodes * 2 > this.#metadata.availableBlocks;
  }

  /** Captures the state for {@link restore}. */
  snapshot(): VolumeTreesSnapshot {
    return {
      trees: Object.values(this.#trees).map((tree) => tree.snapshot()),
      free: this.free.snapshot(),
      manifest: this.manifest.snapshot(),
      state: this.#state,
      newSlots: this.#newSlots,
      data: this.#data,
    };
  }

  /** Undoes every change since the snapshot. No commit may have happened since the snapshot was taken. */
  restore(snapshot: VolumeTreesSnapshot): void {
    Object.values(this.#trees).forEach((tree, index) => {
      const saved = snapshot.trees[index];
      invariant(saved !== undefined, "a snapshot holds one entry per tree");
      tree.restore(saved);
    });
    this.free.restore(snapshot.free);
    this.manifest.restore(snapshot.manifest);
    this.#state = snapshot.state;
    this.#newSlots = snapshot.newSlots;
    this.#manage(snapshot.data);
  }

  /**
   * Records a growth of the volume (A1): the blocks that the layout `grown` has beyond `former` become free. The blocks
   * between the old data area and the old end of the volume stay in use, as a grant of {@link NOBODY}.
   */
  async grow(
    { former, grown }: Readonly<Record<"former" | "grown", VolumeLayout>>,
    loans: readonly Extent[] = [],
  ): Promise<void> {
    const formerEnd = extentBetween(extentEnd(this.#data), former.blockCount);
    await this.members.grant(NOBODY, formerEnd);
    this.#manage({ start: grown.dataBlock, lengthBlocks: Number(grown.dataCount) });
    const gained = extentBetween(former.blockCount, extentEnd(this.#data));
    for (const extent of withoutBlocks([gained], loans)) await this.free.add(extent);
    this.amend({ addedBlocks: this.#state.addedBlocks + grown.blockCount - former.blockCount });
  }

  /**
   * Takes free blocks for `what`; the extent may be shorter than asked.
   *
   * @param runBlocks - A run of this length is preferred to a longer run that contains spared blocks.
   * @throws {@link NoSpaceError} `ERR_HOLDFAST_NO_SPACE` when nothing is free.
   */
  async take(blocks: number, what: string, runBlocks?: number): Promise<Extent> {
    const extent = await this.free.allocate(blocks, this.#options.sizes.keptRunBlocks, runBlocks);
    if (extent === undefined) throw new NoSpaceError(blocks, what);
    return this.besideScans(extent);
  }

  /**
   * Takes one run of exactly `blocks` blocks, for writes that were already accepted.
   *
   * @throws {@link NoSpaceError} as {@link takeFor}; also when no run is long enough.
   */
  async takeRun(blocks: number, what: string): Promise<Extent> {
    const hasRoom =
      blocks >= this.#options.sizes.journalHalfBlocks + CHUNK_BLOCKS
        ? (await this.roomFor("data")) >= LONG_HALF_ROOM * blocks
        : (await this.roomFor("accepted")) >= blocks;
    const extent = hasRoom ? await this.free.allocate(blocks) : undefined;
    if (extent === undefined || extent.lengthBlocks < blocks) throw this.noSpace(blocks, what);
    return this.besideScans(extent);
  }

  /**
   * Returns an extent that was just allocated, unless using it would endanger freed blocks that a long scan still
   * reads, and the volume should grow instead (W28).
   *
   * @throws {@link ScanInTheWaySignal}
   */
  besideScans(taken: Extent): Extent | Promise<Extent> {
    const { sparedBlocks } = this.free;
    const mayGrow =
      sparedBlocks <= sparedBlocksMax(this.#itemBlocksPeak || Infinity) &&
      this.dataBlocks < SCAN_ROOM.factor * this.#usedBlocksPeak + SCAN_ROOM.extraBlocks;
    return this.protectsScans && sparedBlocks > 0 && mayGrow ? this.#checkUnspared(taken) : taken;
  }

  /**
   * Takes free blocks for a use, and leaves the reserves of more important uses. A volume that is full of data can therefore still be
   * opened, read and emptied.
   *
   * @throws {@link NoSpaceError} `ERR_HOLDFAST_NO_SPACE` when only those reserves are free; `ERR_HOLDFAST_SPACE_QUARANTINED` instead when
   *   so much is in quarantine that fencing would help.
   */
  async takeFor(use: BlockUse, blocks: number, what: string, runBlocks?: number): Promise<Extent> {
    const roomBlocks = await this.roomFor(use);
    if (roomBlocks < 1) {
      // Writes that were already accepted may use a free fragment smaller than a chunk, because deletions that cannot
      // be flushed would keep the volume full.
      const splinter =
        use === "accepted" ? await this.free.allocateSplinter(blocks, SEGMENT_BLOCKS_MIN) : undefined;
      if (splinter !== undefined) return this.besideScans(splinter);
      throw this.noSpace(blocks, what);
    }
    return await this.take(Math.min(blocks, roomBlocks), what, runBlocks);
  }

  /**
   * Takes blocks for recovering dead members: for the replay of a journal, or for the journal of the server's own
   * member, without which no replay runs. If the reserve for that is empty, it takes one chunk of the reserve for
   * rewrites, or else a fragment smaller than a chunk.
   *
   * @throws {@link NoSpaceError} as {@link takeFor}.
   */
  async takeForRecovery(blocks: number, what: string): Promise<Extent> {
    return await this.#takeBesideRewrites(blocks, what, 0);
  }

  /**
   * Takes further blocks for a replay, but leaves enough to rewrite one full segment. One journal must not exhaust the reserve that frees
   * space on a full volume.
   *
   * @throws {@link NoSpaceError} as {@link takeFor}.
   */
  async takeMoreForRecovery(blocks: number, what: string): Promise<Extent> {
    return await this.#takeBesideRewrites(blocks, what, this.#options.sizes.segmentBlocks);
  }

  /**
   * Grants this server one run of blocks for term slots; later calls return the same run until {@link keepForSlots} is called.
   *
   * @throws {@link NoSpaceError} as {@link takeFor}; also when no run is long enough.
   */
  async takeForSlots({ leastBlocks, mostBlocks }: ExtentWish): Promise<Extent> {
    if (this.#newSlots !== undefined) return this.#newSlots;
    // The blocks for term slots are taken with the priority of new data. They are never freed, so they must not use the
    // reserves that a full volume needs for deleting data.
    const extent = await this.takeFor("data", mostBlocks, "term slots");
    if (extent.lengthBlocks < leastBlocks || this.#grants.length >= METADATA_GRANTS_MAX)
      throw this.noSpace(leastBlocks, "term slots");
    this.#newSlots = extent;
    return extent;
  }

  /** Records the blocks of {@link takeForSlots} as a grant of {@link NOBODY}, which is never given back. */
  async keepForSlots(): Promise<void> {
    invariant(this.#newSlots !== undefined, "blocks were taken for term slots");
    await this.members.grant(NOBODY, this.#newSlots);
    this.#newSlots = undefined;
  }

  /** Blocks that a use may take now. On a volume with much free space, a lower bound. */
  async roomFor(use: BlockUse): Promise<number> {
    const { freeBlocks } = this.free;
    const keptBlocks = this.#options.sizes.kept[use];
    const plenty = this.#data.lengthBlocks / PLENTY_SHARE;
    // Small objects can fragment any share of a volume into splinters (partial chunks). A free extent has at most two splinters.
    const hasFewSplinters =
      !hasObjects(this.#state) || 2 * CHUNK_BLOCKS * this.free.counters.extentCount < plenty;
    // If free space is plentiful, a lower bound is returned. The exact count of whole free chunks would read much of a
    // large tree, and delay a new server.
    if (hasFewSplinters && freeBlocks - keptBlocks > 2 * plenty)
      return Math.floor(freeBlocks - keptBlocks - plenty);
    return Math.max(0, (await this.free.wholeBlocks()) - keptBlocks);
  }

  /** The exact room for new data. Undefined if there is plenty, and counting it would read much of a large tree. */
  async usableBlocks(): Promise<number | undefined> {
    const isLarge = this.free.freeBlocks > COUNTED_FREE_BLOCKS_MAX;
    if (isLarge && (await this.roomFor("data")) >= this.#data.lengthBlocks / PLENTY_SHARE) return undefined;
    return Math.max(0, (await this.free.wholeBlocks()) - this.#options.sizes.kept.data);
  }

  /**
   * Checks that there is room to record a snapshot (U11). Such records may use the space reserves, so that a full
   * volume can be backed up. They must leave room for the journal of a member that joins to destroy snapshots.
   *
   * @throws {@link NoSpaceError} as {@link takeFor}.
   */
  async checkRoomForRecords(what: string): Promise<void> {
    if ((await this.roomFor("accepted")) < 2 * this.#options.sizes.restingHalfBlocks)
      throw this.noSpace(1, what);
  }

  /** The error for a lack of blocks. Its code says whether fencing would help. */
  noSpace(blocks: number, what: string): NoSpaceError {
    const isMuch = isQuarantineAlarming(this.#state.quarantine, this.#data.lengthBlocks);
    return new NoSpaceError(blocks, what, isMuch ? this.#quarantineCode : "ERR_HOLDFAST_NO_SPACE");
  }

  get #quarantineCode(): NoSpaceError["code"] {
    return this.#options.isQuarantineOfLiving?.() === true
      ? "ERR_HOLDFAST_NO_SPACE"
      : "ERR_HOLDFAST_SPACE_QUARANTINED";
  }

  /** True if the free blocks, counting fragments of any length, exceed the reserve that new data may not use. */
  get hasSpareBlocks(): boolean {
    return this.free.freeBlocks > this.#options.sizes.kept.data;
  }

  /** The free blocks above the reserve that new data may not use, counting fragments of any length. */
  get spareBlocks(): number {
    return Math.max(0, this.free.freeBlocks - this.#options.sizes.kept.data);
  }

  /** Keeps an extent from allocation until its owner is confirmed dead or, under {@link NOBODY}, until no tree reaches it. */
  async quarantine(extent: Extent, owner: bigint, term: bigint): Promise<void> {
    await this.#trees.quarantine.put(
      quarantineKey(owner, extent.start),
      quarantineValue({ extent, owner, term }),
    );
    if (owner === NOBODY) this.amend({ retained: quarantineWith(this.#state.retained, extent) });
    else this.amend({ quarantine: quarantineWith(this.#state.quarantine, extent) });
  }

  /** Removes an entry from the quarantine. The caller must account for its blocks. */
  async unquarantine({ extent, owner }: QuarantineEntry): Promise<void> {
    await this.#trees.quarantine.delete(quarantineKey(owner, extent.start));
    if (owner === NOBODY) this.amend({ retained: quarantineWithout(this.#state.retained, extent) });
    else this.amend({ quarantine: quarantineWithout(this.#state.quarantine, extent) });
  }

  /** The quarantine in the order of owners and blocks: of one owner, from block `from` on, or all of it. */
  async *quarantined(owner?: bigint, from = 0n): AsyncGenerator<QuarantineEntry, void, void> {
    const range = owner === undefined ? {} : { ...quarantineRange(owner), from: quarantineKey(owner, from) };
    for await (const entry of this.#trees.quarantine.scan(range)) yield quarantineEntry(entry);
  }

  /**
   * True if an owner has blocks in quarantine, or grants from its time as a server (orphans) that will go there. Only
   * terms above `sinceTerm` count.
   */
  async isQuarantined(owner: bigint, sinceTerm = -1n): Promise<boolean> {
    for (const orphan of this.#state.orphans)
      if (orphan.owner === owner && orphan.term > sinceTerm && !orphan.isDrained) return true;
    for await (const { term } of this.quarantined(owner)) if (term > sinceTerm) return true;
    return false;
  }

  /**
   * The blocks with live tree nodes that lie outside this server's grants, sorted. The set only shrinks, because a
   * server writes nodes only to its own grants, unless it gives one up (see {@link isNewlyRetired}).
   */
  async reachedElsewhere(): Promise<readonly bigint[]> {
    const blocks: bigint[] = [];
    for (const tree of Object.values(this.#trees)) {
      for await (const block of tree.reachedBlocks()) if (!this.#metadata.holds(block)) blocks.push(block);
    }
    this.#droppedElsewhere = 0;
    this.#reachedElsewhereCount = blocks.length;
    this.#newlyRetired.clear();
    return blocks.sort((a, b) => (a < b ? -1 : 1));
  }

  /**
   * Checks that there is room to copy nodes. Replacing a node frees no block until the server that wrote it is confirmed dead. Changes of
   * a large tree therefore stop while there is still room for a new member, which may be joining to confirm that death.
   *
   * @throws {@link NoSpaceError}
   */
  async checkRoomForCopies(): Promise<void> {
    const { quarantine, retained } = this.#state;
    const nodeCount = Math.min(quarantine.blocks, this.#reachedElsewhereCount - retained.blocks);
    if (nodeCount > this.#options.sizes.grantBlocks && (await this.roomFor("merge")) === 0)
      throw new NoSpaceError(this.#dirtyNodes, "metadata", this.#quarantineCode);
  }

  /**
   * True if this server has given up this metadata grant since {@link reachedElsewhere} last ran. The result of that
   * call then lacks the extent's nodes.
   */
  isNewlyRetired({ start }: Extent): boolean {
    return this.#newlyRetired.has(start);
  }

  /**
   * Returns changes that rewrite the tree nodes stored in these blocks, which moves them into this server's grants. The
   * manifest's nodes are not moved, because members read them.
   */
  async movesOf(blocks: ReadonlySet<bigint>): Promise<readonly (() => Promise<void>)[]> {
    const moves: (() => Promise<void>)[] = [];
    if (blocks.size === 0) return moves;
    const { free, members, quarantine, objects, datasets } = this.#trees;
    for (const tree of [free, members, quarantine, objects, datasets]) {
      for await (const key of tree.keysThrough(blocks)) moves.push(() => tree.rewrite(key));
    }
    return moves;
  }

  /** The number of blocks outside this server's grants that may have become unused since {@link reachedElsewhere} ran. */
  get droppedElsewhere(): number {
    return this.#droppedElsewhere;
  }

  /** Moves the grants of former servers into quarantine, and refills the spares. */
  async settle(
    factsOf: (grant: OrphanedGrant) => Promise<FormerServerFacts | undefined> = () =>
      Promise.resolve(undefined),
  ): Promise<void> {
    const { orphans } = this.#state;
    for (const { start, lengthBlocks, owner, term, isDrained } of orphans)
      await this.quarantine({ start, lengthBlocks }, isDrained ? NOBODY : owner, term);
    for (const grant of orphans) {
      if (grant.isDrained) await this.#forgetDrained(grant.owner);
      else await this.#knowOwner(grant.owner, () => factsOf(grant));
    }
    const { sparesCount } = this.#options.sizes;
    const { spares } = this.#state;
    // If the volume has more spare extents than its size calls for, the surplus is freed. This is safe, because later
    // servers start from this commit and will not use them.
    for (const extent of spares.slice(sparesCount)) await this.free.add(extent);
    this.amend({ orphans: [], spares: spares.slice(0, sparesCount) });
    while (this.lacksSpares) if (!(await this.#takeSpare())) break;
  }

  /** True if fewer spares are set aside than the volume should have. */
  get lacksSpares(): boolean {
    return this.#state.spares.length < this.#options.sizes.sparesCount;
  }

  /** Refills the spares from blocks that were freed. It leaves room for the journal of a member that waits to join. */
  async refillSpares(): Promise<void> {
    const { grantBlocks, restingHalfBlocks } = this.#options.sizes;
    while (this.lacksSpares && (await this.roomFor("accepted")) >= grantBlocks + 2 * restingHalfBlocks)
      if (!(await this.#takeSpare())) break;
  }

  /**
   * After a growth: replaces the spare extents that are too short for the larger volume. Later servers start from this
   * commit.
   */
  async lengthenSpares(): Promise<void> {
    const { grantBlocks } = this.#options.sizes;
    for (const short of this.#state.spares.filter((spare) => !this.#isLongEnoughForSpare(spare))) {
      if ((await this.roomFor("data")) < grantBlocks) return;
      const { spares } = this.#state;
      this.amend({ spares: spares.filter((spare) => spare !== short) });
      if (!(await this.#takeSpare())) return this.amend({ spares });
      await this.free.add(short);
    }
  }

  /**
   * Frees unused metadata blocks, which the next server would otherwise have to quarantine. No write to them is in flight. A few blocks
   * remain for the commit that records this.
   */
  async giveUpGrants(): Promise<void> {
    this.#isResigning = true;
    await this.#forgetDrained(this.#options.rid);
    this.amend({ isResigned: true });
    const { grantBlocks } = this.#options.sizes;
    let keptBlocks = 0;
    for (const unused of this.#metadata.unused()) {
      const kept = Math.max(0, Math.min(unused.lengthBlocks, RESIGNING_BLOCKS - keptBlocks));
      keptBlocks += kept;
      const given = { start: unused.start + BigInt(kept), lengthBlocks: unused.lengthBlocks - kept };
      // A short unused part of a grant is not freed, because splitting grants for small pieces would make their list
      // too long.
      if (given.lengthBlocks < GIVEN_BACK_BLOCKS_MIN) continue;
      if (this.#grants.length + 2 > METADATA_GRANTS_MAX) break;
      this.#metadata.giveUp(given);
      // An unused extent replaces a missing spare before anything is freed. Each new server takes a spare, so a full
      // volume would otherwise lose one with each opening.
      if (this.lacksSpares && this.#isLongEnoughForSpare(given) && given.lengthBlocks <= grantBlocks)
        this.amend({ spares: [...this.#state.spares, given] });
      else await this.free.add(given);
    }
  }

  /**
   * Writes every changed node and returns the state with the new roots. The caller writes the record.
   *
   * @throws {@link NoSpaceError} when the granted blocks do not suffice; the server must stop then.
   */
  async flush(): Promise<VolumeState> {
    await this.#grantAhead();
    await this.free.aimCursor();
    await this.datasets.bans.commitStarted();
    await this.datasets.watched.commitStarted();
    const { device, fsid, rid, term } = this.#options;
    const batch = new NodeBatch(device, { fsid, term, writer: rid });
    const writer = {
      allocate: () => this.#metadata.allocate(),
      write: (address: bigint, seq: bigint, payload: Uint8Array) =>
        Promise.resolve(batch.add(address, seq, payload)),
      free: (ref: BlockRef) => {
        if (!this.#metadata.free(ref.address)) this.#droppedElsewhere += 1;
      },
    };
    // The term is in the high bits, the commit's number in the low bits: nodes of different commits never share a seq.
    const seq = (term << 40n) | this.#seq;
    this.#seq += 1n;
    const { free, manifest, members, quarantine, objects, datasets } = this.#trees;
    const roots = {
      freeRoot: await free.flush(writer, seq),
      manifestRoot: await manifest.flush(writer, seq),
      membersRoot: await members.flush(writer, seq),
      quarantineRoot: await quarantine.flush(writer, seq),
      objectsRoot: await objects.flush(writer, seq),
      datasetsRoot: await datasets.flush(writer, seq),
    };
    const state = {
      ...this.#state,
      ...roots,
      metadataGrants: this.#grants,
      free: this.free.counters,
    };
    invariant(this.#dirtyNodes === 0, "the roots of a record reach every change");
    // The allocators must learn of the commit at once, with no await since `state` was captured. Its record covers
    // exactly the blocks that were freed and granted up to here.
    this.#metadata.commitStarted();
    this.free.commitStarted();
    await batch.write();
    this.manifest.written(roots.manifestRoot);
    this.#state = state;
    return state;
  }

  /** Reports that the record of the last {@link flush} is committed. The blocks that it granted and freed may now be used. */
  recorded(): void {
    this.manifest.recorded();
    this.#isStateDirty = false;
    this.#metadata.commitDone();
    this.free.commitDone();
    const usedBlocks = this.dataBlocks - this.free.freeBlocks;
    if (this.free.sparedBlocks === 0) [this.#usedBlocksPeak, this.#itemBlocksPeak] = [0, 0];
    this.#usedBlocksPeak = Math.max(this.#usedBlocksPeak, usedBlocks);
    this.#itemBlocksPeak = Math.max(this.#itemBlocksPeak, this.manifest.current?.blocks ?? 0);
    this.datasets.bans.commitDone();
    this.datasets.watched.commitDone();
  }

  /**
   * Records a former server as an owner of quarantined blocks. If its record says that it left in order (a farewell),
   * that evidence is dropped, because its reign ended after that. All other evidence remains valid.
   */
  async #knowOwner(rid: bigint, facts: () => Promise<FormerServerFacts | undefined>): Promise<void> {
    const known = await this.members.owner(rid);
    if (known?.evidence.kind === "farewell")
      return this.members.putOwner(rid, { ...known, evidence: NO_EVIDENCE });
    // No owner record is written if one exists, or if the former server is still a member. It then gets one when its
    // membership ends.
    if (known !== undefined || (await this.members.get(rid)) !== undefined) return;
    const { fenceTag, ...found } = (await facts()) ?? {};
    await this.members.putOwner(rid, { ...UNKNOWN_OWNER, ...found });
    if (fenceTag !== undefined) await this.members.putFenceTag(rid, fenceTag);
  }

  /** Removes the owner record that a resigning server wrote in case its resignation failed, unless it has blocks in quarantine. */
  async #forgetDrained(rid: bigint): Promise<void> {
    const first = await this.quarantined(rid).next();
    if (first.done === true) await this.members.removeOwner(rid);
  }

  async #checkUnspared(taken: Extent): Promise<Extent> {
    // A free run that no scan still reads must remain for the server's next metadata grant and for a spare, because a
    // commit cannot wait for the volume to grow.
    const leftBlocks = 2 * this.#options.sizes.grantBlocks;
    if (this.free.isSpared(taken) || !(await this.free.hasUnsparedRun(leftBlocks)))
      throw new ScanInTheWaySignal(this.dataBlocks);
    return taken;
  }

  /** Reserves one more spare extent for a later server's first commit. False if no free run is long enough. */
  async #takeSpare(): Promise<boolean> {
    const extent = await this.free.allocate(this.#options.sizes.grantBlocks);
    if (extent === undefined) return false;
    if (!this.#isLongEnoughForSpare(extent)) {
      await this.free.add(extent);
      return false;
    }
    this.amend({ spares: [...this.#state.spares, extent] });
    return true;
  }

  /**
   * True if an extent is long enough to be reserved as a spare for a later server. One that is too short for that
   * server's second commit would end its reign, and so be worse than none.
   */
  #isLongEnoughForSpare({ lengthBlocks }: Extent): boolean {
    return lengthBlocks * 2 >= this.#options.sizes.grantBlocks;
  }

  async #takeBesideRewrites(blocks: number, what: string, leftBlocks: number): Promise<Extent> {
    const isShort = (await this.roomFor("accepted")) < 1;
    if (isShort && (await this.roomFor("rewrite")) >= CHUNK_BLOCKS + leftBlocks)
      return await this.takeFor("rewrite", Math.min(blocks, CHUNK_BLOCKS), what);
    return await this.takeFor("accepted", blocks, what);
  }

  #manage(data: Extent): void {
    this.#data = data;
    this.free.manage(data);
  }

  get #grants(): readonly Extent[] {
    const grants = this.#metadata.grants();
    return this.#newSlots === undefined ? grants : [...grants, this.#newSlots];
  }

  get #dirtyNodes(): number {
    return Object.values(this.#trees).reduce((sum, tree) => sum + tree.dirtyNodeCount, 0);
  }

  /**
   * Gives up a metadata grant that this server no longer needs. It is marked as retained, so that a later sweep frees
   * the blocks in it that no tree reaches. This is safe between two commits, when no write to it is in flight.
   */
  async #retireSurplus(): Promise<void> {
    if (this.#dirtyNodes + 2 * GRANT_AHEAD_NODES > this.#metadata.availableBlocks) return;
    const surplus = surplusGrant(this.#metadata, this.#dirtyNodes + this.#options.sizes.grantBlocks);
    if (surplus === undefined) return;
    const { availableBlocks } = this.#metadata;
    this.#metadata.retire(surplus);
    this.#newlyRetired.add(surplus.start);
    this.#droppedElsewhere += availableBlocks - this.#metadata.availableBlocks;
    await this.quarantine(surplus, NOBODY, this.#options.term);
  }

  /**
   * Grants this server a further extent for tree nodes in good time: while its present extents still have room for this
   * commit and the next.
   */
  async #grantAhead(): Promise<void> {
    if (this.#isResigning) return;
    const { grantBlocks } = this.#options.sizes;
    const lowBlocks = grantBlocks / 2;
    if (hasGrowingTree(this.#state)) await this.#retireSurplus();
    const grants = this.#grants.length;
    if (this.#metadata.availableBlocks - this.#dirtyNodes < lowBlocks && grants < METADATA_GRANTS_MAX) {
      // The more metadata grants this server has, the larger the next one, so that their list in the commit record
      // never fills up.
      const wanted = Math.min(grantBlocks << Math.floor(grants / 8), SERVER_GRANT_BLOCKS_MAX);
      // If a metadata tree can grow large, one grant for its nodes is capped at a share of the free space, so that it
      // leaves room for items.
      const mostBlocks = hasGrowingTree(this.#state)
        ? Math.max(grantBlocks, Math.floor((await this.roomFor("data")) / PLENTY_SHARE))
        : wanted;
      const extent = await this.free.allocate(
        Math.min(wanted, mostBlocks),
        this.#options.sizes.keptRunBlocks,
        grantBlocks,
      );
      if (extent !== undefined) this.#metadata.addGrant(extent);
    }
    const needed = this.#dirtyNodes;
    if (needed > this.#metadata.availableBlocks) throw new NoSpaceError(needed, "metadata");
  }
}
