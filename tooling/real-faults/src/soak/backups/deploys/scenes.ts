/* What happens to a service. Each scene begins and ends with one running machine, which owns the address. */
import { deepStrictEqual } from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { unlessError } from "@holdfast/environment/internal";
import { until } from "../../../until.ts";
import type { Fault } from "../continuous/faulty-bucket.ts";
import { type Machine, UNAVAILABLE } from "./machine.ts";
import { interruptSender } from "./sender-faults.ts";
import { DAY_MS, FOREVER_MS, MINUTE_MS, PAST_RETRY_MS, type Racer, type Site } from "./site.ts";
import {
  checkRestore,
  mustNotOwn,
  mustNotStart,
  mustOwn,
  mustRecover,
  mustRefuseWrites,
} from "./verdicts.ts";

/** The end of a scene. */
export interface Outcome {
  readonly owner: Machine;
  /** A stopped machine to whose writes a restore must show the way. */
  readonly loser?: Machine;
}

export type Scene = readonly [name: string, play: (site: Site, owner: Machine) => Promise<Outcome>];

export const SCENES: readonly [Scene, ...Scene[]] = [
  ["starts beside the owner", startBeside],
  ["starts during a step of a silent owner", startDuringStep],
  ["hand-overs under load", handOverUnderLoad],
  ["failed deploys", failedDeploy],
  ["steps of a silent owner during a start", stepDuringStart],
  ["hand-overs with a bad request", handOverWithFault],
  ["pods that restart after a failed deploy", restartedPod],
  ["deploys after a stop", deployAfterStop],
  ["laptops while the service is closed", laptopWhileClosed],
  ["double deploys", doubleDeploy],
  ["overtaken restores", overtakenRestore],
  ["stale disks", staleDisk],
  ["declared copies", declaredCopy],
  ["clones on another host", twins],
  ["clones with the same inode and path", cloneInPlace],
  ["starts with restoreOnly", staging],
  ["restarts and moves", restart],
  ["senders that end or pause", senderFault],
  ["superseded senders that end or pause", supersededSenderFault],
  ["suspends", suspend],
  ["full buckets", fullBucket],
];

const HAND_OVER = { handOver: true };

const STEP = "put histories/.*/(0|base)/";
const LOOK = "(read ended|list claims)/";
const CLAIMING = ["put ended/", "put claims/", "put claims/", "list claims/", "list .*/0/"] as const;

function starting(machine: Machine, run: Racer["run"] = () => machine.start()): Racer {
  return { machine, run, requests: [...CLAIMING, "read histories/", "put talks/"] };
}

function working(
  machine: Machine,
  requests: readonly string[] = ["(put|delete) (objects|histories)/"],
): Racer {
  return { machine, run: () => machine.work(), requests: [STEP, STEP, LOOK, ...requests] };
}

function end(site: Site, machine: Machine): Promise<void> {
  return site.dice.oneIn(2) ? machine.stop() : machine.die();
}

/** A laptop has the address of production, which answers also while one of its requests hangs. */
async function startBeside(site: Site, owner: Machine): Promise<Outcome> {
  await site.race(working(owner), () => mustNotStart(site.newMachine()));
  return { owner };
}

async function laptopWhileClosed(site: Site, old: Machine): Promise<Outcome> {
  await end(site, old);
  await mustNotStart(site.newMachine("laptop"));
  return { owner: await site.started() };
}

async function deployAfterStop(site: Site, old: Machine): Promise<Outcome> {
  await old.write();
  await old.stop();
  const { silencesCount } = site;
  const owner = await site.started();
  if (site.silencesCount > silencesCount)
    throw new Error("a deploy has waited for a database that has closed");
  deepStrictEqual(owner.facts, old.facts, "a deploy lacks a write of a database that has closed");
  return { owner };
}

/** The owner writes without a flush until it is refused. */
async function handOverUnderLoad(site: Site, old: Machine): Promise<Outcome> {
  await old.write();
  const [owner] = await Promise.all([
    site.started(HAND_OVER),
    until("the former owner refuses a write", async () => !(await old.write())),
  ]);
  return await handedOver(site, old, owner);
}

async function handOverWithFault(site: Site, old: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  await old.write();
  await site.race(
    starting(owner, () => owner.start(HAND_OVER)),
    () => old.write(),
  );
  return await handedOver(site, old, owner);
}

