/*
 * Jobs in a file of YAML:
 *
 *   defaults:            # for all jobs that don't say otherwise
 *     every: 10m
 *   jobs:
 *     home:
 *       source: zfs:tank/home
 *       target: ssh://backup/zfs:pool/home
 *
 * Every error is reported with its line. Unknown fields are errors.
 */
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";
import { hasCode } from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";
import { FileError, UsageError } from "@holdfast/text";
import { type FieldPair, type Fields, readSettingsText, SettingsFile, startOf } from "../settings-file.ts";
import { checkJobName, JOB_FIELDS, readJob, type ReplicationJob } from "./replication-job.ts";

/** The default paths of the file. The user's own comes first. */
export function defaultJobFiles(environment: NodeJS.ProcessEnv = process.env): readonly string[] {
  const home = environment["XDG_CONFIG_HOME"];
  const own = home !== undefined && isAbsolute(home) ? home : join(homedir(), ".config");
  // On Windows every user could make that folder.
  const common = currentHost().isPosix ? ["/etc/holdfast/replication.yaml"] : [];
  return [join(own, "holdfast/replication.yaml"), ...common];
}

/** A file with jobs. */
export interface ReplicationJobFile {
  readonly path: string;
  readonly jobs: readonly ReplicationJob[];
}

/**
 * Reads the jobs of a file. Without a path, reads the first default file that exists.
 *
 * @throws UsageError with the line of the error; FileError if the file cannot be read.
 */
export async function readJobFile(path: string | undefined): Promise<ReplicationJobFile> {
  const places = path === undefined ? defaultJobFiles() : [path];
  for (const place of places) {
    try {
      return { path: place, jobs: parseJobs(place, await readSettingsText(place)) };
    } catch (error) {
      const isAbsent = error instanceof FileError && hasCode(error.cause, "ENOENT");
      if (path !== undefined || !isAbsent) throw error;
    }
  }
  throw new UsageError(
    `there is no job file at ${places.join(" or ")}: write one, or name yours with --config`,
  );
}

function parseJobs(path: string, text: string): readonly ReplicationJob[] {
  const file = new SettingsFile(path, text);
  const top = file.fieldsOf(file.contents, "the file", ["jobs", "defaults"]);
  const jobs = top.get("jobs");
  if (jobs === undefined)
    throw file.failure(0, 'there are no jobs: begin with "jobs:", and a name for each below it');
  const defaults = top.get("defaults");
  const common: Fields =
    defaults === undefined ? new Map() : file.fieldsOf(defaults.value, "defaults", JOB_FIELDS);
  const named = file.fieldsOf(jobs.value, "jobs", undefined);
  if (named.size === 0) throw file.failure(startOf(jobs.key), "there are no jobs");
  return [...named].map(([name, pair]) => parseJob(file, name, pair, common));
}

function parseJob(
  file: SettingsFile,
  name: string,
  { key, value }: FieldPair,
  common: Fields,
): ReplicationJob {
  const own = file.fieldsOf(value ?? key, `the job "${name}"`, JOB_FIELDS);
  const fields = new Map([...common, ...own]);
  const fail = (field: string, problem: string, cause?: unknown): Error => {
    const pair = fields.get(field);
    return file.failure(startOf(pair?.value ?? pair?.key ?? key), `${field} of "${name}": ${problem}`, cause);
  };
  file.readAt(key, () => checkJobName(name));
  const values = Object.fromEntries(
    [...fields].map(([field, pair]) => {
      const read = file.valueOf(pair);
      if (read === undefined) throw fail(field, "it has no value");
      return [field, read];
    }),
  );
  return readJob(name, values, fail);
}
