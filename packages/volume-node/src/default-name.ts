import { ownHostName } from "@holdfast/host/internal";

/** The default name of a process in the status. */
export function defaultName(): string {
  return `${ownHostName()}/${process.pid}`;
}
