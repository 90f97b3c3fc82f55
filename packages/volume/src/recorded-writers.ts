/* The processes that a commit records as able to write, read from the device by a process that need not be a member. */
import { BTree, type NodeReader } from "@holdfast/btree";
import type { CommitRecord } from "@holdfast/quorum";
import { NO_PROCESS, type ProcessRecord } from "./process-record.ts";
import { MemberRecords } from "./records/member-records.ts";
import { VolumeState } from "./volume-state.ts";

/** A process that may still write to the volume. */
export interface Suspect {
  readonly rid: bigint;
  /** Display name. */
  readonly name: string;
  readonly address: string;
  readonly process: ProcessRecord;
  /** The machine id of the process's host; absent if unknown. */
  readonly machineId?: string;
  /** The fence tag of the process; absent if the process ran without a fence. */
  readonly fenceTag?: string;
}

/** The processes that a volume records, divided by whether their end is confirmed. */
export interface RecordedWriters {
  readonly possible: readonly Suspect[];
  readonly confirmed: ReadonlySet<bigint>;
  /** Those that are still members, and not evicted. */
  readonly members: ReadonlySet<bigint>;
}

/** Reads the members, the former members and the former servers of a commit. @throws {@link BlockError} */
export async function recordedWriters(
  record: Pick<CommitRecord, "payload" | "writer" | "address">,
  nodes: NodeReader,
): Promise<RecordedWriters> {
  const state = VolumeState.decode(record.payload);
  const records = new MemberRecords(new BTree(state.membersRoot, nodes));
  const servers = state.orphans.filter(({ isDrained }) => !isDrained).map(({ owner }) => owner);
  if (!state.isResigned) servers.push(record.writer);
  const suspects = new Map<bigint, Suspect>();
  const [confirmed, members] = [new Set<bigint>(), new Set<bigint>()];
  for (const [rid, { name, address, process, isEvicted }] of await records.list()) {
    suspects.set(rid, { rid, name, address, process });
    if (!isEvicted) members.add(rid);
  }
  for (const [rid, { name, address, process, evidence }] of await records.owners()) {
    // A farewell says nothing of a reign that followed it.
    const isOpen = evidence.kind === "none" || (evidence.kind === "farewell" && servers.includes(rid));
    if (isOpen) suspects.set(rid, { rid, name, address, process });
    else if (!members.has(rid)) confirmed.add(rid);
  }
  for (const rid of confirmed) suspects.delete(rid);
  // Servers that no member record tells of: they died before their own member had joined.
  for (const rid of servers) {
    if (suspects.has(rid) || confirmed.has(rid)) continue;
    const [process, address] = rid === record.writer ? [state.server, record.address] : [NO_PROCESS, ""];
    suspects.set(rid, { rid, name: "", address, process });
  }
  // The writer of a generation's first record, which is no process.
  suspects.delete(0n);
  for (const [rid, suspect] of suspects) {
    const machineId = await records.machineId(rid);
    const fenceTag =
      (await records.fenceTag(rid)) || (rid === record.writer ? (state.serverFenceTag ?? "") : "");
    suspects.set(rid, {
      ...suspect,
      ...(machineId !== "" && { machineId }),
      ...(fenceTag !== "" && { fenceTag }),
    });
  }
  return { possible: [...suspects.values()], confirmed, members };
}
