/* A job between volumes as a command line, for advice. */
import { pathOperand } from "@holdfast/environment/internal";
import type { ReplicationJob } from "./replication-job.ts";

/** The two sides, then the options that decide what is sent and how the sides are reached. */
export function jobWords(job: ReplicationJob): readonly string[] {
  const { reach, rules } = job;
  const options = Object.entries({
    "--initial": job.initial !== "newest" && job.initial,
    "--snapshots": job.snapshots?.source,
    "--newest-only": job.isNewestOnly,
    "--no-children": !rules.hasChildren,
    "--mixed": job.allowsMixed,
    "--skip-missing-objects": job.skipsMissingObjects,
    "--skip-taken-objects": job.skipsTakenObjects,
    "--key-file": reach.keyFile,
    "--ssh": reach.sshProgram,
    "--remote-command": reach.remoteCommand,
    "--listen": reach.listen,
  });
  return [
    pathOperand(job.source.text),
    pathOperand(job.target.text),
    ...options.flatMap(([name, value]) =>
      typeof value === "string" ? [name, value] : value === true ? [name] : [],
    ),
    ...Object.entries(rules.filter ?? {}).flatMap(([pattern, rule]) => [
      rule === true || rule === "ok" ? "--only" : "--except",
      pattern,
    ]),
    ...job.skippedStores.flatMap((name) => ["--skip-store", name]),
  ];
}
