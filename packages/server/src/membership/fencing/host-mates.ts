/* Decides whether the fence agent may run, given the other members on a dead member's host (B11). */
import type { FenceAgent, FenceTarget } from "@holdfast/environment";
import {
  currentBootOf,
  type HostedProcess,
  isSameHost,
  type MemberProcess,
  type MemberRecords,
  type ProcessRecord,
  wouldCutOff,
} from "@holdfast/volume/internal";
import type { Roster } from "../roster.ts";

/** The server's knowledge of which members are alive. */
export interface HostMatesOptions {
  readonly agent: FenceAgent;
  /** The server's own member and process. */
  readonly own?: bigint;
  readonly process: ProcessRecord;
  readonly roster?: Pick<Roster, "isConnected"> & Partial<Pick<Roster, "isAwaited">>;
}

/** Whether the agent may be asked: "undecided" while a member of that host is neither connected nor given up. */
export type HostFinding =
  | {
      readonly type: "askable";
      readonly host: Pick<FenceTarget, "machineId" | "currentBootId" | "tag" | "isTagInUse">;
    }
  | { readonly type: "inhabited" }
  | { readonly type: "undecided" };

/** Looks for members on the host of a dead one. */
export async function lookAtHost(
  members: MemberRecords,
  dead: MemberProcess,
  { agent, own = 0n, process, roster }: HostMatesOptions,
): Promise<HostFinding> {
  const target = { process: dead.process, machineId: await members.machineId(dead.rid) };
  const living: HostedProcess[] = [{ process, machineId: await members.machineId(own) }];
  const awaited: HostedProcess[] = [];
  const tag = await members.fenceTag(dead.rid);
  let isTagInUse = tag !== "" && tag === agent.tag;
  let isTagAwaited = false;
  for (const [rid, record] of await members.list()) {
    if (record.isEvicted) continue;
    if (tag !== "" && tag === (await members.fenceTag(rid))) {
      if (roster?.isConnected(rid) === true) isTagInUse = true;
      else if (roster?.isAwaited?.(rid) === true) isTagAwaited = true;
    }
    const { hostName, bootId } = record.process;
    if (hostName !== dead.process.hostName && bootId !== dead.process.bootId) continue;
    const mate = { process: record.process, machineId: await members.machineId(rid) };
    if (roster?.isConnected(rid) === true) living.push(mate);
    else if (roster?.isAwaited?.(rid) === true) awaited.push(mate);
  }
  if (living.some((mate) => wouldCutOff(agent, target, mate))) return { type: "inhabited" };
  const matters = (mate: HostedProcess): boolean =>
    wouldCutOff(agent, target, mate) || isSameHost(target, mate);
  if (agent.scope !== "process" && awaited.some(matters)) return { type: "undecided" };
  if (isTagAwaited && !isTagInUse) return { type: "undecided" };
  const host = { machineId: target.machineId, currentBootId: currentBootOf(target, living), tag, isTagInUse };
  return { type: "askable", host };
}
