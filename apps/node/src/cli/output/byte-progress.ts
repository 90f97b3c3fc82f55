/* The progress of a transfer: its size, its rate and the time that is left. */
import { defer, visible } from "@holdfast/environment/internal";
import type { ObjectProgress } from "@holdfast/object-store";
import { formatDuration, formatSize } from "@holdfast/text";
import { toJson } from "./output.ts";
import { Progress, REDRAW_EVERY_MS } from "./progress.ts";

/** How progress is shown. */
export interface ProgressStyle {
  readonly isQuiet: boolean;
  readonly isJson: boolean;
}

/** The size and rate of a transfer. */
export interface Transfer {
  readonly bytes: number;
  readonly seconds: number;
  readonly bytesPerSecond: number;
}

/** Runs `work`, and shows its progress. A timer drives the display, so a stalled transfer shows a falling rate. */
export async function withByteProgress<T>(
  what: string,
  { isQuiet, isJson }: ProgressStyle,
  work: (report: (progress: ObjectProgress) => void) => Promise<T>,
): Promise<readonly [result: T, transfer: Transfer]> {
  const display = new Progress({ mayRedraw: !isJson });
  const startMs = performance.now();
  let latest: ObjectProgress = { doneBytes: 0, totalBytes: undefined };
  const transfer = (): Transfer => {
    const seconds = Math.ceil(performance.now() - startMs) / 1000;
    return { bytes: latest.doneBytes, seconds, bytesPerSecond: Math.round(latest.doneBytes / seconds) };
  };
  const show = (): void => {
    const { bytesPerSecond } = transfer();
    const text = `${visible(what)}: ${progressText(latest, bytesPerSecond)}`;
    display.show(isJson ? toJson({ progress: { ...latest, bytesPerSecond } }) : text);
  };
  const timer = isQuiet ? undefined : setInterval(show, REDRAW_EVERY_MS);
  using _ = defer(() => {
    clearInterval(timer);
    display.end();
  });
  const result = await work((progress) => {
    latest = progress;
  });
  return [result, transfer()];
}

/** Reports the sum of the lengths that it is given. */
export function byteCounter(report: (progress: ObjectProgress) => void): (sizeBytes: number) => void {
  let doneBytes = 0;
  return (sizeBytes) => report({ doneBytes: (doneBytes += sizeBytes), totalBytes: undefined });
}

/** `1.5 GiB in 3.0 s, 512 MiB/s`; only the size if the time is too short for a rate. */
export function transferText({ bytes, seconds, bytesPerSecond }: Transfer): string {
  const size = formatSize(bytes);
  return seconds < 0.1 ? size : `${size} in ${seconds.toFixed(1)} s, ${formatSize(bytesPerSecond)}/s`;
}

function progressText({ doneBytes, totalBytes = 0 }: ObjectProgress, bytesPerSecond: number): string {
  const rate = `${formatSize(bytesPerSecond)}/s`;
  if (totalBytes === 0) return `${formatSize(doneBytes)}, ${rate}`;
  const left =
    bytesPerSecond === 0
      ? ""
      : `, ${formatDuration((1000 * (totalBytes - doneBytes)) / bytesPerSecond)} left`;
  return `${formatSize(doneBytes)} of ${formatSize(totalBytes)} (${Math.floor((100 * doneBytes) / totalBytes)} %), ${rate}${left}`;
}
