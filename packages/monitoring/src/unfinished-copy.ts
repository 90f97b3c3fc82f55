import { copyMarkOf } from "@holdfast/environment/internal";
import type { DatasetInfo } from "@holdfast/item-store";

/** True if the volume with this `main` holds only a part of a restore or of a first copy. */
export function isUnfinishedCopy({ user, isPlaceholder, isReceiving }: DatasetInfo): boolean {
  const mark = copyMarkOf(user);
  const isFirstRun = mark?.isUnfinished === true && mark.wholeMs === undefined;
  return isFirstRun ? isPlaceholder || isReceiving : isPlaceholder && isReceiving;
}