async function handedOver(site: Site, old: Machine, owner: Machine): Promise<Outcome> {
  deepStrictEqual(owner.facts, old.facts, "the successor lacks a resolved write, or has a refused one");
  await mustRefuseWrites(old);
  await end(site, old);
  return { owner };
}

/** The successor ends without a change. The survivor must get the address back without help. */
async function failedDeploy(site: Site, owner: Machine): Promise<Outcome> {
  const failed = site.newMachine();
  if (site.dice.oneIn(2)) await failed.start(HAND_OVER);
  else {
    owner.deafen();
    await site.race(starting(failed), () => owner.work());
    await mustNotOwn(owner);
    owner.hear();
  }
  await end(site, failed);
  await until(`${owner.name} gets the address back`, () => owner.work());
  return { owner };
}

/** The successor ends after a change. The former owner stays out, and its next start is a restore. */
async function restartedPod(site: Site, owner: Machine): Promise<Outcome> {
  const failed = await site.started(HAND_OVER);
  await mustOwn(failed);
  await end(site, failed);
  await mustNotOwn(owner);
  await mustRefuseWrites(owner);
  await owner.stop();
  await mustNotStart(owner);
  return { owner: await restoredAgain(site, owner) };
}

/** Once the disk's last moment is pruned, nothing shows that the backup has all its writes. An empty disk then takes its place. */
async function restoredAgain(site: Site, stale: Machine): Promise<Machine> {
  stale.facts = undefined;
  if (await stale.tryStart(HAND_OVER)) return stale;
  if (site.backup.keepMs === FOREVER_MS)
    throw new Error(`${stale.name} is refused, although the backup has all its writes`);
  return await site.started(HAND_OVER);
}

async function startDuringStep(site: Site, loser: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  loser.deafen();
  await site.race(working(loser), async () => {
    await owner.start();
    if (site.dice.oneIn(2)) await mustOwn(owner);
  });
  return await overlap(site, owner, loser);
}

async function stepDuringStart(site: Site, loser: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  loser.deafen();
  await site.race(starting(owner), () => loser.work());
  return await overlap(site, owner, loser);
}

async function overlap(site: Site, owner: Machine, loser: Machine): Promise<Outcome> {
  if (site.dice.oneIn(2)) loser.hear();
  if (site.dice.oneIn(2)) await mustOwn(owner);
  await mustNotOwn(loser);
  await mustRefuseWrites(loser);
  await mustOwn(owner);
  await end(site, loser);
  return { owner, loser };
}

/** A machine sleeps at rest or during a request, and a deploy replaces it meanwhile. */
async function suspend(site: Site, loser: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  const sleep = async (): Promise<void> => {
    loser.deafen();
    await site.pass(10 * DAY_MS, [loser]);
    await owner.start();
    await mustOwn(owner);
    // Release 0.4 prunes the ends of old claims.
    for (const key of site.store.files.keys()) if (key.startsWith("ended/")) site.store.files.delete(key);
    await loser.setClocks(0);
  };
  if (site.dice.oneIn(2)) await sleep();
  else {
    const pattern = new RegExp(`^${loser.name} ${site.dice.pick([STEP, LOOK, LOOK])}`);
    site.bucket.trap = { pattern, fault: (execute) => sleep().then(execute) };
    await mustNotOwn(loser);
  }
  await mustRefuseWrites(loser);
  await loser.stop();
  return { owner, loser };
}

/** The flush of another process must not take a missing answer for a confirmation. */
async function senderFault(site: Site, owner: Machine): Promise<Outcome> {
  await interruptSender(site, owner, async () => {});
  await owner.stop();
  await owner.start();
  return { owner };
}

async function supersededSenderFault(site: Site, loser: Machine): Promise<Outcome> {
  const owner = site.newMachine();
  await interruptSender(site, loser, async () => {
    loser.deafen();
    await owner.start();
    await mustOwn(owner);
  });
  // Its only sender may have ended before the last writes were sent. A start with `handOver` sends them, and is refused.
  await loser.stop();
  await mustNotStart(loser, HAND_OVER);
  return { owner, loser };
}

