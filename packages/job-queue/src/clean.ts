/* Deletes completed or failed jobs in bulk. It adds no record, so it also works on a full database. */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { Events } from "./events.ts";
import { COMPLETED_PREFIX, type Ending, endOf, FAILED_PREFIX, goneKey, parsed } from "./records.ts";
import { endedAtMsOf, type EndState, isOverAge, Retention } from "./retention.ts";
import { States } from "./states.ts";

/** The jobs to delete. */
export interface Cleaning {
  readonly state: EndState;
  /** Only jobs that have ended at least this long ago. */
  readonly olderThanMs: number;
  /** The key at which the previous request has stopped. */
  readonly from?: string | undefined;
}

/** The result of one request. `from` is absent after the last one. */
export interface Cleaned {
  readonly count: number;
  readonly from?: string | undefined;
}

/** One request examines this many jobs. Workers take their steps between two requests. */
const JOBS_PER_REQUEST = 128;

/** Deletes one page of the matching jobs, as `remove` would. */
export async function clean(items: ProcedureItems, { state, olderThanMs, from }: Cleaning): Promise<Cleaned> {
  const prefix = state === "failed" ? FAILED_PREFIX : COMPLETED_PREFIX;
  const [states, events] = [new States(items), new Events(items)];
  const retention = new Retention(items, states);
  const rows = await items.scan({ from: from ?? prefix, to: endOf(prefix), limit: JOBS_PER_REQUEST + 1 });
  // The keys are read again, because the server detects conflicts on point reads but not on scans.
  const texts = await items.getMany(rows.slice(0, JOBS_PER_REQUEST).map(({ key }) => key));
  let count = 0;
  for (const ending of texts.flatMap((text) => parsed<Ending>(text) ?? [])) {
    if (Math.max(0, items.nowMs - endedAtMsOf(ending)) < olderThanMs) continue;
    await retention.discard(ending);
    items.delete(goneKey(ending.ticket.id));
    // An expired job is already invisible to programs, so it is neither counted nor reported.
    if (isOverAge(ending, items.nowMs)) continue;
    events.tell({ type: "removed", id: ending.ticket.id, atMs: items.nowMs });
    count += 1;
  }
  await events.save();
  states.save();
  items.useReserve();
  return { count, from: rows[JOBS_PER_REQUEST]?.key };
}
