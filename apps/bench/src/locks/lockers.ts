/* One lock in each system. All three queue their waiters at the server, and none writes to a disk. */
import { openVolume } from "holdfast";

/** A connection that takes and releases the lock. */
export interface Locker {
  /** Resolves with the function that releases it. */
  lock(): Promise<() => Promise<unknown>>;
  close(): Promise<unknown>;
}

/** How to connect to each system. A process loads only the clients that it uses. */
export const LOCKERS: Readonly<
  Record<"holdfast" | "postgres" | "redis", (address: string) => Promise<Locker>>
> = {
  async holdfast(url) {
    const volume = await openVolume(url);
    return {
      lock: () => volume.lock("bench").then((lock) => () => lock.release()),
      close: () => volume.close(),
    };
  },
  async postgres(host) {
    const { Client } = await import("pg");
    const client = new Client({ host, user: "postgres", database: "postgres" });
    await client.connect();
    const release = (): Promise<unknown> =>
      client.query({ name: "unlock", text: "SELECT pg_advisory_unlock(1)" });
    return {
      lock: () => client.query({ name: "lock", text: "SELECT pg_advisory_lock(1)" }).then(() => release),
      close: () => client.end(),
    };
  },
  // A list with one entry wakes its waiter at once, where SET NX has to poll. It has neither expiry nor token.
  async redis(path) {
    const { createClient } = await import("@redis/client");
    const client = await createClient({ socket: { path, tls: false, reconnectStrategy: false } }).connect();
    const release = (): Promise<unknown> => client.lPush("lock", "free");
    if ((await client.incr("connections")) === 1) await release();
    return { lock: () => client.blPop("lock", 0).then(() => release), close: () => client.close() };
  },
};
