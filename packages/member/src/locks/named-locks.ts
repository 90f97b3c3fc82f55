/* Connects a client of named locks to a member's link. */
import { NamedLockClient, type NamedLockClientOptions } from "@holdfast/lock-client";
import { NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import { EvictedError, Refusal } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** The calls of named locks that a member offers. */
export type NamedLocks = Pick<NamedLockClient, "lock" | "tryLock" | "leader" | "locks">;

/** Creates the named locks of the member `rid`. */
export function createNamedLocks(
  link: ServerLink,
  rid: bigint,
  options: Omit<NamedLockClientOptions, "call">,
): NamedLockClient {
  return new NamedLockClient({
    ...options,
    call: (command, body, done) =>
      link.call(command, body, (error, reply) => {
        // Only `listNames` can be pending after a farewell, and its refusal then does not mean an eviction.
        if (error === Refusal.evicted && command !== NAMED_LOCK_COMMANDS.listNames)
          link.fail(new EvictedError({ rid }));
        done(error, reply);
      }),
  });
}
