/* Connects the item store to the other parts of its member. */
import { type Aborter, both, DONE } from "@holdfast/environment/internal";
import {
  ITEM_VALUE_BYTES_MAX,
  type ItemStoreLane,
  JournalLostError,
  type JournalRegion,
  LONG_VALUE_BYTES_MAX,
  type Receipt,
} from "@holdfast/item-store/internal";
import { ItemStore } from "@holdfast/sharing";
import { executeQueueRequest, makeEnclosedChanges } from "@holdfast/job-queue/internal";
import { SegmentRef } from "@holdfast/segment";
import {
  ClosedError,
  Command,
  EvictedError,
  FlushFailedError,
  type JoinReply,
  longLimitsFor,
  RecordSegmentsRequest,
  segmentsOfMember,
  sparseHalfBlocksFor,
} from "@holdfast/volume/internal";
import { checkCommitted, type CommitCheckOptions } from "../guards/commit-check.ts";
import type { DamageLink } from "../manifest/damage-link.ts";
import { followLink } from "../items/follow-link.ts";
import type { ItemOwners } from "../items/item-owners.ts";
import type { ManifestFollower } from "../manifest/manifest-follower.ts";
import type { MemberSortedRuns } from "../receiving/member-sorted-runs.ts";
import { MemberJournal } from "../space/member-journal.ts";
import type { MemberSpace } from "../space/member-space.ts";
import type { Monitoring } from "../status/monitoring.ts";
import { NewestSeen } from "../guards/newest-seen.ts";
import type { OperationLink } from "../items/operation-link.ts";
import type { ServerDirectory } from "../items/server-directory.ts";
import type { SparedBlocks } from "../manifest/spared-blocks.ts";
import type { TermStatusReader } from "../guards/term-status-reader.ts";
import { watchLink } from "../items/watch-link.ts";
import type { LockClientDriver } from "../link/locking.ts";
import type { OpenMemberOptions } from "./member-options.ts";
import type { Receipts } from "../receipts/receipts.ts";
import { SnapshotClient } from "../snapshots/snapshot-client.ts";
import type { WriteNotices } from "../snapshots/write-notices.ts";
import type { PartsContext } from "./context.ts";

/**
 * The journal's queue has room for this many values of the maximum length. With its default limit, it would refuse the
 * fifth.
 */
const LONG_VALUES_QUEUED_MAX = 64;

/** The parts that a store uses. */
export interface ItemStoreNeeds extends PartsContext {
  readonly ending: Aborter;
  readonly locks: LockClientDriver;
  readonly lane: ItemStoreLane;
  readonly operations: OperationLink;
  readonly directory: ServerDirectory;
  readonly manifest: ManifestFollower;
  readonly space: MemberSpace;
  readonly spared: SparedBlocks;
  readonly runs: MemberSortedRuns;
  readonly itemOwners: ItemOwners;
  readonly monitoring: Monitoring;
  readonly notices: WriteNotices;
  readonly damage: DamageLink;
  readonly termStatus: TermStatusReader;
  readonly reapsSegments: boolean;
  readonly voting: { readonly wonTerm: bigint };
}

/** The ports and limits of one member's store. */
export class MemberItemStorePorts {
  /** True if this member was evicted, and its last writes may wait for the next member to determine their outcome. */
  awaitsReceipt = false;
  #lastSegmentId = 0n;
  #journal: MemberJournal | undefined;
  readonly #parts: ItemStoreNeeds;

  constructor(parts: ItemStoreNeeds) {
    this.#parts = parts;
  }

