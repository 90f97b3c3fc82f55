/* Finds out whether the program uses OpenTelemetry, without loading anything if it does not. */
import type { Logger } from "@holdfast/environment";
import type { Member } from "@holdfast/member";
import { startTelemetry, type TelemetryApi } from "./telemetry.ts";

/** Version 1 of the API keeps the registered providers under this key. */
const REGISTRY = Symbol.for("opentelemetry.js.api.1");

/** An optional peer. Bundlers must not look for it, and some follow a constant. */
const API_PACKAGE: string = "@opentelemetry/api";

/** Resolves with a function that starts to report on a member and returns how to stop; undefined if the program has registered nothing. */
export async function findTelemetry(log: Logger): Promise<((member: Member) => () => void) | undefined> {
  if (!(REGISTRY in globalThis)) return undefined;
  let api: TelemetryApi;
  try {
    api = await import(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ API_PACKAGE);
  } catch (error) {
    // Another library may have brought its own copy. The volume must open all the same.
    log.warn({ event: "telemetry.unavailable", err: error }, "@opentelemetry/api cannot be loaded");
    return undefined;
  }
  return (member) => startTelemetry(api, member);
}
