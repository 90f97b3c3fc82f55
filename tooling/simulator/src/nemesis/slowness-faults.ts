/*
 * Faults under which everything lives, and something is very late: processors that are short, and disks that stand still.
 */
import type { SlownessFault } from "../plan/fault-kinds.ts";
import type { Host } from "../scenario/fleet.ts";
import type { FaultHandler, Field, Strike } from "./field.ts";

const STARVED_SHARE = 1 / 20;

/** The other side of a hung one is cut off from it in so many runs. */
const PARTITION_PROBABILITY = 0.8;

/** Handlers of faults of slowness. */
export const SLOWNESS_HANDLERS: Readonly<Record<SlownessFault, FaultHandler>> = {
  starvation: (field, strike) => field.starve(field.fleet.everybody, STARVED_SHARE, strike),
  "disk-standstill": ({ disk, world }, { fault }) => disk.stall(world.nowMs + fault.lastsMs),
  "hung-path": async (field, { victim, fault, random }) => {
    const { name } = random.chance(0.3) ? await field.server(victim) : victim;
    field.disk.hang(name, field.world.nowMs + fault.lastsMs);
  },
  "hung-side": hangSide,
};

/** The server's side cannot tell this from a disk that stands still for all, but the other side can elect a successor. */
async function hangSide(field: Field, { victim, fault, random }: Strike): Promise<void> {
  const { world, fleet, disk, network } = field;
  const untilMs = world.nowMs + fault.lastsMs;
  const server = await field.server(victim);
  const rest = random.shuffle(fleet.hosts.filter((host) => host !== server));
  const others = rest.splice(0, random.between(1, Math.max(1, rest.length)));
  const hung = [server, ...rest];
  // Those that have left come back as processes of which the server knows nothing.
  const leavingShare = random.pick([0, 0.5, 1, 1]) ?? 0;
  const leaving = others.filter(() => random.chance(leavingShare));
  await Promise.all(leaving.map((host) => fleet.leave(host)));
  if (field.isOver) return;
  for (const { name } of hung) disk.hang(name, untilMs);
  const soonMs = (): number => random.range(0, random.pick([0, fault.lastsMs / 2]) ?? 0);
  for (const { name } of others) disk.hang(name, world.nowMs + soonMs());
  for (const host of leaving) fleet.startLater(host, soonMs());
  if (!random.chance(PARTITION_PROBABILITY)) return;
  field.later(soonMs(), () => network.partition([namesOf(hung), namesOf(others)]));
  field.later(untilMs - world.nowMs, () => network.heal());
}

function namesOf(hosts: readonly Host[]): readonly string[] {
  return hosts.map(({ name }) => name);
}
