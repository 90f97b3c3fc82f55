import type { OptionChecks } from "@holdfast/environment";
import {
  bigintIn,
  checkBoolean,
  checkFunction,
  checkOptions,
  checkText,
  checkUnknownFields,
  objectWith,
  secretly,
  U64_MAX,
} from "@holdfast/environment/stable";
import { ClientDriver } from "./client-driver.ts";
import type { ClientSession, ClientSessionOptions } from "./client-options.ts";
import { checkPorts, type SessionPorts } from "./session-ports.ts";
import { TUNING_OPTIONS } from "./tuning-options.ts";

const OPTIONS: OptionChecks<ClientSessionOptions> = {
  identity: secretly(objectWith(), "an object with a key"),
  address: checkText,
  findServer: checkFunction,
  rid: bigintIn(0n, U64_MAX),
  findBeacon: checkFunction,
  onOtherDevice: checkFunction,
  onDoubtfulRefusal: checkFunction,
  isVoter: checkBoolean,
  ...TUNING_OPTIONS,
  greetingSlackMs: checkFunction,
  isServerExcused: checkFunction,
  idleMs: checkFunction,
  sleep: objectWith("maySleep", "asleep"),
  handle: checkFunction,
  onHandlerError: checkFunction,
  handleStream: checkFunction,
  onServer: checkFunction,
  onHeard: checkFunction,
  onRefused: checkFunction,
  onDisconnected: checkFunction,
};

/**
 * Opens a member's session; it runs until it is closed or refused.
 *
 * @throws TypeError unless exactly one of `address` and `findServer` is given; RangeError when the key is too short.
 * @throws `TransportError` for an `address` that can never be dialled.
 * @example
 * const session = startClientSession({ identity: { key }, address: "tls://10.0.0.7:7700" }, ports);
 * const answer = await session.request(1, body, AbortSignal.timeout(10_000));
 */
export function startClientSession(options: ClientSessionOptions, ports: SessionPorts): ClientSession {
  checkOptions<ClientSessionOptions>("options", options, OPTIONS);
  checkUnknownFields("options", options, OPTIONS);
  OPTIONS.identity("identity", options.identity);
  checkPorts(ports);
  if (options.address !== undefined) ports.transport.checkAddress?.(options.address);
  const session = new ClientDriver(options, ports);
  session.start();
  return session;
}
