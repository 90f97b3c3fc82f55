/*
 * An agent that cuts off hosts is not asked about a boot in which a member lives (B11).
 *
 * A crashed process is usually restarted on the same host, and cutting that host off would end the healthy member too. Where a boot is not
 * known, the host's name stands for it: a needless quarantine costs only space.
 */
import type { FenceAgent, ProcessIdentity } from "@holdfast/environment";

/** Where a process runs. */
export interface HostedProcess {
  readonly process: Pick<ProcessIdentity, "hostName" | "bootId">;
  /** Empty when unknown. */
  readonly machineId: string;
}

/** True if the agent might end `other` when it is asked about `target`. */
export function wouldCutOff({ scope }: FenceAgent, target: HostedProcess, other: HostedProcess): boolean {
  if (scope === "process") return false;
  const boots = [target.process.bootId, other.process.bootId];
  return boots.includes("") ? isSameHost(target, other) : boots[0] === boots[1];
}

/** The other boot of the target's host in which one of the `living` runs; empty if there is none. */
export function currentBootOf(target: HostedProcess, living: readonly HostedProcess[]): string {
  const { bootId } = target.process;
  const boots = living.filter((other) => isSameHost(target, other)).map(({ process }) => process.bootId);
  return bootId === "" || boots.includes(bootId) ? "" : (boots.find((boot) => boot !== "") ?? "");
}

/** Cloned hosts share a machine id, so the name must agree too. */
export function isSameHost(first: HostedProcess, second: HostedProcess): boolean {
  const ids = [first.machineId, second.machineId];
  const { hostName } = first.process;
  return hostName !== "" && hostName === second.process.hostName && (ids.includes("") || ids[0] === ids[1]);
}
