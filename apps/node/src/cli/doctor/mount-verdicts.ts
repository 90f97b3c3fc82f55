/* Judges whether the mount that holds the volume is safe. */
import { mountHazards, type mountOf } from "@holdfast/block-device/internal";
import { ok, problem, unknown, type Verdict } from "./finding.ts";

/** @param mount - Undefined if the system does not list its mounts. */
export function mountVerdicts(mount: Awaited<ReturnType<typeof mountOf>>): readonly Verdict[] {
  if (mount === undefined)
    return [
      unknown("not examined: the system does not list its mounts", "run doctor where /proc is mounted"),
    ];
  const hazards = mountHazards(mount).map(({ option, danger, remedy }) =>
    problem(`${mount.point} is mounted with "${option}": ${danger}`, remedy),
  );
  return hazards.length > 0
    ? hazards
    : [ok(`${mount.point} (${mount.type}) has no option that is known to be unsafe`)];
}
