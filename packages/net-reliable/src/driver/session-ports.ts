import {
  type OptionChecks,
  type Cancel,
  type Clock,
  type Cryptography,
  type Logger,
  type Random,
  SILENT_LOGGER,
  type Transport,
} from "@holdfast/environment";
import { checkFields, objectWith } from "@holdfast/environment/stable";
import { CALL_UNKNOWN } from "../codes.ts";
import type { Done } from "../pending-requests.ts";
import type { RequestHandler } from "./request-handler.ts";

/** The ports that sessions need. */
export interface SessionPorts {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
  readonly cryptography: Cryptography;
  /** Nothing is logged without it. */
  readonly log?: Logger;
}

const log = objectWith("debug", "info", "warn", "error");

const PORTS: OptionChecks<Required<SessionPorts>> = {
  transport: objectWith("dial", "listen"),
  clock: objectWith("now", "at"),
  random: objectWith("u64", "bytes"),
  cryptography: objectWith("hmacSha256"),
  log: (name, value) => {
    if (value !== undefined) log(name, value);
  },
};

/** Throws if a port is missing or invalid. */
export function checkPorts(ports: unknown): void {
  checkFields<Required<SessionPorts>>("ports", ports, PORTS);
}

/** The ports with a default log. They are read one by one, because they may be inherited properties. */
export function withLog(ports: SessionPorts): Required<SessionPorts> {
  const { transport, clock, random, cryptography, log = SILENT_LOGGER } = ports;
  return { transport, clock, random, cryptography, log };
}

/** Warnings per minute that unauthenticated peers can cause. Further warnings are only counted. */
export const WARNINGS_PER_MINUTE_MAX = 20;

const EMPTY = new Uint8Array(0);

/** Calls `done` with an error after the current call has returned. The returned function cancels that. */
export function failLater(done: Done, error: number): Cancel {
  let isCancelled = false;
  void Promise.resolve().then(() => {
    if (!isCancelled) done(error, EMPTY);
  });
  return () => {
    isCancelled = true;
  };
}

/** The handler of a side that accepts no requests. */
export const refuseUnknown: RequestHandler = (_rid, _command, _body, respond) => respond(CALL_UNKNOWN, EMPTY);

/** A random member id other than 0. */
export function randomRid(random: Random): bigint {
  for (;;) {
    const rid = random.u64();
    if (rid !== 0n) return rid;
  }
}
