/* Finds a disk that should be mounted and is not. Its mount point then looks like an empty folder. */
import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { parseMountInfo, unescaped } from "./mount-info.ts";

/** The mount point that fstab(5) lists for a real path, if the path lies on the file system above that point instead. */
export function absentMount(path: string, read: (file: string) => string = readTable): string | undefined {
  const around = (points: readonly string[]): readonly string[] =>
    points.map((point) => posix.join(point, "/")).filter((point) => posix.join(path, "/").startsWith(point));
  const listed = [...read("/etc/fstab").matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S+)/gm)];
  const mounted = around(parseMountInfo(read("/proc/self/mountinfo")).map(({ point }) => point));
  // Without `/proc`, or in a chroot, nothing is known of the mounts.
  if (mounted.length === 0) return undefined;
  return around(listed.map(([, point = ""]) => unescaped(point))).find((point) =>
    mounted.every(({ length }) => length < point.length),
  );
}

/** Other systems lack these files, and a sandbox may deny them. */
function readTable(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    if (Reflect.has(Object(error), "code")) return "";
    throw error;
  }
}
