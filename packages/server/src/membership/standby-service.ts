/*
 * Keeps a few voters active, and has all other members stand by (docs/internals/protocols/election.md).
 *
 * Neither safety nor liveness depends on which voters are chosen: a standby that loses its connection votes again by itself. The choice
 * only makes it likely that enough active voters outlive the server, so that no election waits for standbys.
 */
import type { Cancel } from "@holdfast/environment";
import { Command, EMPTY_BODY, type MemberRecord } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** Up to this many members, none stands by. */
const FEW_MEMBERS = 5;

/** The properties of a member that decide whether it stays an active voter. */
interface Traits {
  readonly isVoter: boolean;
  readonly host: string;
  /** True if other hosts may be able to dial the member. */
  readonly isRouted: boolean;
}

/** The last order sent to a member. A lost connection makes it stale, because the member may then have stopped standing by. */
interface Order {
  readonly isStandBy: boolean;
  isCurrent: boolean;
}

/** The standbys of one reign. */
export class StandbyService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  readonly #context: ServiceContext;
  readonly #traits: Map<bigint, Traits> = new Map();
  readonly #orders: Map<bigint, Order> = new Map();
  #cancelReview: Cancel | undefined;
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  memberEntered(): void {
    this.#reviewSoon();
  }

  memberConnected(): void {
    this.#reviewSoon();
  }

  memberDisconnected(rid: bigint): void {
    const order = this.#orders.get(rid);
    if (order !== undefined) order.isCurrent = false;
    this.#reviewSoon();
  }

  memberRemoved(rid: bigint): void {
    this.#traits.delete(rid);
    this.#orders.delete(rid);
    this.#reviewSoon();
  }

  votesChanged(): void {
    this.#reviewSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelReview?.();
  }

  /** Schedules a review after one heartbeat interval, so that many members that join together share one review. */
  #reviewSoon(): void {
    const { clock, timing, roster, onFatal } = this.#context;
    if (this.#isClosed || this.#cancelReview !== undefined) return;
    if (this.#orders.size === 0 && roster.workers().length <= FEW_MEMBERS) return;
    this.#cancelReview = clock.at(clock.now() + timing.quorum.heartbeatMs, () => {
      this.#cancelReview = undefined;
      this.#review().catch(onFatal);
    });
  }

  async #review(): Promise<void> {
    const { committer, roster } = this.#context;
    await committer.read(async (trees) => {
      for (const rid of roster.workers().filter((worker) => !this.#traits.has(worker))) {
        const record = await trees.members.get(rid);
        if (record !== undefined && roster.isPresent(rid)) this.#traits.set(rid, traitsOf(record));
      }
    });
    if (this.#isClosed) return;
    // A principal and its deputy count as one voter, and hand the role to each other.
    const others = roster.workers().filter((rid) => rid !== roster.own && !roster.hasDeputy(rid));
    const standbys = new Set(others.length < FEW_MEMBERS ? [] : others);
    for (const rid of this.#activeAmong(others)) standbys.delete(rid);
    for (const rid of roster.workers()) this.#order(rid, standbys.has(rid));
  }

  /**
   * Chooses the voters that stay active, round-robin across hosts with the server's host last. Half of the chosen voters suffice for an
   * election, so enough remain if one of two hosts is lost. Voters that other hosts can dial come first, and ties go to the earliest
   * member.
   */
  #activeAmong(members: readonly bigint[]): readonly bigint[] {
    const { committer, process } = this.#context;
    const voters = members.flatMap((rid) => {
      const traits = this.#traits.get(rid);
      return traits?.isVoter === true ? [{ rid, ...traits }] : [];
    });
    const nextRanks = new Map([[hostOf(process), 0.5]]);
    return voters
      .sort((a, b) => Number(b.isRouted) - Number(a.isRouted))
      .map((voter) => {
        const rank = nextRanks.get(voter.host) ?? 0;
        nextRanks.set(voter.host, rank + 1);
        return { ...voter, rank };
      })
      .sort((a, b) => Number(b.isRouted) - Number(a.isRouted) || a.rank - b.rank)
      .slice(0, 2 * (committer.committed.votes + 1))
      .map(({ rid }) => rid);
  }

  #order(rid: bigint, isStandBy: boolean): void {
    const { roster, sessions } = this.#context;
    const traits = this.#traits.get(rid);
    const last = this.#orders.get(rid) ?? { isStandBy: false, isCurrent: true };
    // A member without traits has entered during this review, and gets the next one.
    if (traits === undefined || (last.isCurrent && last.isStandBy === isStandBy)) return;
    const order = { isStandBy, isCurrent: true };
    this.#orders.set(rid, order);
    sessions.call(rid, isStandBy ? Command.standBy : Command.callUp, EMPTY_BODY, (refusal) => {
      if (refusal !== 0 || this.#orders.get(rid) !== order || !order.isCurrent) return;
      if (isStandBy) roster.standBy(rid, traits);
      else roster.callUp(rid);
    });
  }
}

function traitsOf({ isVoter, address, process }: MemberRecord): Traits {
  return { isVoter, host: hostOf(process), isRouted: address.startsWith("tls:") };
}

/** Identifies a host by its boot id if known, because containers on one host have different host names. */
function hostOf({ bootId, hostName }: MemberRecord["process"]): string {
  return bootId === "" ? hostName : bootId;
}