/** The bucket fills up while it keeps old moments. Once those have expired, the backup must go on without help. */
async function fullBucket(site: Site, owner: Machine): Promise<Outcome> {
  const { store, backup } = site;
  const grow = (): Promise<void> => owner.actor.call("addBallast");
  for (let left = 6; left > 0; left -= 1) await grow().then(() => owner.flush());
  store.quotaBytes = store.usedBytes;
  await grow();
  await owner.write();
  const flushes = (): Promise<boolean | undefined> => unlessError(owner.flush(), UNAVAILABLE);
  if ((await flushes()) === undefined && (await owner.isHealthy()))
    throw new Error(`${owner.name} is healthy, although its bucket is full`);
  if (backup.keepMs === MINUTE_MS) {
    site.options.count("full buckets with expired moments");
    await site.pass(PAST_RETRY_MS);
    await until("the full bucket is pruned", async () => (await flushes()) === true);
  }
  await checkRestore(site);
  store.quotaBytes = Infinity;
  await mustRecover(site, owner);
  return { owner };
}

/** The first of two deploys hangs in a request, and does not answer the second. */
async function doubleDeploy(site: Site, old: Machine): Promise<Outcome> {
  await old.write();
  await old.die();
  const [slow, quick] = [site.newMachine(), site.newMachine()];
  await site.race(
    starting(slow, () => slow.tryStart()),
    () => overtake(site, slow, quick),
  );
  return await duel(site, slow, quick);
}

/** A restore has claimed the address. Before it reads, a second deploy starts. Then both go on. */
async function overtakenRestore(site: Site, old: Machine): Promise<Outcome> {
  await old.stop();
  const [slow, quick] = [site.newMachine(), site.newMachine()];
  const beforeReading: Fault = (execute) => {
    site.bucket.trap = {
      pattern: new RegExp(`^${slow.name} folders `),
      fault: (list) => overtake(site, slow, quick).then(list),
    };
    return execute();
  };
  site.bucket.trap = { pattern: new RegExp(`^${slow.name} put claims/`), fault: beforeReading };
  await slow.tryStart();
  return await duel(site, slow, quick);
}

async function overtake(site: Site, slow: Machine, quick: Machine): Promise<void> {
  slow.deafen();
  await quick.start();
  if (site.dice.oneIn(2)) await mustOwn(quick);
  slow.hear();
}

/** The slow one is refused, or runs without the address. */
async function duel(site: Site, slow: Machine, owner: Machine): Promise<Outcome> {
  await site.landLate();
  if (slow.processes.length === 0) return { owner };
  return await overlap(site, owner, slow);
}

/** A disk that lacks a change is refused. With `handOver` it is restored again, unless it has the only copy of a write. */
async function staleDisk(site: Site, stale: Machine): Promise<Outcome> {
  const hasUnsent = site.dice.oneIn(2);
  if (hasUnsent) await stale.write();
  await (hasUnsent ? stale.die() : stale.stop());
  const owner = await site.started();
  await mustOwn(owner);
  await site.pass(10 * DAY_MS);
  await mustNotStart(stale);
  if (hasUnsent) {
    await mustNotStart(stale, HAND_OVER);
    return { owner, loser: stale };
  }
  return await handedOver(site, owner, await restoredAgain(site, stale));
}

/** The original may have been restored, and not have written since. */
async function declaredCopy(site: Site, old: Machine): Promise<Outcome> {
  await old.stop();
  const owner = site.dice.oneIn(2) ? old : await site.started();
  if (owner !== old) await owner.stop();
  const copy = await owner.clone();
  await owner.start();
  await mustNotStart(copy, { isCopy: true });
  if (site.dice.oneIn(2)) await owner.stop();
  await mustNotStart(copy, site.dice.oneIn(2) ? HAND_OVER : {});
  if (owner.processes.length === 0) await owner.start();
  if (site.bucket.lastAuthor === copy.name) throw new Error("a declared copy has changed a history");
  return { owner };
}

/** Whichever starts first has the address. */
async function twins(site: Site, original: Machine): Promise<Outcome> {
  if (site.dice.oneIn(2)) await original.write();
  await original.die();
  const clone = await original.clone();
  const [owner, second] = site.dice.oneIn(2) ? [original, clone] : [clone, original];
  await owner.start();
  await mustNotStart(second);
  return { owner };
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
  await mustNotStart(loser);
  await writeFile(owner.file, present);
  await owner.start();
  return { owner };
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
  await end(site, owner);
  const isMoved = site.dice.oneIn(2);
  if (isMoved) await owner.move().then(() => mustNotStart(owner));
  await owner.start({ handOver: isMoved });
  return { owner };
}
