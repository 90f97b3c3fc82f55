/* Plays each sequence of a scene's moves, the shortest first, and tries a restore after each move. */
import { nodeClock } from "@holdfast/platform-node";
import { TIMES } from "../../../src/history/questions.ts";
import type { Rule } from "./rules.ts";
import { type Content, type Sent, Site } from "./site.ts";

/** The manual's time for which a branch stays. A pause is a little longer. */
const GRACE_MS = 3 * 86_400_000;
const PAUSES_MS = { "": 1000, "days later, ": GRACE_MS + 60_000 };

/** False if the move is not possible, or the breach that it has met. */
const ACTIONS = {
  writes: (site, self) => site.flush(self),
  "writes without a listing": (site, self) => site.flushUnlisted(self),
  boots: async (site, self) => {
    const database = site.databases[self];
    if (database === undefined) return false;
    const isKept =
      !(await site.boot(self)) || database.isCopy === true || (await checkKept(site, self)) === true;
    return isKept || "the survivor is locked out";
  },
  "restarts often": (site, self) => site.restartOften(self),
  prunes: (site, self) => site.prune(self),
  "prunes as release 0.4": async (site) => (site.deleteEnds(100), true),
  "is deployed": (site, self) => site.deploy(self, true),
  "is restored by the command": (site, self) => site.deploy(self, false),
  "is cloned": async (site, self) => site.clone(self, 0),
  "is restored with --at": (site, self) => site.deploy(self, false, { atMs: site.sent[0]?.timeMs }),
  "is restored with --history": async (site, self) =>
    site.deploy(self, false, { history: await site.mainId() }),
  "is restored with --at and --take-over": async (site, self) =>
    (await site.deploy(self, true, { atMs: site.sent[0]?.timeMs })) && takeOver(site, self, "restore"),
  "ends a restore with --take-over": async (site, self) =>
    site.databases[self]?.state.restoredMs !== undefined && takeOver(site, self, "restore"),
  "takes over": (site, self) => takeOver(site, self, "backup"),
  "follows the advice of its error": async (site, self) =>
    (await site.followConflict(self)) && checkKept(site, self),
} satisfies Record<string, (site: Site, self: number) => Promise<boolean | Breach>>;

export type Move = readonly [pause: keyof typeof PAUSES_MS, self: number, action: keyof typeof ACTIONS];

/** It begins with one database that owns the address. */
export interface Scene {
  readonly opening: readonly Move[];
  readonly moves: readonly Move[];
  readonly movesCount: number;
}

export type Breach =
  | "a confirmed write is lost"
  | "a restore leaves out a write that it does not name"
  | "the survivor is locked out"
  | "a copy takes the address"
  | "the advice does not keep the database"
  | "a restore of a time gives another database";

export interface Result {
  readonly statesCount: number;
  readonly breach?: Breach;
  /** The shortest way to the breach, after the opening. */
  readonly moves?: readonly Move[];
}

interface Visit {
  readonly site: Site;
  readonly past: readonly Move[];
  /** The breach that the last move has met. */
  readonly breach?: Breach | undefined;
}

export async function search({ opening, moves, movesCount }: Scene, without?: Rule): Promise<Result> {
  const [realClock, realTimes] = [{ ...nodeClock }, { ...TIMES }];
  Object.assign(TIMES, { pollMs: 0 });
  try {
    let start: Visit | undefined = { site: new Site(without), past: [] };
    for (const move of [["", 0, "writes"] as const, ...opening]) start &&= await play(start, move);
    if (start === undefined) throw new Error("the opening is not possible");
    const [queue, { length }] = [[start], start.past];
    let statesCount = 0;
    for (const before of queue)
      for (const move of moves) {
        const visit = await play(before, move);
        if (visit === undefined) continue;
        statesCount += 1;
        const [breach, way] = [visit.breach ?? (await breachIn(visit)), visit.past.slice(length)];
        if (breach !== undefined) return { statesCount, breach, moves: way };
        if (way.length < movesCount) queue.push(visit);
      }
    return { statesCount };
  } finally {
    Object.assign(nodeClock, realClock);
    Object.assign(TIMES, realTimes);
  }
}

async function play({ site: before, past }: Visit, move: Move): Promise<Visit | undefined> {
  const [site, [pause, self, action]] = [before.copy(), move];
  site.nowMs += PAUSES_MS[pause];
  Object.assign(nodeClock, { wallMs: () => site.nowMs });
  const outcome = await ACTIONS[action](site, self);
  if (outcome === false) return undefined;
  return { site, past: [...past, move], breach: outcome === true ? undefined : outcome };
}

/** A take-over that fails has claimed all the same. */
async function takeOver(site: Site, self: number, command: "backup" | "restore"): Promise<boolean | Breach> {
  if (site.databases[self] === undefined) return false;
  return !(await site.takeOver(self, command)) || (await checkKept(site, self));
}

/** On a copy of the site, the kept database writes and flushes without a complaint. Then a deploy must have exactly its writes. */
async function checkKept(given: Site, self: number): Promise<true | Breach> {
  const [site, next] = [given.copy(), given.databases.length];
  const hasWritten = await site.flush(self);
  await site.deploy(next, true);
  const { writes = 0, conflict } = site.databases[self] ?? {};
  const isKept = hasWritten && conflict === undefined && (writes & ~site.confirmed) === 0;
  return (isKept && site.databases[next]?.writes === writes) || "the advice does not keep the database";
}

/** Each of these times must give the state that the restored database has had then. */
async function hasOtherPast(
  site: Site,
  past: Content["past"],
  times: readonly { readonly timeMs: number }[],
): Promise<boolean> {
  for (const { timeMs: atMs } of times) {
    const then = past.findLast(({ timeMs }) => timeMs <= atMs);
    const { writes } = await site.restore({ atMs });
    if (writes !== then?.writes) return true;
  }
  return false;
}

async function breachIn({ site, past }: Visit): Promise<Breach | undefined> {
  const [{ writes, named, past: states }, { nowMs, takenOverMs }] = [await site.restore(), site];
  if ((site.confirmed & ~writes) !== 0) return "a confirmed write is lost";
  if (site.sent.some(({ isOfCopy, isConfirmed }) => isOfCopy && isConfirmed))
    return "a copy takes the address";
  // A person who goes back in time keeps the later times of the other database.
  const hasGoneBack = past.some(([, , action]) => action.includes("--at"));
  if (takenOverMs > 0 && (await hasOtherPast(site, states, hasGoneBack ? states : site.sent)))
    return "a restore of a time gives another database";
  let given = writes;
  for (const id of new Set(named)) given |= await site.restoreHistory(id);
  // A take-over settles all earlier writes.
  const isDue = ({ bit, timeMs, hasArrived }: Sent): boolean =>
    hasArrived && (bit & ~given) === bit && timeMs >= takenOverMs && nowMs - timeMs < GRACE_MS;
  return site.sent.some(isDue) ? "a restore leaves out a write that it does not name" : undefined;
}
