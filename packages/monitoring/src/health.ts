/* The health of a database, as `db.status()` and `holdfast status` report it. */
import { BLOCK_BYTES, withoutSecrets } from "@holdfast/environment";
import {
  type ContinuousBackupStatus,
  type RecentError,
  roomBlocksOf,
  type StatusReply,
} from "@holdfast/volume/internal";
import { durabilityOf, type ProcessDurability } from "./durability.ts";
import type { QueueStatus } from "./queues.ts";
import { textOf } from "./warning.ts";
import { problemsOf } from "./warnings.ts";
import type { Contents } from "./work.ts";
import type { WorkStatus } from "./work-words.ts";
import { locationOf } from "./volume-names.ts";

/** The state of a database. It is plain JSON; times are milliseconds since 1970. */
export interface DatabaseStatus {
  /** The database's folder, or the path or URL of its volume. */
  readonly location: string;
  /** True if there are no `problems`. */
  readonly isHealthy: boolean;
  /** The current problems, in sentences. */
  readonly problems: readonly string[];
  /** The size of the volume, without its fixed parts. */
  readonly sizeBytes: number;
  /** The part of `sizeBytes` that is not free. */
  readonly usedBytes: number;
  /** About this much new data still fits, with the growth of a folder. Free space that is reserved or in small pieces does not count. */
  readonly roomBytes: number;
  /** The size to which the file of a folder can grow, within `maxSizeBytes` and the free space of the disk. Absent for other volumes. */
  readonly limitBytes?: number;
  /** The processes that have the database open. */
  readonly processes: readonly ProcessStatus[];
  /** When the last backup was completed; absent if none is recorded. */
  readonly lastBackupMs?: number;
  /** The continuous backup; absent if the database has none. */
  readonly backup?: ContinuousBackupStatus;
  /** The warnings and errors of the serving process in the last day, newest first. */
  readonly recentErrors: readonly RecentError[];
  /** The job queues, sorted by their number of failed jobs, highest first. Absent if there are none. */
  readonly queues?: readonly QueueStatus[];
  /** Up to 100 unfinished migrations and builds of indexes. Absent if there are none. */
  readonly work?: readonly WorkStatus[];
}

/** A process that has a database open. */
export interface ProcessStatus extends ProcessDurability {
  /** Host and process id, unless the process has chosen a name. */
  readonly name: string;
  /** True for the one process that coordinates the others. */
  readonly isServer: boolean;
  /** False while the process is paused, or has died and is not removed yet. */
  readonly isConnected: boolean;
}

/** The health from a server's status, or of a volume that no process has open. */
export function healthOf(
  status: StatusReply,
  url: string,
  { queues, work, problems: own }: Contents,
): DatabaseStatus {
  const { totalBlocks, freeBlocks, server, lastBackupMs, recentErrors = [] } = status;
  const problems = [...problemsOf(status, url), ...own].map(textOf);
  // If the volume has no server, its recorded members are processes that were killed, so none is listed.
  const members = server === 0n ? [] : status.members;
  return {
    location: withoutSecrets(locationOf(url)),
    isHealthy: problems.length === 0,
    problems,
    sizeBytes: Number(totalBlocks) * BLOCK_BYTES,
    usedBytes: Number(totalBlocks - freeBlocks) * BLOCK_BYTES,
    roomBytes: roomBlocksOf(status) * BLOCK_BYTES,
    ...(status.limitBytes !== undefined && { limitBytes: status.limitBytes }),
    processes: members.map((member) => ({
      name: member.name,
      isServer: member.rid === server,
      isConnected: member.isConnected,
      ...durabilityOf(member),
    })),
    ...(lastBackupMs === undefined ? {} : { lastBackupMs }),
    ...(status.backup && { backup: status.backup }),
    recentErrors,
    ...(queues.length > 0 && { queues }),
    ...(work.length > 0 && { work }),
  };
}

/** The health of a database whose state cannot be read. */
export function unknownHealth(url: string, problem: string): DatabaseStatus {
  const location = withoutSecrets(locationOf(url));
  return {
    location,
    isHealthy: false,
    problems: [problem],
    sizeBytes: 0,
    usedBytes: 0,
    roomBytes: 0,
    processes: [],
    recentErrors: [],
  };
}
