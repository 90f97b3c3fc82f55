/*
 * Describes a continuous backup for the health report and the overview. A problem's message may reveal the backup's address, so an
 * overview has only its code.
 */
import { pathOperand, suggestedCommand, withoutSecrets } from "@holdfast/environment/internal";
import { formatDuration } from "@holdfast/text";
import type { ContinuousBackupStatus, StatusReply } from "@holdfast/volume/internal";
import type { BackupOverview } from "./overview.ts";
import { locationOf } from "./volume-names.ts";

/** The status without its address and the message of its problem. */
export function backupOverviewOf({
  problem,
  address: _address,
  ...status
}: ContinuousBackupStatus): BackupOverview {
  return { ...status, ...(problem && { problem: { code: problem.code } }) };
}

/** The state in a few words, such as "continuous, 2 min behind, failing". */
export function backupStateText({ everyMs, lagMs, hasSender, problem }: BackupOverview): string {
  return [
    everyMs === 0 ? "sent on demand" : "continuous",
    ...(lagMs >= 1000 ? [`${formatDuration(lagMs)} behind`] : []),
    ...(problem === undefined ? [] : ["failing"]),
    ...(hasSender || everyMs === 0 ? [] : ["no sender"]),
  ].join(", ");
}

/** Returns at most one warning about the backup. Without `url`, the warning contains no path and no address. */
export function backupWarnings({ backup, server }: StatusReply, url?: string): readonly string[] {
  if (backup === undefined) return [];
  const { everyMs, isLate, hasSender, problem } = backup;
  const failure =
    problem &&
    `The continuous backup fails: ${url === undefined ? '"holdfast status" shows the cause' : problem.message} (${problem.code}).`;
  if (!hasSender && everyMs > 0 && (server !== 0n || isLate)) {
    const command = suggestedCommand([
      "holdfast",
      "backup",
      url === undefined ? "URL" : pathOperand(withoutSecrets(locationOf(url))),
    ]);
    const remedy = `pass the option backup to open, or run "${command} ADDRESS --every 1s". To end it for good, run "${command} --forget".`;
    return [
      failure === undefined
        ? `No process sends the continuous backup: ${remedy}`
        : `${failure} No process sends it now. Once the cause is gone, ${remedy}`,
    ];
  }
  if (failure !== undefined) return [failure];
  return isLate
    ? [
        "The continuous backup is late: a large object may hold back later writes. Otherwise check the connection to its address, and the load of the process that sends.",
      ]
    : [];
}
