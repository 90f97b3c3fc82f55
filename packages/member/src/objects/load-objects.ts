/* The code for objects and caches is loaded at its first use, so that other programs start sooner. */
import type { MemberObjects } from "./member-objects.ts";

let loading: Promise<typeof MemberObjects> | undefined;

/** Loads that code. A caller with a simulated clock awaits this beforehand, because loading takes real time. */
export function loadObjects(): Promise<typeof MemberObjects> {
  loading ??= import("./member-objects.ts").then((module) => module.MemberObjects);
  return loading;
}
