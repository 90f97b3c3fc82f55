import { MemoryDatasets } from "@holdfast/memory-ports";
import { nodeClock } from "@holdfast/platform-node";
import { UsageError } from "@holdfast/text";
import { readJob, type ReplicationJob, type ReplicationJobValues } from "../src/jobs/replication-job.ts";
import {
  type ReplicationJobReport,
  type ReplicationJobRunOptions,
  runJob,
  type Side,
} from "../src/jobs/run-job.ts";

/** Two pools in memory, `zfs:tank` and `zfs:backup`, in place of real ones. */
export class MemoryWorld {
  readonly tank: MemoryDatasets = new MemoryDatasets({ name: "tank" });
  readonly backup: MemoryDatasets = new MemoryDatasets({ name: "backup" });
  readonly clock = nodeClock;

  readonly other: MemoryDatasets = new MemoryDatasets({ name: "other" });

  constructor() {
    this.tank.create("");
    this.backup.create("");
  }

  open = async ({ type, ...side }: { readonly type: string }): Promise<Side> => {
    const root = "root" in side ? side.root : type;
    const found = [this.tank, this.backup, this.other].find((pool) => pool.nameOf("") === root);
    if (found === undefined) throw new UsageError(`there is no ${String(root)}`);
    return found;
  };

  run(
    values: ReplicationJobValues,
    options: Partial<ReplicationJobRunOptions> = {},
  ): Promise<ReplicationJobReport> {
    return runJob(jobOf(values), this, {
      isDryRun: false,
      makesSnapshots: true,
      signal: new AbortController().signal,
      onEvent: () => {},
      ...options,
    });
  }
}

/** A job from the first pool to a place in the second one. */
export function jobOf(values: ReplicationJobValues, name?: string): ReplicationJob {
  return readJob(
    name,
    { source: "zfs:tank", target: "zfs:backup", ...values },
    (field, problem) => new UsageError(`${field}: ${problem}`),
  );
}
