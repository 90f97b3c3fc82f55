/*
 * What a run and a worker tell each other: one JSON object a line.
 */
import type { Happening } from "@holdfast/real-faults/workload";

/** The first order to a worker. */
export interface Settings {
  readonly type: "start";
  /** Of this boot. Its members are NAME-1, NAME-2 and so on. */
  readonly name: string;
  readonly url: string;
  readonly timingFactor: number;
  /** The address of a continuous backup. */
  readonly backup: string | undefined;
  /** Of `openVolume`. */
  readonly options: Readonly<Record<string, unknown>>;
}

/** From the run to a worker. */
export type Order =
  | Settings
  /** The oldest awaited note is in the record. */
  | { readonly type: "noted" }
  /** The operator confirms the end of a member. */
  | { readonly type: "confirm"; readonly rid: string }
  | { readonly type: "measure" }
  | { readonly type: "end" };

/** From a worker to the run. */
export type Message =
  | { readonly type: "started" }
  | {
      readonly type: "note";
      readonly member: string;
      readonly happening: Happening;
      readonly isAwaited?: true;
    }
  | { readonly type: "joined"; readonly member: string; readonly rid: string }
  | { readonly type: "serving"; readonly isServing: boolean }
  /** An error that a fault explains has ended a member, or an attempt to open. */
  | { readonly type: "failed"; readonly code: string }
  | { readonly type: "confirmed"; readonly rid: string }
  | { readonly type: "measured"; readonly quarantinedBytes: number }
  | { readonly type: "closed" };
