/*
 * Faults that last until they have done what harm they can: partitions, slow disks and crash loops.
 */
import { invariant } from "@holdfast/environment";
import type { LongFault } from "../plan/fault-kinds.ts";
import type { Host } from "../scenario/fleet.ts";
import type { FaultHandler, Field, Strike } from "./field.ts";
import { NETWORK_HANDLERS } from "./network-faults.ts";

/** A partition, and its class for coverage. */
interface Shape {
  readonly name: string;
  /** "full": sides that have no link; "partial": hosts that reach each other only through others. */
  readonly sort: "full" | "one-way" | "partial";
  readonly cut: FaultHandler;
}

const SHAPES: readonly Shape[] = [
  {
    name: "all apart",
    sort: "full",
    cut: (field) => field.network.partition(field.names.map((name) => [name])),
  },
  { name: "server alone", sort: "full", cut: NETWORK_HANDLERS["isolate-server"] },
  { name: "two sides", sort: "full", cut: cutInTwo },
  { name: "server reaches nobody", sort: "one-way", cut: atServer(NETWORK_HANDLERS["one-way"]) },
  { name: "nobody reaches the server", sort: "one-way", cut: atServer(NETWORK_HANDLERS["one-way-in"]) },
  { name: "random directions", sort: "one-way", cut: cutDirections },
  {
    name: "chain",
    sort: "partial",
    cut: (field, { random }) => keepChain(field, random.shuffle(field.names)),
  },
  { name: "star", sort: "partial", cut: keepStar },
  { name: "random links", sort: "partial", cut: cutLinks },
];

/** From about one heartbeat to more than every time-out of an election. */
const SLOW_MIN_MS = 80;
const SLOW_MAX_MS = 1200;

/** A process in a crash loop lives so long after it has opened the volume, at most. */
const LIFE_MAX_MS = 400;
const DOWN_MAX_MS = 500;
const POLL_MS = 50;

/** Handlers of long faults. */
export const LONG_HANDLERS: Readonly<Record<LongFault, FaultHandler>> = {
  "long-partition": async (field, strike) => {
    const shape = SHAPES[strike.fault.choice % SHAPES.length];
    invariant(shape !== undefined, "a choice is a whole number");
    const { name, sort, cut } = shape;
    field.world.note("", `the shape of the partition: ${name}`);
    await cut(field, strike);
    field.counters.add(`long-partition-${sort}`);
    field.later(strike.fault.lastsMs, () => field.network.heal());
  },
  "slow-disk": async (field, { victim, fault, random }) => {
    const { fleet, disk } = field;
    const extraMs = Math.exp(random.range(Math.log(SLOW_MIN_MS), Math.log(SLOW_MAX_MS)));
    const hosts = random.chance(0.5) ? fleet.everybody : [await field.server(victim)];
    for (const { name } of hosts) disk.slow(name, extraMs);
    field.later(fault.lastsMs, () => hosts.forEach(({ name }) => disk.slow(name, 0)));
  },
  "crash-loop": (field, strike) => {
    const hosts = strike.random.chance(0.5) ? field.fleet.hosts : [strike.victim];
    for (const host of hosts) void crashAgain(field, host, strike);
  },
  "server-crash-loop": async (field, { victim, fault, random }) => {
    const crash = (host: Host): void =>
      field.fleet.kill(host, { isSilent: random.chance(0.5), restartMs: random.range(0, DOWN_MAX_MS) });
    const stop = field.fleet.listen(({ process: name, facts }) => {
      if (!("event" in facts) || facts.event !== "server.opened") return;
      field.later(0, () => field.fleet.hosts.filter(({ process }) => process?.name === name).forEach(crash));
    });
    field.world.after(fault.lastsMs, stop);
    crash(await field.server(victim));
  },
};

async function crashAgain(field: Field, host: Host, strike: Strike): Promise<void> {
  const { world, fleet } = field;
  const random = strike.random.fork(host.name);
  const untilMs = world.nowMs + strike.fault.lastsMs;
  while (true) {
    const { process, member } = host;
    await world.sleep(member === undefined ? POLL_MS : random.range(0, LIFE_MAX_MS));
    if (field.isOver || world.nowMs >= untilMs) return;
    if (member === undefined || host.process !== process) continue;
    field.counters.add("crashed-in-loop");
    fleet.kill(host, { isSilent: random.chance(0.5), restartMs: random.range(0, DOWN_MAX_MS) });
  }
}

function atServer(handler: FaultHandler): FaultHandler {
  return async (field, strike) => handler(field, { ...strike, victim: await field.server(strike.victim) });
}

function cutInTwo({ network, names }: Field, { random }: Strike): void {
  const shuffled = random.shuffle(names);
  const half = Math.floor(names.length / 2);
  network.partition([shuffled.slice(0, half), shuffled.slice(half)]);
}

function cutDirections(field: Field, { random }: Strike): void {
  for (const [one, other] of pairsOf(field.names)) {
    const isCutForwards = random.chance(0.5);
    if (isCutForwards) field.network.block(one, other);
    else if (random.chance(0.5)) field.network.block(other, one);
  }
}

function cutLinks(field: Field, { random }: Strike): void {
  for (const [one, other] of pairsOf(field.names))
    if (random.chance(0.5)) field.network.partition([[one], [other]]);
}

/** Each host reaches its neighbours in the row only. */
function keepChain({ network }: Field, row: readonly string[]): void {
  row.forEach((name, index) => network.partition([[name], row.slice(index + 2)]));
}

/** Each host reaches the victim only. */
function keepStar(field: Field, { victim }: Strike): void {
  field.network.partition(field.others(victim).map((name) => [name]));
}

function pairsOf(names: readonly string[]): (readonly [string, string])[] {
  return names.flatMap((one, index) => names.slice(index + 1).map((other) => [one, other] as const));
}
