/*
 * Clients that take one lock through members, while members stall, wake or die, clients pause, and servers change.
 */
import { type Lock, type Relay, RelayedLocks } from "@holdfast/lock-client";
import { RelayedReply, RelayedRequest } from "@holdfast/lock-protocol";
import type { NamedLockServer } from "@holdfast/lock-server";
import { SeededRandom } from "@holdfast/memory-ports";
import { NamedWorld } from "./named-world.ts";

/** One client's way through a member. A stalled member keeps what passes it, in order. */
export class Route {
  readonly relay: Relay;
  readonly #unanswered: Set<() => void> = new Set();
  #server: NamedLockServer | undefined;
  #kept: (() => void)[] | undefined;

  constructor(world: NamedWorld, rid: bigint) {
    this.#server = world.server;
    this.relay = (request, done) => {
      const send = (): void => {
        const server = this.#server;
        this.#unanswered.add(send);
        server?.handleRelayed(RelayedRequest.encode({ rid, request }), (_error, body) => {
          if (server !== this.#server) return;
          this.#unanswered.delete(send);
          this.#pass(() => queueMicrotask(() => done(RelayedReply.decode(body))));
        });
      };
      this.#pass(send);
    };
  }

  stall(): void {
    this.#kept ??= [];
  }

  wake(): void {
    const kept = this.#kept ?? [];
    this.#kept = undefined;
    for (const step of kept) step();
  }

  /** The member's session meets the newest server, and repeats its unanswered requests. */
  follow({ server }: NamedWorld): void {
    if (server === this.#server) return;
    this.#server = server;
    for (const send of this.#unanswered) send();
  }

  #pass(step: () => void): void {
    if (this.#kept === undefined) step();
    else this.#kept.push(step);
  }
}

/** A client without the disk. */
export class Guest {
  readonly locks: RelayedLocks["client"];
  route: Route;
  readonly #relayed: RelayedLocks;
  readonly #world: NamedWorld;
  readonly #rid: bigint;
  #pausedUntilMs = 0;

  constructor(world: NamedWorld, rid: bigint) {
    const { clock } = world;
    const at = (ms: number, action: () => void): (() => void) => {
      let cancel = clock.at(ms, () => {
        if (clock.now() >= this.#pausedUntilMs) action();
        else cancel = at(this.#pausedUntilMs, action);
      });
      return () => cancel();
    };
    this.#world = world;
    this.#rid = rid;
    this.#relayed = new RelayedLocks({
      leaseMs: 1000,
      clock: { now: () => clock.now(), wallMs: () => clock.wallMs(), yield: () => clock.yield(), at },
    });
    this.locks = this.#relayed.client;
    this.route = this.move();
  }

  /** Turns to another member. */
  move(route: Route = new Route(this.#world, this.#rid)): Route {
    this.route = route;
    this.#relayed.turnTo(route.relay);
    return route;
  }

  /** Its timers stand still. */
  pause(ms: number): void {
    this.#pausedUntilMs = this.#world.clock.now() + ms;
  }
}

/** Plays random faults. Counts the grants, and those that came while an earlier holder's signal had not aborted. */
export async function contend(
  seed: number,
): Promise<{ grantCount: number; overlapCount: number; errors: readonly unknown[] }> {
  const world = new NamedWorld();
  const guests = [101n, 102n, 103n].map((rid) => ({ rid, guest: new Guest(world, rid) }));
  const routes = guests.map(({ guest }) => guest.route);
  const granted: Lock[] = [];
  const errors: unknown[] = [];
  let overlapCount = 0;
  const random = new SeededRandom(seed);
  const pick = <T>(choices: readonly T[]): T => choices[random.u32() % choices.length] as T;
  const want = async (guest: Guest): Promise<void> => {
    const lock = await guest.locks.lock("x").catch((error: unknown) => void errors.push(error));
    if (lock === undefined) return;
    if (granted.some(({ signal, token }) => !signal.aborted || token >= lock.token)) overlapCount += 1;
    granted.push(lock);
    lock.signal.addEventListener("abort", () => queueMicrotask(() => void want(guest)));
  };
  for (const { guest } of guests) void want(guest);
  for (let step = 0; step < 120; step += 1) {
    const { rid, guest } = pick(guests);
    pick([
      () => guest.route.stall(),
      () => guest.pause(pick([100, 1500])),
      () => routes.push(guest.move()),
      () => {
        const stalled = new Route(world, rid);
        stalled.stall();
        routes.push(guest.move(stalled), guest.move());
      },
      () => routes.forEach((route) => route.wake()),
      () => routes.forEach((route) => route.follow(world)),
      () => void granted.at(-1)?.release(),
      () => step % 3 === 0 && world.elect(),
    ])();
    await world.clock.advance(pick([0, 20, 150]));
  }
  return { grantCount: granted.length, overlapCount, errors };
}
