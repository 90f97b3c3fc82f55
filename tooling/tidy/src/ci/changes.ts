/* What has changed since the last release. A clone may lack tags, so `.ci/last-release` names the commit. */
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** The paths that differ from the last release, committed or not. Undefined if the clone lacks that commit, as a shallow one does. */
export function changedSinceRelease(root: URL): readonly string[] | undefined {
  const release = readFileSync(new URL(".ci/last-release", root), "utf8").trim();
  if (spawnSync("git", ["cat-file", "-e", `${release}^{commit}`], { cwd: root }).status !== 0)
    return undefined;
  const list = (...args: readonly string[]): string[] =>
    execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0").slice(0, -1);
  return [
    ...list("diff", "-z", "--name-only", "--no-renames", release, "--"),
    ...list("ls-files", "-z", "--others", "--exclude-standard"),
  ];
}
