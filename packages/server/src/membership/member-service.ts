/*
 * The records of members: created when they join, confirmed on request, removed when they leave.
 *
 * A request is answered after the commit that holds its effect or, if it has none, after a check that began after its arrival (E8 in
 * docs/internals/protocols/election.md).
 */
import type { Clock } from "@holdfast/environment";
import { JOURNAL_HALF_BLOCKS_MIN } from "@holdfast/item-store";
import type { Leadership } from "@holdfast/quorum";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import {
  checkVotes,
  Command,
  EMPTY_BODY,
  type Evidence,
  type FarewellRequest,
  FORMAT_VERSION,
  GRANTS_PER_COMMIT,
  JoinReply,
  JoinRequest,
  MEMBER_NUMBER_MAX,
  type MemberRecord,
  MEMBERS_MAX,
  Membership,
  MemberTimes,
  NO_EVIDENCE,
  NoSpaceError,
  ownerOf,
  Refusal,
  type StoredExtent,
  TuneOperation,
  wallTime,
} from "@holdfast/volume/internal";
import { livingMember, type Operations } from "../commits/operations.ts";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";
import type { Handler, Service } from "../service.ts";
import { withSpace } from "../space/with-space.ts";
import { namesOf, olderProcessesOf } from "./older-processes.ts";
import type { CoreContext } from "../core-context.ts";

/** Options of {@link MemberService}. */
export interface MemberServiceOptions extends Pick<
  CoreContext,
  "committer" | "operations" | "compactor" | "sizes" | "log"
> {
  readonly leadership: Pick<Leadership, "term" | "check">;
  readonly clock: Pick<Clock, "wallMs">;
  /** A member left, and may have blocks in quarantine. */
  readonly onOwner: (rid: bigint) => void;
  /** True from the start of an eviction. A join that is still waiting then has no record that could be marked as evicted. */
  readonly isBarred?: (rid: bigint) => boolean;
  /** Called each time that a joining process finds no room for its journal. */
  readonly onNoRoom?: (rid: bigint) => void;
  /** Awaited before every answer that gives a member a lease. */
  readonly beforeLease?: (rid: bigint) => Promise<void>;
  /** A member has changed its times, and the change is committed. */
  readonly onTimes?: (rid: bigint, times: MemberTimes) => void;
}

/** A leaving member's statement about its writes in flight. */
export type DrainReport = Pick<FarewellRequest, "mayBeWritten" | "isServing" | "saidTerm">;

