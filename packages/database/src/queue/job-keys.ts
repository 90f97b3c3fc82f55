/* The keys by which the calls on one job are ordered within a thread. */
import { dataKey, scheduleKey } from "@holdfast/job-queue/internal";

/**
 * The keys that order a call on this job. A scheduled job (id `name@time`) also has its schedule's key, because
 * changing the schedule may add the job.
 */
export function keysOfJob(id: string): readonly string[] {
  const name = /^(.+)@[\d-]+T[\d:.]+Z$/s.exec(id)?.[1];
  return name === undefined ? [dataKey(id)] : [dataKey(id), scheduleKey(name)];
}
