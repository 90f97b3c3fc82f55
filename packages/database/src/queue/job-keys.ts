/* The keys by which the calls on one job are ordered within a thread. */
import {
  type Change,
  dataKey,
  HEAD_KEY,
  idOf,
  LATER_KEY,
  scheduleKey,
  TAIL_KEY,
} from "@holdfast/job-queue/internal";

/**
 * The keys that order a call on this job. A scheduled job (id `name@time`) also has its schedule's key, because
 * changing the schedule may add the job.
 */
export function keysOfJob(id: string): readonly string[] {
  const name = /^(.+)@[\d-]+T[\d:.]+Z$/s.exec(id)?.[1];
  return name === undefined ? [dataKey(id)] : [dataKey(id), scheduleKey(name)];
}

/** The keys that order a change: those of its job, and those of the state records that it writes. */
export function keysOfChange(change: Change): readonly string[] {
  const keys = keysOfJob(idOf(change));
  if ("add" in change) return [change.add.isDelayed === true ? LATER_KEY : TAIL_KEY, ...keys];
  return "retry" in change || "promote" in change ? [HEAD_KEY, ...keys, TAIL_KEY] : [HEAD_KEY, ...keys];
}
