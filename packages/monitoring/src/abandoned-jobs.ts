/*
 * Finds the active jobs that have no worker. Only another worker takes such a job back, so it stays active for as long as its queue has
 * none.
 */
import type { TextReads } from "@holdfast/item-store/internal";
import { identityOf, type JobTicket, listRosters, parsed, type Roster } from "@holdfast/job-queue/internal";
import { nodeProcesses } from "@holdfast/platform-node/internal";
import { timeText } from "@holdfast/text";

/** A worker counts as silent this long after its lease. The clocks of two hosts may differ, and its handler may block for a while. */
const SILENT_AFTER_MS = 60_000;

/** For the id of each such job, what has become of its worker. */
export async function abandonedJobs(items: TextReads, nowMs: number): Promise<ReadonlyMap<string, string>> {
  const jobs = new Map<string, string>();
  for (const roster of await listRosters(items)) {
    const fate = await fateOf(roster, nowMs);
    if (fate === undefined) continue;
    // A worker that has ended in order since its roster was read has left no tickets.
    for (const text of await items.getMany(roster.keys))
      if (text !== undefined) jobs.set(parsed<JobTicket>(text).id, fate);
  }
  return jobs;
}

/** The end of a process shows only within its own container. Elsewhere, the age of the roster tells. */
async function fateOf({ process, leaseMs, atMs }: Roster, nowMs: number): Promise<string | undefined> {
  const name = `the process ${process.hostName}/${process.pid}`;
  if (await nodeProcesses.isGone(identityOf(process))) return `${name} has ended`;
  const isSilent = atMs !== undefined && nowMs - atMs > leaseMs + SILENT_AFTER_MS;
  return isSilent ? `${name} has been silent since ${timeText(atMs)}` : undefined;
}
