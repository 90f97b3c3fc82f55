/* What the suite and its process say to each other. */
import type { Durations } from "../mixes/orders.ts";

/** The argument of the process. */
export interface Setting {
  /** The path of the bundle. */
  readonly module: string;
  readonly folder: string;
  readonly backup: string | undefined;
  readonly keysCount: number;
}

/** "step" makes one put and sends it. "write" begins the steady puts, and "rest" ends them. Each is answered with a {@link Look}. */
export type Order = "step" | "write" | "rest" | "look";

/** What the process has done since its last answer. */
export interface Look {
  readonly elapsedMs: number;
  readonly processorUs: number;
  readonly wakesCount: number;
  readonly putsCount: number;
  readonly puts: Durations;
}
