/* The option `whenAborted`. Frameworks abort a subscription at each disconnect, and report any error that follows as a fault. */
import { oneOf, type OptionChecks, type SignalOptions } from "@holdfast/environment/internal";
import type { AbortOptions } from "../types/watch.ts";

/** The checks of {@link AbortOptions}. */
export const ABORT_OPTIONS: OptionChecks<AbortOptions> = { whenAborted: oneOf("throw", "end") };

/** True once a stream with these options must end without an error. */
export function hasEndedAtSignal({ signal, whenAborted }: AbortOptions & SignalOptions): boolean {
  return whenAborted === "end" && signal?.aborted === true;
}
