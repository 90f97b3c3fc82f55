import { unlessThrown } from "@holdfast/environment/stable";

/** Signals the process group that this child leads. */
export function killGroup(pid: number, signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): void {
  // The group has just ended, or belongs to another user. The caller no longer waits for it in either case.
  unlessThrown(() => process.kill(-pid, signal), "ESRCH", "EPERM");
}
