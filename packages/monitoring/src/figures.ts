/* Rates and latencies for people, on the page and in the terminal. A dash stands for a figure that was not measured. */
import type { CallKind } from "@holdfast/item-store";
import { formatDuration, formatSize } from "@holdfast/text";

/** Figures older than this are shown with their age. */
const CURRENT_MS_MAX = 5000;

/** The display name of each kind of call. */
export const CALL_TITLES: Readonly<Record<CallKind, string>> = {
  read: "Uncached reads",
  write: "Writes",
  transaction: "Transactions",
  scan: "Scans",
  lock: "Lock requests",
};

/** `0.4`, `512`, `12.3k`, `1.5M`. */
export function formatRate(rate: number | undefined): string {
  if (rate === undefined) return "-";
  const rounded = Number(rate.toPrecision(rate < 100 ? 2 : 3));
  if (rounded >= 1e6) return `${rounded / 1e6}M`;
  return rounded >= 1e3 ? `${rounded / 1e3}k` : String(rounded);
}

/** `40 µs`, `1.2 ms`, `3 s`. */
export function formatLatency(ms: number | undefined): string {
  if (ms === undefined) return "-";
  const rounded = Number(ms.toPrecision(2));
  if (rounded >= 1000) return `${rounded / 1000} s`;
  return rounded >= 1 ? `${rounded} ms` : `${Math.round(rounded * 1000)} µs`;
}

/** Formats a share from 0 to 1. It rounds down, so only exactly 1 shows as 100 %. */
export function formatShare(share: number | undefined): string {
  return share === undefined ? "-" : `${Math.floor(1000 * share) / 10} %`;
}

/** `1 member`, `2 members`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** A sentence on the age of figures; none while they are current. */
export function ageText({ timeMs }: { readonly timeMs: number }, nowMs: number): readonly string[] {
  const ageMs = nowMs - timeMs;
  return ageMs > CURRENT_MS_MAX ? [`These figures are ${formatDuration(ageMs)} old.`] : [];
}

/** The most names in one sentence. */
const NAMES_MAX = 3;

/** The first names of a list, and the number of the others. */
export function namesText(names: readonly string[]): string {
  const restCount = names.length - NAMES_MAX;
  return names.slice(0, NAMES_MAX).join(", ") + (restCount > 0 ? ` and ${restCount} more` : "");
}

/** What follows the used bytes: the size, the room for new data, and the limit of a folder. */
export function sizeText({
  sizeBytes,
  roomBytes,
  limitBytes,
}: {
  readonly sizeBytes: number;
  readonly roomBytes?: number | undefined;
  readonly limitBytes?: number | undefined;
}): string {
  return [
    `used of ${formatSize(sizeBytes)}`,
    ...(limitBytes === undefined ? [] : [`limit ${formatSize(limitBytes)}`]),
    ...(roomBytes === undefined ? [] : [`${formatSize(roomBytes)} left for new data`]),
  ].join(", ");
}
