/* Finds out whether the program uses OpenTelemetry, without loading anything if it does not. */
import type { Logger } from "@holdfast/environment";
import type { TelemetryApi } from "./call-telemetry.ts";

/** Version 1 of the API keeps the registered providers under this key. */
const REGISTRY = Symbol.for("opentelemetry.js.api.1");

/** An optional peer dependency. Bundlers must not resolve it, and some would follow a literal constant. */
const API_PACKAGE: string = "@opentelemetry/api";

/** Resolves with the API; undefined if the program has registered nothing. */
export async function findTelemetry(log: Logger): Promise<TelemetryApi | undefined> {
  if (!(REGISTRY in globalThis)) return undefined;
  try {
    return await import(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ API_PACKAGE);
  } catch (error) {
    // Another library may have registered a private copy of the API. The volume must still open.
    log.warn({ event: "telemetry.unavailable", err: error }, "@opentelemetry/api cannot be loaded");
    return undefined;
  }
}
