/*
 * `holdfast replicate targets`: lists, accepts and forgets the targets of a job.
 */
import {
  checkJobName,
  JobBusyError,
  type KnownReplicationJob,
  type KnownTarget,
  ReplicationJobStates,
  stateFolder,
  targetsOf,
  withTargets,
} from "@holdfast/replication-jobs";
import { formatDuration, NotFoundError, tableLines, UsageError } from "@holdfast/text";
import { print } from "../output/output.ts";

/** Ids of targets, and how to print. */
export interface TargetsOptions {
  readonly accept: readonly string[];
  readonly forget: readonly string[];
  readonly json?: boolean;
}

/** Applies the requested changes, and lists the targets. */
export async function runTargets(job: string, options: TargetsOptions): Promise<void> {
  checkJobName(job);
  const states = new ReplicationJobStates(stateFolder());
  const known = await knownJob(states, job);
  const isChange = options.accept.length + options.forget.length > 0;
  const targets = isChange ? await change(states, job, options) : targetsOf(known);
  await print(
    options.json === true,
    { job, targets },
    tableLines([
      ["TARGET", "PLACE", "IN SYNC", "STANDING"],
      ...targets.map(({ id, place, succeededMs, standing }) => [
        id,
        place,
        succeededMs === undefined ? "never" : `${formatDuration(Date.now() - succeededMs)} ago`,
        standing === "forgotten" ? "forgotten: the next run removes its bookmarks" : standing,
      ]),
    ]),
  );
}

async function change(
  states: ReplicationJobStates,
  job: string,
  { accept, forget }: TargetsOptions,
): Promise<readonly KnownTarget[]> {
  const both = accept.find((id) => forget.includes(id));
  if (both !== undefined)
    throw new UsageError(`"${both}" is given to --accept and to --forget: give it to one`);
  const claim = await states.lock(job);
  if (claim === "taken") throw new JobBusyError(job, "wait until it ends");
  try {
    const known = await knownJob(states, job);
    const before = targetsOf(known);
    const ids = before.map(({ id }) => id);
    const missing = [...accept, ...forget].find((id) => !ids.includes(id));
    if (missing !== undefined)
      throw new NotFoundError(
        `the job "${job}" has no target "${missing}": it has ${ids.join(", ") || "none"}`,
      );
    const targets = before.map((target): KnownTarget => {
      if (forget.includes(target.id)) return { ...target, standing: "forgotten" };
      return accept.includes(target.id) ? { ...target, standing: "accepted" } : target;
    });
    await states.write(withTargets(known, targets));
    return targets;
  } finally {
    await claim.release();
  }
}

async function knownJob(states: ReplicationJobStates, job: string): Promise<KnownReplicationJob> {
  const known = await states.read(job);
  if (known === undefined) throw new NotFoundError(`the job "${job}" has never run here`);
  return known;
}
