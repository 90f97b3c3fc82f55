/*
 * The name under which a job leaves holds and bookmarks for one target: `JOB.to-ID`. It follows from the target's identity alone, so hosts
 * that run one job need not know of each other. Release 0.2 used `JOB` for any target.
 */
import { createHash } from "node:crypto";
import { encodeJson } from "@holdfast/environment/internal";

/** The job's name is truncated to this length, so that a cursor's name fits the 64 characters that a job's name may have. */
const JOB_LENGTH_MAX = 52;

/**
 * Hashes the location of a target in a volume, pool or file system. The hash includes the job's full name, which a cursor's name may
 * truncate.
 */
export function targetId(parts: Readonly<Record<"job" | "storage" | "root", string>>): string {
  const text = encodeJson([parts.job, parts.storage, parts.root]);
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}

/** The name of a job's cursor for a target. */
export function cursorName({ job, id }: Readonly<Record<"job" | "id", string>>): string {
  return `${job.slice(0, JOB_LENGTH_MAX)}.to-${id}`;
}

/** The job and the target that a cursor's name stands for. */
export function readCursorName(name: string): { readonly job: string; readonly target?: string } {
  const [, job, target] = /^(.+)\.to-([0-9a-f]{8})$/.exec(name) ?? [];
  return job === undefined || target === undefined ? { job: name } : { job, target };
}
