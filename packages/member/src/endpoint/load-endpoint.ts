/* The code for replication is loaded at its first use, so that other programs start sooner. */

let loading: Promise<typeof import("./volume-endpoint.ts")> | undefined;

/** Loads that code. A caller with a simulated clock awaits this beforehand, because loading takes real time. */
export function loadEndpoint(): Promise<typeof import("./volume-endpoint.ts")> {
  loading ??= import("./volume-endpoint.ts");
  return loading;
}
