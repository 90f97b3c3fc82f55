import type { Relay } from "@holdfast/lock-client";
import { LOCK_REFUSALS, NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import { CALL_OVERLOADED } from "@holdfast/net-reliable";
import { relayLock } from "../calls/lock-calls.ts";
import { ClientError, SessionEndedError } from "../errors.ts";
import { NO_BYTES } from "../protocol.ts";
import type { Link } from "./link.ts";

/** Gives the requests for named locks to the member of a session. */
export function relayThrough(link: Link): Relay {
  return (request, done) => {
    link.send(relayLock.command, relayLock.request.encode(request)).reply.then(
      (reply) => done(relayLock.reply.decode(reply)),
      (error: unknown) => {
        // The report through the next member replaces this request.
        if (error instanceof SessionEndedError) return;
        done({ term: 0n, error: refusalFor(request.command, error), body: NO_BYTES });
      },
    );
  };
}

/** At a limit an acquisition fails, and other requests are repeated. */
function refusalFor(command: number, error: unknown): number {
  if (!(error instanceof ClientError && error.code === "ERR_HOLDFAST_CLIENT_LIMIT"))
    return LOCK_REFUSALS.malformed;
  return command === NAMED_LOCK_COMMANDS.claimName ? LOCK_REFUSALS.tableFull : CALL_OVERLOADED;
}
