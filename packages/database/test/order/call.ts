/* One call of a random program. */
import type { Handles } from "./world.ts";

/** The items of one dataset or store. A long value stands as its short form. */
export type Model = Map<string, string>;

export interface Call {
  /** The part of the database that it uses. */
  readonly part: string;
  readonly isWrite: boolean;
  /** True if the rule promises no order to later calls, so that the program awaits it. */
  readonly isAwaited?: boolean;
  /** True if it takes a signal. */
  readonly isCancellable?: boolean;
  make(handles: Handles, context: Context): Promise<unknown>;
  /** Gives the result, or the code of the error. */
  apply(model: Model): unknown;
  toString(): string;
}

interface Context {
  readonly signal: AbortSignal | undefined;
  /** Differs from program to program. */
  readonly tag: string;
}
