/*
 * The rules of docs/internals/protocols/continuous-backup.md#claims and #questions. A move is one request to the bucket,
 * with the work that follows it.
 */
import { claimOf, MOMENTS_PER_CLAIM } from "../../src/format/claim-names.ts";
import type { Standing } from "../../src/sending/standing.ts";
import type { Rule } from "./rules.ts";
import type { Bounds } from "./search.ts";
import {
  change,
  changeDisk,
  type Claim,
  databaseOf,
  type Disk,
  diskOf,
  highest,
  idOf,
  isSuperseded,
  leadsToNewest,
  newestIn,
  standingIn,
  type Step,
  type Task,
  Tenure,
  type World,
  type Writes,
} from "./world.ts";

/** The protocol, without one rule if it is a mutant. */
export class Protocol {
  readonly #without: Rule | undefined;
  readonly #bounds: Bounds;

  constructor(without: Rule | undefined, bounds: Bounds) {
    this.#without = without;
    this.#bounds = bounds;
  }

  /** The laptop has another path than the containers, and never passes `handOver`. */
  isLaptop(self: number): boolean {
    return self === 2 && this.#bounds.third === "laptop";
  }

  /** The first request of a task. @param chosen - The moment of `--at` or `--history`. */
  begin(world: World, self: number, task: Task, chosen?: Step): World {
    return this.proceed(change(world, self, { task, step: chosen }), self);
  }

