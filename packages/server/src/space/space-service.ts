/*
 * The space service: grants blocks to members and takes them back.
 *
 * A request is answered after the commit that holds its effect.
 */
import { MEMBER_GRANT_BLOCKS_MAX, restOf } from "@holdfast/alloc-extent/internal";
import { defer } from "@holdfast/environment/internal";
import { JOURNAL_HALF_BLOCKS_MAX, JOURNAL_HALF_BLOCKS_MIN } from "@holdfast/item-store/internal";
import type { Leadership } from "@holdfast/quorum";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import {
  Command,
  EMPTY_BODY,
  ExtentMessage,
  GiveExtentsRequest,
  MoveJournalRequest,
  NoSpaceError,
  Refusal,
  SnapshotCommand,
  TakeExtentRequest,
  TakeForDeletionsRequest,
} from "@holdfast/volume/internal";
import type { Operations } from "../commits/operations.ts";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { Compactor } from "../manifest/compactor.ts";
import type { SpaceWait } from "../manifest/reclaiming.ts";
import { RefusedError } from "../refusals.ts";
import type { Handler, Service } from "../service.ts";
import { withSpace } from "./with-space.ts";

/**
 * Most extents of a member whose neighbourhood is searched for free blocks. The search matters only on small volumes, where members have
 * fewer.
 */
const NEIGHBOURS_MAX = 256;

/** Options of {@link SpaceService}. */
export interface SpaceServiceOptions {
  readonly operations: Operations;
  readonly leadership: Pick<Leadership, "term">;
  readonly compactor: Compactor;
}

