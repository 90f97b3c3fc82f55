/*
 * Clients and servers of named locks without a volume. A superseded server runs on, but its checks never pass.
 */
import { NamedLockClient } from "@holdfast/lock-client";
import { NamedLockServer, type NamedLockServerOptions, type RecordedLease } from "@holdfast/lock-server";
import { ManualClock } from "@holdfast/memory-ports";

/** A client, and the switches of its connection and its clock. */
export interface Peer {
  readonly locks: NamedLockClient;
  /** Where its requests go; undefined while it is cut off. */
  server: NamedLockServer | undefined;
  /** Time that has passed without its timers. */
  suspendedMs: number;
  /** How much too late the timers that it sets from now on ring. */
  lateMs: number;
  /** Its session takes no request. */
  isFull: boolean;
  /** Connects it to the newest server. */
  follow(): void;
}

const CALL_OVERLOADED = 0xff02;

export class NamedWorld {
  readonly clock: ManualClock = new ManualClock();
  readonly leases: Map<bigint, RecordedLease> = new Map();
  hasSpace = true;
  #server: NamedLockServer | undefined;
  #term = 0n;
  #lastRid = 0n;

  constructor(options: Partial<NamedLockServerOptions> = {}) {
    this.elect(options);
  }

  get server(): NamedLockServer | undefined {
    return this.#server;
  }

  elect(options: Partial<NamedLockServerOptions> = {}): void {
    const { leases } = this;
    const store = {
      list: async () => [...leases.values()],
      put: async (lease: RecordedLease) => this.hasSpace && leases.set(lease.rid, lease).has(lease.rid),
      remove: async (rid: bigint) => void leases.delete(rid),
    };
    this.electWithoutStore({ store, ...options });
  }

  /** The volume is put back from a copy that was made before its first server. */
  putBack(): void {
    this.#server?.close();
    this.leases.clear();
    this.#term = 0n;
    this.elect();
  }

  electWithoutStore(options: Partial<NamedLockServerOptions> = {}): void {
    this.#term += 1n;
    const term = this.#term;
    const check = (): Promise<void> => (term === this.#term ? Promise.resolve() : new Promise(() => {}));
    this.#server = new NamedLockServer({ term, clock: this.clock, check, ...options });
  }

  client(name: string, leaseMs = 1000): Peer {
    this.#lastRid += 1n;
    const [rid, clock] = [this.#lastRid, this.clock];
    const locks = new NamedLockClient({
      name,
      leaseMs,
      clock: {
        now: () => clock.now(),
        elapsed: () => clock.now() + peer.suspendedMs,
        wallMs: () => clock.wallMs(),
        at: (ms, action) => clock.at(ms + peer.lateMs, action),
        yield: () => clock.yield(),
      },
      call: (command, body, done) => {
        const respond = (error: number, reply: Uint8Array): void =>
          void Promise.resolve().then(() => done(error, reply));
        if (peer.isFull) respond(CALL_OVERLOADED, new Uint8Array(0));
        else peer.server?.handle(rid, command, body, respond);
        return () => {};
      },
    });
    const follow = (): void => {
      peer.server = this.#server;
      locks.meet(this.#term);
    };
    const peer: Peer = { locks, server: undefined, suspendedMs: 0, lateMs: 0, isFull: false, follow };
    follow();
    return peer;
  }

  /** The value or the error of a call after `ms`, or "waits". */
  async after(ms: number, call: Promise<unknown>): Promise<unknown> {
    const outcome = call.catch((error: unknown) => error);
    await this.clock.advance(0);
    await this.clock.advance(ms);
    return await Promise.race([outcome, Promise.resolve("waits")]);
  }
}

/** One of a holder and a waiter moves to a new server, and the other stays with the old one. True if both come to hold the lock. */
export async function holdTogether(mover: "holder" | "waiter"): Promise<boolean> {
  const world = new NamedWorld();
  const peers = { holder: world.client("holder"), waiter: world.client("waiter", 5000) };
  const held = await peers.holder.locks.lock("x");
  const isTogether = peers.waiter.locks.lock("x").then(() => held.isHeld);
  await world.clock.advance(50);
  world.elect();
  peers[mover].follow();
  return (await world.after(2000, isTogether)) === true;
}
