/*
 * The unmount barrier: the order in which members leave (F4 to F12 in docs/internals/protocols/leaving.md and sessions.md).
 *
 * A member that does not vote may leave at once. A voter may leave if enough voters remain to elect a server, or if all remaining voters
 * are leaving; the server's own member is then the last. Any other voter is held, for at most the time given in its request, so every
 * farewell ends. The server answers only after committing the removal of the member's record. A member that misses the answer finds its
 * record gone.
 */
import type { Clock, Logger } from "@holdfast/environment";
import type { FarewellRequest, MemberRecord } from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";
import { Deadlines } from "./deadlines.ts";

/** The leaving members and the membership that they leave. */
export interface Leaving {
  /** Members that said farewell. `isForced`: the member's time limit has passed. */
  readonly leavers: ReadonlyMap<bigint, { readonly isForced: boolean }>;
  /** All recorded members. */
  readonly members: ReadonlyMap<bigint, Pick<MemberRecord, "isVoter" | "isEvicted">>;
  /** Voters that must agree before one campaigns. */
  readonly votes: number;
  /** The server's own member. */
  readonly own: bigint;
  /** True if no election is possible before the terms are renewed: the remaining members would have no server. */
  readonly isLastTerm?: boolean;
}

/** The leavers that may go now, the server's own member last. */
export function allowedToLeave({
  leavers,
  members,
  votes,
  own,
  isLastTerm = false,
}: Leaving): readonly bigint[] {
  const isVoter = (rid: bigint): boolean => {
    const record = members.get(rid);
    return record !== undefined && record.isVoter && !record.isEvicted;
  };
  const voters = [...members.keys()].filter(isVoter);
  const held = [...leavers.keys()].filter(isVoter);
  const going = [...leavers.keys()].filter((rid) => !isVoter(rid));
  const areAllLeaving = held.length === voters.length;
  let remaining = voters.length;
  for (const rid of held.toSorted((a, b) => Number(a === own) - Number(b === own))) {
    const isNeeded = remaining - 1 < votes || (isLastTerm && rid === own);
    if (!areAllLeaving && isNeeded && leavers.get(rid)?.isForced !== true) continue;
    going.push(rid);
    remaining -= 1;
  }
  return going;
}

/** Options of {@link Farewells}. */
export interface FarewellsOptions {
  readonly own: bigint;
  /** See {@link Leaving.isLastTerm}. */
  readonly isLastTerm: () => boolean;
  readonly clock: Clock;
  readonly committer: Pick<Committer, "read" | "committed">;
  /** True if a member is away. It cannot take part in an election then. */
  readonly isAway: (rid: bigint) => boolean;
  /** True if the member has a deputy, which votes for both. */
  readonly hasDeputy?: (rid: bigint) => boolean;
  /** A member has to wait before it may go. */
  readonly onHeld: (rid: bigint, request: FarewellRequest) => void;
  /** Commits the removal of a member. */
  readonly forget: (rid: bigint, request: FarewellRequest) => Promise<void>;
  readonly log: Logger;
}

interface Held {
  readonly request: FarewellRequest;
  readonly done: PromiseWithResolvers<void>;
  isForced: boolean;
  isReported: boolean;
}

/** The members that are leaving one server. */
export class Farewells {
  readonly #options: FarewellsOptions;
  readonly #held: Map<bigint, Held> = new Map();
  readonly #deadlines: Deadlines;
  #reviewing: Promise<void> | undefined;
  #isDue = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: FarewellsOptions) {
    this.#options = options;
    this.#deadlines = new Deadlines(options.clock, (rid) => this.#force(rid));
  }

  /** True from a member's farewell until its record is gone. */
  isLeaving(rid: bigint): boolean {
    return this.#held.has(rid);
  }

  /**
   * Resolves when the member's record is gone.
   *
   * @throws the error of the removal, or the error passed to {@link close}.
   */
  farewell(rid: bigint, request: FarewellRequest): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure.error);
    const known = this.#held.get(rid);
    if (known !== undefined) return known.done.promise;
    const { patienceMs } = request;
    const held = {
      request,
      done: Promise.withResolvers<void>(),
      isForced: patienceMs === 0,
      isReported: false,
    };
    this.#held.set(rid, held);
    if (patienceMs > 0) this.#deadlines.arm(rid, patienceMs);
    this.review();
    return held.done.promise;
  }

  /** Checks again whether held members may leave. Call it when the voters or the required votes change. */
  review(): void {
    this.#isDue = true;
    if (this.#reviewing !== undefined || this.#failure !== undefined || this.#held.size === 0) return;
    this.#reviewing = this.#reviewAll().then(
      () => {
        this.#reviewing = undefined;
        if (this.#isDue) this.review();
      },
      (error: unknown) => this.close(error),
    );
  }

  /** Fails all pending farewells. Their members repeat them at the next server (F7). */
  close(error: unknown): void {
    this.#failure ??= { error };
    this.#deadlines.close();
    for (const { done } of this.#held.values()) done.reject(error);
    this.#held.clear();
  }

  #force(rid: bigint): void {
    const held = this.#held.get(rid);
    if (held === undefined) return;
    held.isForced = true;
    const { log, committer } = this.#options;
    log.warn(
      { event: "farewell.forced", rid, votes: committer.committed.votes },
      "a voter leaves although too few remain to elect a server",
    );
    this.review();
  }

  async #reviewAll(): Promise<void> {
    const { own, isLastTerm, isAway, hasDeputy, committer } = this.#options;
    while (this.#isDue && this.#failure === undefined && this.#held.size > 0) {
      this.#isDue = false;
      const recorded = await committer.read((trees) => trees.members.list());
      const members = new Map([...recorded].filter(([rid]) => !isAway(rid) && hasDeputy?.(rid) !== true));
      const going = allowedToLeave({
        leavers: this.#held,
        members,
        votes: committer.committed.votes,
        own,
        isLastTerm: isLastTerm(),
      });
      // The others share one commit. The own member goes last, because its leaving ends the server.
      await Promise.all(going.filter((rid) => rid !== own).map((rid) => this.#release(rid)));
      if (going.includes(own)) await this.#release(own);
      if (going.length > 0) this.#isDue = true;
      else this.#report(members);
    }
  }

  async #release(rid: bigint): Promise<void> {
    const held = this.#held.get(rid);
    if (held === undefined) return;
    try {
      await this.#options.forget(rid, held.request);
      held.done.resolve();
    } catch (error) {
      held.done.reject(error);
    }
    this.#deadlines.disarm(rid);
    this.#held.delete(rid);
  }

  #report(members: Leaving["members"]): void {
    const { log, committer, onHeld } = this.#options;
    for (const [rid, held] of this.#held) {
      if (held.isReported) continue;
      held.isReported = true;
      onHeld(rid, held.request);
      const voters = [...members.values()].filter(({ isVoter, isEvicted }) => isVoter && !isEvicted).length;
      log.info(
        { event: "farewell.held", rid, voters, votes: committer.committed.votes },
        "a voter waits to leave: without it too few remain to elect a server",
      );
    }
  }
}
