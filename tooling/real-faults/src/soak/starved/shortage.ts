/* The two ways in which processor time gets short: busy loops, and the quota of a control group. */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { start } from "@holdfast/processes";
import { GROUPS, ownGroupOfVersion1 } from "../../control-groups.ts";

/** A control group with a quota. */
export interface Quota {
  add(pid: number): void;
  /** Its processes must have ended. */
  remove(): void;
}

const PERIOD_MICROSECONDS = 100_000;

/** Starts busy loops, and returns what ends them. They also end with this process. */
export function startLoops(count: number): () => Promise<unknown> {
  const loops = Array.from({ length: count }, () =>
    start(["sh", "-c", `while kill -0 ${process.pid}; do :; done`], { stdio: "ignore" }),
  );
  return () => Promise.all(loops.map((loop) => loop.stop("SIGKILL")));
}

/**
 * Makes a control group of version 1 or 2, whose processes together get `share` of one processor.
 *
 * @throws The error of the file system, if this process may not, or the controller `cpu` is off.
 */
export function makeQuota(name: string, share: number): Quota {
  const isVersion1 = existsSync(join(GROUPS, "cpu/cpu.cfs_quota_us"));
  const folder = join(isVersion1 ? ownGroupOfVersion1("cpu") : GROUPS, name);
  const write = (file: string, text: string): void => writeFileSync(join(folder, file), text, { flag: "r+" });
  const quota = Math.round(share * PERIOD_MICROSECONDS);
  mkdirSync(folder);
  try {
    if (isVersion1) {
      write("cpu.cfs_period_us", String(PERIOD_MICROSECONDS));
      write("cpu.cfs_quota_us", String(quota));
    } else write("cpu.max", `${quota} ${PERIOD_MICROSECONDS}`);
  } catch (error) {
    rmdirSync(folder);
    throw error;
  }
  return { add: (pid) => write("cgroup.procs", String(pid)), remove: () => rmdirSync(folder) };
}
