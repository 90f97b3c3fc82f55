import type { CacheWait } from "@holdfast/object-store";

/** A healthy fetch from a slow origin may keep a reader waiting this long. */
const ORDINARY_FETCH_MS = 10_000;

/** True if a wait deserves a warning. */
export function isNotableWait({ reason, waitedMs }: CacheWait): boolean {
  return reason !== "busy" || waitedMs >= ORDINARY_FETCH_MS;
}
