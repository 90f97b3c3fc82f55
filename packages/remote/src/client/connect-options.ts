/* What `connect` takes. */
import {
  checkFunction,
  checkSignal,
  integerIn,
  type Logger,
  numberIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  SILENT_LOGGER,
  textUpTo,
  wrongType,
} from "@holdfast/environment/internal";
import { LOCK_LEASE_MIN_MS, NAMED_LOCK_LIMITS, RELAYED_LEASE_MAX_MS } from "@holdfast/lock-protocol/internal";
import { checkClientAddress } from "../address.ts";
import { type ClientKey, parseClientKey } from "../key.ts";
import { CLIENT_LOCK_LEASE_MS } from "../limits.ts";
import type { ClientPorts } from "../ports.ts";

/** How to connect to a volume. */
export interface ConnectOptions {
  /** The content of a key file. */
  readonly key: string | Uint8Array;
  /** The name of this process in lists of locks, where it follows the name of its key. The default is the host name and the process id. */
  readonly name?: string;
  /** How long `connect`, and later each call, waits while no member can be reached; 15,000 ms by default. */
  readonly connectTimeoutMs?: number;
  /** How long others wait for this client's named locks when it falls silent: 100 to 60,000 ms, 10,000 by default. */
  readonly lockLeaseMs?: number;
  /** Called when a new session has begun. The ephemeral items of the former session have ended, so put them again. */
  readonly onNewSession?: (address: string) => void;
  /** A pino logger, or anything shaped like one; silent by default. */
  readonly log?: Logger;
  /** Cancels the attempt to connect. */
  readonly signal?: AbortSignal;
}

/** The arguments of `connect`, checked and complete. */
export interface ConnectSettings extends Required<Omit<ConnectOptions, "key" | "signal">> {
  readonly addresses: readonly string[];
  readonly key: ClientKey;
  readonly signal: AbortSignal | undefined;
}

const CHECKS: OptionChecks<ConnectOptions> = {
  key: parseClientKey,
  name: textUpTo(NAMED_LOCK_LIMITS.memberLength),
  connectTimeoutMs: numberIn(0, Infinity),
  lockLeaseMs: integerIn(LOCK_LEASE_MIN_MS, RELAYED_LEASE_MAX_MS),
  onNewSession: checkFunction,
  log: objectWith("debug", "info", "warn", "error"),
  signal: checkSignal,
};

/** @throws TypeError or RangeError that names the wrong argument. */
export function settingsOf(
  address: string | readonly string[],
  given: ConnectOptions,
  { processName }: ClientPorts,
): ConnectSettings {
  const addresses: unknown = typeof address === "string" ? address.trim().split(/\s*,\s*/) : address;
  if (!Array.isArray(addresses) || addresses.length === 0)
    throw wrongType("address", "tls://HOST:PORT, or a list of these", address);
  for (const each of addresses) checkClientAddress("each address", each);
  // That string is probably the key, which no message may quote.
  if (typeof given === "string") throw new TypeError("options must be an object, like { key }");
  const options = optionsOf(given, CHECKS);
  return {
    addresses: [...new Set<string>(addresses)],
    key: parseClientKey("options.key", options.key),
    name: options.name ?? processName,
    connectTimeoutMs: options.connectTimeoutMs ?? 15_000,
    lockLeaseMs: options.lockLeaseMs ?? CLIENT_LOCK_LEASE_MS,
    onNewSession: options.onNewSession ?? (() => {}),
    log: options.log ?? SILENT_LOGGER,
    signal: options.signal,
  };
}
