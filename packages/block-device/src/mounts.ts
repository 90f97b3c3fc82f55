/*
 * The mount that holds a file, as the system lists it.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { readTextFile, realPath } from "./file-calls.ts";

/** One mounted file system. */
export interface Mount {
  /** Where it is mounted. */
  readonly point: string;
  /** Such as `ext4` or `fuse.sshfs`. */
  readonly type: string;
  /** A disk, a server, or the folder below a stacked file system. */
  readonly source: string;
  readonly options: readonly string[];
}

/** The mount of `path`; undefined if the system does not tell. */
export async function mountOf(path: string): Promise<Mount | undefined> {
  try {
    return mountAt(await realPath(path), await listMounts());
  } catch {
    // Nothing is concluded from a file system that is not known.
    return undefined;
  }
}

/** The mount that a path without links leads to. `mounts` are in the order of mounting: a later one hides those at and below its point. */
export function mountAt(path: string, mounts: readonly Mount[]): Mount | undefined {
  const above = mounts.filter(({ point }) => point === "/" || path === point || path.startsWith(`${point}/`));
  // The root may be listed late, and hides nothing.
  return above.findLast(({ point }) => point !== "/") ?? above.at(-1);
}

/** Reads `/proc/PID/mountinfo` of Linux; see proc(5). */
export function parseMountInfo(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const fields = line.split(" ");
    const [type, source, options] = fields.slice(fields.indexOf("-", 6) + 1);
    const point = fields[4];
    if (point === undefined || type === undefined || source === undefined) return [];
    return [
      { point: unescaped(point), type, source: unescaped(source), options: options?.split(/[,;]/) ?? [] },
    ];
  });
}

/** Reads what mount(8) of macOS prints: `SOURCE on POINT (TYPE, OPTION, …)`. */
export function parseMountTable(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const [, source, point, words] = /^(.+?) on (\/.*) \(([^()]+)\)$/.exec(line) ?? [];
    const [type, ...options] = words?.split(", ") ?? [];
    return source === undefined || point === undefined || type === undefined
      ? []
      : [{ point, type, source, options }];
  });
}

async function listMounts(): Promise<readonly Mount[]> {
  if (process.platform === "darwin")
    return parseMountTable((await promisify(execFile)("/sbin/mount")).stdout);
  return parseMountInfo(await readTextFile("/proc/self/mountinfo"));
}

/** Linux writes blanks, tabs, line ends and backslashes in octal. */
function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}
