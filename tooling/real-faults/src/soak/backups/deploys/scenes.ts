/* What happens to a service. Each scene begins and ends with one running machine, which owns the address. */
import { readFile, writeFile } from "node:fs/promises";
import type { Machine } from "./machine.ts";
import { DAY_MS, MINUTE_MS, type Racer, type Site } from "./site.ts";
import { mustNotOwn, mustOwn } from "./verdicts.ts";

/** The end of a scene. */
export interface Outcome {
  readonly owner: Machine;
  /** A stopped machine to whose writes a restore must show the way. */
  readonly loser?: Machine;
  readonly mustRefuse?: boolean;
}

export type Scene = readonly [name: string, play: (site: Site, owner: Machine) => Promise<Outcome>];

export const SCENES: readonly [Scene, ...Scene[]] = [
  ["starts during a step", startDuringStep],
  ["steps during a start", stepDuringStart],
  ["failed deploys", failedDeploy],
  ["deploys long after a failed one", secondAttempt],
  ["slow deploys", slowDeploy],
  ["double deploys", doubleDeploy],
  ["long overlaps", longOverlap],
  ["stale disks", staleDisk],
  ["known copies", knownCopy],
  ["clones on another host", twins],
  ["clones with the same inode and path", cloneInPlace],
  ["starts with restoreOnly", staging],
  ["restarts and moves", restart],
];

/** The manual's limits are 5 minutes for a successor that sends nothing, and 10 for an overlap. */
const PAST_RECLAIM_MS = 6 * MINUTE_MS;
const PAST_OVERLAP_MS = 11 * MINUTE_MS;

const STEP = "put histories/.*/(0|base)/";
const CLAIMING = ["put ended/", "put claims/", "put claims/", "list claims/", "list .*/0/"] as const;

function starting(machine: Machine): Racer {
  return { machine, run: () => machine.start(), requests: [...CLAIMING, "read histories/"] };
}

function working(machine: Machine, requests: readonly string[]): Racer {
  return { machine, run: () => machine.work(), requests: [STEP, STEP, "read ended/", ...requests] };
}

async function started(site: Site): Promise<Machine> {
  const machine = site.newMachine();
  await machine.start();
  return machine;
}

async function startDuringStep(site: Site, old: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  await site.race(working(old, [STEP, "(put objects|delete)"]), async () => {
    await owner.start();
    if (site.dice.oneIn(2)) await mustOwn(owner);
  });
  return await overlap(site, { owner, loser: old });
}

async function stepDuringStart(site: Site, old: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  await site.race(starting(owner), () => old.work());
  return await overlap(site, { owner, loser: old });
}

async function overlap(site: Site, { owner, loser }: Record<"owner" | "loser", Machine>): Promise<Outcome> {
  for (let left = site.dice.below(3); left > 0; left -= 1) {
    await loser.work();
    if (site.dice.oneIn(2)) await site.pass(1.5 * MINUTE_MS);
  }
  await mustOwn(owner);
  if (site.dice.oneIn(2)) await mustNotOwn(loser);
  await (site.dice.oneIn(2) ? loser.stop() : loser.die());
  return { owner, loser };
}

/** The survivor must get the address back without help, and without a further write. */
async function failedDeploy(site: Site, owner: Machine): Promise<Outcome> {
  const failed = site.newMachine();
  await site.race(starting(failed), () => owner.work());
  await (site.dice.oneIn(2) ? failed.stop() : failed.die());
  await site.landLate();
  await owner.work();
  if (site.dice.oneIn(3)) await restart(site, owner);
  await site.pass(site.hasWrongClocks ? PAST_OVERLAP_MS : PAST_RECLAIM_MS);
  if (!(await owner.flush())) throw new Error(`${owner.name} has not got the address back`);
  return { owner };
}

/** The service is idle between the two deploys, so it learns of both at once. */
async function secondAttempt(site: Site, old: Machine): Promise<Outcome> {
  await (await started(site)).die();
  await site.pass(60 * MINUTE_MS);
  const owner = site.newMachine();
  // An idle database can tell the age of a claim only from the claimant's clock.
  owner.skewMs = old.skewMs;
  await owner.start();
  if (site.dice.oneIn(2)) await mustOwn(owner);
  await old.work();
  return await overlap(site, { owner, loser: old });
}

/** The successor's first write comes just when the former owner claims again. */
async function slowDeploy(site: Site, old: Machine): Promise<Outcome> {
  const next = await started(site);
  await old.work();
  await site.pass(PAST_RECLAIM_MS);
  return await duel(site, [old, next]);
}

