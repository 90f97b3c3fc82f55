/* The progress of a replication, for each active dataset. */
import { visible } from "@holdfast/environment";
import type { ReplicationEvent } from "@holdfast/replication";
import { formatDuration, formatSize } from "@holdfast/text";
import { printAboveProgress, Progress } from "../output/progress.ts";

/** Shows what happens. */
export interface ReplicationProgress {
  show(event: ReplicationEvent, dataset: string): void;
  stop(): void;
}

/** Progress is shown only for transfers that take longer than this. */
const FIRST_LINE_MS = 1000;

/** How progress is shown. */
export interface ProgressSettings {
  readonly isQuiet: boolean;
  /** False if other runs write to the same terminal: redrawn lines would cover theirs. */
  readonly isAlone: boolean;
}

/** Progress of one run. */
export function showReplication({ isQuiet, isAlone }: ProgressSettings): ReplicationProgress {
  if (isQuiet) return { show: () => {}, stop: () => {} };
  const active = new Map<string, Progress>();
  return {
    show(event, dataset) {
      switch (event.type) {
        case "planned":
          return;
        case "step": {
          if (active.has(dataset)) return;
          const progress = new Progress({ mayRedraw: isAlone, firstLineMs: FIRST_LINE_MS });
          active.set(dataset, progress);
          if (progress.isRedrawn) progress.show(visible(`${dataset}: sends ${event.to.name}`));
          return;
        }
        case "progress":
          return active.get(dataset)?.show(visible(`${dataset}: ${formatProgress(event)}`));
        case "retry":
          return printAboveProgress(
            visible(`${dataset}: ${event.error.message}; next try in ${formatDuration(event.waitMs)}`),
          );
        case "finished":
          active.get(dataset)?.end();
          active.delete(dataset);
      }
    },
    stop() {
      for (const progress of active.values()) progress.end();
    },
  };
}

function formatProgress(event: Extract<ReplicationEvent, { type: "progress" }>): string {
  const { bytes, expectedBytes, bytesPerSecond, to } = event;
  const speed = `${sizeOf(bytesPerSecond)}/s`;
  if (expectedBytes === undefined || expectedBytes <= bytes) return `${to.name}  ${sizeOf(bytes)}, ${speed}`;
  const left =
    bytesPerSecond > 0 ? `, ${formatDuration((1000 * (expectedBytes - bytes)) / bytesPerSecond)} left` : "";
  const percent = Math.floor((100 * bytes) / expectedBytes);
  return `${to.name}  ${sizeOf(bytes)} of about ${sizeOf(expectedBytes)} (${percent} %), ${speed}${left}`;
}

/** Formats a size for display. */
export function sizeOf(bytes: number): string {
  return formatSize(BigInt(Math.round(bytes)));
}
