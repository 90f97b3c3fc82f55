import type { DatasetProperties } from "@holdfast/item-store";
import type { PropertyChanges } from "../calls/dataset-calls.ts";

/** Checked properties as they travel. */
export function sentProperties({
  readOnly: isReadOnly,
  placeholder: isPlaceholder,
  user = {},
}: DatasetProperties): PropertyChanges {
  return { isReadOnly, isPlaceholder, user };
}
