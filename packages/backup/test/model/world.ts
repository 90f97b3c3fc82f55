/*
 * A model of databases that share an address (docs/internals/protocols/continuous-backup.md#claims). A move is one request to the bucket,
 * with the work that follows it. The real `standingOf` makes each decision. The model has one history, and no merges or pruning.
 */
import { claimOf, MOMENTS_PER_CLAIM, parseClaim } from "../../src/format/claim-names.ts";
import { type History, type Moment, newMoment } from "../../src/format/names.ts";
import { RECLAIM_MS } from "../../src/history/signs.ts";
import { type Standing, standingOf } from "../../src/sending/standing.ts";

/** A rule that a mutant leaves out. */
export type Rule =
  | "a restore reads after its claim"
  | "a restore claims again if it reads a later claim's step"
  | "a claimant reads after its claim"
  | "a sender looks after its step"
  | "the end comes before the claim"
  | "a claimant gives up a number that another has"
  | "a flush needs the sender's answer"
  | "a conflict is recorded in the volume"
  | "a stale disk does not claim"
  | "each thread writes its own claim"
  | "a restore takes the highest number"
  | "taking the address back needs a step"
  | "steps without data are provisional"
  | "a successor shows that it lives"
  | "silence gives the address back";

/** A set of writes. The bit of a database stands for the one write that it makes. */
type Writes = number;

interface Claim {
  readonly number: number;
  readonly owner: number;
  /** The database that has written it. A clone has the `owner` of its original. */
  readonly writer: number;
}

export interface Step {
  readonly claim: number;
  readonly count: number;
  readonly owner: number;
  readonly writer: number;
  readonly writes: Writes;
  /** The {@link idOf} of the step that it builds on. */
  readonly from: number;
  readonly isProvisional: boolean;
}

/** What survives a restart, and what a clone gets. */
interface Disk {
  readonly writes: Writes;
  readonly claim: Claim;
  readonly moment: Step;
  readonly lastNumber: number;
  readonly hasNoData: boolean;
  readonly isSuperseded: boolean;
}

/** The next request of a database. */
const REQUESTS = ["rest", "claim", "list claims", "read", "put", "look"] as const;
type Next = (typeof REQUESTS)[number];

export interface Database {
  /** Undefined until it is restored or cloned. */
  readonly disk: Disk | undefined;
  readonly next: Next;
  /** True if the running thread has written the claim on the disk. */
  readonly isHeld: boolean;
  /** The number of the claim that it is writing. */
  readonly wanted: number;
  /** The step that it is sending. */
  readonly step: Step | undefined;
  /** True if it has found the address contested in this round. */
  readonly isContested: boolean;
}

export interface World {
  readonly claims: readonly Claim[];
  /** A bit for each claim that has ended. */
  readonly ends: number;
  readonly steps: readonly Step[];
  readonly databases: readonly Database[];
  readonly confirmed: Writes;
  readonly restartsCount: number;
}

const BASE: Step = { claim: 1, count: 1, owner: 0, writer: 0, writes: 0, from: 0, isProvisional: false };
const FIRST: Claim = { number: 1, owner: 0, writer: 0 };
const EMPTY: Database = {
  disk: undefined,
  next: "rest",
  isHeld: false,
  wanted: 0,
  step: undefined,
  isContested: false,
};
const HISTORY: History = { name: "history", id: "history", number: 1, createdMs: 0, link: undefined };

/** Each claim is older than a former owner waits, so only a sign shows life. */
const NOW_MS = 2 * RECLAIM_MS;

/** The first database owns the address, and the two others have empty disks. */
export const START: World = {
  claims: [FIRST],
  ends: 0,
  steps: [BASE],
  confirmed: 0,
  restartsCount: 0,
  databases: [{ ...EMPTY, disk: { ...diskOf(BASE, FIRST), hasNoData: false }, isHeld: true }, EMPTY, EMPTY],
};

