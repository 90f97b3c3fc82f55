/*
 * Checks the arguments of `fence` and `tune`, for local and remote callers alike.
 */
import {
  checkBoolean,
  checkSignal,
  objectWith,
  type OptionChecks,
  optionsOf,
  textUpTo,
} from "@holdfast/environment/internal";
import { checkVotes, NAME_BYTES_MAX, type TuneRequest } from "@holdfast/volume/internal";

/** How to fence a member. */
export interface FenceOptions {
  /** Fences the member even if it is connected. */
  readonly force?: boolean;
  /** Asserts that the member's process has exited, so it cannot read either. Its locks are then released without waiting for its lease. */
  readonly hasEnded?: boolean | undefined;
  /** The operator's name, for display; at most 128 bytes of UTF-8. */
  readonly operator: string;
  /** Cancels the wait. */
  readonly signal?: AbortSignal;
}

/** A change to the number of votes that a volume requires. */
export interface TuneChange {
  /** Voters that must agree before one campaigns, 1 … 64. */
  readonly votes: number;
  /** Applies the change even if fewer voters are members. */
  readonly force?: boolean;
}

const FENCE_OPTIONS: OptionChecks<FenceOptions> = {
  force: checkBoolean,
  hasEnded: checkBoolean,
  operator: textUpTo(NAME_BYTES_MAX),
  signal: checkSignal,
};

const TUNE_CHANGE: OptionChecks<TuneChange> = {
  votes: (_name, value) => checkVotes(value as number),
  force: checkBoolean,
};

/** The checked options of `fence`. */
export function fenceOptionsOf(given: FenceOptions): FenceOptions & { readonly force: boolean } {
  objectWith()("options", given);
  const options = optionsOf(given, FENCE_OPTIONS);
  FENCE_OPTIONS.operator("operator", options.operator);
  return { force: false, ...options };
}

/** The request for the argument `change` of `tune`. */
export function tuneRequestOf(change: TuneChange): TuneRequest {
  objectWith()("change", change);
  const { votes, force: isForced = false } = optionsOf(change, TUNE_CHANGE, "change");
  checkVotes(votes);
  return { votes, isForced };
}