/** The blocks of members at one server. */
export class SpaceService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.takeExtent, (rid, body) => this.take(rid, body)],
    [SnapshotCommand.takeForDeletions, (rid, body) => this.#takeForDeletions(rid, body)],
    [Command.checkShortage, (rid) => this.#checkShortage(rid)],
    [Command.giveExtents, (rid, body) => this.give(rid, body)],
    [Command.moveJournal, (rid, body) => this.moveJournal(rid, body)],
  ]);
  readonly #options: SpaceServiceOptions;
  readonly #operations: Operations;
  /** The requests that wait for space, each with the refusal of its latest attempt. */
  readonly #waiting: Map<
    object,
    { readonly rid: bigint; readonly shortage: NoSpaceError; readonly wait: SpaceWait }
  > = new Map();

  constructor(options: SpaceServiceOptions) {
    this.#options = options;
    this.#operations = options.operations;
  }

  /** Grants blocks to a member. Each grant is capped, to limit the space that the member's death puts into quarantine. */
  async take(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = TakeExtentRequest.decode(body);
    if (request.isOptional) return this.#takeOptional(rid, request);
    const { compactor } = this.#options;
    const isForData = !request.isWhole && request.leastBlocks === 0;
    const take = (): Promise<Uint8Array> =>
      this.#operations.once(rid, request, (trees) => this.#grantSome(trees, rid, request));
    const orRest = async (taking: Promise<Uint8Array>, isDue: () => boolean): Promise<Uint8Array> => {
      try {
        return await taking;
      } catch (error) {
        if (!(error instanceof NoSpaceError) || !isForData || !isDue()) throw error;
        return await this.#operations.once(rid, request, (trees) => this.#grantRest(trees, rid, error));
      }
    };
    // If no whole chunk is free, the member can get the free remainder of a chunk that it partly holds. That is granted
    // without waiting if a recent attempt to free space was useless, so a member that needs several remainders waits
    // for only one such attempt.
    const taking = this.#withSpace(rid, request.leastBlocks > 0, () =>
      orRest(take(), () => compactor.isReclaimFutile),
    );
    try {
      const granted = await orRest(taking, () => true);
      if (isForData) compactor.served();
      return granted;
    } catch (error) {
      if (error instanceof NoSpaceError) compactor.refused();
      throw error;
    }
  }

  /**
   * Runs a change with {@link withSpace}, which retries it while space is being freed. Meanwhile the request is listed
   * as waiting, for `#checkShortage`.
   */
  async #withSpace<T>(rid: bigint, isForFlush: boolean, change: () => Promise<T>): Promise<T> {
    const attempt = (wait: SpaceWait): Promise<T> =>
      change().catch((error: unknown) => {
        if (error instanceof NoSpaceError) this.#waiting.set(attempt, { rid, shortage: error, wait });
        throw error;
      });
    using _ = defer(() => this.#waiting.delete(attempt));
    return await withSpace(this.#options.compactor, isForFlush, attempt);
  }

  /** Throws the `NoSpaceError` of a request of this member that waits for space, unless blocks are likely to come soon. That request keeps waiting. */
  async #checkShortage(rid: bigint): Promise<Uint8Array> {
    const { compactor } = this.#options;
    for (const waiting of this.#waiting.values()) {
      if (waiting.rid !== rid || compactor.isPromising(waiting.wait)) continue;
      compactor.refused();
      throw waiting.shortage;
    }
    return EMPTY_BODY;
  }

  async #grantSome(trees: VolumeTrees, rid: bigint, request: TakeExtentRequest): Promise<Uint8Array> {
    if (request.isWhole) return await this.#grantRun(trees, rid, request.blocks);
    const isForData = request.leastBlocks === 0 || (await trees.roomFor("data")) >= request.leastBlocks;
    const blocks = Math.min(isForData ? request.blocks : request.leastBlocks, MEMBER_GRANT_BLOCKS_MAX);
    const extent = await trees.takeFor(
      isForData ? "data" : "accepted",
      blocks,
      "a member",
      request.runBlocks,
    );
    await trees.members.grant(rid, extent);
    return ExtentMessage.encode(extent);
  }

  /**
   * Grants the free remainder of a chunk that the member partly holds, when compaction frees no whole chunk. Otherwise the member's
   * leftovers from deleted segments would make much of a small volume unusable.
   *
   * @throws `shortage` when there is none.
   */
  async #grantRest(trees: VolumeTrees, rid: bigint, shortage: NoSpaceError): Promise<Uint8Array> {
    // The remainder of a partly used chunk is granted only while the free space exceeds the reserves. Compaction moves
    // items out of remainders into reserved chunks, so refilling the remainders each time would use up the reserves.
    if (!trees.hasSpareBlocks) throw shortage;
    const grants = await trees.members.grants(rid);
    const extent = await trees.free.allocateRest(grants.slice(0, NEIGHBOURS_MAX));
    if (extent === undefined) throw shortage;
    await trees.members.grant(rid, await trees.besideScans(extent));
    return ExtentMessage.encode(extent);
  }

  async #grantRun(trees: VolumeTrees, rid: bigint, blocks: number): Promise<Uint8Array> {
    if (blocks > JOURNAL_HALF_BLOCKS_MAX) throw new RangeError(`no half of a journal has ${blocks} blocks`);
    const extent = await trees.takeRun(blocks, "half a journal");
    await trees.members.grant(rid, extent);
    return ExtentMessage.encode(extent);
  }

  #takeForDeletions(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = TakeForDeletionsRequest.decode(body);
    return this.#withSpace(rid, false, () =>
      this.#operations.once(rid, request, async (trees) => {
        const hasRoom = (await trees.roomFor("data")) > 0;
        if (!hasRoom && !(await trees.datasets.bases.hasAny(request.datasets))) return EMPTY_BODY;
        const blocks = Math.min(hasRoom ? request.blocks : request.leastBlocks, MEMBER_GRANT_BLOCKS_MAX);
        const extent = await trees.takeFor(hasRoom ? "data" : "keptDeletions", blocks, "deletions");
        await trees.members.grant(rid, extent);
        return ExtentMessage.encode(extent);
      }),
    );
  }

  /** An optional request triggers no reclaiming. It is served only from the space above the threshold at which rewrites start. */
  #takeOptional(rid: bigint, request: TakeExtentRequest): Promise<Uint8Array> {
    return this.#operations.once(rid, request, async (trees) => {
      const blocks = Math.min(request.blocks, MEMBER_GRANT_BLOCKS_MAX);
      const spareBlocks = (await trees.roomFor("data")) - this.#options.compactor.scarceBlocks;
      if (spareBlocks < blocks) throw new NoSpaceError(blocks, "a longer journal");
      const extent = await trees.takeFor("data", blocks, "a longer journal");
      await trees.members.grant(rid, extent);
      return ExtentMessage.encode(extent);
    });
  }

  /** Takes blocks back from a member. They become free, or go into quarantine if a write may still land there. */
  async give(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = GiveExtentsRequest.decode(body);
    const { leadership, compactor } = this.#options;
    const result = await this.#operations.once(rid, request, async (trees) => {
      for (const extent of request.extents) {
        await trees.members.revoke(rid, extent);
        if (request.mayBeWritten) await trees.quarantine(extent, rid, leadership.term);
        else await trees.free.add(extent);
      }
      return EMPTY_BODY;
    });
    const isUseful = request.extents.some(({ lengthBlocks }) => lengthBlocks >= CHUNK_BLOCKS);
    if (isUseful && !request.mayBeWritten) compactor.freed();
    return result;
  }

  /** Moves a journal half to blocks that the member holds, or shortens it in place. The member gets the vacated blocks. */
  async moveJournal(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = MoveJournalRequest.decode(body);
    const { from, to } = request;
    return this.#operations.once(rid, request, async (trees, record) => {
      const { first, second } = record.journal;
      const old = [first, second].find(({ start }) => start === from);
      if (old === undefined) throw new RefusedError(Refusal.notYours, "no half of the journal is there");
      if (to.lengthBlocks < JOURNAL_HALF_BLOCKS_MIN || to.lengthBlocks > JOURNAL_HALF_BLOCKS_MAX)
        throw new RangeError(`half a journal cannot have ${to.lengthBlocks} blocks`);
      const isCut = to.start === old.start && to.lengthBlocks < old.lengthBlocks;
      if (!isCut) await trees.members.revoke(rid, to);
      await trees.members.grant(rid, isCut ? restOf(old, to.lengthBlocks) : old);
      const journal = old === first ? { first: to, second } : { first, second: to };
      await trees.members.put(rid, { ...record, journal });
      return EMPTY_BODY;
    });
  }
}
