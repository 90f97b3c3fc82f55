/*
 * The volume as its server sees it.
 */
import { isQuarantineAlarming } from "@holdfast/alloc-extent/internal";
import type { ManifestView } from "@holdfast/compaction";
import { type QuorumRegion, type TermLimits, termUsage } from "@holdfast/quorum";
import {
  type MemberProcess,
  type MemberStatus,
  StatusReply,
  type VolumeLayout,
  sizesFor,
  type VolumeState,
} from "@holdfast/volume/internal";
import type { Committer } from "./commits/committer.ts";
import { type Compactor, WRITE_BLOCKS_MIN } from "./manifest/compactor.ts";
import {
  ownerProcesses,
  quarantineStatus,
  withLivingOwners,
} from "./membership/fencing/quarantine-status.ts";
import type { Roster } from "./membership/roster.ts";
import { spaceUse } from "./space/space-use.ts";
import type { VolumeTrees } from "./commits/volume-trees.ts";

/** The sources of a status. */
export interface StatusSources {
  readonly term: bigint;
  /** The member that serves. */
  readonly server: bigint;
  readonly layout: VolumeLayout;
  readonly region: QuorumRegion;
  /** The limits on the terms that candidates may claim. */
  readonly terms: TermLimits | undefined;
  readonly committer: Committer;
  readonly compactor: Compactor;
  readonly roster: Roster;
  readonly served?: StatusReply["served"];
  /** The fence agent's reason for not confirming an owner's death. */
  readonly problemOf: (rid: bigint) => string;
  /** True if the kernel shows that the process of a connected member is stopped. */
  readonly isStopped?: (process: MemberProcess["process"]) => boolean;
  /** True if the process of a member or an owner lives on this host. */
  readonly livesHere?: (member: MemberProcess) => Promise<boolean>;
}

/** The current status. Members and levels may include changes that are still being committed. A principal is listed in place of its deputy. */
export async function statusOf(sources: StatusSources): Promise<StatusReply> {
  const { term, terms, server, layout, region, committer, compactor, roster, problemOf } = sources;
  await compactor.loadManifest();
  const damage = await compactor.damage.status(committer);
  const members = await committer.read((trees) => trees.members.list());
  const deputies = new Set(Array.from(members.keys(), (rid) => roster.timesOf(rid)?.deputy));
  const listed = [...members].filter(([rid]) => !deputies.has(rid));
  const place = { term, terms, layout, region, problemOf };
  const { livesHere = async () => false } = sources;
  const [stored, processes] = await committer.read(async (trees) => {
    const view = await compactor.viewOf(trees);
    const status = await volumeStatusOf({ trees, view }, committer.committed, place);
    return [
      { ...status, isFull: compactor.isFull(status.isFull === true) },
      await ownerProcesses(trees),
    ] as const;
  });
  const owners = await withLivingOwners(stored, processes, livesHere);
  const rows: MemberStatus[] = [];
  for (const [rid, { number, isVoter, isEvicted, address, name, process }] of listed) {
    const [isConnected, isAway, deputy] = [
      roster.isConnected(rid) && sources.isStopped?.(process) !== true,
      roster.isAway(rid),
      roster.timesOf(rid)?.deputy,
    ];
    const row = { rid, number, isVoter, isConnected, isAway, isEvicted, address, name, deputy };
    rows.push(!isConnected && (await livesHere({ rid, process })) ? { ...row, livesHere: true } : row);
  }
  return {
    ...owners,
    server: listed.find(([rid]) => roster.timesOf(rid)?.deputy === server)?.[0] ?? server,
    ...(damage && { damage }),
    commits: committer.commits,
    served: sources.served ?? [],
    members: rows,
  };
}

/**
 * The part of the status that is stored on the volume and needs no server. All figures are of one moment, so they add up. `view` is the
 * manifest of the trees.
 */
export async function volumeStatusOf(
  { trees, view }: { readonly trees: VolumeTrees; readonly view: ManifestView },
  { manifestVersion, votes, formatVersion, release, lastBackupMs = 0 }: VolumeState,
  {
    term,
    terms,
    layout,
    region,
    problemOf,
    joinBlocks = 0,
  }: Pick<StatusSources, "term" | "terms" | "layout" | "region" | "problemOf"> & {
    /** The blocks that a new writer would need for its journal. */
    readonly joinBlocks?: number;
  },
): Promise<Omit<StatusReply, "server" | "commits" | "served" | "members">> {
  const used = await spaceUse(trees, view, layout.dataBlock);
  const totalBlocks = BigInt(trees.dataBlocks);
  const usage = termUsage(region, term, terms);
  const usableBlocks = await trees.usableBlocks();
  return {
    term,
    termsMax: usage.max,
    levels: view.levelLengths,
    snapshotSegments: view.groups.segments().length,
    termsUsed: usage.used,
    freeBlocks: BigInt(trees.free.freeBlocks),
    reservedBlocks: BigInt(Math.min(trees.free.freeBlocks, sizesFor(totalBlocks).kept.data)),
    isFull: (await trees.roomFor("data")) - joinBlocks < WRITE_BLOCKS_MIN,
    usableBlocks: usableBlocks && Math.max(0, usableBlocks - joinBlocks),
    itemBlocks: BigInt(used.items),
    snapshotBlocks: BigInt(view.groups.blocks),
    stagedBlocks: BigInt(view.stagedBlocks),
    objectBlocks: BigInt(used.objects),
    journalBlocks: BigInt(used.journals),
    grantedBlocks: BigInt(used.granted),
    metadataBlocks: BigInt(used.metadata),
    quarantinedBlocks: BigInt(used.quarantine),
    isQuarantineAlarming: isQuarantineAlarming(trees.state.quarantine, trees.dataBlocks),
    quarantine: await quarantineStatus(trees, problemOf),
    totalBlocks,
    manifestVersion,
    votes,
    formatVersion,
    release,
    ...(lastBackupMs === 0 ? {} : { lastBackupMs }),
  };
}
