/*
 * The boundary between the side that talks to the kernel and the side that runs the file system. Calls and results are JSON, and each call may be
 * repeated, so the second side can be a process that is replaced at any moment.
 */
import type { Attributes, FolderEntry, Usage } from "./file-system.ts";

/** `file` numbers an opening. It is in use from "open" to "close", even if the opening failed. */
export type Call =
  | { readonly type: "stat"; readonly path: string }
  | {
      readonly type: "list";
      readonly path: string;
      readonly after: string | undefined;
      readonly limit: number;
    }
  | { readonly type: "open"; readonly file: number; readonly path: string; readonly version: string }
  | {
      readonly type: "read";
      readonly file: number;
      readonly offset: number;
      readonly size: number;
      readonly unique: string;
    }
  | { readonly type: "close"; readonly file: number }
  | { readonly type: "usage" };

/** The call of one type. */
export type CallOf<T extends Call["type"]> = Extract<Call, { type: T }>;

/** The result of each type of call. */
export interface Results {
  readonly stat: Attributes | undefined;
  /** Fewer than `limit` entries end the listing. */
  readonly list: readonly FolderEntry[];
  readonly open: void;
  /** The backend has answered request `unique` at the device itself, so data never passes between processes. */
  readonly read: void;
  readonly close: void;
  readonly usage: Usage;
}

/** Runs calls. */
export interface Backend {
  /** Resolves when calls are served. */
  readonly started: Promise<void>;
  readonly servingPid: number | undefined;
  /** @throws Refusal */
  call<C extends Call>(call: C, signal: AbortSignal): Promise<Results[C["type"]]>;
  /** Closes all files. */
  stop(): Promise<void>;
}

/** For calls that nobody cancels. */
export const NEVER: AbortSignal = new AbortController().signal;
