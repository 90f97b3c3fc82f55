/* How slow is the disk? */
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { ok, problem, type Verdict } from "./finding.ts";
import type { Turn } from "./meeting.ts";

/** Medians for one block. */
export interface DiskTimes {
  readonly readMs: number;
  /** A durable write after one of the same host. */
  readonly writeMs: number;
  /** A durable write after one of another host. Absent if no other host took part. */
  readonly writeInTurnsMs?: number;
}

/** A lock that changes hands costs several round trips, and a write only one. Less than this is not worth a change. */
const HANDOVER = { factor: 2, leastMs: 5 } as const;

/** Other work delays both writes of a turn alike. So only a lock makes the first one slower in this share of the turns. */
const HANDOVER_SHARE = 0.8;

const LOCK_REMEDY =
  'on Ceph, create the image with "rbd create --image-shared". To change an image, stop its users and run "rbd feature disable POOL/IMAGE fast-diff object-map exclusive-lock". On a SAN, let all hosts use the same controller';

/** The times of the turns. */
export function diskTimes(turns: readonly Turn[], othersCount: number): DiskTimes {
  const median = (name: keyof Turn): number => {
    const sorted = turns.map((turn) => turn[name]).toSorted((one, other) => one - other);
    return Math.round(100 * (sorted[Math.floor(sorted.length / 2)] ?? 0)) / 100;
  };
  return {
    readMs: median("readMs"),
    writeMs: median("secondWriteMs"),
    ...(othersCount > 0 && { writeInTurnsMs: median("firstWriteMs") }),
  };
}

/** @param othersCount - Hosts that took turns with this one. */
export function diskVerdict(turns: readonly Turn[], othersCount: number): Verdict {
  const { readMs, writeMs, writeInTurnsMs } = diskTimes(turns, othersCount);
  const inTurns = writeInTurnsMs === undefined ? "" : `, ${msText(writeInTurnsMs)} after another host's`;
  const times = `a read takes ${msText(readMs)}, a durable write ${msText(writeMs)}${inTurns}`;
  const handovers = turns.filter(
    ({ firstWriteMs, secondWriteMs }) =>
      firstWriteMs >= Math.max(HANDOVER.factor * secondWriteMs, secondWriteMs + HANDOVER.leastMs),
  );
  if (othersCount > 0 && handovers.length >= HANDOVER_SHARE * turns.length)
    return problem(`${times}: the disk has an exclusive lock that moves between the hosts`, LOCK_REMEDY);
  const heartbeats =
    Math.max(readMs, writeMs, writeInTurnsMs ?? 0) / DEFAULT_MEMBER_TIMING.quorum.heartbeatMs;
  if (heartbeats < 1) return ok(`${times}; the default timing fits`);
  // From two heartbeats on, members warn with `device.slow`.
  if (heartbeats < 2) return ok(`${times}; members lengthen their waits for that by themselves`);
  return problem(
    `${times}: every put is that slow, and a fail-over takes many seconds`,
    `use a faster disk, or multiply the timing of all members: --timing ${Math.ceil(heartbeats)}`,
  );
}

function msText(ms: number): string {
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}
