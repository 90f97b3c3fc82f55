/* Visits each state of the model in the order of its distance from the start, and checks the promises there. */
import { CodeLists } from "./code-lists.ts";
import { end, isRound, Protocol } from "./protocol.ts";
import type { Rule } from "./rules.ts";
import {
  addWorld,
  change,
  changeDisk,
  databaseOf,
  diskOf,
  EMPTY,
  idOf,
  isSuperseded,
  leadsToNewest,
  newestIn,
  START,
  type World,
} from "./world.ts";

/** What may happen. The counts make the search finite. */
export interface Bounds {
  /** With the first one. A claim that is given up counts too. */
  readonly claimsCount: number;
  /** With the base. */
  readonly stepsCount: number;
  /** Kills, pauses, failed rounds and changes of the sender. */
  readonly mishapsCount: number;
  /** How the third database gets its data. */
  readonly third: "restore" | "clone" | "restore --take-over" | "chosen moment" | "laptop" | "none";
  /** True if each database that runs answers in time. Otherwise any wait may end without an answer. */
  readonly isPatient: boolean;
  readonly handOver: boolean;
  /** True if a database may be left with processes that lack the option `backup`. */
  readonly hasWorkers?: boolean;
}

export type Breach =
  | "a flushed write is lost"
  | "two databases take writes"
  | "a confirmed write is missing"
  | "two databases hold one lock"
  | "a read misses a confirmed write"
  | "a process without the option takes the address"
  | "a laptop gets the address"
  | "a copy confirms a write"
  | "an owner is stopped without handOver"
  | "a start discards a write"
  | "the survivor is locked out"
  | "the next deploy is locked out"
  | "a copy takes the address"
  | "the advice does not keep the database";

export interface Result {
  readonly statesCount: number;
  readonly breach?: Breach;
  /** The shortest way to the breach. */
  readonly moves?: readonly string[];
}

/** The last move on the way to a state. */
interface Way {
  readonly self: number;
  readonly move: string;
  readonly before: Way | undefined;
}

interface Visit {
  readonly world: World;
  readonly way: Way | undefined;
}

type Moves = Generator<readonly [string, World | undefined]>;

const ALL = [0, 1, 2] as const;

export function search(bounds: Bounds, without?: Rule): Result {
  const protocol = new Protocol(without, bounds);
  const [seen, checked] = [new CodeLists(), new CodeLists()];
  addWorld(seen, START);
  // Only the states at two distances are kept. The others would burden the garbage collector.
  let visits: Visit[] = [{ world: START, way: undefined }];
  while (visits.length > 0) {
    const further: Visit[] = [];
    for (const { world: from, way } of visits) {
      const breach = breachIn(protocol, from, bounds, checked);
      if (breach !== undefined) return { statesCount: seen.size, breach, moves: movesTo(way) };
      for (const self of ALL)
        for (const moves of [movesOf, mishapsOf])
          for (const [move, reached] of moves(protocol, from, self, bounds)) {
            if (reached === undefined || !isWithin(reached, bounds)) continue;
            const world = ALL.reduce((each, other) => protocol.settle(each, other), reached);
            if (addWorld(seen, world)) further.push({ world, way: { self, move, before: way } });
          }
    }
    visits = further;
  }
  return { statesCount: seen.size };
}

