/*
 * Finds the members that this release would lock out if it served: those that speak another protocol, and may still run.
 *
 * Silence is no evidence, because a member may be paused or cut off, and an evicted one joins again. The exception is a file of this
 * host. Its members show themselves even when paused, by their sockets and open files, so the others have ended or belong to the
 * original of a copy. No acknowledged write depends on this judgement: a member that is wrongly taken for ended is evicted as usual.
 *
 * The fence is not asked. It would cut off the hosts that do all the work, for a process that is not even a member.
 */
import { devicePath, isOnNetwork, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { fromNewestCommit, type OpenMemberOptions } from "@holdfast/member/internal";
import type { CommitRecord } from "@holdfast/quorum";
import {
  livingVoters,
  NodeStore,
  recordedWriters,
  SHARED_FORMAT_VERSION_MIN,
  type SuperBlock,
  type Suspect,
  VolumeState,
} from "@holdfast/volume/internal";
import { lifeOn } from "../files/member-life.ts";
import { watchPorts } from "../watch-ports.ts";
import { foreseenRefusal, type RemainingMembers } from "./other-release-error.ts";
import type { Opening } from "./plan.ts";

/** The recorded members of another protocol. */
export interface OtherMembers extends RemainingMembers {
  readonly ended: ReadonlySet<bigint>;
}

/** What an opening has learned while it waited. */
export interface EarlierFindings {
  /** A release whose server has refused this process, and so has another protocol whatever its format. */
  refusingRelease?: string | undefined;
  /** True once a member was seen to use this host's file over a network. Until then, such a member may belong to the original of a copy. */
  isExported?: boolean;
}

/**
 * Lets an opening vote on a volume of an earlier protocol only if no member remains. An older process may still join between this look and
 * the election, so the result is a check for the commit that a winner adopts.
 *
 * @throws a {@link foreseenRefusal}, and so does the check.
 */
export async function guardOlderMembers(
  device: OpenedBlockDevice,
  { formatVersion, fsid }: SuperBlock,
  opening: Opening,
): Promise<OpenMemberOptions["checkAdopted"]> {
  if (formatVersion >= SHARED_FORMAT_VERSION_MIN || opening.options.listen === false) return undefined;
  const others = await otherMembers(device, opening);
  if (others.running.length + others.silent.length > 0) throw foreseenRefusal(opening.url, others);
  return async (record) => {
    const { release, members } = await recordedIn(record, new NodeStore(device, fsid));
    const running = members.filter(({ rid }) => !others.ended.has(rid));
    if (running.length > 0) throw foreseenRefusal(opening.url, { release, running, silent: [] });
  };
}

/** Takes a second or more if this host cannot see a member's process. It writes nothing. */
export async function otherMembers(
  device: OpenedBlockDevice,
  opening: Opening,
  { refusingRelease, isExported = false }: EarlierFindings = {},
): Promise<OtherMembers> {
  const ports = watchPorts(device);
  const read = () =>
    fromNewestCommit(ports, async ({ record, region }) => ({
      region,
      ...(await recordedIn(record, new NodeStore(device, region.fsid), refusingRelease)),
    }));
  const before = await read();
  const findingOf = await findingsOn(device, opening, { isExported });
  const findings = new Map<bigint, Finding>();
  for (const member of before.members) findings.set(member.rid, await findingOf(member));
  if ([...findings.values()].some((finding) => finding === "unseen" || finding === "traceless"))
    for (const { rid } of await livingVoters(before.region, ports)) findings.set(rid, "running");
  // Members may have left or joined meanwhile, and another process may have upgraded the volume.
  const { release, members } = await read();
  const those = (...wanted: readonly Finding[]): readonly Suspect[] =>
    members.filter(({ rid }) => wanted.includes(findings.get(rid) ?? "running"));
  const ended = new Set(those("ended", "traceless").map(({ rid }) => rid));
  return { release, running: those("running"), silent: those("unseen"), ended };
}

/** This host cannot see an `unseen` member. It should see a `traceless` one, which therefore counts as ended unless it votes. */
type Finding = "running" | "ended" | "unseen" | "traceless";

async function findingsOn(
  device: OpenedBlockDevice,
  { options, plan }: Opening,
  { isExported }: { readonly isExported: boolean },
): Promise<(member: Suspect) => Promise<Finding>> {
  const lifeOf = lifeOn(device, options);
  const path = device.identity.startsWith("disk:") ? undefined : devicePath(device.url);
  const isOwnFile = path !== undefined && (device.isLocal || !(await isOnNetwork(path)));
  return async (member) => {
    const { rid, process } = member;
    if (plan.endedMembers?.has(rid) === true || plan.fencesFirst?.fenced.has(rid) === true) return "ended";
    const life = await lifeOf(member);
    if (life !== "unknown") return life === "alive" ? "running" : "ended";
    if (isExported && !process.isDeviceLocal) return "unseen";
    return options.isCopy === true || isOwnFile ? "traceless" : "unseen";
  };
}

async function recordedIn(
  record: Pick<CommitRecord, "payload" | "writer" | "address">,
  nodes: NodeStore,
  refusingRelease?: string,
): Promise<{ readonly release: string; readonly members: readonly Suspect[] }> {
  const { release, formatVersion } = VolumeState.decode(record.payload);
  if (formatVersion >= SHARED_FORMAT_VERSION_MIN && release !== refusingRelease)
    return { release, members: [] };
  const { possible, members } = await recordedWriters(record, nodes);
  // A server without a name has never joined. It may be of this release, and about to upgrade.
  return { release, members: possible.filter(({ rid, name }) => members.has(rid) || name !== "") };
}
