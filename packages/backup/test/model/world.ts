/* The state of the model of databases that share an address. It has one history, and no merges or pruning, so a base is a step here. */
import type { BackupStop } from "@holdfast/volume/internal";
import { MOMENTS_PER_CLAIM, parseClaim } from "../../src/format/claim-names.ts";
import { type History, type Moment, newMoment } from "../../src/format/names.ts";
import { type Standing, standingOf } from "../../src/sending/standing.ts";
import type { CodeLists, Codes } from "./code-lists.ts";

/** A set of writes. The bit of a database stands for the one write that it makes. */
export type Writes = number;

export interface Claim {
  readonly number: number;
  readonly owner: number;
  /** The database that has written it. A clone has the `owner` of its original. */
  readonly writer: number;
  readonly isReleased?: boolean;
  /** The path that a program has recorded. */
  readonly boundTo?: Path | undefined;
}

const PATHS = [undefined, "production", "elsewhere"] as const;
export type Path = NonNullable<(typeof PATHS)[number]>;

/** What the processes of a database have last obeyed. Its handlers may hold locks while it is full, and it reads until it has ended. */
export const Tenure = { full: 0, ending: 1, ended: 2 } as const;

export interface Step {
  readonly number: number;
  readonly owner: number;
  readonly writer: number;
  readonly writes: Writes;
  /** The {@link idOf} of the step that it builds on. */
  readonly from: number;
}

/** What survives a restart, and what a clone gets. */
export interface Disk {
  readonly writes: Writes;
  readonly claim: Claim;
  readonly moment: Step;
  readonly lastNumber: number;
  readonly stop?: BackupStop | undefined;
  /** True if it is from `--at` or `--history`, and has not taken over. */
  readonly isCopy?: boolean;
}

const STOPS = [undefined, "handing", "handed", "lost", "replaced"] as const;

/** What a database is doing. The last four are the commands with `--take-over`. */
const TASKS = [
  undefined,
  "flush",
  "hand over",
  "close",
  "start",
  "take back",
  "restore",
  "restore a chosen moment",
  "end a restore",
  "take over",
] as const;
export type Task = (typeof TASKS)[number];

/** The next request of a task. */
const REQUESTS = ["begin", "ask", "claim", "list claims", "read", "put", "look", "release"] as const;

const LIVES = ["off", "on", "paused"] as const;

export interface Database {
  /** Undefined until it is restored or cloned. */
  readonly disk?: Disk | undefined;
  /** It is "on" from the end of `open` to the end of `close`. */
  readonly life: (typeof LIVES)[number];
  readonly task?: Task;
  readonly next: (typeof REQUESTS)[number];
  /** True if the thread that sends has written the claim on the disk. */
  readonly isHeld: boolean;
  /** The number of the claim that it is going to write. */
  readonly wanted: number;
  /** The step that it is sending, or that a restore has read before its claim. */
  readonly step?: Step | undefined;
  /** One of {@link Tenure}. It follows the stop on the disk, but not at once. */
  readonly tenure: number;
  /** True if none of its running processes has the option `backup`. */
  readonly isSubstitute: boolean;
}

export interface World {
  readonly claims: readonly Claim[];
  /** A bit for each claim that has ended. */
  readonly ends: number;
  /** In the order in which a restore prefers them, the best last. */
  readonly steps: readonly Step[];
  readonly databases: readonly Database[];
  /** The writes that have resolved, without the unsent ones of a database that was killed or paused. */
  readonly confirmed: Writes;
  readonly flushed: Writes;
  /** The writes that a person has given up by taking over with another state. */
  readonly givenUp: Writes;
  readonly mishapsCount: number;
}

const BASE: Step = { number: MOMENTS_PER_CLAIM + 1, owner: 0, writer: 0, writes: 0, from: 0 };
const FIRST: Claim = { number: 1, owner: 0, writer: 0, boundTo: "production" };
const HISTORY: History = { name: "history", id: "history", number: 1, createdMs: 0, link: undefined };

/** It has each field, as each disk does. Copies of objects with one shape are several times quicker. */
export const EMPTY: Database = {
  disk: undefined,
  life: "off",
  task: undefined,
  next: "begin",
  isHeld: false,
  wanted: 0,
  step: undefined,
  tenure: Tenure.full,
  isSubstitute: false,
};

/** The first database owns the address, and the two others have empty disks. */
export const START: World = {
  claims: [FIRST],
  ends: 0,
  steps: [BASE],
  confirmed: 0,
  flushed: 0,
  givenUp: 0,
  mishapsCount: 0,
  databases: [{ ...EMPTY, disk: diskOf(BASE, FIRST), life: "on", isHeld: true }, EMPTY, EMPTY],
};

/** Most states repeat a question, and its names take long to write and to parse. */
const STANDINGS = new Map<string, Standing>();

/** What the product's `standingOf` says of a disk. */
export function standingIn(world: World, disk: Disk): Standing {
  const newest = newestIn(world);
  const codes: number[] = [];
  addStep(codes, newest);
  addDisk(codes, disk);
  for (const claim of world.claims) codes.push(claimCode(claim));
  const key = String.fromCharCode(...codes);
  const known = STANDINGS.get(key);
  if (known !== undefined) return known;
  const standing = standingOf({
    state: {
      history: HISTORY.name,
      moment: momentOf(disk.moment).name,
      lastNumber: disk.lastNumber,
      claim: claimName(disk.claim),
      supersededMs: isSuperseded(disk) ? 0 : undefined,
      copy: disk.isCopy === true ? "declared" : undefined,
    },
    main: { history: HISTORY, tail: [], stored: momentOf(newest), newest: undefined },
    claims: world.claims.flatMap((claim) => parseClaim(claimName(claim)) ?? []),
  });
  STANDINGS.set(key, standing);
  return standing;
}

