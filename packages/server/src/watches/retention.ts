/* How much of a log is kept. A log is cut into stretches, and the oldest go first. */
import { MIB } from "@holdfast/environment/internal";
import { type LogRecord, STRETCHES_MAX } from "@holdfast/volume/internal";

/** Changes are kept for this long, and a log outlasts its last watcher by as much: time for a restart. */
export const RETENTION_MS = 600_000;

/** Ages are noted and checked this often. */
export const REVIEW_MS = 60_000;

/** All logs together keep 1/n of the volume. */
const VOLUME_SHARE = 32;

const LOG_BYTES_MAX = 64 * MIB;

/** On a full volume, a log keeps only enough for watchers that keep up (J8). */
const SCARCE_BYTES = MIB / 4;

/** The number of stretches in a full log. Each costs a commit, and a new server has to read about one. */
const STRETCHES_PER_LOG = 8;

/** The state of a log beside its record. */
export interface LogState {
  readonly head: bigint;
  /** Bytes of the rows after the last stretch. */
  readonly looseBytes: number;
  readonly keptBytes: number;
  readonly nowMs: number;
}

/** Bytes that one log keeps: an equal part, or all that the others leave unused. */
export function keptBytesOf(volume: {
  readonly sizeBytes: bigint;
  readonly logCount: number;
  readonly othersBytes: number;
  readonly isFull: boolean;
}): number {
  const totalBytes = Number(volume.sizeBytes) / VOLUME_SHARE;
  const shareBytes = Math.max(totalBytes / Math.max(1, volume.logCount), totalBytes - volume.othersBytes);
  return Math.min(shareBytes, volume.isFull ? SCARCE_BYTES : LOG_BYTES_MAX);
}

/**
 * The distance between two times, used as an age. A time far in the future counts as old; otherwise one wrong clock could keep a log for
 * years.
 */
export function distanceMs(oneMs: number, otherMs: number): number {
  return Math.abs(oneMs - otherMs);
}

/** The place up to which a record accounts for rows. */
export function recordedPlace({ stretches, floor }: LogRecord): bigint {
  return stretches.at(-1)?.last ?? floor;
}

/** The record with a new stretch if one is due, and without those that are no longer kept. The same object if nothing changes. */
export function retained(record: LogRecord, { head, looseBytes, keptBytes, nowMs }: LogState): LogRecord {
  const stretches = [...record.stretches];
  const isOld = distanceMs(nowMs, stretches.at(-1)?.endedMs ?? -Infinity) >= REVIEW_MS;
  const isDue = looseBytes > 0 && (isOld || looseBytes >= keptBytes / STRETCHES_PER_LOG);
  let laterBytes = stretches.reduce((sum, { sizeBytes }) => sum + sizeBytes, looseBytes);
  if (isDue) {
    const joinedBytes = stretches.length === STRETCHES_MAX ? (stretches.pop()?.sizeBytes ?? 0) : 0;
    stretches.push({ last: head, sizeBytes: joinedBytes + looseBytes, endedMs: nowMs });
  }
  let { floor } = record;
  for (const { last, sizeBytes, endedMs } of stretches) {
    laterBytes -= sizeBytes;
    if (laterBytes < keptBytes && distanceMs(nowMs, endedMs) < RETENTION_MS) break;
    floor = last;
  }
  if (!isDue && floor === record.floor) return record;
  return { ...record, floor, stretches: stretches.filter(({ last }) => last > floor) };
}
