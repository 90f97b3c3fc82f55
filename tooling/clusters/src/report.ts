import type { Verdict } from "@holdfast/real-faults";

/** The result of a run. */
export interface Report {
  readonly seed: number;
  readonly hostCount: number;
  readonly fence: string;
  /** From the first fault to the last recovery. */
  readonly seconds: number;
  /** Answered calls of all kinds. */
  readonly operations: number;
  readonly activities: Verdict["activities"];
  /** How often each kind of fault came. */
  readonly faults: Readonly<Record<string, number>>;
  /** The longest time in which no host had a write answered. It includes the faults that stop all hosts. */
  readonly longestPauseMs: number;
  /** The longest time from the end of a fault until all hosts were at work. It includes boots. */
  readonly longestRecoveryMs: number;
  /** The longest time from the hang of one host's disk until the others were at work; 0 without such a fault. */
  readonly longestHangMs: number;
  /** Errors that ended a member or an attempt to open, by code. */
  readonly errors: Readonly<Record<string, number>>;
  /** Hosts that were restarted because they could not open the volume again. */
  readonly restarts: number;
  /** At the end; undefined if the run did not get there. */
  readonly quarantinedBytes: number | undefined;
  /** Empty if the run has passed. */
  readonly violations: readonly string[];
  /** What `holdfast check` found. */
  readonly check: "sound" | "failed";
  /** How the restore of the continuous backup compares with the volume. */
  readonly backup: "equal" | "failed" | "none";
  /** Where a run with violations has left its notes and logs. */
  readonly keptIn?: string;
}

/** The report for a terminal. */
export function textOf(report: Report): string {
  const { seed, hostCount, fence, seconds, operations, activities, faults, errors, violations } = report;
  return [
    `seed ${seed}, ${hostCount} hosts, ${seconds} s, deaths confirmed by: ${fence}`,
    `operations: ${operations}`,
    ...Object.entries(activities).map(
      ([activity, { calls, longestMs }]) =>
        `  ${String(calls).padStart(7)}  ${activity}, the longest ${longestMs} ms`,
    ),
    `faults: ${sumOf(Object.values(faults))}`,
    ...counted(faults),
    `errors that a fault explains: ${sumOf(Object.values(errors))}`,
    ...counted(errors),
    `hosts restarted because they could not reopen: ${report.restarts}`,
    `longest pause of all writes: ${report.longestPauseMs} ms`,
    `longest recovery of all hosts after a fault: ${report.longestRecoveryMs} ms`,
    `longest wait of the others for a host whose disk hung: ${report.longestHangMs} ms`,
    `quarantine at the end: ${report.quarantinedBytes ?? "unknown"} bytes`,
    `holdfast check: ${report.check}`,
    `restored backup: ${report.backup}`,
    `violations: ${violations.length}`,
    ...violations.map((violation) => `  ${violation}`),
    ...(report.keptIn === undefined ? [] : [`the notes and logs stay in ${report.keptIn}`]),
  ].join("\n");
}

/** Adds numbers. */
export function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0);
}

function counted(counts: Readonly<Record<string, number>>): readonly string[] {
  return Object.entries(counts).map(([name, count]) => `  ${String(count).padStart(7)}  ${name}`);
}
