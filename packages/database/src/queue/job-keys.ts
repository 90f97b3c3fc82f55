/* Where the calls on one job stand in the line of their thread. */
import { dataKey, scheduleKey } from "@holdfast/job-queue/internal";

/** The id of a tick's job is its schedule's name and a time. A change of that schedule may add the job. */
export function keysOfJob(id: string): readonly string[] {
  const name = /^(.+)@[\d-]+T[\d:.]+Z$/s.exec(id)?.[1];
  return name === undefined ? [dataKey(id)] : [dataKey(id), scheduleKey(name)];
}
