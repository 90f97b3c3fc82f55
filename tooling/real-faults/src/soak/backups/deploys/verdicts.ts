/* A restore has each confirmed write, or refuses and names the history that has it. Refusals need a reason, and advice must work. */
import { hasCode, messageOf } from "@holdfast/environment/internal";
import type { Restored } from "../continuous/service-process.ts";
import { missingFrom } from "./ledger.ts";
import { CONFLICT, type Machine } from "./machine.ts";
import { FOREVER_MS, type Site } from "./site.ts";

/** The result of a restore that has kept the promise. */
export interface Verdict {
  /** Undefined if it has refused. */
  readonly restored?: Restored;
  /** The histories in its refusal or its warnings. */
  readonly named: readonly string[];
  /** The message of its refusal. */
  readonly refusal?: string;
}

export async function checkRestore(site: Site): Promise<Verdict> {
  const due = [...site.ledger.confirmed];
  try {
    const restored = await restore(site);
    site.ledger.check(restored.facts, due);
    return { restored, named: restored.leftOut };
  } catch (error) {
    const mayRefuse = site.mayHaveRival || (site.hasCopy && site.hasWrongClocks);
    if (!hasCode(error, CONFLICT) || !mayRefuse) throw error;
    site.options.count("refused restores");
    const named = historiesIn(messageOf(error));
    await followAdvice(site, named, due);
    return { named, refusal: messageOf(error) };
  }
}

/** The writes of a database without the address must be in a history that the restore names, and in the one that its flush has named. */
export async function checkLeftOut(site: Site, { restored, named }: Verdict, loser: Machine): Promise<void> {
  // The writes of a short overlap are pruned with the moments around them.
  if (site.backup.keepMs !== FOREVER_MS && !site.mayHaveRival) return;
  if (restored !== undefined && missingFrom(restored.facts, loser.receipts).length === 0) return;
  const own = historiesIn(loser.conflict ?? "");
  // A refusal names only the first rival.
  const isHidden = restored === undefined && site.hasCopy && site.hasWrongClocks;
  if (!isHidden && !own.every((id) => named.includes(id)))
    throw new Error(`${loser.name} has named ${own.join()}, but the restore names [${named.join()}]`);
  if (own.length > 0) await followAdvice(site, own, loser.receipts);
  else if (!isHidden) await followAdvice(site, named.toReversed(), loser.receipts);
}

/** Stops the owner, and does what its status or the refusal advises. Then a start on an empty disk must work. */
export async function settle(site: Site, owner: Machine, refusal: string | undefined): Promise<Machine> {
  await owner.stop();
  if (refusal === undefined || site.dice.oneIn(2)) {
    site.options.count("take-overs by the owner");
    await owner.takeOver();
  } else {
    site.options.count("take-overs by a restore");
    const [, history] = /`holdfast restore [^`]* --history (\w+) --take-over`/.exec(refusal) ?? [];
    if (history === undefined) throw new Error(`the refusal has no command that allows a start: ${refusal}`);
    await site.newMachine().takeOver(history);
  }
  site.hasCopy = false;
  const next = await site.started();
  await mustOwn(next);
  return next;
}

export async function mustOwn(machine: Machine): Promise<void> {
  if (!(await machine.work())) throw new Error(`${machine.name} should own the address: ${machine.conflict}`);
}

export async function mustNotOwn(machine: Machine): Promise<void> {
  if (await machine.work())
    throw new Error(`${machine.name} should not own the address, but its flush has resolved`);
}

async function followAdvice(
  site: Site,
  histories: readonly string[],
  receipts: readonly string[],
): Promise<void> {
  site.options.count("followed pieces of advice");
  for (const history of histories) {
    const { facts } = await restore(site, history);
    if (missingFrom(facts, receipts).length === 0) return site.ledger.check(facts, receipts);
  }
  throw new Error(`none of the named histories [${histories.join()}] has ${receipts.join(", ")}`);
}

function historiesIn(message: string): readonly string[] {
  return [...new Set(message.match(/(?<=--history )\w+/g))];
}

async function restore(site: Site, history?: string): Promise<Restored> {
  const guest = site.newMachine();
  site.options.count("restores");
  await guest.setClocks(0);
  return await guest.actor.call("restore", guest.folder, { history }).finally(() => guest.drop(guest.actor));
}
