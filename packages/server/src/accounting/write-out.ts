/*
 * Makes writers flush their journals before an account, which sees only segments. A statistic does not justify evicting or stalling a
 * writer, so a member may be skipped.
 */
import { datasetOfItemLock, partOfLock } from "@holdfast/item-store/internal";
import { Command, EMPTY_BODY } from "@holdfast/volume/internal";
import type { ServiceContext } from "../service.ts";

/** The number of members that are asked at once, since each may add a segment to level 0. A quick account asks only one such batch. */
const MEMBERS_AT_ONCE = 4;

const PATIENCE_MS = { quick: 2000, exact: 15_000 };

/** Returns the datasets that may still have earlier writes in journals. `pause` throws to end it. */
export async function writeOut(
  context: ServiceContext,
  { kind, pause }: { readonly kind: "quick" | "exact"; readonly pause: () => Promise<void> },
): Promise<ReadonlySet<bigint>> {
  const writers = new Map<bigint, Set<bigint>>();
  for (const { rid, range } of context.locks.writeLocks()) {
    const dataset = datasetOfItemLock(partOfLock(range)?.whole ?? range);
    if (dataset !== undefined) writers.getOrInsertComputed(rid, () => new Set()).add(dataset);
  }
  const waiting = [...writers.keys()].filter((rid) => context.roster.isConnected(rid));
  if (kind === "quick") waiting.splice(MEMBERS_AT_ONCE);
  do {
    await pause();
    await Promise.all(
      waiting.splice(0, MEMBERS_AT_ONCE).map(async (rid) => {
        if (await ask(context, rid, PATIENCE_MS[kind])) writers.delete(rid);
      }),
    );
  } while (waiting.length > 0);
  return new Set([...writers.values()].flatMap((datasets) => Array.from(datasets)));
}

function ask({ sessions, clock }: ServiceContext, rid: bigint, patienceMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.at(clock.now() + patienceMs, () => resolve(false));
    sessions.call(rid, Command.writeOut, EMPTY_BODY, (error) => {
      cancel();
      resolve(error === 0);
    });
  });
}