async function doubleDeploy(site: Site, old: Machine): Promise<Outcome> {
  await old.write();
  await old.die();
  const [one, other] = [site.newMachine(), site.newMachine()];
  await site.race(starting(one), () => other.start());
  return await duel(site, [one, other]);
}

/** Both have all confirmed writes, so either may win. Exactly one must. */
async function duel(site: Site, [one, other]: readonly [Machine, Machine]): Promise<Outcome> {
  const [first, second] = site.dice.oneIn(2) ? [one, other] : [other, one];
  await site.race(working(first, CLAIMING), () => second.work());
  await site.landLate();
  // A wrong clock makes the overlap look long.
  site.mayHaveRival ||= site.hasWrongClocks;
  for (let round = 0; round < 2; round += 1) {
    for (const [owner, loser] of [
      [first, second],
      [second, first],
    ] as const) {
      if (!(await owner.work())) continue;
      await mustNotOwn(loser);
      await loser.stop();
      return { owner };
    }
    // The loser may have left the highest claim.
    await site.pass(PAST_OVERLAP_MS);
    site.mayHaveRival = true;
  }
  throw new Error(`neither ${one.name} nor ${other.name} gets the address`);
}

/** Staging has started with the address of production. */
async function longOverlap(site: Site, loser: Machine): Promise<Outcome> {
  const owner = await started(site);
  await mustOwn(owner);
  await mustNotOwn(loser);
  await site.pass(PAST_OVERLAP_MS);
  site.mayHaveRival = true;
  await mustNotOwn(loser);
  await loser.stop();
  return { owner, loser, mustRefuse: true };
}

async function staleDisk(site: Site, loser: Machine): Promise<Outcome> {
  if (site.dice.oneIn(2)) await loser.write();
  await loser.die();
  const owner = await started(site);
  await mustOwn(owner);
  await site.pass(10 * DAY_MS);
  await bootStale(loser);
  return { owner, loser };
}

async function bootStale(machine: Machine): Promise<void> {
  await machine.start();
  if (await machine.isHealthy()) throw new Error(`${machine.name} is healthy on a stale disk`);
  await mustNotOwn(machine);
  await machine.stop();
}

/** The copy is declared, or lies beside its original. That one may have been restored, and not have written since. */
async function knownCopy(site: Site, old: Machine): Promise<Outcome> {
  await old.stop();
  const owner = site.dice.oneIn(2) ? old : await started(site);
  if (owner !== old) await owner.flush().then(() => owner.stop());
  const [copy, isCopy] = [await owner.clone(), site.dice.oneIn(2)];
  if (isCopy) await owner.move();
  await owner.start();
  site.hasCopy = true;
  await copy.start({ isCopy });
  await mustNotOwn(copy);
  await restart(site, copy);
  await mustNotOwn(copy);
  await copy.stop();
  return { owner };
}

async function twins(site: Site, original: Machine): Promise<Outcome> {
  if (site.dice.oneIn(2)) await original.write();
  await original.die();
  const clone = await original.clone();
  await original.move();
  await original.start();
  await clone.start();
  return await duel(site, [original, clone]);
}

/** The two disks take turns in one file. */
async function cloneInPlace(_site: Site, owner: Machine): Promise<Outcome> {
  await owner.stop();
  const loser = await owner.clone();
  await owner.start();
  await mustOwn(owner);
  await owner.stop();
  const present = await readFile(owner.file);
  await writeFile(owner.file, await readFile(loser.file));
  loser.folder = owner.folder;
  await bootStale(loser);
  await writeFile(owner.file, present);
  await owner.start();
  return { owner, loser };
}

async function staging(site: Site, owner: Machine): Promise<Outcome> {
  const guest = site.newMachine();
  const run = (): Promise<void> => guest.start({ restoreOnly: true });
  await site.race({ machine: guest, run, requests: ["list .*/0/", "read histories/"] }, () => mustOwn(owner));
  await guest.write();
  await guest.stop();
  if (site.bucket.writers.has(guest.name))
    throw new Error("a database with restoreOnly has changed the bucket");
  return { owner };
}

async function restart(site: Site, owner: Machine): Promise<Outcome> {
  await (site.dice.oneIn(2) ? owner.stop() : owner.die());
  if (site.dice.oneIn(2)) await owner.move();
  await owner.start();
  return { owner };
}
