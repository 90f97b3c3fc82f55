/*
 * How a newcomer, a server that was not a member before, handles leases that a former server may still confirm
 * (K13, docs/internals/protocols/named-locks.md).
 *
 * A server whose device stalls confirms leases by a roll call of the voters that it knows. It cannot ask a newcomer. So the newcomer
 * makes each recorded voter stop that, by connecting to its socket, or else waits for as long as a roll call can keep a lease alive.
 */
import { NoSpaceError } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { COMMON_STALL_MS } from "../stalls/roll-call.ts";

type Context = Pick<ServiceContext, "committer" | "processes" | "knock">;

/**
 * Resolves with the least time to wait for each recorded lease, in milliseconds. Call it before the first join: the members that this
 * server admits are no newcomers to a later election, and must find that time recorded.
 */
export async function lengthenLeases(context: Context): Promise<number> {
  let leastMs = 0;
  try {
    await context.committer.mutate(async (trees) => {
      const leases = await trees.members.leases();
      if (leases.size === 0 || (await silenceVoters(trees, context))) return;
      leastMs = COMMON_STALL_MS;
      for (const [rid, lease] of leases)
        if (lease.leaseMs < leastMs) await trees.members.putLease(rid, { ...lease, leaseMs: leastMs });
    });
  } catch (error) {
    // A volume that has no room for this change cannot admit a member either.
    if (!(error instanceof NoSpaceError)) throw error;
  }
  return leastMs;
}

/** True if no recorded voter will confirm a lease by a roll call. */
async function silenceVoters(trees: VolumeTrees, { processes, knock }: Context): Promise<boolean> {
  for (const [rid, { isVoter, isEvicted, process }] of await trees.members.list()) {
    if (!isVoter || isEvicted) continue;
    if ((await processes?.isGone(process, rid)) !== true && (await knock?.(rid)) !== true) return false;
  }
  return true;
}
