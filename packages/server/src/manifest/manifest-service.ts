/*
 * The manifest service: members record new segments, read the manifest's root, and deliver results of compactions.
 *
 * A request is answered after the commit that holds its effect or, if it has none, after a check that began after its arrival (E8 in
 * docs/internals/protocols/election.md).
 */
import { blocksOf } from "@holdfast/compaction/internal";
import type { Leadership } from "@holdfast/quorum";
import { SegmentRef } from "@holdfast/segment";
import {
  Command,
  CompactedRequest,
  EMPTY_BODY,
  isSegmentOfMember,
  ManifestReply,
  type MemberRecord,
  RecordSegmentsRequest,
} from "@holdfast/volume/internal";
import { BlockRef, compareBytes } from "@holdfast/wire-format/internal";
import type { Handler, Service } from "../service.ts";
import type { CoreContext } from "../core-context.ts";

/** Options of {@link ManifestService}. */
export interface ManifestServiceOptions extends Pick<CoreContext, "committer" | "operations" | "compactor"> {
  readonly leadership: Pick<Leadership, "check">;
}

/** The manifest at one server. */
export class ManifestService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.recordSegments, (rid, body) => this.record(rid, body)],
    [Command.hurryFlushes, (rid) => this.#hurryFlushes(rid)],
    [Command.manifest, () => this.root()],
    [Command.compacted, (rid, body) => this.compacted(rid, body)],
  ]);
  readonly #options: ManifestServiceOptions;

  constructor(options: ManifestServiceOptions) {
    this.#options = options;
  }

  memberGone(rid: bigint): void {
    this.#options.compactor.memberGone(rid);
  }

  isWanted(rid: bigint): boolean {
    return this.#options.compactor.isWaitingFor(rid);
  }

  close(error: unknown): void {
    this.#options.compactor.stop(error);
  }

  /** New level-0 segments of a member. Waits while level 0 is full and compaction is under way. */
  async record(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = RecordSegmentsRequest.decode(body);
    const segments = request.segments.map((encoded) => SegmentRef.decode(encoded));
    const { compactor, operations } = this.#options;
    await compactor.roomInLevelZero(blocksOf(segments), rid);
    const result = await operations.once(rid, request, async (trees, record) => {
      if (request.journalEpoch < record.journalEpoch)
        throw new RangeError("a journal's epochs must increase");
      for (const segment of segments) {
        checkNewSegment(segment, record);
        await trees.members.revoke(rid, segment.extent);
        await trees.manifest.add(segment);
      }
      if (segments.length > 0) trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
      await trees.members.put(rid, { ...record, journalEpoch: request.journalEpoch });
      return EMPTY_BODY;
    });
    compactor.lookForWork();
    return result;
  }

  async #hurryFlushes(rid: bigint): Promise<Uint8Array> {
    this.#options.compactor.hurry(rid);
    return EMPTY_BODY;
  }

  /** The version and root of the committed manifest. */
  async root(): Promise<Uint8Array> {
    const { committer, leadership } = this.#options;
    const { cut, manifestVersion, manifestRoot } = committer.committed;
    const watched = [...committer.watched];
    await leadership.check();
    return ManifestReply.encode({
      cut,
      version: manifestVersion,
      root: BlockRef.encode(manifestRoot),
      watched,
    });
  }

  /** Takes the result of a compaction. If the result is rejected, the worker keeps the granted blocks and returns them itself. */
  async compacted(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = CompactedRequest.decode(body);
    const { compactor, operations } = this.#options;
    try {
      const result = await operations.once(rid, request, async (trees) => {
        await compactor.finish(trees, rid, request.job, request.result);
        return EMPTY_BODY;
      });
      if (request.result.length > 0) compactor.succeeded(rid, request.job);
      else compactor.failed(rid, request.job);
      return result;
    } catch (error) {
      compactor.failed(rid, request.job);
      throw error;
    }
  }
}

/** Keeps an invalid segment of a faulty member out of the manifest, where it would make other members fail. */
export function checkNewSegment(
  { id, level, order, first, last, extent, footer }: SegmentRef,
  record: MemberRecord,
): void {
  const end = extent.start + BigInt(extent.lengthBlocks);
  const isSound =
    level === 0 &&
    order === 0n &&
    isSegmentOfMember(id, record.number) &&
    compareBytes(first, last) <= 0 &&
    footer.address >= extent.start &&
    footer.address < end;
  if (!isSound) throw new RangeError(`segment ${id} is not a new segment of member ${record.number}`);
}