export function isSuperseded({ stop }: Disk): boolean {
  return stop !== undefined && stop !== "handing";
}

/** The moment that a restore gives. */
export function newestIn({ steps }: World): Step {
  return steps.at(-1) ?? BASE;
}

/** True if the newest moment is this one, or builds on it. */
export function leadsToNewest(world: World, moment: Step): boolean {
  let step: Step | undefined = newestIn(world);
  while (step !== undefined && idOf(step) !== idOf(moment)) {
    const { from }: Step = step;
    step = world.steps.find((each) => idOf(each) === from);
  }
  return step !== undefined;
}

export function highest({ claims }: World): number {
  return claims[0]?.number ?? 0;
}

export function diskOf(moment: Step, claim: Claim): Disk {
  return { writes: moment.writes, claim, moment, lastNumber: moment.number, stop: undefined, isCopy: false };
}

export function databaseOf({ databases }: World, index: number): Database {
  return databases[index] ?? EMPTY;
}

export function change(world: World, self: number, changes: Partial<Database>): World {
  const { disk, life, task, next, isHeld, wanted, step, tenure, isSubstitute } = databaseOf(world, self);
  const { claims, ends, steps, confirmed, flushed, givenUp, mishapsCount } = world;
  // Each move comes here, and spreads of objects with many shapes are slow.
  const databases = world.databases.slice();
  databases[self] = {
    disk: "disk" in changes ? changes.disk : disk,
    life: changes.life ?? life,
    task: "task" in changes ? changes.task : task,
    next: changes.next ?? next,
    isHeld: changes.isHeld ?? isHeld,
    wanted: changes.wanted ?? wanted,
    step: "step" in changes ? changes.step : step,
    tenure: changes.tenure ?? tenure,
    isSubstitute: changes.isSubstitute ?? isSubstitute,
  };
  return { claims, ends, steps, confirmed, flushed, givenUp, mishapsCount, databases };
}

export function changeDisk(world: World, self: number, changes: Partial<Disk>): World {
  const { disk } = databaseOf(world, self);
  return change(world, self, { disk: disk && { ...disk, ...changes } });
}

/** It orders steps as their numbers do. Two clones may give one number to different steps. */
export function idOf({ number, writer }: Step): number {
  return shortNumber(number) * 10 + writer;
}

/** Adds a state to a set. True if that had no equal one. */
export function addWorld(codes: CodeLists, world: World): boolean {
  const { claims, ends, steps, databases, confirmed, flushed, givenUp, mishapsCount } = world;
  codes.push(ends);
  codes.push(confirmed * 256 + flushed * 16 + givenUp);
  codes.push(mishapsCount);
  codes.push(claims.length);
  codes.push(steps.length);
  for (const claim of claims) codes.push(claimCode(claim));
  for (const step of steps) addStep(codes, step);
  for (const { disk, life, task, next, isHeld, wanted, step, tenure, isSubstitute } of databases) {
    codes.push(LIVES.indexOf(life) * 100 + TASKS.indexOf(task) * 10 + REQUESTS.indexOf(next));
    codes.push(wanted * 16 + tenure * 4 + Number(isSubstitute) * 2 + Number(isHeld));
    if (step === undefined) codes.push(0);
    else addStep(codes, step);
    if (disk === undefined) codes.push(0);
    else addDisk(codes, disk);
  }
  return codes.add();
}

function addDisk(codes: Codes, { moment, lastNumber, claim, writes, stop, isCopy }: Disk): void {
  addStep(codes, moment);
  codes.push(shortNumber(lastNumber));
  codes.push(claimCode(claim));
  codes.push(writes * 16 + STOPS.indexOf(stop) * 2 + Number(isCopy === true));
}

function addStep(codes: Codes, step: Step): void {
  codes.push(idOf(step));
  codes.push(step.from);
  codes.push(step.writes * 64 + step.owner);
}

function claimCode({ number, owner, writer, isReleased, boundTo }: Claim): number {
  return (
    (((number * 64 + owner) * 4 + writer) * 4 + PATHS.indexOf(boundTo)) * 2 + Number(isReleased === true)
  );
}

function shortNumber(number: number): number {
  const claim = Math.floor(number / MOMENTS_PER_CLAIM);
  // `%` is slow for numbers beyond 32 bits.
  return claim * 16 + (number - claim * MOMENTS_PER_CLAIM);
}

function nameOf(id: number): string {
  return String(id).padStart(8, "0");
}

function claimName({ number, owner, writer }: Claim): string {
  return `${9_999_999 - number}-0-${nameOf(owner)}-${nameOf(writer)}`;
}

/** The tag of a moment is random, and here it names the writer. */
function momentOf({ number, owner, writer }: Step): Moment {
  const moment = newMoment({ number, timeMs: 0, owner: nameOf(owner) });
  return { ...moment, name: moment.name.replace(/\w{8}$/, nameOf(writer + 1)) };
}
