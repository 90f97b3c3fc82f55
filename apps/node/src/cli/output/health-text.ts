/* The first lines of a status. Scripts find the later lines by their first words, so these lines begin with different words. */
import {
  backupStateText,
  type DatabaseStatus,
  durabilityText,
  isProblem,
  type Overview,
  type ProcessDurability,
  type ProcessStatus,
  sizeText,
  workText,
} from "@holdfast/monitoring";
import { formatDuration, formatSize, timeText } from "@holdfast/text";
import { queuesLines } from "./queue-text.ts";

/** The parts of a {@link DatabaseStatus} that the lines show. */
export interface Health extends Pick<
  DatabaseStatus,
  "problems" | "sizeBytes" | "usedBytes" | "recentErrors" | "queues" | "work"
> {
  readonly roomBytes?: number | undefined;
  readonly limitBytes?: number | undefined;
  readonly processes: readonly (Pick<ProcessStatus, "isConnected"> & Partial<ProcessDurability>)[];
  readonly lastBackupMs?: number | undefined;
  readonly backup?: (NonNullable<Overview["backup"]> & { readonly address?: string | undefined }) | undefined;
}

/** Health, unfinished work, size, processes, queues, backup and errors. */
export function healthLines(health: Health, nowMs: number): readonly string[] {
  const { problems, usedBytes, processes, lastBackupMs, backup, recentErrors } = health;
  const ago = (timeMs: number): string => `${formatDuration(Math.max(0, nowMs - timeMs))} ago`;
  const missingCount = processes.filter(({ isConnected }) => !isConnected).length;
  return [
    `health    ${problems.length === 0 ? "healthy" : "not healthy"}`,
    ...problems.map((problem) => `  ${problem}`),
    ...(health.work ?? []).flatMap((work) => (isProblem(work) ? [] : `work      ${workText(work)}`)),
    `size      ${formatSize(usedBytes)} ${sizeText(health)}`,
    `processes ${processes.length || "none"}${missingCount === 0 ? "" : `, ${missingCount} not connected`}`,
    ...durabilityLines(processes),
    ...queuesLines(health.queues ?? []),
    `backup    ${lastBackupMs === undefined ? "none recorded" : `${ago(lastBackupMs)}, at ${timeText(lastBackupMs)}`}${backup === undefined ? "" : `; ${backupStateText(backup)}`}`,
    ...(backup?.address === undefined ? [] : [`  to ${backup.address}`]),
    `errors    ${recentErrors.reduce((sum, { count }) => sum + count, 0) || "none"} recently`,
    ...recentErrors.map(
      ({ timeMs, event, message, count }) =>
        `  ${ago(timeMs)}: ${message} (${event}${count === 1 ? "" : `, ${count} times`})`,
    ),
  ];
}

/** None while all processes have the default. */
function durabilityLines(processes: readonly Partial<ProcessDurability>[]): readonly string[] {
  const texts = processes.filter(({ durability }) => durability === "relaxed").map(durabilityText);
  return Array.from(
    new Set(texts),
    (text) =>
      `writes    ${text} in ${texts.filter((other) => other === text).length} of ${processes.length} processes`,
  );
}
