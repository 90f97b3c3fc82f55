/* The ports and limits of a compactor. */
import type { Clock, Logger } from "@holdfast/environment";
import type { ServerSessions } from "@holdfast/net-reliable";
import type { VolumeSizes } from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";

/** Options of the compactor. */
export interface CompactorOptions {
  readonly committer: Committer;
  readonly clock: Clock;
  /** Sends a job to a member. */
  readonly call: ServerSessions["call"];
  /** Members that may work: joined and connected. */
  readonly workers: () => readonly bigint[];
  readonly limits: CompactorLimits;
  readonly sizes: Pick<VolumeSizes, "segmentBlocks" | "grantBlocks">;
  /** Blocks of the volume that belong to extents. */
  readonly dataBlocks: number;
  /** True while blocks of former members may still be recovered. `Compactor.freed` is called when an attempt ends, successful or not. */
  readonly isSpaceComing: () => boolean;
  /** Called when a request waits for blocks, and repeatedly while free space is short. */
  readonly onSpaceWanted?: () => void;
  /** Evicts cached objects. Resolves with true if that freed blocks. */
  readonly shrinkCaches?: () => Promise<boolean>;
  /** Called when planning cannot go on: the server must stop. */
  readonly onFatal: (error: unknown) => void;
  readonly log: Logger;
}

/** Limits of compaction. */
export interface CompactorLimits {
  /** The maximum number of jobs that one member runs at a time. */
  readonly jobsPerMember: number;
  /** The number of level-0 segments at which writers wait for compaction. */
  readonly levelZeroMax: number;
}

/** Two jobs keep a member busy without starving its own work; reads stay bounded by 20 overlapping runs. */
export const DEFAULT_COMPACTOR_LIMITS: CompactorLimits = { jobsPerMember: 2, levelZeroMax: 20 };
