/* A server of named locks with sessions of its own. */
import { SILENT_LOGGER } from "@holdfast/environment";
import { checkUnknownFields, objectWith } from "@holdfast/environment/stable";
import { type ServerSessionsOptions, type SessionPorts, startServerSessions } from "@holdfast/net-reliable";
import type { NamedLockServerOptions } from "./named-lock-options.ts";
import { NamedLockServer } from "./named-lock-server.ts";

/** Options of {@link serveLocks}. */
export type ServeLocksOptions = Pick<
  ServerSessionsOptions,
  "identity" | "listenAddress" | "term" | "timing"
> &
  Omit<NamedLockServerOptions, "term" | "clock" | "log">;

/** A server of named locks that listens. */
export interface ServedLocks {
  /** The address that clients dial. */
  readonly address: string;
  /** Stops granting and listening. Clients keep their locks if a successor answers within their leases. */
  close(): Promise<void>;
}

const KNOWN: Record<keyof ServeLocksOptions, true> = {
  identity: true,
  listenAddress: true,
  term: true,
  timing: true,
  leaseMaxMs: true,
  store: true,
  check: true,
  confirmLease: true,
  reserveTokens: true,
  claimsMax: true,
  tableBytesMax: true,
  onFatal: true,
};

/** Serves named locks at an address. @throws TransportError if it cannot listen there. */
export async function serveLocks(options: ServeLocksOptions, ports: SessionPorts): Promise<ServedLocks> {
  objectWith()("options", options);
  objectWith()("ports", ports);
  objectWith("wallMs")("ports.clock", ports.clock);
  checkUnknownFields("options", options, KNOWN);
  const { clock, log = SILENT_LOGGER } = ports;
  const { identity, listenAddress: firstAddress, timing, ...ofServer } = options;
  let isClosed = false;
  let newest: NamedLockServer;
  /** The current server, which may still be starting. */
  let serving: Promise<ServedLocks>;
  const start = async (term: bigint, listenAddress: string): Promise<ServedLocks> => {
    const server = new NamedLockServer({ ...ofServer, term, clock, log });
    newest = server;
    let isReplaced = false;
    // Restarts the lock server with a higher term if a client knows a later one. The term was taken from the clock,
    // which must have been set back, and lock tokens rise only if the term does.
    const onLaterTerm = (later: bigint): void => {
      if ((options.term ?? options.check) !== undefined || isReplaced || isClosed) return;
      isReplaced = true;
      log.warn(
        { event: "lock.term-raised", term: later + 1n },
        "the clock was set back, so the server of locks starts again with a later term",
      );
      serving = serving.then((old) => old.close().then(() => start(later + 1n, old.address)));
      serving.catch(options.onFatal ?? rethrow);
    };
    try {
      const { handle } = server;
      const sessions = await startServerSessions(
        {
          identity,
          ...(timing && { timing }),
          term,
          listenAddress,
          handle,
          onLaterTerm,
          onHandlerError: rethrow,
        },
        ports,
      );
      return {
        address: sessions.address,
        close: () => {
          server.close();
          return sessions.close();
        },
      };
    } catch (error) {
      server.close();
      throw error;
    }
  };
  serving = start(options.term ?? BigInt(Math.max(1, Math.floor(clock.wallMs()))), firstAddress);
  const { address } = await serving;
  return {
    address,
    async close() {
      isClosed = true;
      newest.close();
      // If the last restart of the lock server failed, there is nothing to close, and its error was reported already.
      const [last] = await Promise.allSettled([serving]);
      if (last.status === "fulfilled") await last.value.close();
    },
  };
}

/**
 * Rethrows an error of the lock server itself. That must end the process, because the lock table may be wrong
 * afterwards.
 */
function rethrow(error: unknown): never {
  throw error;
}