  /** The next request of a task. For "ask", that is the end of a wait without an answer. */
  proceed(world: World, self: number): World {
    const { disk, task, next, wanted, step = newestIn(world), life } = databaseOf(world, self);
    const claim = this.#claimBy(world, self);
    switch (next) {
      case "begin":
        return isRound(task) && disk ? this.#beginRound(world, self, disk) : this.#beginClaim(world, self);
      case "ask":
        return highest(world) < wanted && !this.#isBoundElsewhere(world, self)
          ? this.#announce(world, self)
          : end(world, self);
      case "claim": {
        const claims = [...world.claims, claim].sort((a, b) => b.number - a.number || a.writer - b.writer);
        return change({ ...world, claims }, self, { next: "list claims" });
      }
      case "list claims":
        return world.claims.filter(({ number }) => number >= wanted).length > 1 &&
          this.#has("a claimant gives up a number that another has")
          ? end(release(world, claim), self)
          : change(withEnd(world, wanted - 1), self, { next: "read" });
      case "read":
        return disk ? this.#readAgain(world, self, disk, claim) : this.#restore(world, self, claim);
      case "put": {
        const steps = [...world.steps, step];
        if (this.#has("a restore takes the highest number")) steps.sort((a, b) => idOf(a) - idOf(b));
        return change({ ...world, steps }, self, { next: "look" });
      }
      case "look": {
        const sent = changeDisk(world, self, { moment: step });
        if (disk === undefined || isSuperseded(disk)) return end(sent, self);
        const hasEnded = (world.ends & (1 << claimOf(step))) !== 0 && highest(world) > claimOf(step);
        return hasEnded && this.#has("a sender looks after its step")
          ? this.fail(world, self)
          : this.#succeed(sent, self);
      }
      case "release": {
        const mayRelease =
          disk?.claim.writer === self || !this.#has("it releases only a claim of its own file");
        const released = end(disk && mayRelease ? release(world, disk.claim) : world, self);
        return change(released, self, { life: task === "close" ? "off" : life, isHeld: task !== "close" });
      }
    }
  }

  /** A flush that relies on an earlier listing, or on none if nothing is unsent. Undefined if it must list. */
  flushUnlisted(world: World, self: number): World | undefined {
    const { disk, isHeld } = databaseOf(world, self);
    if (disk === undefined || isSuperseded(disk) || disk.isCopy || isInDoubt(disk)) return undefined;
    const begun = change(world, self, { task: "flush" });
    if (!isUnsent(disk)) return this.#succeed(begun, self);
    return isHeld ? save(begun, self, disk) : undefined;
  }

  /** A round ends with an error. An owner that was to hand over then goes on, and one that closes tries again. */
  fail(world: World, self: number): World {
    const { task, disk } = databaseOf(world, self);
    if (task === "close") return change(end(world, self), self, { task });
    if (task !== "hand over" || disk?.stop !== "handing") return end(world, self);
    return this.#has("it releases only when all is sent")
      ? changeDisk(end(world, self), self, { stop: undefined })
      : change(changeDisk(world, self, { stop: "handed" }), self, { next: "release", step: undefined });
  }

  takesWrites(world: World, self: number): boolean {
    const { disk, tenure } = databaseOf(world, self);
    if (disk === undefined || !isOpen(world, self)) return false;
    if (disk.stop === "handing")
      return (
        (tenure === Tenure.full && this.#has("it releases only after its locks have ended")) ||
        !this.#has("an owner stops its writes before it sends its rest")
      );
    return disk.stop === undefined || !this.#has("a database without the address refuses writes");
  }

  /** A database has a lock for as long as it can. */
  holdsLock(world: World, self: number): boolean {
    return isOpen(world, self) && databaseOf(world, self).tenure === Tenure.full;
  }

  takesReads(world: World, self: number): boolean {
    return isOpen(world, self) && databaseOf(world, self).tenure !== Tenure.ended;
  }

  /** The processes obey the server's last notice. */
  obey(world: World, self: number): World {
    return change(world, self, { tenure: tenureOf(databaseOf(world, self).disk) });
  }

  /** Only the notices of a hand-over take time, and that matters only while owners answer in time. */
  settle(world: World, self: number): World {
    const { disk, life, tenure } = databaseOf(world, self);
    const isUnaware = life === "off" && !this.#has("a process follows before it takes a call");
    const due = isUnaware ? Tenure.full : tenureOf(disk);
    const isLate =
      life !== "off" && this.#bounds.isPatient && (disk?.stop === "handing" || disk?.stop === "handed");
    return due === tenure || (isLate && due > tenure) ? world : change(world, self, { tenure: due });
  }

  /** True while the round of a hand-over, or its release, waits for the processes. */
  awaitsProcesses(world: World, self: number): boolean {
    const { disk, tenure } = databaseOf(world, self);
    if (!this.#has("it releases only after its locks have ended") || tenure >= tenureOf(disk)) return false;
    return disk?.stop === "handing" || this.#has("it releases only after its reads have ended");
  }

  /** The last process with the option closes, and a worker stays. */
  leaveWorker(world: World, self: number): World {
    const { disk } = databaseOf(world, self);
    const left =
      disk && !this.#has("it does not release while a worker stays") ? release(world, disk.claim) : world;
    return change(left, self, { isSubstitute: true, isHeld: false });
  }

  /** A process with the option opens the folder. Only such a process gets the address back from another database. */
  startWebProcess(world: World, self: number): World {
    const { life, tenure } = databaseOf(world, self);
    const isRefused =
      life === "on" &&
      tenure === Tenure.ended &&
      !this.#has("a process with the option starts beside a worker");
    return isRefused ? world : change(world, self, { isSubstitute: false });
  }

  /** A process without the option opens the folder. Undefined for the copy of one, which is then no part of the model. */
  startWorker(world: World, self: number): World | undefined {
    const isCopy = databaseOf(world, self).disk?.claim.writer !== self;
    if (isCopy && this.#has("a copy of the folder contacts nothing without the option")) return undefined;
    return this.begin(change(world, self, { isSubstitute: true }), self, "start");
  }

  close(world: World, self: number): World {
    return databaseOf(world, self).isSubstitute && !this.#has("a process without the option sends")
      ? change(world, self, { life: "off" })
      : this.begin(world, self, "close");
  }

  /** The databases that will answer the question of this one. */
  answerersOf(world: World, asker: number): readonly number[] {
    const asked = world.claims.filter(({ number }) => number === databaseOf(world, asker).wanted - 1);
    const open = asked
      .slice(0, this.#has("it asks each claim with the highest number") ? undefined : 1)
      .filter(({ isReleased }) => isReleased !== true);
    return [...world.databases.keys()].filter((self) => {
      const { disk, life, task, next, tenure } = databaseOf(world, self);
      // To answer in time includes that the processes obey before the asker's wait ends.
      if (life === "on" && disk?.stop === "handed" && tenure !== Tenure.ended)
        return self !== asker && open.some(({ owner }) => owner === disk.claim.owner);
      const isStarting = !isRound(task) && (next === "list claims" || next === "read");
      const isSending = task === "close" || disk?.stop === "handing";
      const isRunning = disk !== undefined && life === "on" && !isSuperseded(disk) && !disk.isCopy;
      const answers = isStarting
        ? life !== "paused" && this.#has("a database answers while it starts")
        : isRunning && (!isSending || this.#has("it also does while it sends its rest"));
      const owner = isStarting ? this.#claimBy(world, self).owner : disk?.claim.owner;
      return self !== asker && answers && open.some((claim) => claim.owner === owner);
    });
  }

  /** An owner reads a question. It is asked to stop only by a restore with `handOver`. */
  answer(world: World, self: number, asker: number): World {
    const mayStop = this.#hasHandOver(asker) || !this.#has("only handOver stops an owner");
    if (!mayStop || databaseOf(world, asker).disk !== undefined) return end(world, asker);
    const { life, disk } = databaseOf(world, self);
    return life === "on" && disk?.stop === undefined ? changeDisk(world, self, { stop: "handing" }) : world;
  }

  /** A bell, or the end of a pause, makes a database look at the claims. */
  look(world: World, self: number): World {
    const { disk, life } = databaseOf(world, self);
    const looks = life === "on" || this.#has("an owner looks after a pause");
    const isLost = looks && disk !== undefined && !isSuperseded(disk) && hasSuccessor(world, disk);
    const awake = change(isLost ? changeDisk(world, self, { stop: "lost" }) : world, self, { life: "on" });
    return life === "paused" ? this.obey(awake, self) : awake;
  }

  /** The process that sends leaves or dies, and another process of the database takes its place. */
  changeSender(world: World, self: number): World {
    const { next, disk, task } = databaseOf(world, self);
    const isYes = next === "look" && task === "flush" && !this.#has("a flush needs the sender's answer");
    const left = disk && !this.#has("only the last member releases") ? release(world, disk.claim) : world;
    return change(end(isYes ? flush(left, self) : left, self), self, { isHeld: false });
  }

  /** `open` cannot reach the address, so a folder goes on as it was. */
  startInOutage(world: World, self: number): World | undefined {
    const isCopy = databaseOf(world, self).disk?.isCopy === true;
    if (isCopy && this.#has("nor does it start in an outage")) return undefined;
    const forgets = !this.#has("it stays stopped after a restart in an outage");
    return change(forgets ? changeDisk(world, self, { stop: undefined }) : world, self, { life: "on" });
  }

  #beginRound(world: World, self: number, disk: Disk): World {
    const standing = this.#standing(world, disk);
    if (standing !== "owner") return this.#sendLast(world, self, disk, standing);
    if (!isUnsent(disk)) return this.#succeed(world, self);
    const mayUse = databaseOf(world, self).isHeld || !this.#has("each thread writes its own claim");
    return mayUse && disk.claim.number === highest(world)
      ? save(world, self, disk)
      : this.#has("a claim within a round keeps to the path too") && this.#isBoundElsewhere(world, self)
        ? this.#sendLast(world, self, disk, "lost")
        : this.#announce(world, self);
  }

  /** A database without the address sends its confirmed writes once more, under its old claim. */
  #sendLast(world: World, self: number, disk: Disk, standing: Standing): World {
    if (standing === "copy") return end(world, self);
    const stopped = isSuperseded(disk) ? disk : { ...disk, stop: "lost" as const };
    const newest = newestIn(world);
    // Under a claim that nobody has outnumbered, a clone may be sending.
    const maySend =
      standing === "lost"
        ? hasSuccessor(world, disk)
        : newest.owner !== disk.claim.owner && claimOf(newest) > disk.claim.number;
    if (disk.writes === disk.moment.writes || !maySend)
      return change(end(world, self), self, { disk: stopped });
    return save(world, self, stopped);
  }

  #succeed(world: World, self: number): World {
    const { task, disk, life } = databaseOf(world, self);
    const flushed = change(flush(world, self), self, { next: "release", wanted: 0, step: undefined });
    if (task === "hand over" && disk?.stop === "handing")
      return changeDisk(flushed, self, { stop: "handed" });
    return task === "close" || life === "off" ? flushed : end(flushed, self);
  }

  #beginClaim(world: World, self: number): World {
    const { disk: given, task, step, isSubstitute } = databaseOf(world, self);
    const asking = change(world, self, { next: "ask", wanted: highest(world) + 1 });
    if (given === undefined) {
      const rule: Rule =
        task === "restore"
          ? "a restore for a take-over reads after its claim"
          : this.#hasHandOver(self)
            ? "a draft gets the last steps"
            : "a restore reads after its claim";
      const early = change(asking, self, { step: step ?? (this.#has(rule) ? undefined : newestIn(world)) });
      return task === "start" && this.#has("a claimant asks") ? early : this.#announce(early, self);
    }
    if (task !== "start" && task !== "take back") return this.#announce(world, self);
    if (task === "take back" && !this.#has("a former owner takes the address back")) return end(world, self);
    const standing = this.#standing(world, this.#caughtUp(world, given));
    if (standing === "copy")
      return change(end(world, self), self, {
        life: this.#has("a copy with the option does not start") ? "off" : "on",
      });
    const isOfOther = world.claims[0]?.owner !== given.claim.owner;
    if (
      isSubstitute &&
      (standing === "behind" || (isOfOther && this.#has("it claims only above a claim of its database")))
    )
      return change(end(world, self), self, {
        disk: { ...given, stop: isSuperseded(given) ? given.stop : "lost" },
        life: "on",
      });
    if (standing === "behind" && this.#has("a folder that lacks a change is refused"))
      return this.#refuse(world, self, given);
    const top = world.claims.filter(({ number }) => number === highest(world));
    const isOwn = top.every(
      ({ owner, writer }) => owner === given.claim.owner && (writer === self || !this.#has("a clone asks")),
    );
    const wasKilled = isOwn && given.stop === undefined && top[0]?.isReleased !== true;
    if (wasKilled && !this.#has("a restart after a kill claims anew"))
      return change(end(world, self), self, { life: "on" });
    return isOwn || (task === "take back" && !this.#has("it asks first"))
      ? this.#announce(world, self)
      : asking;
  }

  /** The folder lacks a change. With `handOver`, a start restores it again if the backup has all its writes. */
  #refuse(world: World, self: number, disk: Disk): World {
    const isInBackup =
      (disk.writes === disk.moment.writes ||
        !this.#has("a folder with unsent writes is not restored again")) &&
      (leadsToNewest(world, disk.moment) || !this.#has("neither is one of another branch"));
    const isRenewed = this.#hasHandOver(self) && databaseOf(world, self).task === "start" && isInBackup;
    return change(end(world, self), self, { disk: isRenewed ? undefined : { ...disk, stop: "replaced" } });
  }

  #restore(world: World, self: number, claim: Claim): World {
    const { step: read = newestIn(world), task } = databaseOf(world, self);
    if (claimOf(read) > claim.number && this.#has("a restore claims again if it reads a later claim's step"))
      return end(release(world, claim), self);
    const isCopy = task === "restore a chosen moment";
    return change(end(isCopy ? giveUp(world, read.writes, claim) : world, self), self, {
      disk: { ...diskOf(read, claim), isCopy },
      isHeld: true,
      ...(task === "start" ? { life: "on" } : { task: "end a restore" }),
    });
  }

  /** The read after the claim of a database that exists. */
  #readAgain(world: World, self: number, given: Disk, claim: Claim): World {
    const { task } = databaseOf(world, self);
    const held = change(world, self, { isHeld: true });
    if (task === "end a restore" || task === "take over") {
      const isOvertaken = task === "end a restore" && claimOf(newestIn(world)) > given.claim.number;
      if (isOvertaken && this.#has("its take-over fails if a later claim has data")) return end(world, self);
      const isCopy = given.isCopy === true && !this.#has("a take-over ends the life as a copy");
      const decided = task === "take over" ? giveUp(held, given.writes, claim) : held;
      return save(decided, self, { ...given, claim, stop: undefined, isCopy });
    }
    const disk = isRound(task) ? given : this.#caughtUp(world, given);
    const found = this.#has("a claimant reads after its claim") ? this.#standing(world, disk) : "owner";
    const standing = found === "lost" && !isRound(task) && highest(world) === claim.number ? "owner" : found;
    const isTaken = standing === "behind" && !this.#has("a folder that lacks a change is refused");
    if (standing !== "owner" && !isTaken)
      return this.fail(isRound(task) ? world : release(world, claim), self);
    if (isRound(task)) return save(held, self, { ...disk, claim });
    const needsStep = given.stop !== undefined && this.#has("taking the address back needs a step");
    const admitted = { ...disk, claim, lastNumber: disk.lastNumber + Number(needsStep) };
    return change(end(held, self), self, { disk: admitted, life: "on" });
  }

  /** The disk as a claimant sees it. If only empty steps follow its last moment, the newest becomes its own. */
  #caughtUp(world: World, given: Disk): Disk {
    const [disk, newest] = [{ ...given, stop: undefined }, newestIn(world)];
    const isSame = newest.writes === disk.moment.writes && leadsToNewest(world, disk.moment);
    return this.#standing(world, disk) === "behind" && isSame && this.#has("empty steps are no change")
      ? { ...disk, moment: newest, lastNumber: newest.number }
      : disk;
  }

  #standing(world: World, disk: Disk): Standing {
    return standingIn(world, {
      ...disk,
      isCopy: disk.isCopy === true && this.#has("a folder from a chosen moment is a copy"),
    });
  }

  /** The claim that a database is writing. A restore and a take-over have a new id. */
  #claimBy(world: World, self: number): Claim {
    const { disk, task, wanted } = databaseOf(world, self);
    const isClone =
      !isRound(task) && disk?.claim.writer !== self && this.#has("a clone claims under a new id");
    const isNew = disk === undefined || isClone || task === "end a restore" || task === "take over";
    const isCommand = !isRound(task) && task !== "start" && task !== "take back";
    // A person runs a command on any machine.
    const path = isCommand || this.isLaptop(self) ? "elsewhere" : "production";
    const boundTo = isCommand && this.#has("the claim of a command binds no path") ? undefined : path;
    return { number: wanted, owner: isNew ? wanted * 3 + self : disk.claim.owner, writer: self, boundTo };
  }

  /** True for a newcomer that the highest claim keeps out. */
  #isBoundElsewhere(world: World, self: number): boolean {
    const { disk } = databaseOf(world, self);
    const path = this.isLaptop(self) ? "elsewhere" : "production";
    if (disk?.claim.writer === self || this.#hasHandOver(self)) return false;
    const rule: Rule = disk
      ? "neither does a copy of the folder"
      : "a restore at another path gets no address";
    return (world.claims[0]?.boundTo ?? path) !== path && this.#has(rule);
  }

  #hasHandOver(self: number): boolean {
    return this.#bounds.handOver && !this.isLaptop(self);
  }

  /** An end has no effect until a higher claim exists, so it needs no move of its own. */
  #announce(world: World, self: number): World {
    const ended = this.#has("the end comes before the claim") ? withEnd(world, highest(world)) : world;
    return change(ended, self, { next: "claim", wanted: highest(world) + 1 });
  }

  #has(rule: Rule): boolean {
    return rule !== this.#without;
  }
}

/** Ends the task of a database. */
export function end(world: World, self: number): World {
  return change(world, self, { task: undefined, next: "begin", wanted: 0, step: undefined });
}

export function isRound(task: Task): boolean {
  return task === "flush" || task === "hand over" || task === "close";
}

function isOpen(world: World, self: number): boolean {
  const { life, task } = databaseOf(world, self);
  return life === "on" && task !== "close";
}

function tenureOf(disk: Disk | undefined): number {
  return disk?.stop === undefined ? Tenure.full : disk.stop === "handing" ? Tenure.ending : Tenure.ended;
}

function hasSuccessor({ claims: [top] }: World, { claim }: Disk): boolean {
  return top?.owner !== claim.owner && top?.number !== claim.number;
}

/** Stores the number of the next step. */
function save(world: World, self: number, disk: Disk): World {
  const [{ writes, moment }, { owner }] = [disk, disk.claim];
  const number = Math.max(disk.lastNumber, disk.claim.number * MOMENTS_PER_CLAIM + 1) + 1;
  const step: Step = { number, owner, writer: self, writes, from: idOf(moment) };
  return change(world, self, { next: "put", step, wanted: 0, disk: { ...disk, lastNumber: number } });
}

function release(world: World, { number, writer }: Claim): World {
  const claims = world.claims.map((each) =>
    each.number === number && each.writer === writer ? { ...each, isReleased: true } : each,
  );
  return { ...world, claims };
}

function withEnd(world: World, claim: number): World {
  return { ...world, ends: world.ends | (1 << claim) };
}

function flush(world: World, self: number): World {
  const { disk, step = disk?.moment } = databaseOf(world, self);
  return { ...world, flushed: world.flushed | ((step?.writes ?? 0) & (1 << self)) };
}

/** A person keeps these writes, and so gives up the others that were sent under earlier claims. */
function giveUp(world: World, kept: Writes, claim: Claim): World {
  const sent = world.steps.reduce((all, step) => (claimOf(step) < claim.number ? all | step.writes : all), 0);
  return { ...world, givenUp: world.givenUp | (sent & ~kept) };
}

function isInDoubt({ lastNumber, moment }: Disk): boolean {
  return lastNumber !== moment.number;
}

function isUnsent(disk: Disk): boolean {
  return disk.writes !== disk.moment.writes || isInDoubt(disk);
}
