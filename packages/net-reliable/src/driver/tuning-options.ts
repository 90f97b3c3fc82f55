/*
 * Checks the field names of the options that are merged with their defaults. After the merge, a misspelt name would be
 * ignored silently.
 */
import type { OptionChecks } from "@holdfast/environment";
import { checkUnknownFields, objectWith } from "@holdfast/environment/stable";
import { DEFAULT_SESSION_LIMITS } from "../limits.ts";
import { DEFAULT_STREAM_LIMITS } from "../streams/stream-limits.ts";
import { DEFAULT_SESSION_TIMING } from "../timing.ts";

/** The validators of the tuning options that the client and the server of a session both accept. */
export const TUNING_OPTIONS: OptionChecks<Record<"timing" | "limits" | "streamLimits", object>> = {
  timing: namedLike(DEFAULT_SESSION_TIMING),
  limits: namedLike(DEFAULT_SESSION_LIMITS),
  streamLimits: namedLike(DEFAULT_STREAM_LIMITS),
};

function namedLike(defaults: object): (name: string, value: unknown) => void {
  return (name, value) => {
    objectWith()(name, value);
    checkUnknownFields(name, Object(value), defaults);
  };
}
