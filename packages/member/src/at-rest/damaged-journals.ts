/*
 * Finds the journals that cannot be replayed, and lists the data that discarding them would lose. It needs only the device, and also
 * works beside a server.
 */
import { BTree } from "@holdfast/btree";
import {
  blockOffset,
  defer,
  DeviceError,
  HoldfastError,
  makeAborter,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import {
  datasetOf,
  isUnreadableJournal,
  JournalDamagedError,
  type JournalGap,
  type JournalReplay,
  salvageJournal,
  userKeyBytes,
  verifyJournal,
} from "@holdfast/item-store/internal";
import {
  DamageCommand,
  type DatasetLoss,
  DatasetTree,
  EMPTY_BODY,
  layoutFor,
  livingVoters,
  type MemberRecord,
  MemberRecords,
  NodeStore,
  quorumRegionOf,
  readCurrentCommit,
  type SuperBlock,
  type VolumeCommit,
} from "@holdfast/volume/internal";
import { compareBytes, equalBytes } from "@holdfast/wire-format/internal";
import { callServer, type ServerCallOptions } from "../leaving/call-server.ts";
import { type PortsAtRest, VolumeAtRest } from "./volume-at-rest.ts";

/** The data that is lost in one damaged journal. */
export interface JournalLoss {
  /** The member that wrote the journal. */
  readonly rid: bigint;
  readonly name: string;
  /** A lower bound on the number of lost entries. Each had one or more transactions. */
  readonly entryCount: number;
  /** The keys that are given up. */
  readonly items: readonly DatasetLoss[];
  /** Datasets and snapshots in which any other key may have an older value. Empty if all lost keys are known. */
  readonly uncertain: readonly string[];
  /** Identifies exactly this loss of journal entries, when a server is asked to accept it. */
  readonly mark: number;
  /** True if the member can no longer save the lost entries, even if its process lives. */
  readonly isEvicted: boolean;
  /** The member's process, if it is silent but lives on this host. It still has the lost entries in its memory. */
  readonly livingPid?: number;
}

/** The ports for a call to the server, in addition to the device and a clock. */
export type CallPorts = Pick<
  ServerCallOptions,
  "transport" | "sockets" | "random" | "cryptography" | "timing"
>;

interface DamagedJournal {
  readonly replay: JournalReplay;
  readonly record: MemberRecord;
  readonly error: JournalDamagedError | DeviceError;
}

interface Holder {
  readonly id: bigint;
  readonly name: string;
  readonly snapshots: readonly { readonly name: string; readonly cut: number }[];
}

/**
 * With at least this many members, the server is asked whether any is being evicted, because reading their records
 * costs about as much.
 */
const CROWD_MEMBERS = 32;

/**
 * Returns the error with which the next server would stop because the journal of an evicted member is damaged;
 * undefined if there is none.
 * @param callPorts - Provides the means to call the server. With many members, the server is first asked whether it is
 * evicting any, so that an opening need not read the records of all.
 */
export async function damageOfEvicted(
  superBlock: SuperBlock,
  ports: PortsAtRest,
  callPorts: () => Promise<CallPorts>,
): Promise<JournalDamagedError | DeviceError | undefined> {
  const first = [...(await membersIn(superBlock, ports, CROWD_MEMBERS)).values()];
  const hasNone =
    first.length < CROWD_MEMBERS
      ? first.every(({ isEvicted }) => !isEvicted)
      : await serverEvictsNone(superBlock, { ...(await callPorts()), ...ports });
  if (hasNone) return undefined;
  const found = await findDamaged(superBlock, ports, ({ isEvicted }) => isEvicted);
  return found
    .map(({ error }) => error)
    .find((error) => error instanceof JournalDamagedError || isUnreadableJournal(error));
}

/** The losses of all damaged journals, except those of members that are seen to run. */
export async function journalLosses(
  superBlock: SuperBlock,
  ports: PortsAtRest,
): Promise<readonly JournalLoss[]> {
  const found = await findDamaged(superBlock, ports, () => true);
  if (found.length === 0) return [];
  const { region } = await readCurrentCommit(superBlock, ports);
  const living = new Set((await livingVoters(region, ports)).map(({ rid }) => rid));
  const holders = await holdersIn(superBlock, ports);
  const losses: JournalLoss[] = [];
  for (const { replay, record } of found) {
    if (living.has(replay.rid) && !record.isEvicted) continue;
    const { gaps, mark, table } = await salvageJournal(replay);
    const isLive = (key: Uint8Array): boolean => table.valueAt(table.find(key)) === undefined;
    const { process, isEvicted } = record;
    const isAlive = !isEvicted && (await ports.lifeOf?.({ rid: replay.rid, process })) === "alive";
    losses.push({
      rid: replay.rid,
      name: record.name,
      entryCount: gaps.reduce((sum, { entryCount }) => sum + entryCount, 0),
      items: holders.flatMap((holder) => itemsLostIn(holder, gaps, isLive)),
      uncertain: holders.flatMap((holder) => uncertainIn(holder, gaps)),
      mark,
      isEvicted,
      ...(isAlive && { livingPid: process.pid }),
    });
  }
  return losses;
}

/** True if the server confirms that no eviction is in progress. False also if no server answers in time. */
async function serverEvictsNone(superBlock: SuperBlock, ports: PortsAtRest & CallPorts): Promise<boolean> {
  const { clock, timing } = ports;
  const region = quorumRegionOf(
    superBlock,
    layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax),
  );
  const limit = makeAborter();
  using _ = defer(clock.at(clock.now() + timing.recoveryMs, () => limit.abort()));
  try {
    const options = { ...ports, superBlock, region, log: SILENT_LOGGER, signal: limit.signal };
    await callServer(options, DamageCommand.checkEvictions, EMPTY_BODY);
    return true;
  } catch (error) {
    if (error instanceof HoldfastError) return false;
    throw error;
  }
}