  /** Creates the store of a member that has joined. */
  makeStore(reply: JoinReply): ItemStore {
    const parts = this.#parts;
    const { link, rid, space, manifest, operations } = parts;
    const { device, clock, random, log, receipts, sharedFiles } = parts.options;
    const restingBlocks = device.isLocal ? 0 : parts.geometry.sizes.restingHalfBlocks;
    if (!device.isLocal || parts.options.grower?.isTight === true) space.askSparingly();
    const journal = new MemberJournal(journalOf(reply), { space, link, log, restingBlocks });
    this.#journal = journal;
    this.#lastSegmentId = segmentsOfMember(reply.number);
    return new ItemStore(
      {
        device,
        fsid: parts.superBlock.fsid,
        rid,
        clock,
        random,
        locks: parts.locks,
        server: operations,
        lane: parts.lane,
        procedure: executeQueueRequest,
        enclosedProcedure: makeEnclosedChanges,
        directory: parts.directory,
        past: new SnapshotClient(link, manifest, (restore) => parts.runs.restore(restore)),
        lifetimes: {
          owners: parts.itemOwners,
          log,
          reapsSegments: () => parts.reapsSegments,
          reportsEndOf: (owner) => parts.voting.wonTerm === link.term || parts.itemOwners.isOwn(owner),
          clockCheckMs: parts.options.clockCheckMs,
        },
        watch: watchLink(link, manifest, { clock, rid }),
        following: followLink(link, {
          files: sharedFiles,
          log,
          isServing: () => operations.server !== undefined,
        }),
        // Relaxed durability needs a single host: a flush on another host would not reach this host's page cache.
        mayRelax: () => device.isCached === true && device.isLocal && parts.listener?.isHostOnly !== false,
        meter: parts.monitoring.meter,
        lease: link.lease,
        space,
        term: () => link.term,
        cut: () => link.cut,
        manifest: () => manifest.current,
        onManifest: (listener) => (manifest.onChange = listener),
        refreshManifest: () => manifest.refresh(),
        noteWrite: (key, cut) => parts.notices.note(key, cut),
        reportDamage: (segment) => parts.damage.report(segment),
        spareBlocks: (extents) => parts.spared.replace(extents),
        checkCommitted: this.makeCheck("writes"),
        expectReceipt: receipts && ((failure, slots) => this.#expectReceipt(receipts, failure, slots)),
        moveJournal: (half, lengthBlocks) => journal.move(half, lengthBlocks),
        moveJournalTo: (half, run) => journal.moveTo(half, run),
        resizeJournal: (half, lengthBlocks) => journal.resize(half, lengthBlocks),
        sparseHalfBlocks: () => this.#sparseHalfBlocks(),
        recordSegments: (segments, journalEpoch) => this.#recordSegments(segments, journalEpoch),
        nextSegmentId: () => this.nextSegmentId(),
      },
      {
        ...this.storeLimits(),
        journal: journal.region,
        // A member whose store cannot write leaves the volume: it would otherwise look healthy and keep its locks. A
        // lost journal is not wrapped in `FlushFailedError`, which promises that the journal will be replayed.
        onFailed: (cause) =>
          link.close(cause instanceof JournalLostError ? cause : new FlushFailedError({ rid }, { cause })),
      },
    );
  }

  /**
   * Creates the check that the device shows no later term and no eviction of this member (W1). Reads and writes need
   * separate instances, because results that arrive out of order would look like a rolled-back device.
   */
  makeCheck(use: "reads" | "writes"): () => Promise<void> {
    let checking: CommitCheckOptions | undefined;
    return () => {
      const { link, termStatus, reign, ownDevice } = this.#parts;
      checking ??= {
        link,
        isForReads: use === "reads",
        newestSeen: new NewestSeen(),
        readTermStatus: (term) => termStatus.read(term, reign?.settledSeq(term)),
      };
      // The check also fails if the volume's file was removed or replaced, because no read or write may succeed on such
      // a file.
      return both(checkCommitted(checking), ownDevice.checkName?.() ?? DONE);
    };
  }

  /** Returns the blocks of the journal and the pool that the store does not need. */
  async returnBlocks(): Promise<void> {
    await this.#journal?.shrink();
    await this.#parts.space.drain();
  }

  storeLimits(): NonNullable<OpenMemberOptions["storeLimits"]> {
    const { longValues = false, storeLimits } = this.#parts.options;
    const { layout, sizes } = this.#parts.geometry;
    const { transactionBlocks, valueBytesMax } = longValues ? longLimitsFor(layout.dataCount) : sizes;
    return {
      journalHalfBlocksMax: sizes.journalHalfBlocks,
      transactionBlocksMax: transactionBlocks,
      valueBytesMax,
      ...(longValues && { queueBytesMax: LONG_VALUES_QUEUED_MAX * LONG_VALUE_BYTES_MAX }),
      ...storeLimits,
    };
  }

  /**
   * The longest value that a received stream may contain. Long values are accepted even without `longValues`, since the sender chose
   * them, unless the volume is too small for the ordinary limit.
   */
  receivedValueBytesMax(): number {
    const { valueBytesMax = ITEM_VALUE_BYTES_MAX } = this.storeLimits();
    return valueBytesMax === ITEM_VALUE_BYTES_MAX ? LONG_VALUE_BYTES_MAX : valueBytesMax;
  }

  nextSegmentId(): bigint {
    this.#lastSegmentId += 1n;
    return this.#lastSegmentId;
  }

  /**
   * Asks that this process's next member fetch this member's receipt. Pending writes wait for it only after an
   * eviction: a failed device may fail the next member too, and a closing member has no successor. In other cases the
   * request only gets the receipt deleted.
   */
  #expectReceipt(receipts: Receipts, failure: unknown, slots: readonly number[]): Promise<Receipt> {
    if (failure instanceof ClosedError) return Promise.reject(failure);
    this.awaitsReceipt = failure instanceof EvictedError && this.#parts.ending.signal.reason === failure;
    const receipt = receipts.expect(this.#parts.rid, this.awaitsReceipt ? slots : []);
    return this.awaitsReceipt ? receipt : Promise.reject(failure);
  }

  /**
   * The length in blocks to which a journal half may grow while its entries are short; 0 if it may not. Only the
   * server's member may, since it writes for all others, and only on a growing volume: a fixed one needs the blocks for
   * data.
   */
  #sparseHalfBlocks(): number {
    const { options, reign, geometry } = this.#parts;
    const isAllowed = options.grower !== undefined && reign?.isServing === true;
    return isAllowed ? sparseHalfBlocksFor(geometry.layout.dataCount) : 0;
  }

  async #recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void> {
    const encoded = segments.map((segment) => SegmentRef.encode(segment));
    await this.#parts.notices.arrived();
    await this.#parts.link.operation(Command.recordSegments, (operation) =>
      RecordSegmentsRequest.encode({ ...operation, segments: encoded, journalEpoch }),
    );
    await this.#parts.manifest.refresh();
  }
}

function journalOf(reply: JoinReply): JournalRegion {
  const [first, second] = reply.journal;
  if (first === undefined || second === undefined) throw new RangeError("a journal has two halves");
  return { first, second };
}
