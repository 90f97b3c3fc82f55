/*
 * The location of this member's journal.
 *
 * A half moves when a completed write to it may land once more: the old bytes could overwrite the next epoch. A half also moves when
 * it grows. It shrinks in place. The blocks that it leaves return to the pool, except doubtful ones.
 */
import { JOURNAL_HALF_BLOCKS_MIN, type JournalHalf, type JournalRegion } from "@holdfast/item-store";
import { invariant, type Logger } from "@holdfast/environment";
import { Command, MoveJournalRequest, NoSpaceError } from "@holdfast/volume/internal";
import type { MemberSpace } from "./member-space.ts";
import type { ServerLink } from "../link/server-link.ts";
import { restOf } from "@holdfast/alloc-extent/internal";

/** The dependencies of a {@link MemberJournal}. */
export interface MemberJournalOptions {
  readonly space: Pick<MemberSpace, "takeRun" | "takeOptional" | "put">;
  readonly link: Pick<ServerLink, "operation">;
  readonly log: Logger;
  /** A half never shrinks below this length, although it may start shorter. */
  readonly restingBlocks?: number;
}

/** Moves and resizes the halves of one member's journal. */
export class MemberJournal {
  readonly #options: MemberJournalOptions;
  #region: JournalRegion;

  constructor(region: JournalRegion, options: MemberJournalOptions) {
    this.#region = region;
    this.#options = options;
  }

  /** The current location. */
  get region(): JournalRegion {
    return this.#region;
  }

  /**
   * Moves a half whose items are no longer needed.
   *
   * @throws {@link NoSpaceError} `ERR_HOLDFAST_NO_SPACE` when no free run is long enough.
   */
  async move(half: JournalHalf, lengthBlocks: number = half.lengthBlocks): Promise<JournalHalf> {
    return await this.moveTo(half, await this.#options.space.takeRun(lengthBlocks));
  }

  /** Resizes a half whose items are no longer needed. If blocks are scarce, it grows less or not at all. */
  async resize(half: JournalHalf, lengthBlocks: number): Promise<JournalHalf> {
    const { space, restingBlocks = 0 } = this.#options;
    if (lengthBlocks < half.lengthBlocks) {
      const cut = { start: half.start, lengthBlocks: Math.max(lengthBlocks, restingBlocks) };
      return cut.lengthBlocks < half.lengthBlocks ? await this.moveTo(half, cut) : half;
    }
    const longer = await space.takeOptional(lengthBlocks);
    if (longer !== undefined && longer.lengthBlocks > half.lengthBlocks)
      return await this.moveTo(half, longer);
    if (longer !== undefined) space.put(longer);
    return half;
  }

  /**
   * Shrinks the journal to its minimum before the member leaves: the blocks of a member whose writes may still land stay in
   * quarantine. The journal is not written afterwards.
   */
  async shrink(): Promise<void> {
    const { log } = this.#options;
    try {
      for (const half of [this.#region.first, this.#region.second])
        await this.move(half, JOURNAL_HALF_BLOCKS_MIN);
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      log.warn(
        { event: "journal.not-shrunk", err: error },
        "a full volume keeps a whole journal in quarantine",
      );
    }
  }

  /** Moves a half whose items are no longer needed to blocks that were taken from the pool, or cuts it in place. */
  async moveTo(half: JournalHalf, to: JournalHalf): Promise<JournalHalf> {
    const { space, link, log } = this.#options;
    await link.operation(Command.moveJournal, (operation) =>
      MoveJournalRequest.encode({ ...operation, from: half.start, to }),
    );
    const { first, second } = this.#region;
    invariant(
      half.start === first.start || half.start === second.start,
      "the blocks that a journal leaves were one of its halves",
    );
    this.#region = half.start === first.start ? { first: to, second } : { first, second: to };
    const isCut = to.start === half.start;
    space.put(isCut ? restOf(half, to.lengthBlocks) : half);
    const facts = { from: half.start, to: to.start, blocks: to.lengthBlocks };
    log.info({ event: "journal.moved", ...facts }, "half the journal has another place or length");
    return to;
  }
}
