/*
 * Whether a silent member's process lives on the server's host. It is then paused or slow, and no operator is asked to confirm its end.
 *
 * The answer affects only messages to users. It is not used as evidence, so it may be wrong.
 */
import type { MemberSockets, Processes } from "@holdfast/environment";
import { type MemberProcess, type ProcessRecord, willSeeEnd } from "@holdfast/volume/internal";

/** The server's view of the processes on its host. */
export interface HostView {
  /** The server's process. */
  readonly process: ProcessRecord;
  readonly processes?: Processes | undefined;
  readonly sockets?: MemberSockets | undefined;
}

/** True if the member's process is alive on this host. It also stays true briefly after an exit that this host will detect by itself. */
export async function livesHere(host: HostView, { rid, process }: MemberProcess): Promise<boolean> {
  const { process: own, processes, sockets } = host;
  if (processes === undefined) return false;
  return (
    willSeeEnd(own, process) ||
    processes.activityOf?.(process) !== undefined ||
    (await sockets?.answers?.(rid)) === true
  );
}
