/* Judges the latency of the disk. */
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { ok, problem, type Verdict } from "./finding.ts";
import type { Trial } from "./meeting.ts";

/** The median latencies of requests for one block. */
export interface DiskTimes {
  readonly readMs: number;
  /** A durable write that follows a write by the same host. */
  readonly writeMs: number;
  /** A durable write that follows a write by another host. Absent if no other host took part. */
  readonly writeInTurnsMs?: number;
}

/**
 * How much slower a write after another host's must be to indicate an exclusive lock in the storage. Moving such a lock costs several
 * round trips, and a write only one. A smaller difference is not worth fixing.
 */
const HANDOVER = { factor: 2, leastMs: 5 } as const;

/** The share of trials whose first write must be slower. Unrelated load delays both writes alike, so only a lock reaches this share. */
const HANDOVER_SHARE = 0.8;

const LOCK_REMEDY =
  'on Ceph, create the image with "rbd create --image-shared". To change an image, stop its users and run "rbd feature disable POOL/IMAGE fast-diff object-map exclusive-lock". On a SAN, let all hosts use the same controller';

/** The median latencies of the trials. */
export function diskTimes(trials: readonly Trial[], othersCount: number): DiskTimes {
  const median = (name: keyof Trial): number => {
    const sorted = trials.map((trial) => trial[name]).toSorted((one, other) => one - other);
    return Math.round(100 * (sorted[Math.floor(sorted.length / 2)] ?? 0)) / 100;
  };
  return {
    readMs: median("readMs"),
    writeMs: median("secondWriteMs"),
    ...(othersCount > 0 && { writeInTurnsMs: median("firstWriteMs") }),
  };
}

/**
 * Judges the disk by the trials.
 * @param othersCount - The number of other hosts that took part.
 */
export function diskVerdict(trials: readonly Trial[], othersCount: number): Verdict {
  const { readMs, writeMs, writeInTurnsMs } = diskTimes(trials, othersCount);
  const afterOther = writeInTurnsMs === undefined ? "" : `, ${msText(writeInTurnsMs)} after another host's`;
  const times = `a read takes ${msText(readMs)}, a durable write ${msText(writeMs)}${afterOther}`;
  const handovers = trials.filter(
    ({ firstWriteMs, secondWriteMs }) =>
      firstWriteMs >= Math.max(HANDOVER.factor * secondWriteMs, secondWriteMs + HANDOVER.leastMs),
  );
  if (othersCount > 0 && handovers.length >= HANDOVER_SHARE * trials.length)
    return problem(`${times}: the disk has an exclusive lock that moves between the hosts`, LOCK_REMEDY);
  const heartbeats =
    Math.max(readMs, writeMs, writeInTurnsMs ?? 0) / DEFAULT_MEMBER_TIMING.quorum.heartbeatMs;
  if (heartbeats < 1) return ok(`${times}; the default timing fits`);
  // At a latency of two heartbeat intervals or more, members warn with `device.slow`.
  if (heartbeats < 2) return ok(`${times}; members lengthen their waits for that by themselves`);
  return problem(
    `${times}: every put is that slow, and a fail-over takes many seconds`,
    `use a faster disk, or multiply the timing of all members: --timing ${Math.ceil(heartbeats)}`,
  );
}

function msText(ms: number): string {
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}
