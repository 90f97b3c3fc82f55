/* The code for objects and caches is loaded at its first use, so that other programs start sooner. */
import type { MemberObjects } from "./member-objects.ts";

let loading: Promise<typeof MemberObjects> | undefined;

/** Loads that code. A caller with a simulated clock awaits this beforehand, because loading takes real time. */
export function loadObjects(): Promise<typeof MemberObjects> {
  loading ??= import("./member-objects.ts").then((module) => module.MemberObjects);
  return loading;
}

/** Loads what any implementation of a store needs: the checks of arguments, and reads by name. */
export async function loadStoreParts(): Promise<
  typeof import("./checked-store.ts") & typeof import("./whole-reads.ts")
> {
  return { ...(await import("./checked-store.ts")), ...(await import("./whole-reads.ts")) };
}