/** The members of a volume, as its records name them. */
export class MemberService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.renew, (rid, body) => (body.length === 0 ? this.renew(rid) : this.#restate(rid, body))],
    [Command.confirm, (rid, body) => (body.length === 0 ? this.confirm(rid) : this.#move(rid, body))],
  ]);
  readonly #options: MemberServiceOptions;
  readonly #operations: Operations;
  /** An upper bound on the number of members. */
  #countMax: number = MEMBERS_MAX;
  /** The count of removals at which the volume was last found full. */
  #fullAt: number | undefined;

  constructor(options: MemberServiceOptions) {
    this.#options = options;
    this.#operations = options.operations;
  }

  /** Records `rid` as a member. A repeated request gets the same answer. */
  async join(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = JoinRequest.decode(body);
    const { committer, log, isBarred } = this.#options;
    const { record, isNew } = await withSpace(this.#options.compactor, false, () =>
      committer
        .mutate(async (trees) => {
          const known = await trees.members.get(rid);
          if (known?.isEvicted === true || isBarred?.(rid) === true)
            throw new RefusedError(Refusal.evicted, "the member was evicted");
          return known === undefined
            ? { record: await this.#admit(trees, rid, request), isNew: true }
            : { record: known, isNew: false };
        })
        .catch((error: unknown) => {
          if (error instanceof NoSpaceError) this.#options.onNoRoom?.(rid);
          throw error;
        }),
    );
    const { number, journal, name } = record;
    if (isNew) log.info({ event: "member.joined", rid, number, name }, "a member joined");
    const membership = await this.#membership(rid);
    const { addedBlocks } = this.#options.committer.committed;
    return JoinReply.encode({ number, addedBlocks, journal: [journal.first, journal.second], ...membership });
  }

  /** Confirms that `rid` is a member. */
  async confirm(rid: bigint): Promise<Uint8Array> {
    return Membership.encode(await this.#membership(rid));
  }

  /** Renews a lease, provided that this server had no successor when the request arrived (E8). */
  async renew(rid: bigint): Promise<Uint8Array> {
    await this.#options.beforeLease?.(rid);
    await this.#options.leadership.check();
    return EMPTY_BODY;
  }

  /**
   * Frees the grants of a member that has drained, except those `inUse`; its journal stays. If no commit has room for the change, the
   * grants are freed later, when the member is removed.
   */
  async freeGrants(
    rid: bigint,
    report: DrainReport,
    inUse: (extent: StoredExtent) => boolean,
  ): Promise<void> {
    const { committer, compactor } = this.#options;
    const takeSome = async (trees: VolumeTrees): Promise<number> => {
      const record = await trees.members.living(rid);
      if (record === undefined || (await trees.isQuarantined(rid, report.saidTerm))) return 0;
      const held = (await trees.members.grants(rid)).filter((extent) => !inUse(extent));
      const some = held.slice(0, GRANTS_PER_COMMIT);
      for (const extent of some) {
        await trees.members.revoke(rid, extent);
        await trees.free.add(extent);
      }
      return some.length;
    };
    try {
      while ((await committer.mutate(takeSome)) > 0) compactor.freed();
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
    }
  }

  /** Removes a member that has drained, and frees its blocks. Refused for a member under eviction. */
  async farewell(rid: bigint, report: DrainReport): Promise<Uint8Array> {
    const { committer, clock, log, leadership, onOwner } = this.#options;
    const { term } = leadership;
    let left: "some" | "nothing" | "unknown" = "some";
    while (left === "some")
      left = await committer.mutate((trees) =>
        forgetSome(trees, rid, { ...report, term, wallMs: clock.wallMs() }),
      );
    onOwner(rid);
    // "unknown" means that an earlier server removed the member and its answer was lost.
    if (left === "nothing") log.info({ event: "member.left", rid, term }, "a member left");
    return EMPTY_BODY;
  }

  /**
   * Changes how many votes it takes to campaign.
   *
   * @param countVoters - Voters that are members and connected.
   */
  async tune(
    rid: bigint,
    body: Uint8Array,
    countVoters: (trees: VolumeTrees) => Promise<number>,
  ): Promise<Uint8Array> {
    const request = TuneOperation.decode(body);
    const { votes, isForced } = request;
    checkVotes(votes);
    const { log, leadership } = this.#options;
    let isChanged = false;
    const result = await this.#operations.once(rid, request, async (trees) => {
      const voters = await countVoters(trees);
      if (votes > voters && !isForced)
        throw new RefusedError(
          Refusal.tooFewVoters,
          `${votes} votes are asked for, and ${voters} voters are here`,
        );
      trees.amend({ votes });
      isChanged = true;
      return EMPTY_BODY;
    });
    if (isChanged)
      log.info({ event: "votes.changed", term: leadership.term, votes }, "another number of votes is needed");
    return result;
  }

  /** Records new timeouts for a member (G5). The member relies on longer timeouts only after the answer. */
  async #restate(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const times = MemberTimes.decode(body);
    const { committer, onTimes, log } = this.#options;
    await committer.mutate(async (trees) => {
      await livingMember(trees, rid);
      await trees.members.putTimes(rid, times);
    });
    onTimes?.(rid, times);
    const { memberTimeoutMs, ownLeaseMs, deputy } = times;
    log.info(
      { event: "member.times-changed", rid, memberTimeoutMs, ownLeaseMs, deputy },
      "a member has fitted its lease to the time that renewals take, or to its deputy",
    );
    return await this.renew(rid);
  }

  /** Records a member's new address. For the server's own member, this commit also publishes the server's new address. */
  async #move(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const { address } = JoinRequest.decode(body);
    await this.#options.committer.mutate(async (trees) => {
      await trees.members.put(rid, { ...(await livingMember(trees, rid)), address });
    });
    return await this.confirm(rid);
  }

  async #admit(trees: VolumeTrees, rid: bigint, request: JoinRequest): Promise<MemberRecord> {
    const { sizes, leadership } = this.#options;
    const number = trees.state.nextMember;
    const { formatVersion = trees.state.formatVersion } = request;
    if (formatVersion < trees.state.formatVersion)
      throw new RefusedError(Refusal.upgraded, "the volume was upgraded while this member opened it");
    if (number > MEMBER_NUMBER_MAX || (await this.#isFull(trees)))
      throw new RefusedError(
        Refusal.tooManyMembers,
        `the volume has ${MEMBERS_MAX} members, or had too many`,
      );
    // Where blocks are scarce, a short journal could not grow for a batch of deletions.
    const isShort = request.wantsShortJournal === true && trees.hasSpareBlocks;
    const halfBlocks = isShort ? Math.min(CHUNK_BLOCKS, sizes.restingHalfBlocks) : sizes.restingHalfBlocks;
    const takeHalf = (): Promise<StoredExtent> =>
      rid === trees.server
        ? trees.takeForRecovery(halfBlocks, "a journal")
        : trees.takeFor("accepted", halfBlocks, "a journal");
    const [first, second] = [await takeHalf(), await takeHalf()];
    if (Math.min(first.lengthBlocks, second.lengthBlocks) < JOURNAL_HALF_BLOCKS_MIN) {
      throw new NoSpaceError(2 * sizes.restingHalfBlocks, "a journal");
    }
    trees.amend({ nextMember: number + 1 });
    const record: MemberRecord = {
      number,
      isVoter: request.isVoter,
      isEvicted: false,
      joinedTerm: leadership.term,
      journalEpoch: 0n,
      journal: { first, second },
      address: request.address,
      name: request.name,
      process: request.process,
    };
    await trees.members.put(rid, record);
    if (request.times !== undefined) await trees.members.putTimes(rid, request.times);
    if (request.machineId !== undefined) await trees.members.putMachineId(rid, request.machineId);
    if (request.fenceTag !== undefined) await trees.members.putFenceTag(rid, request.fenceTag);
    if (request.formatVersion !== undefined) await trees.members.putFormatVersion(rid, formatVersion);
    if (request.wantsReceipt === true) await trees.members.noteWantsReceipt(rid);
    this.#countMax += 1;
    return record;
  }

  /** Counts the members only when the answer may have changed, so that a crowd is admitted or refused in linear time. */
  async #isFull({ members }: VolumeTrees): Promise<boolean> {
    if (this.#countMax >= MEMBERS_MAX && this.#fullAt !== members.removalsCount) {
      this.#countMax = (await members.list()).size;
      if (this.#countMax >= MEMBERS_MAX) this.#fullAt = members.removalsCount;
    }
    return this.#countMax >= MEMBERS_MAX;
  }

  /**
   * Reads the membership and the eviction generation atomically, then checks the reign. So an eviction of `rid` is either seen here, or
   * raises the generation above the returned value.
   */
  async #membership(rid: bigint): Promise<Membership> {
    const { committer, leadership, beforeLease } = this.#options;
    await beforeLease?.(rid);
    const membership = await committer.read(async (trees): Promise<Membership> => {
      await livingMember(trees, rid);
      const isEarlier = committer.committed.formatVersion < FORMAT_VERSION;
      const olderProcesses = isEarlier ? namesOf(await olderProcessesOf(trees.members)) : undefined;
      const { cut, evictGeneration, votes, formatVersion } = committer.committed;
      return { cut, evictGeneration, votes, formatVersion, olderProcesses };
    });
    await leadership.check();
    return membership;
  }
}

