import { HoldfastError, visible } from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";

/** A fence that was chosen by name cannot work here. It is reported when the volume is opened, before the fence is needed. */
export class FenceSetupError extends HoldfastError<
  "ERR_HOLDFAST_FENCE_SETUP",
  { readonly problem: string; readonly remedy: string }
> {
  static override readonly name: string = "FenceSetupError";

  constructor(facts: { readonly problem: string; readonly remedy: string }, options?: ErrorOptions) {
    const { problem, remedy } = facts;
    const message = visible(`the fence cannot work: ${problem}; ${remedy}`);
    super("ERR_HOLDFAST_FENCE_SETUP", "usage", message, { problem, remedy }, options);
  }
}

/** @throws {@link FenceSetupError} on a system that can run no fence. */
export function checkFencesWork(): void {
  if (!currentHost().isPosix)
    throw new FenceSetupError({
      problem: `it needs the programs and process groups of POSIX, which ${currentHost().name} lacks`,
      remedy: "use none: one host with a local disk needs no fence",
    });
}

/** Gives the option `cannotStart` of `runProgram`, with a remedy such as "install ceph-common". */
export function advising(remedy: string): (program: string, cause: Error) => FenceSetupError {
  return (program, cause) =>
    new FenceSetupError({ problem: `${program} cannot be run: ${cause.message}`, remedy }, { cause });
}
