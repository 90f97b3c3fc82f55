/*
 * `holdfast replicate run` and `check`: the jobs of a job file.
 */
import { readJobFile, type ReplicationJob } from "@holdfast/replication-jobs";
import { formatDuration, NotFoundError, tableLines } from "@holdfast/text";
import { print } from "../output/output.ts";
import { runJobs, type RunSettings } from "./replicate.ts";

/** Which jobs of which file, and how. */
export interface ReplicationJobsCommand extends RunSettings {
  /** Undefined: the first default file that exists. */
  readonly path: string | undefined;
  /** Empty: all of them. */
  readonly names: readonly string[];
  /** True: `every` is ignored. */
  readonly isOnce: boolean;
}

/** Runs jobs of a file. Resolves with the exit code. */
export async function runJobsOfFile({
  path,
  names,
  isOnce,
  ...settings
}: ReplicationJobsCommand): Promise<number> {
  const file = await readJobFile(path);
  const missing = names.find((name) => !file.jobs.some((job) => job.name === name));
  if (missing !== undefined)
    throw new NotFoundError(
      `${file.path} has no job "${missing}": it has ${file.jobs.map(({ name }) => name).join(", ")}`,
    );
  const chosen = names.length === 0 ? file.jobs : file.jobs.filter(({ name }) => names.includes(name));
  return runJobs(isOnce ? chosen.map((job) => ({ ...job, everyMs: undefined })) : chosen, settings);
}

/** Validates a job file, and lists its jobs. */
export async function checkJobs(path: string | undefined, isJson: boolean): Promise<void> {
  const file = await readJobFile(path);
  await print(isJson, { path: file.path, jobs: file.jobs.map(jobDocument) }, [
    ...tableLines([
      ["JOB", "SOURCE", "TARGET", "EVERY"],
      ...file.jobs.map(({ name, source, target, everyMs }) => [
        name,
        source.text,
        target.text,
        everyMs === undefined ? "once" : formatDuration(everyMs),
      ]),
    ]),
    `${file.path} is valid`,
  ]);
}

function jobDocument({ name, source, target, everyMs }: ReplicationJob): object {
  return { job: name, source: source.text, target: target.text, everyMs };
}