/** The protocol, without one rule if it is a mutant. */
export class Protocol {
  readonly #without: Rule | undefined;
  /** Most states repeat a question, and its names take long to write and to parse. */
  readonly #answers: Map<string, Standing> = new Map();

  constructor(without: Rule | undefined) {
    this.#without = without;
  }

  /** The moment that a restore gives. */
  newest({ steps }: World): Step {
    let newest = this.#stored(steps);
    const heirs = [idOf(newest)];
    for (const step of steps)
      if (step.isProvisional && heirs.includes(step.from)) heirs.push(idOf((newest = step)));
    return newest;
  }

  /** The first request of a flush, or of a restore on an empty disk. @param signers - The databases whose signs are fresh. */
  begin(world: World, self: number, signers: readonly number[]): World {
    const { disk, isHeld } = databaseOf(world, self);
    if (disk === undefined) {
      const step = this.#has("a restore reads after its claim") ? undefined : this.newest(world);
      return this.#announce(change(world, self, { step }), self);
    }
    const standing = this.#standing(world, disk, signers);
    if (standing !== "owner") return this.#withoutAddress(world, self, standing);
    if (!isUnsent(disk) && !(disk.isSuperseded && this.#has("taking the address back needs a step")))
      return confirm(change(world, self, { disk: { ...disk, isSuperseded: false } }), self);
    const mayUse = isHeld || !this.#has("each thread writes its own claim");
    return mayUse && disk.claim.number === highest(world)
      ? this.#save(world, self, disk)
      : this.#announce(world, self);
  }

  /** A flush that relies on an earlier listing, or on none if nothing is unsent. Undefined if it must list. */
  beginUnlisted(world: World, self: number): World | undefined {
    const { disk, isHeld } = databaseOf(world, self);
    if (disk === undefined || disk.isSuperseded || isInDoubt(disk)) return undefined;
    if (!isUnsent(disk)) return confirm(world, self);
    return isHeld ? this.#save(world, self, disk) : undefined;
  }

  /** The next request of a database that is not at rest. */
  proceed(world: World, self: number, signers: readonly number[]): World {
    const { disk, next, wanted, step = BASE, isContested } = databaseOf(world, self);
    const claim = { number: wanted, owner: disk?.claim.owner ?? self, writer: self };
    switch (next) {
      case "claim": {
        const claims = [...world.claims, claim].sort((a, b) => b.number - a.number || a.writer - b.writer);
        return change({ ...world, claims }, self, { next: "list claims" });
      }
      case "list claims":
        return world.claims.filter(({ number }) => number >= wanted).length > 1 &&
          this.#has("a claimant gives up a number that another has")
          ? rest(world, self)
          : change(withEnd(world, wanted - 1), self, { next: "read" });
      case "read": {
        if (disk === undefined) {
          const read = databaseOf(world, self).step ?? this.newest(world);
          if (read.claim > wanted && this.#has("a restore claims again if it reads a later claim's step"))
            return rest(world, self);
          return change(rest(world, self), self, { disk: diskOf(read, claim), isHeld: true });
        }
        const reads = this.#has("a claimant reads after its claim");
        const standing = reads ? this.#standing(world, disk, signers) : "owner";
        if (standing !== "owner") return this.#withoutAddress(world, self, standing);
        return this.#save(change(world, self, { isHeld: true }), self, { ...disk, claim });
      }
      case "put": {
        const steps = [...world.steps, step];
        if (this.#has("a restore takes the highest number")) steps.sort((a, b) => idOf(a) - idOf(b));
        return change({ ...world, steps }, self, { next: "look" });
      }
      case "look": {
        const hasEnded = (world.ends & (1 << step.claim)) !== 0 && highest(world) > step.claim;
        if (!isContested && hasEnded && this.#has("a sender looks after its step")) return rest(world, self);
        const sent = change(rest(world, self), self, { disk: disk && { ...disk, moment: step } });
        return isContested ? sent : confirm(sent, self);
      }
      case "rest":
        return world;
    }
  }

  /** The sender dies, and another process on the same disk takes its place. */
  restart(world: World, self: number): World {
    const isYes = databaseOf(world, self).next === "look" && !this.#has("a flush needs the sender's answer");
    const after = change(rest(isYes ? confirm(world, self) : world, self), self, { isHeld: false });
    return { ...after, restartsCount: world.restartsCount + 1 };
  }

  /** A restored database sends a step that has no data. Undefined if it cannot. */
  doChore(world: World, self: number): World | undefined {
    const { disk, isHeld } = databaseOf(world, self);
    const isFirst = disk?.hasNoData === true && disk.moment.writer !== self && !isInDoubt(disk);
    return isFirst && isHeld && !disk.isSuperseded ? this.#save(world, self, disk) : undefined;
  }

  #has(rule: Rule): boolean {
    return rule !== this.#without;
  }

  #stored(steps: readonly Step[]): Step {
    return steps.findLast(({ isProvisional }) => !isProvisional) ?? BASE;
  }

  /** An end has no effect until a higher claim exists, so it needs no move of its own. */
  #announce(world: World, self: number): World {
    const ended = this.#has("the end comes before the claim") ? withEnd(world, highest(world)) : world;
    return change(ended, self, { next: "claim", wanted: highest(world) + 1 });
  }

  /** The branch or the side history of a superseded database changes no decision, so the model leaves it out. */
  #withoutAddress(world: World, self: number, standing: Standing): World {
    const { disk } = databaseOf(world, self);
    if (disk === undefined) return world;
    if (standing === "contested" && isUnsent(disk))
      return this.#save(change(world, self, { isContested: true }), self, disk);
    return change(rest(world, self), self, { disk: { ...disk, isSuperseded: true } });
  }

  /** Stores the number of the next step. */
  #save(world: World, self: number, disk: Disk): World {
    const { number, owner } = disk.claim;
    const hasNoData = disk.hasNoData && disk.writes === disk.moment.writes;
    const next = Math.max(disk.lastNumber, number * MOMENTS_PER_CLAIM + 1) + 1;
    const step: Step = {
      claim: claimOf({ number: next }),
      count: next % MOMENTS_PER_CLAIM,
      owner,
      writer: self,
      writes: disk.writes,
      from: idOf(disk.moment),
      isProvisional: hasNoData && this.#has("steps without data are provisional"),
    };
    const isSuperseded =
      databaseOf(world, self).isContested && this.#has("a conflict is recorded in the volume");
    const saved = { ...disk, lastNumber: numberOf(step), hasNoData, isSuperseded };
    return change(world, self, { next: "put", step, wanted: 0, disk: saved });
  }