function* movesOf(protocol: Protocol, world: World, self: number, bounds: Bounds): Moves {
  const [{ disk, life, task, next, isSubstitute }, { isPatient, third }] = [databaseOf(world, self), bounds];
  if (life === "paused") {
    // An owner that wakes between the end of a wait and the claim has answered too late.
    if (world.databases.every((each) => each.next !== "claim")) yield ["wakes", protocol.look(world, self)];
    return;
  }
  // Without patience, a write matters only to the flush that follows it.
  if (protocol.takesWrites(world, self) && (isPatient || task === undefined)) {
    const written = changeDisk(world, self, { writes: (disk?.writes ?? 0) | (1 << self) });
    const isNew = disk !== undefined && (disk.writes & (1 << self)) === 0;
    const isPromised = isPatient && !protocol.isLaptop(self);
    if (isNew) yield ["writes", { ...written, confirmed: world.confirmed | (Number(isPromised) << self) }];
  }
  if (life === "on") yield ["looks", protocol.look(world, self)];
  if (life === "on" && disk?.stop !== undefined) yield ["obeys", protocol.obey(world, self)];
  if (bounds.hasWorkers === true && disk !== undefined && task === undefined) {
    if (life === "off") yield ["starts a worker", protocol.startWorker(world, self)];
    else if (isSubstitute) yield ["starts its web process", protocol.startWebProcess(world, self)];
    else yield ["closes its web process", protocol.leaveWorker(world, self)];
  }
  if (task === "hand over" && protocol.awaitsProcesses(world, self)) return;
  if (next === "ask") {
    const answerers = protocol.answerersOf(world, self);
    for (const owner of answerers) yield [`is answered by ${owner}`, protocol.answer(world, owner, self)];
    if (answerers.length === 0 || !isPatient) yield ["has no answer", protocol.proceed(world, self)];
  } else if (task !== undefined) yield [`${task}: ${next}`, protocol.proceed(world, self)];
  else if (disk === undefined) yield* arrivalsOf(protocol, world, self, bounds);
  else if (life === "off")
    yield ["starts", protocol.begin(protocol.startWebProcess(world, self), self, "start")];
  else {
    yield ["flushes", protocol.begin(world, self, "flush")];
    yield ["flushes without a listing", protocol.flushUnlisted(world, self)];
    if (disk.stop === "handing" && !protocol.awaitsProcesses(world, self))
      yield ["hands over", protocol.begin(world, self, "hand over")];
    if (disk.stop === undefined && isPatient) yield ["closes", protocol.close(world, self)];
    if (!isSuperseded(disk)) return;
    yield ["takes back", protocol.begin(world, self, "take back")];
    if (third === "chosen moment") yield ["follows the advice", protocol.begin(world, self, "take over")];
  }
}

/** The ways in which an empty disk gets its data. */
function* arrivalsOf(protocol: Protocol, world: World, self: number, { third }: Bounds): Moves {
  if (self !== 2) yield ["restores", protocol.begin(world, self, "start")];
  // The two empty disks are alike, so the first of them always begins.
  else if (third === "restore" && (world.claims.length > 1 || databaseOf(world, 1).task !== undefined))
    yield ["restores", protocol.begin(world, self, "start")];
  else if (third === "restore --take-over")
    yield ["restores to take over", protocol.begin(world, self, "restore")];
  else if (third === "chosen moment")
    for (const step of world.steps) {
      const disk = { ...diskOf(step, { number: 0, owner: 0, writer: self }), isCopy: true };
      yield [`restores ${idOf(step)}`, change(world, self, { disk })];
      yield [
        `restores ${idOf(step)} to take over`,
        protocol.begin(world, self, "restore a chosen moment", step),
      ];
    }
  else if (third === "laptop") {
    yield ["restores", protocol.begin(world, self, "start")];
    yield ["copies the folder of 0", change(world, self, { disk: databaseOf(world, 0).disk })];
  } else if (third === "clone")
    for (const original of [0, 1])
      yield [`clones ${original}`, change(world, self, { disk: databaseOf(world, original).disk })];
}

function* mishapsOf(protocol: Protocol, given: World, self: number, { isPatient }: Bounds): Moves {
  const { disk, life, task, next } = databaseOf(given, self);
  const world = { ...given, mishapsCount: given.mishapsCount + 1 };
  // No promise covers the unsent writes of a database that cannot answer.
  const excused = { ...world, confirmed: world.confirmed & ~((1 << self) & ~newestIn(world).writes) };
  if (life !== "off" || task !== undefined)
    yield ["is killed", change(end(excused, self), self, { life: "off", isHeld: false })];
  // An owner that is cut off from the address does not answer in time. A refused folder does not start.
  else if (
    disk !== undefined &&
    disk.stop !== "replaced" &&
    (!isPatient || isSuperseded(disk) || protocol.isLaptop(self))
  )
    yield ["starts in an outage", protocol.startInOutage(given, self)];
  if (life !== "on") return;
  if (task !== "close") yield ["changes its sender", protocol.changeSender(world, self)];
  if (isRound(task) && next === "put") yield ["cannot send", protocol.fail(world, self)];
  if (isPatient && task === undefined) yield ["pauses", change(excused, self, { life: "paused" })];
}

/** It counts the claims and the steps that are on their way. */
function isWithin({ claims, steps, databases, mishapsCount }: World, bounds: Bounds): boolean {
  const claimantsCount = databases.filter(({ next }) => next === "claim").length;
  const sendersCount = databases.filter(({ next }) => next === "put").length;
  return (
    claims.length + claimantsCount <= bounds.claimsCount &&
    steps.length + sendersCount <= bounds.stepsCount &&
    mishapsCount <= bounds.mishapsCount &&
    databases.every(({ disk }) => disk === undefined || disk.lastNumber % 100 < 8)
  );
}

