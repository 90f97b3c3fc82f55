/*
 * Decides whether a watcher may deliver changes that lie in the past, although the list can only be checked in the present.
 *
 * A migration that has begun stays recorded. So a list that agrees now has also agreed at each earlier change, unless a
 * rollback lies in between. A rollback ends the log of changes, but a member may still have pages of it in memory.
 */
import { Buffer } from "node:buffer";
import type { ReadAccess } from "@holdfast/collection";
import { hasCode } from "@holdfast/environment/internal";
import { WatchExpiredError } from "@holdfast/item-store";
import { parsePosition } from "@holdfast/item-store/internal";
import type { Admit } from "./admitted-watcher.ts";

/** @param guarded - Its reads check the list. */
export function admissionOf(guarded: ReadAccess, watchHead: () => Promise<string>): Admit {
  // The changes up to `cleared` need no check. The positions of one log can be compared as strings.
  let [head, cleared] = ["", ""];
  const check = async (events: Parameters<Admit>[0]): Promise<void> => {
    const last = events.at(-1);
    if (last === undefined || last.position <= cleared) return;
    const stored = await guarded.direct((items) => items.get(last.key));
    // A single change needs no further request if it has no record, or the one that is still stored.
    if (
      events.length === 1 &&
      (last.value === undefined || (stored && Buffer.compare(stored, last.value) === 0))
    )
      return;
    const now = await watchHead();
    if (logOf(now) !== logOf(last.position))
      throw new WatchExpiredError({ dataset: guarded.name, reason: "ended" });
    // Only the earlier head was taken before the list was checked.
    [cleared, head] = [head, now];
  };
  return async (events) => {
    for (;;)
      try {
        await check(events);
        return true;
      } catch (error) {
        if (hasCode(error, "ERR_HOLDFAST_CLOSED")) return false;
        if (!hasCode(error, "ERR_HOLDFAST_CLIENT_UNREACHABLE")) throw error;
      }
  };
}

function logOf(position: string): bigint {
  return parsePosition("position", position).log;
}
