/* The processes of this host, as the port of a member. */
import type { Processes } from "@holdfast/environment";
import { currentHost } from "@holdfast/host";
import { isShown } from "@holdfast/host/stable";
import { activityOf } from "./process-activity.ts";
import { hasGuard } from "./process-guards.ts";

const { processes } = currentHost();
const own = processes.own();

/** The processes of this host, as far as the operating system reports them. */
export const nodeProcesses: Processes = {
  own,
  isGone: async (process) => processes.isGone(process, own),
  hasGuard,
  activityOf: (process) => (isShown(process, own) ? activityOf(process, own) : undefined),
};