/** @param checked - The states with a single database that are known to be good. */
function breachIn(protocol: Protocol, world: World, bounds: Bounds, checked: CodeLists): Breach | undefined {
  const { writes } = newestIn(world);
  if ((world.flushed & ~world.givenUp & ~writes) !== 0) return "a flushed write is lost";
  if (world.claims.some(({ writer }) => protocol.isLaptop(writer))) return "a laptop gets the address";
  for (const [self, { disk, next, wanted, isSubstitute }] of world.databases.entries()) {
    if (disk?.isCopy === true && protocol.takesWrites(world, self)) return "a copy confirms a write";
    if (!isSubstitute || next !== "read") continue;
    const own = world.claims.find(({ number, writer }) => number === wanted && writer === self);
    if (!world.claims.some(({ number, owner }) => number === wanted - 1 && owner === own?.owner))
      return "a process without the option takes the address";
  }
  if (bounds.isPatient) {
    // Nothing is promised to a laptop that has started in an outage.
    const containers = ALL.filter((self) => !protocol.isLaptop(self));
    const writers: readonly number[] = containers.filter((self) => protocol.takesWrites(world, self));
    if (writers.length > 1) return "two databases take writes";
    // Without a database that takes writes or sends its rest, the backup must have each of them.
    const holder = world.databases.find(
      ({ disk, life, task }, self) =>
        writers.includes(self) ||
        (writers.length === 0 &&
          life === "on" &&
          !protocol.isLaptop(self) &&
          (task === "close" || disk?.stop === "handing")),
    );
    if ((world.confirmed & ~(holder?.disk?.writes ?? writes)) !== 0) return "a confirmed write is missing";
    if (!bounds.handOver && world.databases.some(({ disk }) => disk?.stop === "handing"))
      return "an owner is stopped without handOver";
    if (containers.filter((self) => protocol.holdsLock(world, self)).length > 1)
      return "two databases hold one lock";
    const misses = (self: number): boolean =>
      (world.confirmed & ~(databaseOf(world, self).disk?.writes ?? 0)) !== 0;
    if (containers.some((self) => protocol.takesReads(world, self) && misses(self)))
      return "a read misses a confirmed write";
  }
  // The others may be dead. A database that is in a task comes to rest by a kill.
  for (const [self, database] of world.databases.entries()) {
    if (database.task !== undefined || protocol.isLaptop(self)) continue;
    const attended = database.isSubstitute
      ? databaseOf(protocol.startWebProcess(world, self), self)
      : database;
    const databases = ALL.map((each) => (each === self ? attended : EMPTY));
    const alone = { ...world, databases, confirmed: 0, flushed: 0, mishapsCount: 0 };
    const breach = addWorld(checked, alone) && breachAlone(protocol, alone, self);
    if (breach) return breach;
  }
  return undefined;
}

/** What a database does when it is the only one left. */
function breachAlone(protocol: Protocol, start: World, self: number): Breach | undefined {
  const { disk, life } = databaseOf(start, self);
  if (life === "paused" || disk?.stop === "handing") return undefined;
  const run = (from: World, task: "start" | "take back" | "flush" | "take over"): World => {
    let world = protocol.begin(from, self, task);
    while (databaseOf(world, self).task !== undefined) world = protocol.proceed(world, self);
    return world;
  };
  if (disk === undefined)
    return databaseOf(run(start, "start"), self).life === "on" ? undefined : "the next deploy is locked out";
  /** It writes and flushes, and then a restore must give exactly its data. */
  const isBackedUp = (world: World): boolean => {
    const writes = disk.writes | (1 << self) | (1 << ALL.length);
    const after = run({ ...changeDisk(world, self, { writes }), flushed: 0 }, "flush");
    return protocol.takesWrites(world, self) && after.flushed !== 0 && newestIn(after).writes === writes;
  };
  let world = life === "off" ? run(start, "start") : run(start, "flush");
  const after = databaseOf(world, self).disk;
  if (after === undefined)
    return (disk.writes & ~newestIn(world).writes) === 0 ? undefined : "a start discards a write";
  if (disk.isCopy === true && world.claims.length > start.claims.length) return "a copy takes the address";
  if (life === "on" && isSuperseded(after)) world = run(world, "take back");
  if (isBackedUp(world)) return undefined;
  const newest = newestIn(world);
  const lacksNothing = newest.writes === after.moment.writes && leadsToNewest(world, after.moment);
  if (lacksNothing && disk.isCopy !== true) return "the survivor is locked out";
  world = run(world, "take over");
  return isBackedUp(life === "off" ? run(world, "start") : world)
    ? undefined
    : "the advice does not keep the database";
}

function movesTo(way: Way | undefined): readonly string[] {
  return way === undefined ? [] : [...movesTo(way.before), `${way.self} ${way.move}`];
}
