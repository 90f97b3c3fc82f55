/* The changes between two moments, through a member. Each request brings its position, so a list goes on through the next member. */
import { copyBytes } from "@holdfast/environment/internal";
import {
  type ChangesPort,
  type PastPort,
  unknownBase,
  type WantedBase,
  type WantedChanges,
} from "@holdfast/item-store/internal";
import { type ChangesRequest, estimateChanges, readChanges } from "../calls/snapshot-calls.ts";
import { forMembers } from "../errors.ts";
import type { CallQueue } from "./call-queue.ts";

/** One request for changes. */
export function remoteChanges(calls: CallQueue, past: PastPort, wanted: WantedChanges): ChangesPort {
  const { from, to, after, prefix, signal } = wanted;
  if (wanted.onDamage !== undefined) forMembers("onDamage");
  const range = {
    dataset: to.dataset.name,
    id: to.dataset.id,
    from: from && textOf(from),
    to: to.name,
    after,
    prefix,
    limit: Math.min(wanted.limit, Number.MAX_SAFE_INTEGER),
  };
  /** All pages must belong to the same moments, even if their names are given again meanwhile. */
  const guidOf = async (base: WantedBase): Promise<string> => {
    if (base.guid !== undefined) return base.guid;
    const found = await (base.kind === "snapshot" ? past.snapshots(signal) : past.bookmarks(signal));
    const version = found.find(({ name }) => name === base.name);
    if (version === undefined) throw unknownBase(base);
    return version.guid;
  };
  return {
    async *pages() {
      let request: ChangesRequest = {
        ...range,
        toGuid: await guidOf(to),
        fromGuid: from && (await guidOf(from)),
      };
      for (let isContinued = false; ; isContinued = true) {
        const { changes, isLast } = await calls.ask(readChanges, request, { signal, isContinued });
        const last = changes.at(-1)?.key;
        // The caller may change the keys that it gets.
        request = { ...request, after: last && copyBytes(last), limit: request.limit - changes.length };
        if (changes.length > 0) yield changes;
        if (isLast) return;
      }
    },
    estimate: () =>
      calls.ask(estimateChanges, { ...range, toGuid: to.guid, fromGuid: from?.guid }, { signal }),
  };
}

/** A snapshot or a "#bookmark", as a program names it. */
export function textOf({ kind, name }: WantedBase): string {
  return kind === "bookmark" ? `#${name}` : name;
}
