/* The owners of quarantined blocks, for `holdfast status`. */
import {
  isQuarantineAlarming,
  NO_QUARANTINE,
  type QuarantineTotals,
  quarantineWith,
} from "@holdfast/alloc-extent/internal";
import {
  QUARANTINE_OWNERS_MAX,
  type MemberProcess,
  type ProcessRecord,
  type QuarantineStatus,
  type StatusReply,
  unconfirmedBlocks,
  UNKNOWN_OWNER,
} from "@holdfast/volume/internal";
import { NOBODY, type VolumeTrees } from "../../commits/volume-trees.ts";

/** Cache of the totals by owner. The key is the quarantine's overall totals, which every change replaces with a new object. */
const known: WeakMap<QuarantineTotals, ReadonlyMap<bigint, QuarantineTotals>> = new WeakMap();

/** The owners with the most blocks, largest first. `problemOf` returns the fence agent's message about an owner. */
export async function quarantineStatus(
  trees: VolumeTrees,
  problemOf: (rid: bigint) => string,
): Promise<readonly QuarantineStatus[]> {
  const { quarantine } = trees.state;
  if (quarantine.extentCount === 0) return [];
  const totals = known.get(quarantine) ?? (await totalsOf(trees));
  known.set(quarantine, totals);
  const [owners, members] = [await trees.members.owners(), await trees.members.list()];
  return [...totals]
    .toSorted(([, a], [, b]) => b.blocks - a.blocks)
    .slice(0, QUARANTINE_OWNERS_MAX)
    .map(([rid, { blocks, extentCount }]) => {
      const member = members.get(rid);
      const { name, process, sinceMs, evidence } = { ...UNKNOWN_OWNER, ...member, ...owners.get(rid) };
      return {
        rid,
        blocks,
        extentCount,
        isMember: member !== undefined,
        name,
        hostName: process.hostName,
        pid: process.pid,
        sinceMs,
        evidence: evidence.kind,
        problem: problemOf(rid),
      };
    });
}

/** The processes of all that may own quarantined blocks. Read it together with the status: an owner may be released a moment later. */
export async function ownerProcesses(trees: VolumeTrees): Promise<ReadonlyMap<bigint, ProcessRecord>> {
  if (trees.state.quarantine.extentCount === 0) return new Map();
  const records = [...(await trees.members.list()), ...(await trees.members.owners())];
  return new Map(records.map(([rid, { process }]) => [rid, process]));
}

/** Marks the owners whose process lives on this host, and takes their blocks out of the alarm. */
export async function withLivingOwners<
  Status extends Pick<
    StatusReply,
    "quarantine" | "quarantinedBlocks" | "isQuarantineAlarming" | "totalBlocks"
  >,
>(
  status: Status,
  processes: ReadonlyMap<bigint, ProcessRecord>,
  livesHere: (member: MemberProcess) => Promise<boolean>,
): Promise<Status> {
  const quarantine: QuarantineStatus[] = [];
  for (const owner of status.quarantine) {
    const process = processes.get(owner.rid);
    const lives = process !== undefined && (await livesHere({ rid: owner.rid, process }));
    quarantine.push(lives ? { ...owner, livesHere: true } : owner);
  }
  const totals = { ...NO_QUARANTINE, blocks: unconfirmedBlocks({ ...status, quarantine }) };
  return {
    ...status,
    quarantine,
    isQuarantineAlarming: isQuarantineAlarming(totals, Number(status.totalBlocks)),
  };
}

async function totalsOf(trees: VolumeTrees): Promise<ReadonlyMap<bigint, QuarantineTotals>> {
  const totals = new Map<bigint, QuarantineTotals>();
  for await (const { owner, extent } of trees.quarantined())
    if (owner !== NOBODY) totals.set(owner, quarantineWith(totals.get(owner) ?? NO_QUARANTINE, extent));
  return totals;
}