  #standing(world: World, disk: Disk, signers: readonly number[]): Standing {
    const owners = signers
      .filter((index) => showsLife(databaseOf(world, index)) && this.#has("a successor shows that it lives"))
      .map((index) => databaseOf(world, index).disk?.claim.owner ?? index);
    const stored = this.#stored(world.steps);
    const key = String.fromCharCode(
      ...codesOf(stored),
      ...codesOf(disk.moment),
      shortNumber(disk.lastNumber),
      codeOf(disk.claim),
      ...world.claims.map(codeOf),
      ...owners,
    );
    const standing =
      this.#answers.get(key) ??
      standingOf({
        state: {
          history: HISTORY.name,
          moment: momentOf(disk.moment).name,
          lastNumber: disk.lastNumber,
          claim: claimName(disk.claim),
        },
        main: { history: HISTORY, tail: [], stored: momentOf(stored), newest: undefined },
        claims: world.claims.flatMap((claim) => parseClaim(claimName(claim)) ?? []),
        signs: owners.map((owner) => ({ owner: ownerName(owner), timeMs: NOW_MS })),
        isKnownCopy: false,
        nowMs: this.#has("silence gives the address back") ? NOW_MS : 0,
      });
    this.#answers.set(key, standing);
    return standing === "superseded" && !this.#has("a stale disk does not claim") ? "owner" : standing;
  }
}

