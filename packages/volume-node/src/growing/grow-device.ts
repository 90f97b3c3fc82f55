/* The steps of a growth on this host: checks the request, extends a file, and has the server commit the new size. */
import {
  devicePath,
  isOnNetwork,
  openBlockDevice,
  type OpenedBlockDevice,
  statPath,
} from "@holdfast/block-device/internal";
import { BLOCK_BYTES, blockOffset, checkLive, optionsOf, sleep } from "@holdfast/environment/internal";
import { formatSize } from "@holdfast/text";
import {
  GrowRefusedError,
  GROWTH_BLOCKS_MIN,
  livingVoters,
  readCurrentCommit,
  readSuper,
  truncationOf,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { nodeClock } from "@holdfast/platform-node";
import { type FileLock, tryLockFile } from "../files/file-lock.ts";
import { extendFile, type ShortFile } from "./extend-file.ts";
import { GROW_OPTIONS, type GrowOptions, type GrowReport } from "./grow-options.ts";
import { lockOverNetwork } from "./network-lock.ts";
import { watchPorts } from "../watch-ports.ts";

/** The volume to grow. */
export interface GrowTarget extends Pick<ShortFile, "onAppended"> {
  readonly url: string;
  /** The identity of the device that `url` must still refer to. */
  readonly identity: string;
  /** If true, the call stops waiting for the file's lock once the file has the wanted size. Several callers may then report the same gain. */
  readonly isOneOfMany?: boolean;
  /** Has the server commit the size. `lacksVoters` is true if several votes are needed and no voter runs. */
  readonly commit: (blockCount: bigint, lacksVoters: () => Promise<boolean>) => Promise<void>;
}

/** A process that waits for the lock looks at the file this often. */
const LOOK_AGAIN_MS = 25;

/** A waiting process retries the lock if the file has not grown for this long. */
const LOCK_AGAIN_MS = 200;

/**
 * After this time a waiting process assumes that the holder is paused, and continues without the lock. Both then append, which
 * overwrites nothing.
 */
const PATIENCE_MS = 5000;

/** Grows a volume. An impossible request is refused before the file changes. */
export async function growDevice(target: GrowTarget, given: GrowOptions): Promise<GrowReport> {
  const options = optionsOf(given, GROW_OPTIONS);
  checkLive(options.signal, "growing the volume");
  const { url, identity } = target;
  const device = await openBlockDevice(url);
  try {
    if (device.identity !== identity) throw new GrowRefusedError(`${url} now refers to another file or disk`);
    const path = devicePath(url);
    const file = path !== undefined && (await statPath(path)).isFile() ? path : undefined;
    const isShared = file !== undefined && (await isOnNetwork(file));
    const lock = isShared ? await lockOverNetwork(file, nodeClock, options.signal) : undefined;
    const held = file === undefined ? undefined : (lock ?? (await awaitLock(file, options, target)));
    try {
      return await growLocked({ ...target, device, file, locked: lock?.file }, options);
    } finally {
      await held?.release();
    }
  } finally {
    await device.close();
  }
}

/** Waits for the file's lock. Without it, each process that grows the file would append its own zeros. */
async function awaitLock(
  file: string,
  { sizeBytes, signal }: GrowOptions,
  { isOneOfMany = false }: GrowTarget,
): Promise<FileLock | undefined> {
  let seenBytes = Number((await statPath(file)).size);
  let [changedMs, lockMs] = [nodeClock.now(), -Infinity];
  // A file of just the wanted size needs no zeros.
  const wantedBytes = isOneOfMany && sizeBytes !== undefined ? wholeBlocks(sizeBytes) : undefined;
  while (seenBytes !== wantedBytes) {
    if (nodeClock.now() >= lockMs) {
      const lock = await tryLockFile(file, { isAbsent: false });
      if (lock !== "taken") return lock;
      if (nodeClock.now() - changedMs >= PATIENCE_MS) break;
      lockMs = nodeClock.now() + LOCK_AGAIN_MS;
    }
    await sleep(nodeClock, LOOK_AGAIN_MS, signal);
    const size = Number((await statPath(file)).size);
    if (size !== seenBytes)
      [seenBytes, changedMs, lockMs] = [size, nodeClock.now(), nodeClock.now() + LOCK_AGAIN_MS];
  }
  return undefined;
}

interface LockedTarget extends GrowTarget {
  readonly device: OpenedBlockDevice;
  /** The device's path, if it is a file. */
  readonly file: string | undefined;
  /** The descriptor that holds the file's lock, if the file is on a network file system. */
  readonly locked: number | undefined;
}

async function growLocked(target: LockedTarget, options: GrowOptions): Promise<GrowReport> {
  const { device, file, locked, commit, onAppended } = target;
  const ports = watchPorts(device);
  await device.remeasure?.();
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const { layout, region, state } = await readCurrentCommit(superBlock, ports);
  // Refuse a truncated file: appending zeros would hide the loss of its end.
  const truncation = await truncationOf(device, layout);
  if (truncation !== undefined) throw truncation;
  const formerSizeBytes = Number(blockOffset(layout.blockCount));
  const sizeBytes = sizeFor(target, {
    formerSizeBytes,
    wantedBytes: wholeBlocks(options.sizeBytes ?? device.sizeBytes),
  });
  if (file !== undefined) await extendFile({ path: file, locked, onAppended }, sizeBytes, options);
  const blockCount = BigInt(sizeBytes / BLOCK_BYTES);
  // Commits even without a gain, to complete a growth that was interrupted after its commit.
  if (blockCount > superBlock.blockCount)
    await commit(blockCount, async () => state.votes > 1 && (await livingVoters(region, ports)).length === 0);
  return { formerSizeBytes, sizeBytes };
}

/** A volume that grows takes the whole device, because its second super block is searched from the end. */
function sizeFor(
  { url, device, file }: LockedTarget,
  { formerSizeBytes, wantedBytes }: Readonly<Record<"formerSizeBytes" | "wantedBytes", number>>,
): number {
  if (wantedBytes <= formerSizeBytes) return formerSizeBytes;
  const deviceBytes = wholeBlocks(device.sizeBytes);
  if (wantedBytes > deviceBytes && file === undefined)
    throw new RangeError(
      `${url} has ${formatSize(deviceBytes)} and is not a file: enlarge it with its own tools first`,
    );
  const sizeBytes = Math.max(wantedBytes, deviceBytes);
  const leastBytes = blockOffset(GROWTH_BLOCKS_MIN);
  if (sizeBytes - formerSizeBytes < leastBytes)
    throw new RangeError(
      `a volume grows by at least ${formatSize(leastBytes)}, not by ${formatSize(sizeBytes - formerSizeBytes)}`,
    );
  return sizeBytes;
}

function wholeBlocks(bytes: bigint | number): number {
  return Number(bytes) - (Number(bytes) % BLOCK_BYTES);
}
