/* The lines that a status opens with. Scripts read the later lines by their first words, so these have words of their own. */
import type { DatabaseStatus } from "../monitoring/health.ts";
import { formatDuration } from "../replication/duration.ts";
import { formatSize } from "./size.ts";
import { timeText } from "./text-table.ts";

/** Health, size, processes, backup and errors. */
export function healthLines(health: DatabaseStatus, nowMs: number): readonly string[] {
  const { problems, sizeBytes, usedBytes, processes, lastBackupMs, recentErrors } = health;
  const ago = (timeMs: number): string => `${formatDuration(Math.max(0, nowMs - timeMs))} ago`;
  const missingCount = processes.filter(({ isConnected }) => !isConnected).length;
  return [
    `health    ${problems.length === 0 ? "healthy" : "not healthy"}`,
    ...problems.map((problem) => `  ${problem}`),
    `size      ${formatSize(usedBytes)} used of ${formatSize(sizeBytes)}`,
    `processes ${processes.length || "none"}${missingCount === 0 ? "" : `, ${missingCount} not connected`}`,
    `backup    ${lastBackupMs === undefined ? "none recorded" : `${ago(lastBackupMs)}, at ${timeText(lastBackupMs)}`}`,
    `errors    ${recentErrors.reduce((sum, { count }) => sum + count, 0) || "none"} recently`,
    ...recentErrors.map(
      ({ timeMs, event, message, count }) =>
        `  ${ago(timeMs)}: ${message} (${event}${count === 1 ? "" : `, ${count} times`})`,
    ),
  ];
}
