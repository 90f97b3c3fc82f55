/*
 * Blocks for term slots, when the terms move to an extent (rule T7 of docs/internals/protocols/election.md).
 *
 * While the server writes the slots, the extent is one of its own grants: if it dies, the blocks go into quarantine with the others. The
 * record that makes the extent ready takes it out of use permanently, because a candidate that no record names may write there at any
 * later time.
 */
import type { Logger } from "@holdfast/environment";
import type { Leadership, TermSpace } from "@holdfast/quorum/internal";
import { NoSpaceError } from "@holdfast/volume";
import type { Committer } from "../commits/committer.ts";

/** Options of {@link termSpace}. */
export interface TermSpaceOptions {
  readonly committer: Committer;
  readonly leadership: Pick<Leadership, "term" | "limit">;
  readonly log: Logger;
}

/** Extents for terms from the free space of a volume. */
export function termSpace({ committer, leadership, log }: TermSpaceOptions): TermSpace {
  const { term } = leadership;
  return {
    async take(wish) {
      try {
        return await committer.mutate((trees) => trees.takeForSlots(wish));
      } catch (error) {
        if (!(error instanceof NoSpaceError)) throw error;
        log.warn(
          { event: "terms.no-room", term, err: error },
          "no room for new term slots: fence the former servers",
        );
        return undefined;
      }
    },
    async keep(terms) {
      await committer.mutate(async (trees) => {
        await trees.keepForSlots();
        // Check first: a failed change is undone, but a call of `limit` is not.
        trees.checkFits();
        leadership.limit(terms);
      });
      const facts = { event: "terms.moved", term, moves: terms.extents.length, ...terms.extents.at(-1) };
      log.warn(facts, "former servers hold the term slots, so terms go on in new ones");
    },
  };
}
