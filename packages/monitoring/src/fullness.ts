/* The warning for a full volume, with its remedy. */
import { pathOperand, suggestedCommand, withoutSecrets } from "@holdfast/environment/internal";
import { fenceRemedy, type StatusReply } from "@holdfast/volume/internal";

/** The warning of a full volume; none if it has room. */
export function fullnessWarnings(
  { isFull, isQuarantineAlarming }: StatusReply,
  url = "URL",
): readonly string[] {
  if (isFull !== true) return [];
  const shown = withoutSecrets(url);
  const grow = suggestedCommand(["holdfast", "grow", pathOperand(shown), "--size", "SIZE"]);
  const remedy = isQuarantineAlarming
    ? `Dead members may still write to much of it: ${fenceRemedy(shown)}.`
    : `Delete data, destroy snapshots, or make room on its storage and run "${grow}". If your program sets maxSizeBytes, raise that.`;
  return [`The volume is full: it has no room for new data. ${remedy}`];
}
