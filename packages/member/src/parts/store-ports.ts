/* Connects the item store to the other parts of its member. */
import { type Aborter, type BlockDevice, both, DONE, type Logger } from "@holdfast/environment/internal";
import {
  ITEM_VALUE_BYTES_MAX,
  ItemStore,
  JournalLostError,
  type JournalRegion,
  LONG_VALUE_BYTES_MAX,
  type Receipt,
} from "@holdfast/item-store/internal";
import { executeQueueRequest } from "@holdfast/job-queue/internal";
import { SegmentRef } from "@holdfast/segment";
import { checkCommitted } from "../client/commit-check.ts";
import { NewestSeen } from "../client/newest-seen.ts";
import { OperationLink } from "../client/operation-link.ts";
import { DamageLink } from "../client/damage-link.ts";
import { ItemOwners } from "../client/item-owners.ts";
import { ManifestFollower } from "../client/manifest-follower.ts";
import { MemberJournal } from "../client/member-journal.ts";
import { MemberSpace } from "../client/member-space.ts";
import { Monitoring } from "../client/monitoring.ts";
import { ServerDirectory } from "../client/server-directory.ts";
import { SparedBlocks } from "../client/spared-blocks.ts";
import { TermStatusReader } from "../client/term-status-reader.ts";
import { watchLink } from "../client/watch-link.ts";
import {
  segmentsOfMember,
  ClosedError,
  EvictedError,
  FlushFailedError,
  sparseHalfBlocksFor,
  Command,
  type JoinReply,
  RecordSegmentsRequest,
  longLimitsFor,
} from "@holdfast/volume/internal";
import { followLink } from "../client/follow-link.ts";
import type { LockClientDriver } from "../locks/locking.ts";
import type { OpenMemberOptions } from "../member-options.ts";
import type { Receipts } from "../receipts/receipts.ts";
import { MemberRuns } from "../receiving/member-runs.ts";
import { SnapshotClient } from "../snapshots/snapshot-client.ts";
import type { PartsContext } from "./context.ts";

/** So many of the longest values may wait for the journal. The usual queue would refuse the fifth. */
const LONG_VALUES_QUEUED_MAX = 64;

/** The parts that a store uses. */
export interface StoreNeeds extends PartsContext {
  /** The caller's device, without the watch over writes. */
  readonly ownDevice: BlockDevice;
  readonly log: Logger;
  readonly ending: Aborter;
  readonly locks: LockClientDriver;
  readonly operations: OperationLink;
  readonly directory: ServerDirectory;
  readonly manifest: ManifestFollower;
  readonly space: MemberSpace;
  readonly spared: SparedBlocks;
  readonly runs: MemberRuns;
  readonly itemOwners: ItemOwners;
  readonly monitoring: Monitoring;
  readonly damage: DamageLink;
  readonly termStatus: TermStatusReader;
  readonly reapsSegments: boolean;
}

/** The ports and limits of one member's store. */
export class MemberStorePorts {
  /** True if this member was evicted, and its last writes may wait for the next one. */
  awaitsReceipt = false;
  #lastSegmentId = 0n;
  readonly #newestSeen: NewestSeen = new NewestSeen();
  #journal: MemberJournal | undefined;
  readonly #parts: StoreNeeds;

  constructor(parts: StoreNeeds) {
    this.#parts = parts;
  }