/** Frees one batch of a member's blocks. The last batch also removes the member's record. */
async function forgetSome(
  trees: VolumeTrees,
  rid: bigint,
  leaving: DrainReport & { readonly term: bigint; readonly wallMs: number },
): Promise<"some" | "nothing" | "unknown"> {
  // If the member began a reign after its farewell, a replay of that reign may still write to the member's blocks.
  const mayBeWritten = leaving.mayBeWritten || (await trees.isQuarantined(rid, leaving.saidTerm));
  const release = (extent: StoredExtent): Promise<void> =>
    mayBeWritten ? trees.quarantine(extent, rid, leaving.term) : trees.free.add(extent);
  const record = await trees.members.get(rid);
  if (record === undefined) return "unknown";
  if (record.isEvicted) throw new RefusedError(Refusal.evicted, "the member was evicted");
  const held = await trees.members.grants(rid);
  for (const extent of held.slice(0, GRANTS_PER_COMMIT)) {
    await trees.members.revoke(rid, extent);
    await release(extent);
  }
  if (held.length > GRANTS_PER_COMMIT) return "some";
  await release(record.journal.first);
  await release(record.journal.second);
  // An owner record is needed if the member has blocks in quarantine, or would have after a failure of its reign.
  if (leaving.isServing || (await trees.isQuarantined(rid))) {
    const isEvidence = !mayBeWritten && !leaving.isServing;
    const evidence = isEvidence ? farewellOf(record, leaving.wallMs) : NO_EVIDENCE;
    await trees.members.putOwner(rid, ownerOf(record, { wallMs: leaving.wallMs, evidence }));
  }
  await trees.members.remove(rid);
  return "nothing";
}

/** A farewell is evidence if everything that the member ever began to write is done. */
function farewellOf({ name }: MemberRecord, wallMs: number): Evidence {
  return { kind: "farewell", by: name, atMs: wallTime(wallMs) };
}
