/* What the callers of one simulated queue share. */
import type { Clock } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets/internal";
import type { RandomStream } from "../world/random-stream.ts";
import type { Court, LimitJudge } from "./limit-judge.ts";
import type { QueueJudge } from "./queue-judge.ts";

/** The pause after an error, and between two looks at a worker that is gone. */
export const PAUSE_MS = 300;

/** One member's part in the run. */
export interface QueueRun {
  readonly items: Dataset;
  readonly clock: Clock;
  readonly random: RandomStream;
  readonly court: Court;
  readonly judge: QueueJudge;
  /** Undefined if the queue is plain. */
  readonly limits: LimitJudge | undefined;
  readonly count: (event: string) => void;
}
