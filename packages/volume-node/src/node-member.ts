/* Opens a member with the drivers of Node.js: that of an application, or that of a server's thread. */
import { devicePath } from "@holdfast/block-device/internal";
import { encodeJson } from "@holdfast/environment/internal";
import {
  damageOfEvicted,
  EndedMembers,
  type Member,
  openMember,
  type OpenMemberOptions,
} from "@holdfast/member/internal";
import { HEAP_ROOM_BYTES, memoryBudget } from "@holdfast/memory-budget";
import {
  FOLDER_LABEL,
  completeTiming,
  CACHED_FORMAT_VERSION_MIN,
  type SomeTiming,
} from "@holdfast/volume/internal";
import {
  backgroundClock,
  createNodeTransport,
  nodePorts,
  readMachineId,
} from "@holdfast/platform-node/internal";
import { followingTransport } from "./addresses/following-transport.ts";
import { defaultName } from "./default-name.ts";
import { proofOfCopy } from "./files/copy-proof.ts";
import { processesBeside } from "./files/device-holders.ts";
import { watchWritesOf } from "./files/write-looks.ts";
import { hostEvidence, type HostOptions } from "./fencing/host-evidence.ts";
import { folderEnlarger } from "./growing/folder-enlarger.ts";
import { createLimiter } from "./limiter.ts";
import { DEFAULT_LISTEN_ADDRESS } from "./listen-address.ts";
import type { OpenedVolume } from "./opened-volume.ts";
import { sharedMerges } from "./threads/merges/shared-merges.ts";
import { privateTransport, withoutNeedOfLoopback } from "./private-transport.ts";

/** Options of `openVolume` that are plain data, and so can be sent to another thread. */
export interface MemberSettings extends HostOptions {
  readonly listen?: string | false;
  /** True if `auto` has chosen `listen`, and may choose again. */
  readonly isListenAuto?: boolean;
  readonly isCopy?: boolean;
  readonly name?: string;
  readonly timing?: SomeTiming;
  readonly lockLeaseMs?: number;
  readonly votes?: number;
  readonly pollMaxUs?: number;
  readonly cacheBytes?: number;
  readonly longValues?: boolean;
  readonly keepsAlive?: boolean;
  /**
   * If set, the member runs no timers while it is idle, provided that other processes can wake it. `isPrivate` means
   * that no other opening can find the device.
   */
  readonly rest?: { readonly isPrivate: boolean };
}

type MoreOptions = Partial<OpenMemberOptions> & Required<Pick<OpenMemberOptions, "origins">>;

/** The members of this thread that have ended, until a server has taken their blocks back. */
const endedMembers = new EndedMembers();

/**
 * Limits the concurrent replays across volumes, since one dead process causes a replay on each volume that it had open. The limit equals
 * that of a single volume.
 */
const replayInTurn = createLimiter(8);

/**
 * Looks for damage in the journals of evicted members before a member opens: `damageOfEvicted`, with the drivers of
 * Node.js.
 */
export function findKnownDamage(
  { device, superBlock, log }: OpenedVolume,
  settings: MemberSettings,
): Promise<OpenMemberOptions["knownDamage"]> {
  return damageOfEvicted(superBlock, { device, clock: nodePorts.clock }, async () => {
    const transport = createNodeTransport({ key: superBlock.key, log, pollMaxUs: 0 });
    const { sockets } = await hostEvidence(device, { ...settings, transport, log });
    return {
      ...nodePorts,
      transport,
      ...(sockets && { sockets }),
      timing: completeTiming(settings.timing ?? {}),
    };
  });
}

/** True if all members of this volume use the page cache from their start. */
export function isCachedFolder({ label, formatVersion }: OpenedVolume["superBlock"]): boolean {
  return label === FOLDER_LABEL && formatVersion >= CACHED_FORMAT_VERSION_MIN;
}

