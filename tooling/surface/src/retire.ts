/*
 * Removes from older records what the newest one implies: a build that would break such a promise also breaks one of the newest.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { programWith, unimpliedTypes } from "./compare-types.ts";
import { brokenPromises, isReachable, promisesIn } from "./compare.ts";
import { excerptOf } from "./declarations.ts";
import { exportsOf, type Published } from "./published.ts";

const EXCERPT = "// Only the names that later records do not imply.";

/** Compares the other records in `folder` with those named `newest`, and returns the lines of a report. */
export function retireRecords(
  folder: string,
  newest: string,
  packages: readonly Published[],
): readonly string[] {
  return readdirSync(folder).flatMap((file) => {
    const ending = [".txt", ".d.ts"].find((one) => file.endsWith(one));
    if (ending === undefined || file === newest + ending) return [];
    const [older, newer] = [join(folder, file), join(folder, newest + ending)];
    const reasons =
      ending === ".txt"
        ? brokenPromises(promisesIn(older), promisesIn(newer)).filter(isReachable)
        : shortenTypes(older, newer, packages);
    if (reasons.length > 0) return reasons.map((reason) => `${file}: kept, because ${reason}`);
    rmSync(older);
    return [`${file}: removed, because ${newest} implies it`];
  });
}

/** Leaves only the names that `newer` does not imply, and returns the reasons. */
function shortenTypes(older: string, newer: string, packages: readonly Published[]): readonly string[] {
  const reasons = unimpliedTypes(older, newer, packages);
  if (reasons.size === 0) return [];
  const program = programWith(older, [], packages);
  const kept = exportsOf(program, older).filter(({ name }) => reasons.has(name));
  const [title] = readFileSync(older, "utf8").split("\n", 1);
  writeFileSync(older, `${title}\n${EXCERPT}\n${excerptOf(program, kept)}\n`);
  return [...new Set([...reasons.values()].flat())];
}
