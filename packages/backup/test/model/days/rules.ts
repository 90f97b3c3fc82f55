import type { Breach, Move, Scene } from "./search.ts";

/** Each of these databases may do each of these things, without a pause. */
function movesOf(databases: readonly number[], actions: readonly Move[2][]): readonly Move[] {
  return databases.flatMap((self) => actions.map((action): Move => ["", self, action]));
}

export const SCENES = {
  clones: {
    opening: [],
    moves: [
      ...movesOf([0, 1], ["writes", "writes without a listing", "boots", "follows the advice of its error"]),
      ["", 1, "is cloned"],
    ],
    movesCount: 5,
  },
  branches: {
    opening: [["", 1, "is deployed"]],
    moves: [
      ...movesOf([0, 1, 2], ["writes", "writes without a listing", "prunes"]),
      ["", 2, "is deployed"],
      ["", 2, "is restored by the command"],
    ],
    movesCount: 5,
  },
  sleepers: {
    opening: [["", 1, "is deployed"]],
    moves: [
      ["", 0, "writes without a listing"],
      ["", 1, "writes"],
      ["", 1, "restarts often"],
      ["", 1, "prunes"],
      ["days later, ", 1, "prunes as release 0.4"],
    ],
    movesCount: 4,
  },
  copies: {
    opening: [["", 0, "writes"]],
    moves: [
      ["", 0, "writes"],
      ["", 1, "is restored with --at"],
      ["", 1, "is restored with --history"],
      ["", 1, "is restored with --at and --take-over"],
      ["", 1, "writes"],
      ["", 1, "boots"],
      ["", 1, "follows the advice of its error"],
      ["", 0, "follows the advice of its error"],
    ],
    movesCount: 5,
  },
  takeOvers: {
    opening: [["", 1, "is deployed"]],
    moves: [
      ...movesOf([0, 1], ["writes", "takes over"]),
      ["", 0, "boots"],
      ["", 1, "ends a restore with --take-over"],
    ],
    movesCount: 4,
  },
} satisfies Record<string, Scene>;

const LOST = "a confirmed write is lost";
const UNNAMED = "a restore leaves out a write that it does not name";
const OTHER_PAST = "a restore of a time gives another database";

/** A mutant takes from the product's functions the fact or the file on which its rule depends. */
export const MUTANTS = {
  "a sender notes its branch": [SCENES.branches, UNNAMED],
  "a restore looks for a branch at the last change of the owner": [SCENES.branches, UNNAMED],
  "a start notes the branches that it finds": [SCENES.branches, UNNAMED],
  "the first claim after a restore by the command notes them too": [SCENES.branches, UNNAMED],
  "pruning keeps a branch": [SCENES.branches, UNNAMED],
  "pruning keeps the ends of claims": [SCENES.sleepers, LOST],
  "a sender lists after a gap on the wall clock": [SCENES.sleepers, LOST],
  "a folder from --at is a copy": [SCENES.copies, LOST],
  "a folder from --history is a copy": [SCENES.copies, "a copy takes the address"],
  "the take-over of a restore fails if a later claim has data": [SCENES.takeOvers, LOST],
  "a take-over continues the winner's own history": [SCENES.takeOvers, OTHER_PAST],
  "a restore of a time leaves an ancestor where its heir did": [SCENES.takeOvers, OTHER_PAST],
} satisfies Record<string, [Scene, Breach]>;

export type Rule = keyof typeof MUTANTS;