/** True for a restore that has claimed, and for its database until that stores data. */
export function showsLife({ disk, next }: Database): boolean {
  return disk?.hasNoData ?? next === "read";
}

export function databaseOf({ databases }: World, index: number): Database {
  return databases[index] ?? EMPTY;
}

export function change(world: World, self: number, changes: Partial<Database>): World {
  return { ...world, databases: world.databases.with(self, { ...databaseOf(world, self), ...changes }) };
}

/** It orders steps as their numbers do. Two clones may give one number to different steps. */
export function idOf({ claim, count, writer }: Step): number {
  return claim * 100 + count * 10 + writer;
}

/** Equal for equal states. */
export function keyOf({ claims, ends, steps, databases, confirmed, restartsCount }: World): string {
  const codes = [ends, confirmed, restartsCount, claims.length, steps.length, ...claims.map(codeOf)];
  for (const step of steps) codes.push(...codesOf(step));
  for (const { disk, next, isHeld, wanted, step, isContested } of databases) {
    codes.push(
      REQUESTS.indexOf(next),
      wanted * 4 + Number(isHeld) * 2 + Number(isContested),
      ...codesOf(step),
    );
    if (disk === undefined) codes.push(0);
    else
      codes.push(
        idOf(disk.moment),
        shortNumber(disk.lastNumber),
        codeOf(disk.claim),
        disk.writes * 4 + Number(disk.hasNoData) * 2 + Number(disk.isSuperseded),
      );
  }
  return String.fromCharCode(...codes);
}

function codesOf(step: Step | undefined): readonly number[] {
  return step === undefined
    ? [0]
    : [idOf(step), step.from, step.writes * 8 + step.owner * 2 + Number(step.isProvisional)];
}

function codeOf({ number, owner, writer }: Claim): number {
  return number * 100 + owner * 10 + writer;
}

function shortNumber(number: number): number {
  return claimOf({ number }) * 10 + (number % MOMENTS_PER_CLAIM);
}

export function highest({ claims }: World): number {
  return claims[0]?.number ?? 0;
}

function withEnd(world: World, claim: number): World {
  return { ...world, ends: world.ends | (1 << claim) };
}

function rest(world: World, self: number): World {
  return change(world, self, { next: "rest", wanted: 0, step: undefined, isContested: false });
}

function confirm(world: World, self: number): World {
  return {
    ...world,
    confirmed: world.confirmed | ((databaseOf(world, self).disk?.writes ?? 0) & (1 << self)),
  };
}

function diskOf(moment: Step, claim: Claim): Disk {
  const { writes } = moment;
  return { writes, claim, moment, lastNumber: numberOf(moment), hasNoData: true, isSuperseded: false };
}

function isInDoubt({ lastNumber, moment }: Disk): boolean {
  return lastNumber !== numberOf(moment);
}

function isUnsent(disk: Disk): boolean {
  return disk.writes !== disk.moment.writes || isInDoubt(disk);
}

function numberOf({ claim, count }: Step): number {
  return claim * MOMENTS_PER_CLAIM + count;
}

function ownerName(owner: number): string {
  return String(owner).repeat(8);
}

function claimName({ number, owner, writer }: Claim): string {
  return `${9_999_999 - number}-0-${ownerName(owner)}-${ownerName(writer)}`;
}

function momentOf(step: Step): Moment {
  const moment = newMoment(
    { number: numberOf(step), timeMs: 0, owner: ownerName(step.owner) },
    "provisional",
  );
  // The tag of a moment with data is random, and here it names the writer.
  return step.isProvisional ? moment : { ...moment, name: `${moment.name.slice(0, -1)}${step.writer + 1}` };
}
