/* Visits each state of the model in the order of its distance from the start, and checks both promises there. */
import {
  change,
  databaseOf,
  highest,
  idOf,
  keyOf,
  Protocol,
  type Rule,
  showsLife,
  START,
  type World,
} from "./world.ts";

/** They make the search finite. Deaths and pauses need no bound: a database may make no further move at any point. */
export interface Bounds {
  /** With the first one. A claim that is given up counts too. */
  readonly claimsCount: number;
  /** With the base. */
  readonly stepsCount: number;
  readonly restartsCount: number;
  /** How the third database gets its data. */
  readonly third: "restore" | "clone";
}

export type Breach =
  | "a confirmed write is lost"
  | "the survivor is locked out"
  | "a living successor is displaced";

export interface Result {
  readonly statesCount: number;
  readonly breach?: Breach;
  /** The shortest way to the breach. */
  readonly moves?: readonly string[];
}

interface Visit {
  readonly world: World;
  readonly move: string;
  readonly before: Visit | undefined;
}

const ALL = [0, 1, 2] as const;

export function search(bounds: Bounds, without?: Rule): Result {
  const protocol = new Protocol(without);
  const queue: Visit[] = [{ world: START, move: "", before: undefined }];
  const seen = new Set([keyOf(START)]);
  for (const visit of queue) {
    const breach = breachIn(protocol, visit.world);
    if (breach !== undefined) return { statesCount: seen.size, breach, moves: movesTo(visit) };
    for (const self of ALL)
      for (const [move, world] of movesOf(protocol, visit.world, self, bounds)) {
        if (world === undefined || !isWithin(world, bounds)) continue;
        if (seen.size < seen.add(keyOf(world)).size)
          queue.push({ world, move: `${self} ${move}`, before: visit });
      }
  }
  return { statesCount: seen.size };
}

/** A pause or a wrong clock makes the living look silent, so each decision is made with and without their signs. */
function* movesOf(
  protocol: Protocol,
  world: World,
  self: number,
  { third }: Bounds,
): Generator<readonly [string, World | undefined]> {
  const { disk, next } = databaseOf(world, self);
  if (disk !== undefined) yield ["restarts", protocol.restart(world, self)];
  if (next !== "rest") {
    yield [next, protocol.proceed(world, self, ALL)];
    if (next === "read") yield ["read, without signs", protocol.proceed(world, self, [])];
  } else if (disk !== undefined) {
    const written = change(world, self, { disk: { ...disk, writes: disk.writes | (1 << self) } });
    yield ["flushes a write", protocol.begin(written, self, ALL)];
    yield ["flushes a write, without signs", protocol.begin(written, self, [])];
    yield ["flushes a write, without a listing", protocol.beginUnlisted(written, self)];
    yield ["does a chore", protocol.doChore(world, self)];
  } else if (self === 2 && third === "clone") {
    for (const original of [0, 1])
      yield [`clones ${original}`, change(world, self, { disk: databaseOf(world, original).disk })];
  } else if (self === 1 || world.claims.length > 1 || databaseOf(world, 1).next !== "rest")
    // The two empty disks are alike, so one of them always begins.
    yield ["restores", protocol.begin(world, self, ALL)];
}

/** It counts the claims and the steps that are on their way. */
function isWithin({ claims, steps, databases, restartsCount }: World, bounds: Bounds): boolean {
  const claimantsCount = databases.filter(({ next }) => next === "claim").length;
  const sendersCount = databases.filter(({ next }) => next === "put").length;
  return (
    claims.length + claimantsCount <= bounds.claimsCount &&
    steps.length + sendersCount <= bounds.stepsCount &&
    restartsCount <= bounds.restartsCount
  );
}

function breachIn(protocol: Protocol, world: World): Breach | undefined {
  if ((world.confirmed & ~protocol.newest(world).writes) !== 0) return "a confirmed write is lost";
  for (const self of ALL) {
    // A database that dies in a round is at rest in the state after its restart.
    if (databaseOf(world, self).next !== "rest") continue;
    if (isHeir(world, self) && !recovers(protocol, world, self)) return "the survivor is locked out";
    if (hasLivingSuccessor(world, self) && protocol.begin(world, self, ALL).databases[self]?.next === "claim")
      return "a living successor is displaced";
  }
  return undefined;
}

/** True unless another database with data has sent under the same claim or a later one. Then the two have diverged, and a person chooses. */
function isHeir(world: World, self: number): boolean {
  const { disk } = databaseOf(world, self);
  if (disk === undefined) return false;
  return world.steps.every(
    (step) =>
      step.writer === self ||
      step.claim < disk.claim.number ||
      idOf(step) === idOf(disk.moment) ||
      databaseOf(world, step.writer).disk?.hasNoData === true,
  );
}

/** The others are dead. The survivor writes and flushes, and then a restore must give exactly its data. */
function recovers(protocol: Protocol, start: World, self: number): boolean {
  const { disk } = databaseOf(start, self);
  const writes = (disk?.writes ?? 0) | (1 << self) | (1 << ALL.length);
  const written = change({ ...start, confirmed: 0 }, self, { disk: disk && { ...disk, writes } });
  let world = protocol.begin(written, self, []);
  while (databaseOf(world, self).next !== "rest") world = protocol.proceed(world, self, []);
  return world.confirmed !== 0 && protocol.newest(world).writes === writes;
}

function hasLivingSuccessor(world: World, self: number): boolean {
  const own = databaseOf(world, self).disk?.claim;
  return world.databases.some(
    (each) =>
      own !== undefined &&
      showsLife(each) &&
      each.disk?.claim.owner !== own.owner &&
      (each.disk?.claim.number ?? each.wanted) === highest(world) &&
      own.number < highest(world),
  );
}

function movesTo({ move, before }: Visit): readonly string[] {
  return before === undefined ? [] : [...movesTo(before), move];
}
