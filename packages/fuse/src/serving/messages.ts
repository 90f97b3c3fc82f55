/*
 * What a supervisor and its serving process say to each other, over the IPC channel of Node.js.
 */
import type { ErrorCategory } from "@holdfast/environment";
import type { Call } from "../backend.ts";
import type { Errno } from "../errno.ts";

/** Names the descriptor of /dev/fuse in a serving process. */
export const DEVICE_VARIABLE = "HOLDFAST_FUSE_DESCRIPTOR";

/** A serving process that has not left so long after it was told to is killed. */
export const LEAVING_MS = 10_000;

/** From the supervisor. Closing the channel tells the process to leave. */
export type Order =
  | { readonly type: "call"; readonly id: number; readonly call: Call }
  | { readonly type: "cancel"; readonly id: number }
  | { readonly type: "ping" };

/** The outcome of a call. */
export type Answer =
  | { readonly type: "result"; readonly id: number; readonly result: unknown }
  | { readonly type: "refused"; readonly id: number; readonly errno: Errno };

/** From the serving process. */
export type Report =
  | Answer
  | { readonly type: "ready" | "pong" }
  | {
      readonly type: "failed";
      readonly code: string;
      readonly category: ErrorCategory;
      readonly message: string;
    };
