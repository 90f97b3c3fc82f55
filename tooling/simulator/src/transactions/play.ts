/*
 * A play is a few calls in one room that are timed to meet. The judge needs to know nothing about it.
 */
import { invariant } from "@holdfast/environment";
import type { TransactionsConfig } from "../plan/transactions-config.ts";
import type { Counters } from "../scenario/counters.ts";
import type { Host } from "../scenario/fleet.ts";
import { WALL_ORIGIN_MS } from "../world/clock.ts";
import type { RandomStream } from "../world/random-stream.ts";
import type { SimulatedWorld } from "../world/world.ts";
import type { ItemCalls } from "./item-calls.ts";
import type { Lease } from "./recorded-transaction.ts";
import type { Room } from "./rooms.ts";

/** What a play works with. */
export interface Play {
  readonly world: SimulatedWorld;
  readonly counters: Counters;
  readonly config: TransactionsConfig;
  readonly calls: ItemCalls;
  readonly random: RandomStream;
  readonly room: Room;
  /** A host for the next call: the room's own, or as often as the layout allows another one. */
  host(): Host;
  /** The same for a scan, which goes through another one more often. */
  reader(): Host;
  /** Calls that shall meet are at most so far apart. It ranges from a write of the device to a hand-over of a lock. */
  readonly spreadMs: number;
}

/** Many such items end while a long scan runs. */
const LIFE_MS_MAX = 600;

/** One element of a list that has some. */
export function oneOf<T>({ random }: Play, list: readonly T[]): T {
  const element = random.pick(list);
  invariant(element !== undefined, "a play chooses among something");
  return element;
}

/** Starts each call at a random moment within the spread, and waits for all. */
export async function together(play: Play, calls: readonly (() => Promise<unknown>)[]): Promise<void> {
  await Promise.all(calls.map((call) => play.world.sleep(somePauseMs(play)).then(call)));
}

/** Often none, so that calls also meet within one turn of a process. */
export function somePauseMs({ random, spreadMs }: Play): number {
  return random.chance(0.3) ? 0 : random.range(0, spreadMs);
}

/** The time of the wall clock, so many milliseconds from now. */
export function wallMsIn({ world }: Play, ms: number): number {
  return Math.ceil(WALL_ORIGIN_MS + world.nowMs + ms);
}

/** The milliseconds until the wall clock shows this time; 0 if it has. */
export function msUntil({ world }: Play, wallMs: number): number {
  return Math.max(0, wallMs - WALL_ORIGIN_MS - world.nowMs);
}

/** A lifetime for an item that `host` writes now; mostly none. */
export function someLease(play: Play, host: Host): Lease {
  const { random, config, calls } = play;
  if (random.chance(0.05)) return calls.leaseOfMember(host);
  return config.isExpiring && random.chance(0.3)
    ? { endMs: wallMsIn(play, random.range(1, LIFE_MS_MAX)) }
    : {};
}
