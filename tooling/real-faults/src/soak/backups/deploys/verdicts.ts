/* A restore is a state of one database with each flushed write, and names the histories that have what it leaves out. */
import { until } from "../../../until.ts";
import type { Restored } from "../continuous/service-process.ts";
import { missingFrom } from "./ledger.ts";
import type { Machine } from "./machine.ts";
import { FOREVER_MS, PAST_RETRY_MS, type Site } from "./site.ts";

export async function checkRestore(site: Site): Promise<Restored> {
  const due = [...site.ledger.confirmed];
  const restored = await restore(site);
  site.ledger.check(restored.facts, due);
  return restored;
}

/** The writes of a database without the address must be in a history that the restore names, and in the one that its flush has named. */
export async function checkLeftOut(site: Site, { facts, leftOut }: Restored, loser: Machine): Promise<void> {
  const { receipts, conflict = "" } = loser;
  // A branch is pruned with the moments around it.
  if (site.backup.keepMs !== FOREVER_MS || missingFrom(facts, receipts).length === 0) return;
  const own = /--history (\w+)/.exec(conflict)?.[1];
  if (own !== undefined && !leftOut.includes(own))
    throw new Error(`${loser.name} has named ${own}, but the restore names [${leftOut.join()}]`);
  site.options.count("followed pieces of advice");
  for (const history of own === undefined ? leftOut : [own]) {
    const branch = await restore(site, history);
    if (missingFrom(branch.facts, receipts).length === 0) return site.ledger.check(branch.facts, receipts);
  }
  throw new Error(`none of the named histories [${leftOut.join()}] has ${receipts.join(", ")}`);
}

export async function mustOwn(machine: Machine): Promise<void> {
  if (!(await machine.work())) throw new Error(`${machine.name} should own the address: ${machine.conflict}`);
}

/** An owner is unhealthy from a failed merge until its repetition. */
export async function mustRecover(site: Site, owner: Machine): Promise<void> {
  await site.pass(PAST_RETRY_MS);
  await until("a failed merge is repeated", async () => (await owner.work()) && (await owner.isHealthy()));
}

export async function mustNotOwn(machine: Machine): Promise<void> {
  if (await machine.work())
    throw new Error(`${machine.name} should not own the address, but its flush has resolved`);
  if (await machine.isHealthy()) throw new Error(`${machine.name} is healthy without the address`);
}

export async function mustRefuseWrites(machine: Machine): Promise<void> {
  if (await machine.write()) throw new Error(`${machine.name} takes writes without the address`);
}

export async function mustNotStart(
  machine: Machine,
  options?: Parameters<Machine["start"]>[0],
): Promise<void> {
  if (await machine.tryStart(options)) throw new Error(`the start of ${machine.name} should be refused`);
}

async function restore(site: Site, history?: string): Promise<Restored> {
  const guest = site.newMachine();
  site.options.count("restores");
  await guest.setClocks(0);
  return await guest.actor.call("restore", guest.folder, { history }).finally(() => guest.drop(guest.actor));
}
