/*
 * Refuses to upgrade a volume whose members of an earlier protocol may still run, because that would lock them out for good.
 *
 * Silence is no evidence, because a member may be paused or cut off, and an evicted one joins again. The exception is a file of this
 * host. Its members show themselves even when paused, by their sockets and open files, so the others have ended or belong to the
 * original of a copy. No acknowledged write depends on this judgement: a member that is wrongly taken for ended is evicted as usual.
 *
 * The fence is not asked. It would cut off the hosts that do all the work, for a process that is not even a member.
 */
import { devicePath, isOnNetwork, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { withoutSecrets } from "@holdfast/environment/internal";
import { fromNewestCommit } from "@holdfast/member/internal";
import { REFUSAL } from "@holdfast/net-reliable";
import {
  fenceRemedy,
  livingVoters,
  NodeStore,
  otherBuild,
  recordedWriters,
  RELEASE,
  SessionRefusedError,
  SHARED_FORMAT_VERSION_MIN,
  type Suspect,
  VolumeState,
} from "@holdfast/volume/internal";
import { lifeOn } from "../files/member-life.ts";
import { watchPorts } from "../watch-ports.ts";
import type { Opening } from "./plan.ts";

/** The most processes that a message names. */
const NAMED_MAX = 8;

/**
 * Takes a second or more if this host cannot see a member's process. It writes nothing.
 *
 * @throws {@link SessionRefusedError} that names the processes whose end is not known.
 */
export async function refuseOlderMembers(device: OpenedBlockDevice, opening: Opening): Promise<void> {
  const before = await recordedOn(device);
  const findingOf = await findingsOn(device, opening);
  const findings = new Map<bigint, Finding>();
  for (const member of before.members) findings.set(member.rid, await findingOf(member));
  if ([...findings.values()].some((finding) => finding === "unseen" || finding === "traceless"))
    for (const { rid } of await livingVoters(before.region, watchPorts(device))) findings.set(rid, "running");
  // Members may have left or joined meanwhile, and another process may have upgraded the volume.
  const { release, members } = await recordedOn(device);
  const left = members.filter(
    ({ rid }) => findings.get(rid) !== "ended" && findings.get(rid) !== "traceless",
  );
  if (left.length === 0) return;
  const url = withoutSecrets(opening.url);
  // This release cannot fence beside a running member.
  const areSilent = left.every(({ rid }) => findings.get(rid) === "unseen");
  const remedy = areSilent ? `. None of them answers: ${fenceRemedy(url)}` : "";
  throw new SessionRefusedError(
    REFUSAL.WRONG_FORMAT,
    release,
    `Holdfast ${RELEASE} cannot share ${url} with ${otherBuild(release)}, so stop these processes first: ${namesOf(left)}${remedy}`,
  );
}

/** This host cannot see an `unseen` member. It should see a `traceless` one, which therefore counts as ended unless it votes. */
type Finding = "running" | "ended" | "unseen" | "traceless";

async function findingsOn(
  device: OpenedBlockDevice,
  { options, plan }: Opening,
): Promise<(member: Suspect) => Promise<Finding>> {
  const lifeOf = lifeOn(device, options);
  const path = device.identity.startsWith("disk:") ? undefined : devicePath(device.url);
  const isOwnFile = path !== undefined && (device.isLocal || !(await isOnNetwork(path)));
  return async (member) => {
    const { rid } = member;
    if (plan.endedMembers?.has(rid) === true || plan.fencesFirst?.fenced.has(rid) === true) return "ended";
    const life = await lifeOf(member);
    if (life !== "unknown") return life === "alive" ? "running" : "ended";
    return options.isCopy === true || isOwnFile ? "traceless" : "unseen";
  };
}

function recordedOn(device: OpenedBlockDevice) {
  return fromNewestCommit(watchPorts(device), async ({ record, region }) => {
    const { release, formatVersion } = VolumeState.decode(record.payload);
    if (formatVersion >= SHARED_FORMAT_VERSION_MIN) return { region, release, members: [] };
    const { possible, members } = await recordedWriters(record, new NodeStore(device, region.fsid));
    // A server without a name has never joined. It may be of this release, and about to upgrade.
    return { region, release, members: possible.filter(({ rid, name }) => members.has(rid) || name !== "") };
  });
}

/** Names each process once. The server's process has a second member in its thread. */
function namesOf(members: readonly Suspect[]): string {
  const names = [...new Set(members.map(nameOf))];
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return names.slice(0, NAMED_MAX).join(", ") + more;
}

function nameOf({ name, process }: Suspect): string {
  const place = `process ${process.pid} on ${process.hostName}`;
  return name === `${process.hostName}/${process.pid}` ? place : `${JSON.stringify(name)} (${place})`;
}