  /** Creates the store of a member that has joined. */
  makeStore(reply: JoinReply): ItemStore {
    const { device, clock, random, receipts } = this.#parts.options;
    const { link, rid, space, log } = this.#parts;
    const restingBlocks = device.isLocal ? 0 : this.#parts.geometry.sizes.restingHalfBlocks;
    if (!device.isLocal) space.askSparingly();
    const journal = new MemberJournal(journalOf(reply), { space, link, log, restingBlocks });
    this.#journal = journal;
    this.#lastSegmentId = segmentsOfMember(reply.number);
    return new ItemStore(
      {
        device,
        fsid: this.#parts.superBlock.fsid,
        rid,
        clock,
        random,
        locks: this.#parts.locks,
        server: this.#parts.operations,
        procedure: executeQueueRequest,
        directory: this.#parts.directory,
        past: new SnapshotClient(link, this.#parts.manifest, (restore) => this.#parts.runs.restore(restore)),
        lifetimes: { owners: this.#parts.itemOwners, log, reapsSegments: () => this.#parts.reapsSegments },
        watch: watchLink(link, this.#parts.manifest, { clock, rid: this.#parts.rid }),
        following: followLink(link, {
          files: this.#parts.options.sharedFiles,
          log,
          isServing: () => this.#parts.operations.server !== undefined,
        }),
        meter: this.#parts.monitoring.meter,
        lease: link.lease,
        space,
        term: () => link.term,
        cut: () => link.cut,
        manifest: () => this.#parts.manifest.current,
        refreshManifest: () => this.#parts.manifest.refresh(),
        reportDamage: (segment) => this.#parts.damage.report(segment),
        spareBlocks: (extents) => this.#parts.spared.replace(extents),
        checkCommitted: () => this.#checkCommitted(),
        claimReceipt: receipts && ((failure, slots) => this.#claimReceipt(receipts, failure, slots)),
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
        // A member that cannot write must leave: it would check healthy and keep its locks. A lost journal keeps its own error, because
        // `FlushFailedError` promises a replay.
        onFailed: (cause) =>
          link.close(cause instanceof JournalLostError ? cause : new FlushFailedError(rid, { cause })),
      },
    );
  }

  /** Returns the blocks of the journal and the pool that the store does not need. */
  async returnBlocks(): Promise<void> {
    await this.#journal?.shrink();
    await this.#parts.space.drain();
  }

  storeLimits(): NonNullable<OpenMemberOptions["storeLimits"]> {
    const { longValues = false, storeLimits } = this.#parts.options;
    const { transactionBlocks, valueBytesMax } = longValues
      ? longLimitsFor(this.#parts.geometry.layout.dataCount)
      : this.#parts.geometry.sizes;
    return {
      journalHalfBlocksMax: this.#parts.geometry.sizes.journalHalfBlocks,
      transactionBlocksMax: transactionBlocks,
      valueBytesMax,
      ...(longValues && { queueBytesMax: LONG_VALUES_QUEUED_MAX * LONG_VALUE_BYTES_MAX }),
      ...storeLimits,
    };
  }

  /** The sender has chosen the lengths. So every member takes long values from it, unless the volume is too small for its own ones. */
  receivedValueBytesMax(): number {
    const { valueBytesMax = ITEM_VALUE_BYTES_MAX } = this.storeLimits();
    return valueBytesMax === ITEM_VALUE_BYTES_MAX ? LONG_VALUE_BYTES_MAX : valueBytesMax;
  }

  nextSegmentId(): bigint {
    this.#lastSegmentId += 1n;
    return this.#lastSegmentId;
  }

  /**
   * Only an eviction makes writes wait. A device that has failed may fail the next member too, and none follows one that closes. The claim
   * then only has the receipt dropped.
   */
  #claimReceipt(receipts: Receipts, failure: unknown, slots: readonly number[]): Promise<Receipt> {
    if (failure instanceof ClosedError) return Promise.reject(failure);
    this.awaitsReceipt = failure instanceof EvictedError && this.#parts.ending.signal.reason === failure;
    const receipt = receipts.claim(this.#parts.rid, this.awaitsReceipt ? slots : []);
    return this.awaitsReceipt ? receipt : Promise.reject(failure);
  }

  /** The server's member writes for all others. A volume of a fixed size keeps these blocks for data. */
  #sparseHalfBlocks(): number {
    const isAllowed = this.#parts.options.grower !== undefined && this.#parts.reign?.isServing === true;
    return isAllowed ? sparseHalfBlocksFor(this.#parts.geometry.layout.dataCount) : 0;
  }

  #checkCommitted(): Promise<void> {
    const committed = checkCommitted({
      link: this.#parts.link,
      newestSeen: this.#newestSeen,
      readTermStatus: (term) => this.#parts.termStatus.read(term, this.#parts.reign?.settledSeq(term)),
    });
    // Writes to a file that was removed or replaced must not be acknowledged.
    return both(committed, this.#parts.ownDevice.checkName?.() ?? DONE);
  }

  async #recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void> {
    const encoded = segments.map((segment) => SegmentRef.encode(segment));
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