/** Joins the volume. A folder's volume uses the page cache. `more` is passed to `openMember` unchanged. The caller closes the device. */
export async function openNodeMember(
  opened: OpenedVolume,
  settings: MemberSettings,
  more: MoreOptions,
): Promise<Member> {
  const { device, superBlock } = opened;
  const isOfFolder = superBlock.label === FOLDER_LABEL;
  if (isCachedFolder(superBlock)) await device.useCache?.();
  const member = await join(opened, settings, more);
  try {
    // After joining, a folder's volume can always use the page cache. Earlier releases bypass that cache, but they are
    // shut out by now, because a server upgrades the volume's format before it admits a member.
    if (isOfFolder) await device.useCache?.();
    if (settings.isCopy === true) await declareCopy(member, more.signal);
    return member;
  } catch (error) {
    await Promise.allSettled([member.close({})]);
    throw error;
  }
}

/**
 * Records the option `isCopy` in the state of the backup's sender, because the option is given only once. A copy must
 * not claim the continuous backup of its original.
 */
async function declareCopy(member: Member, signal: AbortSignal | undefined): Promise<void> {
  const { continuous } = await member.backupParts();
  const text = (await continuous.record(signal))?.state;
  const state: object | undefined = text ? JSON.parse(text) : undefined;
  if (state !== undefined && !("copy" in state))
    await continuous.reset(encodeJson({ ...state, copy: "declared" }), signal);
}

async function join(volume: OpenedVolume, settings: MemberSettings, more: MoreOptions): Promise<Member> {
  const { device, superBlock, log } = volume;
  const { listen = DEFAULT_LISTEN_ADDRESS, timing, votes, pollMaxUs, keepsAlive = true, rest } = settings;
  const transport = createNodeTransport({
    key: superBlock.key,
    keepsAlive,
    log,
    ...(pollMaxUs === undefined ? {} : { pollMaxUs }),
  });
  const { sockets, processes } = await hostEvidence(device, {
    ...settings,
    transport,
    log,
    prefersSigns: rest !== undefined,
  });
  const mayLackLoopback = sockets !== undefined && listen === DEFAULT_LISTEN_ADDRESS;
  const shared = mayLackLoopback
    ? withoutNeedOfLoopback(transport, nodePorts)
    : followingTransport(transport, { volume, isAuto: settings.isListenAuto === true });
  const canBeWoken = device.isLocal && sockets?.areBesideVolume === true;
  const restingFile = rest !== undefined && canBeWoken ? devicePath(device.url) : undefined;
  return await openMember({
    ...nodePorts,
    ...(keepsAlive ? {} : { clock: backgroundClock }),
    device,
    transport: rest?.isPrivate === true ? privateTransport(nodePorts.clock) : shared,
    log,
    endedMembers,
    merges: sharedMerges(log),
    replayInTurn,
    heapBytes: HEAP_ROOM_BYTES,
    enlarge: folderEnlarger(device, superBlock, more),
    processes: processesBeside(device, superBlock, processes),
    ...(sockets === undefined ? {} : { sockets, sharedFiles: sockets.sharedFiles }),
    isCopyOf: settings.isCopy === true ? () => true : await proofOfCopy(device, processes.own),
    machineId: await readMachineId(),
    storeLimits: { ...memoryBudget().cacheLimits(settings.cacheBytes), writeBudget: memoryBudget().writes },
    name: settings.name ?? defaultName(),
    longValues: settings.longValues,
    lockLeaseMs: settings.lockLeaseMs,
    rests: rest !== undefined && (rest.isPrivate || canBeWoken),
    isAlone: async (rid) => rest?.isPrivate === true || (canBeWoken && (await sockets.isOnly(rid))),
    servesDatasets: restingFile !== undefined,
    watchWrites: restingFile === undefined ? undefined : watchWritesOf(restingFile),
    ...(listen === false ? {} : { listenAddress: listen }),
    ...(timing === undefined ? {} : { timing: completeTiming(timing) }),
    ...(votes === undefined ? {} : { votes }),
    ...more,
  });
}
