import type { IncomingHttpHeaders } from "node:http";
import type { OpenObjectOptions } from "@holdfast/object-store";
import { cacheDirectives } from "@holdfast/origins/internal";

/**
 * Interprets the `Cache-Control` of a request (RFC 9111, 5.2.1). Only `no-cache` requires validation by the origin. apt and pip send
 * `max-age=0` for every index, and still get the stored one from a cache that is cut off from its origin (4.2.4).
 */
export function wantedFreshness({
  "cache-control": control,
  pragma,
}: IncomingHttpHeaders): Pick<OpenObjectOptions, "maxAgeMs" | "allowStale"> {
  if (cacheDirectives(control ?? pragma).has("no-cache")) return { maxAgeMs: 0, allowStale: false };
  const seconds = cacheDirectives(control).get("max-age") ?? "";
  return /^\d+$/.test(seconds) ? { maxAgeMs: Number(seconds) * 1000 } : {};
}
