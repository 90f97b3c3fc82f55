/*
 * Calls through a member of this host. There is one session and one connection, so no call is ever repeated.
 */
import {
  adoptClasses,
  HoldfastError,
  isRangeError,
  isTypeError,
  onAbort,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import type { Caller } from "../calls/caller.ts";
import { localIdentity, type LocalProof } from "../calls/local-identity.ts";
import { ClientError, MemberGoneError, RemoteError } from "../errors.ts";
import { isAnswered } from "../failure.ts";
import { LOCAL_LIMITS } from "../limits.ts";
import type { LocalPorts } from "../ports.ts";
import { CallQueue } from "./call-queue.ts";
import { Link, type Route } from "./link.ts";

/** How to find a member, and what both must prove. */
export interface LocalCallerOptions {
  /** The member's socket. */
  readonly address: string;
  readonly proof: LocalProof;
  /** Gives up connecting. */
  readonly signal: AbortSignal;
}

/** Connects to a member. Undefined if it refuses, or has not answered when `signal` aborts. */
export async function callLocally(
  { address, proof, signal }: LocalCallerOptions,
  ports: LocalPorts,
): Promise<Caller | undefined> {
  const { clock, cryptography, transport } = ports;
  const calls = new CallQueue(undefined, clock, LOCAL_LIMITS.clientBytesMax);
  const greeted = Promise.withResolvers<void>();
  const route: Route = {
    identity: localIdentity(proof, cryptography),
    timing: LOCAL_LIMITS.timing,
    transport,
    greetingMs: Infinity,
    resumeMs: 0,
    dialFailure: () => undefined,
    greetingFailure: () => new MemberGoneError(),
  };
  const onChange = (): void => {
    if (link.state === "ended") calls.fail(new MemberGoneError());
    greeted.resolve();
  };
  const link: Link = new Link({ address, route, log: SILENT_LOGGER, onChange }, ports);
  const end = (): void => link.end(new MemberGoneError());
  await greeted.promise.finally(onAbort(signal, end));
  if (link.state === "ended") return undefined;
  calls.use(link);
  calls.resume();
  return {
    async call(call, request, options) {
      // A caller that tries again and again must not starve the rest of this process.
      if (link.state === "ended") await clock.yield();
      try {
        return await calls.call(call, request, options);
      } catch (error) {
        throw localError(error);
      }
    },
    close: async () => end(),
  };
}

/** All that a local member answers with is a `RemoteError` too, even a wrong argument. */
function localError(error: unknown): unknown {
  if (error instanceof ClientError && error.code === "ERR_HOLDFAST_OUTCOME_UNKNOWN")
    return new MemberGoneError();
  if (!isAnswered(error)) return error;
  if (isRangeError(error) || isTypeError(error))
    Object.assign(error, { code: "ERR_HOLDFAST_USAGE", category: "usage", facts: {} });
  adoptClasses(error, [RemoteError.name, HoldfastError.name]);
  return error;
}
