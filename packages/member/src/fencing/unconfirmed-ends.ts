/* Lists the processes whose end is not confirmed. It reads the device alone, so it needs no server and no free block. */
import { quarantineEntry } from "@holdfast/alloc-extent/internal";
import { BTree } from "@holdfast/btree";
import { type BlockDevice, type Clock, isTraceable, type Processes } from "@holdfast/environment/internal";
import { factsOfServer } from "@holdfast/server/internal";
import {
  livingVoters,
  type WatchPorts,
  MemberRecords,
  NodeStore,
  orphansAfter,
  type ProcessRecord,
  readCurrentCommit,
  readSuper,
  recordedWriters,
  type Suspect,
  VOLUME_FORMAT_HASH,
  type VolumeCommit,
} from "@holdfast/volume/internal";
import { BlockError, READ_ATTEMPTS } from "@holdfast/wire-format/internal";

/** A member, a former member or a former server that may still write. */
export interface UnconfirmedProcess {
  readonly rid: bigint;
  /** The process's display name; empty for a server that died before it had joined. */
  readonly name: string;
  /** Empty if it is unknown. */
  readonly hostName: string;
  /** 0 if it is unknown. */
  readonly pid: number;
  /** Blocks that it may write to. */
  readonly blocks: number;
  /** True if it has not been evicted. */
  readonly isMember: boolean;
  /** True if it is seen to vote or to stand by now. A process that does not vote may be alive all the same. */
  readonly isVoting: boolean;
  /** True if this host sees that the process has the volume open, although it may be paused. */
  readonly livesHere?: boolean;
}

/** The processes that may still write, according to the device. */
export interface UnconfirmedEnds {
  /** Sorted by their number of blocks, largest first. */
  readonly processes: readonly UnconfirmedProcess[];
  /** True if any voter runs, also one that the volume does not record. */
  readonly hasVoters: boolean;
}

/** The device and a clock. */
export interface DevicePorts extends Pick<WatchPorts, "wakeVoters" | "lifeOf"> {
  readonly device: BlockDevice;
  readonly clock: Clock;
}

/**
 * The process of each member that the newest commit lists, by rid.
 *
 * @throws as {@link unconfirmedEnds}.
 */
export async function memberProcesses(ports: DevicePorts): Promise<ReadonlyMap<bigint, ProcessRecord>> {
  const members = await fromNewestCommit(ports, ({ state, region }) =>
    new MemberRecords(new BTree(state.membersRoot, new NodeStore(ports.device, region.fsid))).list(),
  );
  return new Map(Array.from(members, ([rid, { process }]) => [rid, process]));
}

/**
 * The members, former members and former servers whose end the newest commit does not confirm.
 *
 * @throws as {@link unconfirmedEnds}.
 */
export function possibleWriters(ports: DevicePorts): Promise<readonly Suspect[]> {
  return fromNewestCommit(
    ports,
    async ({ record, region }) =>
      (await recordedWriters(record, new NodeStore(ports.device, region.fsid))).possible,
  );
}

/**
 * The members whose process this host knows to have exited. Behind a network their writes may still land, but they read nothing.
 *
 * @throws as {@link unconfirmedEnds}.
 */
export async function exitedMembers(ports: DevicePorts, processes: Processes): Promise<ReadonlySet<bigint>> {
  const exited = new Set<bigint>();
  for (const [rid, process] of await memberProcesses(ports))
    if (process.pid !== 0 && isTraceable(process) && (await processes.isGone(process, rid))) exited.add(rid);
  return exited;
}

/**
 * Reads the newest commit, then watches the voters for a second.
 *
 * @throws {@link VolumeError}; {@link CorruptionError}; {@link BlockError}; {@link DeviceError}.
 */
export function unconfirmedEnds(ports: DevicePorts): Promise<UnconfirmedEnds> {
  return fromNewestCommit(ports, async (commit) => {
    const recorded = await recordedIn(commit, ports);
    const answering = await votersInTouch(commit, ports);
    const voters = await livingVoters(commit.region, ports);
    const unnamed = voters.some(({ hasUnnamedStandbys }) => hasUnnamedStandbys) ? answering : [];
    const voting = new Set([...voters.map(({ rid }) => rid), ...unnamed]);
    const processes = recorded.map((process) => ({ ...process, isVoting: voting.has(process.rid) }));
    return { processes: processes.toSorted((a, b) => b.blocks - a.blocks), hasVoters: voting.size > 0 };
  });
}

/** True if the process shows no sign of life. That does not prove its end. */
export function isAbsent({ isVoting, livesHere = false }: UnconfirmedProcess): boolean {
  return !isVoting && !livesHere;
}

/** Runs `read` on the newest commit, and again on a later one if a server overtakes it. @throws as {@link unconfirmedEnds}. */
export async function fromNewestCommit<T>(
  ports: DevicePorts,
  read: (commit: VolumeCommit) => Promise<T>,
): Promise<T> {
  const { superBlock } = await readSuper(ports.device, VOLUME_FORMAT_HASH);
  for (let attempt = 1; ; attempt += 1) {
    const commit = await readCurrentCommit(superBlock, ports);
    try {
      return await read(commit);
    } catch (error) {
      // A server may have reused the blocks of that commit's nodes.
      if (!(error instanceof BlockError) || attempt === READ_ATTEMPTS) throw error;
    }
  }
}

/** The voters that the server has not found silent. Any of them may stand by. */
async function votersInTouch(
  { state, region }: VolumeCommit,
  ports: DevicePorts,
): Promise<readonly bigint[]> {
  const records = new MemberRecords(new BTree(state.membersRoot, new NodeStore(ports.device, region.fsid)));
  const away = new Set(await records.away());
  return [...(await records.list())].flatMap(([rid, { isVoter, isEvicted }]) =>
    isVoter && !isEvicted && !away.has(rid) ? [rid] : [],
  );
}

async function recordedIn(
  { record, state, region }: VolumeCommit,
  ports: DevicePorts,
): Promise<readonly Omit<UnconfirmedProcess, "isVoting">[]> {
  const nodes = new NodeStore(ports.device, region.fsid);
  const { possible, members } = await recordedWriters(record, nodes);
  const held = new Map<bigint, number>();
  const count = (rid: bigint, { lengthBlocks }: { readonly lengthBlocks: number }): void =>
    void held.set(rid, (held.get(rid) ?? 0) + lengthBlocks);
  for await (const entry of new BTree(state.quarantineRoot, nodes).scan()) {
    const { owner, extent } = quarantineEntry(entry);
    count(owner, extent);
  }
  const orphans = orphansAfter(state, record).filter(({ isDrained }) => !isDrained);
  for (const orphan of orphans) count(orphan.owner, orphan);
  const records = new MemberRecords(new BTree(state.membersRoot, nodes));
  for (const [rid, { journal }] of await records.list())
    for (const extent of [journal.first, journal.second, ...(await records.grants(rid))]) count(rid, extent);
  const listed: Omit<UnconfirmedProcess, "isVoting">[] = [];
  for (const { rid, name, process } of possible) {
    const grant = process.pid === 0 ? orphans.find(({ owner }) => owner === rid) : undefined;
    const { hostName, pid } = (grant && (await factsOfServer(region, ports, grant))?.process) ?? process;
    const livesHere = (await ports.lifeOf?.({ rid, process })) === "alive";
    listed.push({
      rid,
      name,
      hostName,
      pid,
      blocks: held.get(rid) ?? 0,
      isMember: members.has(rid),
      ...(livesHere && { livesHere }),
    });
  }
  return listed;
}
