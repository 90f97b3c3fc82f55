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
  onFatal: true,
};

/** Serves named locks at an address. @throws TransportError if it cannot listen there. */
export async function serveLocks(options: ServeLocksOptions, ports: SessionPorts): Promise<ServedLocks> {
  objectWith()("options", options);
  objectWith()("ports", ports);
  objectWith("wallMs")("ports.clock", ports.clock);
  checkUnknownFields("options", options, KNOWN);
  const { clock, log = SILENT_LOGGER } = ports;
  const term = options.term ?? BigInt(Math.max(1, Math.floor(clock.wallMs())));
  const server = new NamedLockServer({ ...options, term, clock, log });
  try {
    const sessions = await startServerSessions({ ...options, term, handle: server.handle }, ports);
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
}
