import {
  checkLive,
  checkText,
  signalOf,
  type SignalOptions,
  signalWithin,
} from "@holdfast/environment/internal";
import { CallChecks, WatchedBodies } from "@holdfast/mistakes";
import { MemberGoneError } from "@holdfast/remote";
import { nodeClock } from "@holdfast/platform-node";
import { superOf } from "../files/super-of.ts";
import type { Access } from "./access.ts";
import { isAbandoned } from "./admin/admin-socket.ts";
import { CommandAccess } from "./command-access.ts";
import { localProof, socketCaller } from "./socket-caller.ts";

const CONNECTING = "connecting to the member";

/** The timeout of the greeting. A running member answers within milliseconds, and a frozen one never does. */
const GREETING_LIMIT_MS = 5000;

/**
 * Access to a volume through a member that runs on this host, without becoming a member. The one-shot commands use it.
 *
 * @param socket - Address that `holdfast run --json` printed.
 * @throws {@link MemberGoneError} `ERR_HOLDFAST_MEMBER_GONE` when no member answers there.
 */
export async function connectToMember(url: string, socket: string, options?: SignalOptions): Promise<Access> {
  checkText("url", url);
  checkText("socket", socket);
  const signal = signalOf(options);
  checkLive(signal, CONNECTING);
  const proof = localProof(await superOf(url));
  if (await isAbandoned(socket)) throw new MemberGoneError();
  const caller = await socketCaller({
    address: socket,
    proof,
    signal: signalWithin(GREETING_LIMIT_MS, signal),
  });
  const checks = new CallChecks({ bodies: new WatchedBodies(), clock: nodeClock }, { of: "volume" });
  if (caller !== undefined) return new CommandAccess(caller, checks);
  checkLive(signal, CONNECTING);
  throw new MemberGoneError();
}
