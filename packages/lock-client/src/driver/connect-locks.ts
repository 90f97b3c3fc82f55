/* A client of named locks with a session of its own. */
import { SILENT_LOGGER } from "@holdfast/environment";
import { checkUnknownFields, objectWith } from "@holdfast/environment/stable";
import { LockError } from "@holdfast/lock-protocol";
import { DEFAULT_LOCK_LEASE_MS } from "@holdfast/lock-protocol/stable";
import {
  type ClientSession,
  type ClientSessionOptions,
  DEFAULT_SESSION_TIMING,
  REFUSAL,
  type SessionPorts,
  type SessionTiming,
  startClientSession,
} from "@holdfast/net-reliable";
import { NamedLockClient } from "./named-lock-client.ts";
import type { NamedLockClientOptions } from "./named-lock-options.ts";

/** Options of {@link connectLocks}. It needs `address` or `findServer`. */
export type ConnectLocksOptions = Pick<
  ClientSessionOptions,
  "identity" | "address" | "findServer" | "timing"
> &
  Pick<NamedLockClientOptions, "name" | "leaseMs">;

/** The named locks of one client. */
export interface ConnectedLocks extends Pick<NamedLockClient, "lock" | "tryLock" | "leader" | "locks"> {
  /** The session that carries the requests. It is replaced if the server has forgotten it. */
  readonly session: ClientSession;
  /** Releases all locks, and then closes the session. */
  close(): Promise<void>;
}

const KNOWN: Record<keyof ConnectLocksOptions, true> = {
  identity: true,
  address: true,
  findServer: true,
  timing: true,
  name: true,
  leaseMs: true,
};

/**
 * The pause between two attempts to connect is the lease's length divided by this. With a longer pause, locks would
 * survive only a shorter restart of the server.
 */
const DIALS_PER_LEASE = 40;

/** Connects to a server of named locks, and to each of its successors. It returns at once: calls wait for the connection. */
export function connectLocks(options: ConnectLocksOptions, ports: SessionPorts): ConnectedLocks {
  objectWith()("options", options);
  objectWith()("ports", ports);
  checkUnknownFields("options", options, KNOWN);
  const { name, leaseMs, ...ofSession } = options;
  const client: NamedLockClient = new NamedLockClient({
    ...(name !== undefined && { name }),
    ...(leaseMs !== undefined && { leaseMs }),
    clock: ports.clock,
    log: ports.log ?? SILENT_LOGGER,
    call: (command, body, done) => session.call(command, body, done),
    obstacle: () => obstacleOf(session),
  });
  const connect = (): ClientSession =>
    startClientSession(
      {
        ...ofSession,
        timing: options.timing ?? timingFor(leaseMs),
        onServer: async ({ term }) => client.meet(term),
        onRefused: (code) => {
          if (code !== REFUSAL.FORGOTTEN) return client.fail(refusedError(code));
          // The server treats the new session as another client. So held locks are lost, and waiting calls queue again.
          session = connect();
          client.reportAgain();
        },
      },
      ports,
    );
  let session: ClientSession = connect();
  const locks: ConnectedLocks["locks"] = async (given) => {
    const asked = session;
    try {
      return await client.locks(given);
    } catch (error) {
      if (asked === session) throw error;
      return await locks(given);
    }
  };
  return {
    get session() {
      return session;
    },
    lock: (name, given) => client.lock(name, given),
    tryLock: (name, given) => client.tryLock(name, given),
    leader: (name, given) => client.leader(name, given),
    locks,
    close: () => client.close().finally(() => session.close()),
  };
}

function timingFor(leaseMs: number = DEFAULT_LOCK_LEASE_MS): SessionTiming {
  const { reconnectMinMs, reconnectMaxMs } = DEFAULT_SESSION_TIMING;
  const pauseMs = Math.max(reconnectMinMs, Math.min(leaseMs / DIALS_PER_LEASE, reconnectMaxMs));
  return { ...DEFAULT_SESSION_TIMING, reconnectMaxMs: pauseMs };
}

function obstacleOf(session: ClientSession): string | undefined {
  if (session.isConnected) return undefined;
  const { refusal, greetedCount } = session.stats();
  if (refusal === REFUSAL.STALE_TERM)
    return "the server has an earlier term than the last one: start it with a later term";
  // A refusal from a server that has not proved to know the key is not final, so the session keeps dialling. It is
  // reported as a likely mismatch of keys.
  return refusal === REFUSAL.BAD_PROOF || (refusal !== undefined && greetedCount === 0)
    ? "the server refuses this client: compare the keys of both sides"
    : "no server answers at its address";
}

function refusedError(code: number): LockError {
  const reason = Object.entries(REFUSAL).find(([, value]) => value === code)?.[0] ?? code;
  const message = `the server has refused this client's session for good (${reason})`;
  return new LockError("ERR_HOLDFAST_LOCK_REFUSED", "protocol", message, code);
}
