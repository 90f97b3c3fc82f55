/* Where this process can make control groups. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The root of version 2, or the folder of the controllers of version 1. */
export const GROUPS = "/sys/fs/cgroup";

/** The folder of this process's group. A container may see its own group as the root. */
export function ownGroupOfVersion1(controller: "cpu" | "memory"): string {
  const line = new RegExp(String.raw`^\d+:(?:\w+,)*${controller}(?:,\w+)*:(.*)$`, "m");
  const [, path = ""] = line.exec(readFileSync("/proc/self/cgroup", "utf8")) ?? [];
  const root = join(GROUPS, controller);
  return existsSync(join(root, path)) ? join(root, path) : root;
}
