/* Plays each sequence of a scene's moves, the shortest first, and tries a restore after each move. */
import { nodeClock } from "@holdfast/platform-node";
import { type Rule, type Sent, Site } from "./site.ts";

/** The manual's times. A pause is a little longer. */
const OVERLAP_MS = 10 * 60_000;
const GRACE_MS = 3 * 86_400_000;
const PAUSES_MS = { "": 1000, "minutes later, ": OVERLAP_MS + 60_000, "days later, ": GRACE_MS + 60_000 };

/** False if the move is not possible. */
const ACTIONS = {
  writes: (site, self) => site.flush(self),
  "writes without a listing": (site, self) => site.flushUnlisted(self),
  "boots and writes": (site, self) => (site.boot(self), site.flush(self)),
  "restarts often": (site, self) => site.restartOften(self),
  prunes: (site, self) => site.prune(self),
  "prunes as release 0.4": async (site) => (site.deleteEnds(100), true),
  "is deployed": (site, self) => site.deploy(self, true),
  "is restored by the command": (site, self) => site.deploy(self, false),
  "is cloned": async (site, self) => (site.clone(self, 0), true),
} satisfies Record<string, (site: Site, self: number) => Promise<boolean>>;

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
  | "a restore chooses between two databases in use"
  | "the survivor is locked out";

export interface Result {
  readonly statesCount: number;
  readonly breach?: Breach;
  /** The shortest way to the breach, after the opening. */
  readonly moves?: readonly string[];
}

/** A move, and its time. */
interface Played {
  readonly move: Move;
  readonly timeMs: number;
}

interface Visit {
  readonly site: Site;
  readonly past: readonly Played[];
}

export async function search({ opening, moves, movesCount }: Scene, without?: Rule): Promise<Result> {
  const realClock = { ...nodeClock };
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
        const [breach, way] = [await breachIn(visit), visit.past.slice(length)];
        if (breach !== undefined)
          return {
            statesCount,
            breach,
            moves: way.map(({ move: [pause, ...rest] }) => pause + rest.join(" ")),
          };
        if (way.length < movesCount) queue.push(visit);
      }
    return { statesCount };
  } finally {
    Object.assign(nodeClock, realClock);
  }
}

async function play({ site: before, past }: Visit, move: Move): Promise<Visit | undefined> {
  const [site, [pause, self, action]] = [before.copy(), move];
  site.nowMs += PAUSES_MS[pause];
  Object.assign(nodeClock, { wallMs: () => site.nowMs });
  return (await ACTIONS[action](site, self))
    ? { site, past: [...past, { move, timeMs: site.nowMs }] }
    : undefined;
}

async function breachIn({ site, past }: Visit): Promise<Breach | undefined> {
  const [{ writes, named }, { sent, nowMs }] = [await site.restore(), site];
  let given = writes ?? 0;
  for (const id of new Set(named)) given |= await site.restoreHistory(id);
  if (sent.some(({ bit, isConfirmed }) => isConfirmed && (bit & (writes ?? given)) === 0))
    return "a confirmed write is lost";
  const ownerMs = sent.findLast(({ isConfirmed }) => isConfirmed)?.timeMs ?? 0;
  const owner = sent.findLast(({ isConfirmed }) => isConfirmed)?.writer;
  const uses = sent
    .filter(({ writer, isConfirmed }) => writer !== owner && !isConfirmed)
    .filter((write) =>
      sent.some(({ writer, timeMs }) => writer === write.writer && ownerMs - timeMs <= GRACE_MS),
    )
    .map((write) => useOf(write, sent, past));
  if (writes === undefined)
    return uses.every((use) => use === "brief") ? "the survivor is locked out" : undefined;
  if (uses.includes("long")) return "a restore chooses between two databases in use";
  const isDue = ({ bit, timeMs, hasArrived }: Sent): boolean =>
    hasArrived && (bit & given) === 0 && nowMs - timeMs < GRACE_MS;
  return sent.some(isDue) ? "a restore leaves out a write that it does not name" : undefined;
}

/**
 * Judges a write without the address by the moves alone. It is "brief" in the overlap of a deploy and in one short boot. It is "long" if one
 * process has been refused for longer than an overlap, or has owned the address until its clone took it. Otherwise a restore may refuse or warn.
 */
function useOf(
  { writer, timeMs }: Sent,
  sent: readonly Sent[],
  past: readonly Played[],
): "brief" | "long" | undefined {
  const earlier = sent.filter((write) => write.timeMs < timeMs);
  const ownedMs = earlier.findLast((write) => write.writer === writer && write.isConfirmed)?.timeMs ?? 0;
  const since = past.filter((each) => each.timeMs > ownedMs && each.timeMs <= timeMs);
  const boots = since.filter(
    ({ move: [, self, action] }) => self === writer && action === "boots and writes",
  );
  const refused = earlier.filter((write) => write.writer === writer && write.timeMs > ownedMs);
  const startedMs = boots.at(-1)?.timeMs ?? 0;
  if (refused.some((write) => write.timeMs >= startedMs && timeMs - write.timeMs > OVERLAP_MS)) return "long";
  const isCloned = past.some(({ move: [, , action] }) => action === "is cloned");
  if (isCloned && ownedMs > 0 && boots.length === 0) return "long";
  const deployedMs = past.find(({ move: [, , action] }) => action.startsWith("is "))?.timeMs ?? 0;
  const isInOverlap = (ms: number): boolean => !isCloned && ms - deployedMs <= OVERLAP_MS;
  const bootedMs = boots[0]?.timeMs ?? Infinity;
  const isInBoot = (ms: number): boolean => ms >= bootedMs && ms - bootedMs <= OVERLAP_MS;
  return isInOverlap(timeMs) || isInBoot(timeMs) ? "brief" : undefined;
}
