/* What release 0.7 cannot read is written only from format 8 on (docs/internals/protocols/releases.md). */
import { HoldfastError, visible } from "@holdfast/environment/internal";

/** The first format of a volume that may hold all values. */
export const VALUES_FORMAT = 8;

/** What a writer knows of the format of its volume. */
export interface FormatState {
  /** The names of the processes for which the volume keeps an earlier format. Undefined once it has the format of this release. */
  readonly olderProcesses: string | undefined;
}

/** For values that are not written to a volume, or only after {@link checkFormat}. */
export const PRESENT_FORMAT: FormatState = { olderProcesses: undefined };

/** A write needs the format of this release, and processes of an earlier release still use the volume. */
export class UpgradePendingError extends HoldfastError<
  "ERR_HOLDFAST_UPGRADE_PENDING",
  { readonly olderProcesses: string }
> {
  static override readonly name: string = "UpgradePendingError";

  constructor(what: string, olderProcesses: string) {
    const wait =
      olderProcesses === ""
        ? "its last processes have just left, so try again in a few seconds"
        : `it can be stored a few seconds after these processes have ended: ${olderProcesses}`;
    const message = `${what}, which an earlier release of Holdfast cannot read; ${wait}`;
    super("ERR_HOLDFAST_UPGRADE_PENDING", "usage", visible(message), { olderProcesses });
  }
}

/**
 * @param what - What needs the format, as in "value.at is a Float16Array". Undefined if nothing does.
 * @throws {@link UpgradePendingError}
 */
export function checkFormat({ olderProcesses }: FormatState, what: string | undefined): void {
  if (what !== undefined && olderProcesses !== undefined) throw new UpgradePendingError(what, olderProcesses);
}