/**
 * Finds the damaged journals of the wanted members. A read may race with the journal's writer, or with a server that
 * frees it, so damage counts only if a second search finds the same.
 */
async function findDamaged(
  superBlock: SuperBlock,
  ports: PortsAtRest,
  isWanted: (record: MemberRecord) => boolean,
): Promise<readonly DamagedJournal[]> {
  const look = async (): Promise<readonly DamagedJournal[]> => {
    const found: DamagedJournal[] = [];
    for (const [rid, record] of await membersIn(superBlock, ports)) {
      if (!isWanted(record)) continue;
      const { journal: region, journalEpoch: sinceEpoch } = record;
      const replay = { device: ports.device, fsid: superBlock.fsid, rid, region, sinceEpoch };
      await verifyJournal(replay).catch((error: unknown) => {
        if (!(error instanceof JournalDamagedError || error instanceof DeviceError)) throw error;
        found.push({ replay, record, error });
      });
    }
    return found;
  };
  const first = await look();
  if (first.length === 0) return [];
  return (await look()).filter(({ replay, error }) =>
    first.some((before) => before.replay.rid === replay.rid && before.error.message === error.message),
  );
}

/**
 * The recorded members. Empty if the records cannot be read: a server has replaced them meanwhile, or the opening that follows reports
 * the cause.
 */
async function membersIn(
  superBlock: SuperBlock,
  ports: PortsAtRest,
  countMax?: number,
): Promise<ReadonlyMap<bigint, MemberRecord>> {
  try {
    const { state } = await readCurrentCommit(superBlock, ports);
    const nodes = new NodeStore(ports.device, superBlock.fsid);
    return await new MemberRecords(new BTree(state.membersRoot, nodes)).list(countMax);
  } catch (error) {
    if (error instanceof HoldfastError) return new Map();
    throw error;
  }
}

async function holdersIn(superBlock: SuperBlock, ports: PortsAtRest): Promise<readonly Holder[]> {
  const { state }: VolumeCommit = await readCurrentCommit(superBlock, ports);
  if (state.hasItemCatalog) {
    const infos = await (await VolumeAtRest.salvage(superBlock, ports)).datasetInfos();
    return infos.map(({ id, name }) => ({ id, name, snapshots: [] }));
  }
  const tree = new DatasetTree(new BTree(state.datasetsRoot, new NodeStore(ports.device, superBlock.fsid)));
  const holders: Holder[] = [];
  for await (const { id, name } of tree.all()) {
    const snapshots = (await tree.bases.of(id)).filter(({ kind }) => kind === "snapshot");
    holders.push({ id, name, snapshots: snapshots.toSorted((a, b) => a.cut - b.cut) });
  }
  return holders;
}

/**
 * The keys of one dataset that were written by lost journal entries. A key that a later entry has overwritten is lost
 * only in snapshots.
 */
function itemsLostIn(
  holder: Holder,
  gaps: readonly JournalGap[],
  isLive: (key: Uint8Array) => boolean,
): readonly DatasetLoss[] {
  const own = gaps.flatMap(({ keys }) => keys.filter((key) => datasetOf(key) === holder.id));
  const distinct = own.toSorted(compareBytes).filter((key, at, all) => !equalBytes(key, all[at - 1] ?? NONE));
  const snapshots = snapshotsAfter(holder, gaps);
  return [true, false].flatMap((wanted) => {
    const keys = distinct.filter((key) => isLive(key) === wanted).map(userKeyBytes);
    if (keys.length === 0 || (!wanted && snapshots.length === 0)) return [];
    const [from, to] = [keys[0], keys.at(-1)];
    return [{ dataset: holder.name, isLive: wanted, snapshots, keys, unknownCount: 0, from, to }];
  });
}

const NONE = new Uint8Array(0);

/**
 * Names the dataset and those of its snapshots that may have lost writes to unknown keys, if the keys of some lost
 * journal entries are not all known. No record says which locks the member held, so such an entry may have written to
 * any dataset.
 */
function uncertainIn(holder: Holder, gaps: readonly JournalGap[]): readonly string[] {
  const unknown = gaps.filter(({ isExact }) => !isExact);
  if (unknown.length === 0) return [];
  return [holder.name, ...snapshotsAfter(holder, unknown).map((name) => `${holder.name}@${name}`)];
}

function snapshotsAfter({ snapshots }: Holder, gaps: readonly JournalGap[]): readonly string[] {
  return snapshots.filter(({ cut }) => gaps.some(({ sinceCut }) => sinceCut < cut)).map(({ name }) => name);
}
