/* Progress of a transfer on stderr: one line that is rewritten on a terminal, else a line every few seconds. */
import { visible } from "@holdfast/environment";
import type { ObjectProgress } from "@holdfast/object-store";
import { formatDuration, formatSize } from "@holdfast/text";
import { standardError, toJson } from "./output.ts";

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

const REDRAW_EVERY_MS = 250;
const LINE_EVERY_MS = 5000;
const ERASE_LINE = "\u001B[2K";

/** Runs `work`, and shows its progress. A timer drives the display, so a stalled transfer shows a falling rate. */
export async function withByteProgress<T>(
  what: string,
  { isQuiet, isJson }: ProgressStyle,
  work: (report: (progress: ObjectProgress) => void) => Promise<T>,
): Promise<readonly [result: T, transfer: Transfer]> {
  const output = standardError();
  const isRedrawn = output.isTTY && !isJson;
  const startMs = performance.now();
  let latest: ObjectProgress = { doneBytes: 0, totalBytes: undefined };
  const transfer = (): Transfer => {
    const seconds = Math.ceil(performance.now() - startMs) / 1000;
    return { bytes: latest.doneBytes, seconds, bytesPerSecond: Math.round(latest.doneBytes / seconds) };
  };
  const show = (): void => {
    const { bytesPerSecond } = transfer();
    const text = `${visible(what)}: ${progressText(latest, bytesPerSecond)}`;
    // The cursor rests at the start of the line, so that a warning overwrites it.
    if (isRedrawn) output.write(`${ERASE_LINE}${text.slice(1 - (output.columns || 80))}\r`);
    else output.write(`${isJson ? toJson({ progress: { ...latest, bytesPerSecond } }) : text}\n`);
  };
  const timer = isQuiet ? undefined : setInterval(show, isRedrawn ? REDRAW_EVERY_MS : LINE_EVERY_MS);
  try {
    const result = await work((progress) => {
      latest = progress;
    });
    return [result, transfer()];
  } finally {
    clearInterval(timer);
    if (isRedrawn && !isQuiet) output.write(ERASE_LINE);
  }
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
