/*
 * Makes a volume on a file or a device without destroying data by mistake. A target that is not empty is refused unless forced, and
 * nothing is written before all possible checks have passed.
 */
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import {
  createVolumeFile,
  detectForeignSignature,
  devicePath,
  isNbdUrl,
  openBlockDevice,
  type OpenedBlockDevice,
} from "@holdfast/block-device/internal";
import {
  blockOffset,
  checkBoolean,
  checkFunction,
  checkLive,
  checkSignal,
  checkText,
  deferAsync,
  DeviceError,
  hexId,
  isError,
  type OptionChecks,
  optionsOf,
  sizeUpTo,
  sleep,
  U64_MAX,
  unlessError,
  VOLUME_MODE,
  withoutSecrets,
} from "@holdfast/environment/internal";
import {
  FOLDER_LABEL,
  checkVotes,
  formatVolume,
  layoutFor,
  livingVoters,
  quorumRegionOf,
  readSuper,
  type SuperBlock,
  VOLUME_FORMAT_HASH,
  VolumeError,
} from "@holdfast/volume/internal";
import { nodeClock, nodeRandom } from "@holdfast/platform-node";
import { makeWrittenInPlace } from "./files/copy-on-write.ts";
import { type FileLock, tryLockFile } from "./files/file-lock.ts";
import { narrowMode } from "./files/file-privacy.ts";
import { ignoreForGit } from "./files/folders.ts";
import { findForeignData } from "./files/foreign-data.ts";
import { makerOf, markFinished, markUnfinished } from "./files/unfinished-file.ts";
import { findUser, warnOfUnseenWriters } from "./files/volume-users.ts";
import { freeSpaceOf } from "./growing/free-space.ts";
import { watchPorts } from "./watch-ports.ts";
import { isThere, truncate } from "@holdfast/host/internal";

/** Options of `makeVolume`. */
export interface MakeVolumeOptions {
  /** Makes a file of this size, or grows a shorter one. The size of a device is fixed. */
  readonly sizeBytes?: number | bigint;
  /** A display name of at most 64 bytes. */
  readonly label?: string;
  /** The number of voters that must agree before one of them starts an election, 1 … 64; default 1. */
  readonly votes?: number;
  /** Formats even if the target holds data. Everything on the device is lost. */
  readonly force?: boolean;
  /** Called periodically with the completed share, 0 … 1. */
  readonly onProgress?: (share: number) => void;
  /** Cancels the call. A file that this call created is removed; any other target stays half formatted. */
  readonly signal?: AbortSignal;
}

const MAKE_OPTIONS: OptionChecks<MakeVolumeOptions> = {
  sizeBytes: sizeUpTo(U64_MAX),
  label: checkText,
  votes: (_name, value) => checkVotes(value as number),
  force: checkBoolean,
  onProgress: checkFunction,
  signal: checkSignal,
};

/** The kind of target at a URL before formatting. */
type Place =
  | { readonly type: "nothing" | "device" | "memory"; readonly isFolder?: boolean }
  | { readonly type: "file"; readonly sizeBytes: bigint };

const MAKING = "making the volume";

/** The polling interval while another process is formatting the file. */
const LOOK_AGAIN_MS = 100;

const LABEL_BYTES_MAX = 64;

/** The part of a device that is checked for data: the bytes before the first block that mkfs writes. */
const HEAD_BYTES = 256 * 1024;

/** The smallest file that can be opened as a device. */
const DEVICE_BYTES_MIN = 4096n;

/**
 * Formats a file or a device. Users outside a file's group get no access to it, even if the file already existed.
 *
 * Processes may call it together for one file: one makes the volume, and the others get `ERR_HOLDFAST_VOLUME_EXISTS` when it can be opened.
 * If that one is killed, the next takes its place.
 *
 * @throws {@link VolumeError} `ERR_HOLDFAST_VOLUME_EXISTS` when it holds anything and is not forced, a volume that a process of
 *   this host or a voter has open (to see that takes a second), or, if forced, one that another process is making.
 * @throws {@link VolumeTooSmallError} `ERR_HOLDFAST_VOLUME_TOO_SMALL`.
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN` when it cannot be opened or made, or a file has no room on its disk.
 * @throws {@link CancelledError} when `signal` aborts.
 * @throws RangeError when an option is out of range. After each of these errors but a cancelled one everything is as it was.
 */
export function makeVolume(url: string, options?: MakeVolumeOptions): Promise<SuperBlock> {
  return makeVolumeBy(url, options, { waits: true });
}

/** How a volume is written. */
interface Making {
  readonly format?: typeof formatVolume;
  /** The widest permissions that the file may have. */
  readonly mode?: number;
  /** True: waits for another process that is making a volume there, unless forced. Otherwise that is refused at once. */
  readonly waits?: boolean;
  /** True: no other process uses this file, which has its mode already. It needs no lock, which saves spawning `flock`. */
  readonly isDraft?: boolean;
}

/** The checked options of making a volume. */
export function makeOptionsOf(given: MakeVolumeOptions | undefined): MakeVolumeOptions {
  return optionsOf(given, MAKE_OPTIONS);
}

/** Like {@link makeVolume}, with another way to write the device. */
export async function makeVolumeBy(
  url: string,
  given: MakeVolumeOptions | undefined,
  { format = formatVolume, mode = VOLUME_MODE, waits = false, isDraft = false }: Making = {},
): Promise<SuperBlock> {
  checkText("url", url);
  const options = makeOptionsOf(given);
  checkLive(options.signal, MAKING);
  await refuseUnknown(url);
  for (;;) {
    const made = (await clearUnfinished(url)) ?? (await makeIfFree(url, options, { format, mode, isDraft }));
    if (made !== "taken") return made;
    if (!waits || options.force === true)
      throw new VolumeError(
        "ERR_HOLDFAST_VOLUME_EXISTS",
        `another process is making a volume on ${url}: use that one, or stop the process first`,
        url,
      );
    await sleep(nodeClock, LOOK_AGAIN_MS, options.signal);
  }
}

/** Empties a file whose maker has died. Returns "taken" while that process lives. */
async function clearUnfinished(url: string): Promise<"taken" | undefined> {
  const path = pathOf(url);
  if ((await placeAt(url)).type !== "file" || (await makerOf(path)) === undefined) return undefined;
  const lock = await tryLockFile(path, { isAbsent: false });
  if (lock === undefined || lock === "taken") return lock;
  try {
    const maker = await makerOf(path);
    if (maker === undefined) return undefined;
    if (!lock.isLocked && isThere(maker)) return "taken";
    const device = await openBlockDevice(url, { readOnly: true });
    const volume = await volumeOn(device).finally(() => device.close());
    // The maker may have died just after writing its super blocks.
    await (volume === undefined ? truncate(path) : markFinished(path));
    return undefined;
  } finally {
    await lock.release();
  }
}

/** Makes the volume, or returns "taken" while another process is making one there. */
async function makeIfFree(
  url: string,
  options: MakeVolumeOptions,
  { format, mode, isDraft }: Required<Omit<Making, "waits">>,
): Promise<SuperBlock | "taken"> {
  const { force: isForced = false, label = "", votes = 1, onProgress, signal } = options;
  const place = await placeAt(url);
  const sizeBytes = await sizeToMake(url, place, options.sizeBytes);
  checkPossible(url, place, { sizeBytes, label });
  if (sizeBytes !== undefined) await refuseLarge(url, place, sizeBytes);
  const lock = isDraft ? undefined : await lockPlace(url, place, mode);
  if (lock === "taken") return lock;
  const report = (share: number): void => {
    checkLive(signal, MAKING);
    onProgress?.(share);
  };
  try {
    // Another process may have made or begun a volume before this one got the lock.
    if (lock !== undefined && (await makerOf(pathOf(url))) !== undefined) return "taken";
    const locked = await placeAt(url);
    if (isForced) await refuseOpen(url, place);
    else await refuseUsed(url, locked, signal);
    const isEmpty = locked.type === "nothing" || (locked.type === "file" && locked.sizeBytes === 0n);
    if (isEmpty) await makeWrittenInPlace(pathOf(url));
    const isMarked = isEmpty && lock !== undefined;
    if (isMarked) await markUnfinished(pathOf(url));
    if (sizeBytes !== undefined)
      await createVolumeFile(pathOf(url), sizeBytes, signal === undefined ? {} : { signal });
    const device = await openBlockDevice(url, { exclusive: true });
    try {
      // Check the content again: a disk is locked only by this exclusive opening, and an export cannot be locked at all.
      if (!isForced && !isMarked && !isDraft) await refuseContent(url, device);
      if (lock !== undefined) await narrowMode(pathOf(url), mode);
      const superBlock = await format(device, { label, votes, onProgress: report }, nodeRandom);
      if (isMarked) await markFinished(pathOf(url));
      if (isMarked && label === FOLDER_LABEL) await ignoreForGit(pathOf(url));
      return superBlock;
    } finally {
      await device.close();
    }
  } catch (error) {
    // Reports the original error, even if the file cannot be removed.
    await lock?.remove().catch(() => {});
    throw error;
  } finally {
    await lock?.release();
  }
}

/** Refuses an unknown URL scheme before gigabytes are written to a file of that name. @throws {@link DeviceError} with the valid forms. */
async function refuseUnknown(url: string): Promise<void> {
  const isKnown = url.startsWith("memory:") || isNbdUrl(url) || devicePath(url) !== undefined;
  if (!isKnown) await openBlockDevice(url);
}

async function lockPlace(
  url: string,
  { type }: Place,
  mode: number,
): Promise<FileLock | "taken" | undefined> {
  if (type !== "nothing" && type !== "file") return undefined;
  return await tryLockFile(pathOf(url), { isAbsent: type === "nothing", mode });
}

/** The size that a file must be given; undefined if none is asked for, or a `memory:` URL states the same. */
async function sizeToMake(
  url: string,
  { type }: Place,
  wanted: number | bigint | undefined,
): Promise<bigint | undefined> {
  if (wanted === undefined) return undefined;
  const sizeBytes = BigInt(wanted);
  if (type !== "memory") return sizeBytes;
  const device = await openBlockDevice(url);
  await device.close();
  return device.sizeBytes === sizeBytes ? undefined : sizeBytes;
}

function checkPossible(
  url: string,
  place: Place,
  { sizeBytes, label }: { sizeBytes: bigint | undefined; label: string },
): void {
  if (Buffer.byteLength(label) > LABEL_BYTES_MAX)
    throw new RangeError(`a label must have at most ${LABEL_BYTES_MAX} bytes`);
  const isFolder = place.type === "device" && place.isFolder === true;
  const noFile = `${url} is a folder: give the name of a file in it`;
  if (sizeBytes !== undefined) {
    layoutFor(sizeBytes);
    if (isFolder) throw new RangeError(noFile);
    if (place.type === "device" || place.type === "memory")
      throw new RangeError(`${withoutSecrets(url)} has a fixed size: omit the size`);
    if (place.type === "file" && place.sizeBytes > sizeBytes)
      throw new RangeError(
        `${url} has ${place.sizeBytes} bytes, more than the size asked for: omit the size`,
      );
  } else if (place.type === "nothing" || isFolder) {
    throw new DeviceError(
      "ERR_HOLDFAST_DEVICE_OPEN",
      isFolder ? noFile : `there is no ${url}: give a size to make a file, or check the path`,
      { device: url, offsetBytes: 0n, lengthBytes: 0 },
    );
  } else if (place.type === "file") {
    layoutFor(place.sizeBytes);
  }
}

/** Refuses a size beyond the free disk space. Otherwise zeros would fill the disk, and the writes of other programs would fail. */
async function refuseLarge(url: string, place: Place, sizeBytes: bigint): Promise<void> {
  const directory = dirname(pathOf(url));
  const room = await freeSpaceOf(directory).catch((error: unknown) => {
    // Creating the file reports any problem with the path.
    if (isSystemError(error)) return undefined;
    throw error;
  });
  const addedBytes = sizeBytes - (place.type === "file" ? place.sizeBytes : 0n);
  if (room === undefined || addedBytes <= room.freeBytes) return;
  throw new DeviceError(
    "ERR_HOLDFAST_DEVICE_OPEN",
    `${url} of ${sizeBytes} bytes does not fit: ${directory} has ${room.freeBytes} bytes free; ask for less, or make room`,
    { device: url, offsetBytes: 0n, lengthBytes: 0 },
  );
}

async function refuseUsed(url: string, place: Place, signal: AbortSignal | undefined): Promise<void> {
  if (place.type === "nothing" || (place.type === "file" && place.sizeBytes === 0n)) return;
  if (place.type === "file" && place.sizeBytes < DEVICE_BYTES_MIN) throw usedError(url, "data");
  const device = await openBlockDevice(url, { readOnly: true });
  try {
    await refuseContent(url, device);
  } finally {
    await device.close();
  }
  // Only files are scanned completely. Reading a whole disk would take hours.
  const offset = place.type === "file" ? await findForeignData(pathOf(url), signal) : undefined;
  if (offset !== undefined) throw usedError(url, `data (at byte ${offset})`);
}

async function refuseContent(url: string, device: OpenedBlockDevice): Promise<void> {
  const content = await contentOf(device);
  if (content !== undefined) throw usedError(url, content);
}

function usedError(url: string, content: string): VolumeError {
  return new VolumeError(
    "ERR_HOLDFAST_VOLUME_EXISTS",
    `${url} holds ${content}: format something else, or use --force to destroy it`,
    url,
  );
}

/**
 * Refuses to format a volume that is open. A running member would mistake the new volume for its own, damaged one, and use up its terms.
 * A stopped member would write into it later.
 */
async function refuseOpen(url: string, place: Place): Promise<void> {
  if (place.type !== "device" && !(place.type === "file" && place.sizeBytes >= DEVICE_BYTES_MIN)) return;
  const device = await openBlockDevice(url, { readOnly: true });
  await using _ = deferAsync(() => device.close());
  const refusal = (advice: string): VolumeError =>
    new VolumeError(
      "ERR_HOLDFAST_VOLUME_EXISTS",
      `${url} is open: stop the processes that use it first${advice}`,
      url,
    );
  if (await hasLivingVoters(device)) throw refusal(' ("holdfast status" lists them)');
  const user = await findUser(device);
  if (user !== undefined) throw refusal(`; one is ${user}`);
  await warnOfUnseenWriters(device);
}

/** True if any voter is writing hints. This also detects voters on other hosts. */
async function hasLivingVoters(device: OpenedBlockDevice): Promise<boolean> {
  try {
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
    const layout = layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax);
    return (await livingVoters(quorumRegionOf(superBlock, layout), watchPorts(device))).length > 0;
  } catch (error) {
    // No member can be using a target that is not a volume, or that cannot be opened.
    if (error instanceof VolumeError) return false;
    throw error;
  }
}

/** Describes the content of a device. Undefined if it is empty. */
async function contentOf(device: OpenedBlockDevice): Promise<string | undefined> {
  const volume = await volumeOn(device);
  if (volume !== undefined) return volume;
  const foreign = await detectForeignSignature(device);
  if (foreign !== undefined) return `${foreign.name} (at byte ${foreign.offsetBytes})`;
  const head = new Uint8Array(Math.min(HEAD_BYTES, Number(device.sizeBytes)));
  await device.read(0n, head);
  const first = head.findIndex((byte) => byte !== 0);
  return first < 0 ? undefined : `data (at byte ${first})`;
}

/** A volume counts even if it cannot be opened because it is damaged, truncated or of another release. */
async function volumeOn(device: OpenedBlockDevice): Promise<string | undefined> {
  try {
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
    return `the Holdfast volume ${hexId(superBlock.fsid)}`;
  } catch (error) {
    if (!(error instanceof VolumeError)) throw error;
    return error.code === "ERR_HOLDFAST_NOT_A_VOLUME" ? undefined : `a Holdfast volume (${error.code})`;
  }
}

async function placeAt(url: string): Promise<Place> {
  if (url.startsWith("memory:")) return { type: "memory" };
  if (isNbdUrl(url)) return { type: "device" };
  const facts = await unlessError(stat(pathOf(url), { bigint: true }), "ENOENT");
  if (facts === undefined) return { type: "nothing" };
  // Anything other than a file or a device is refused, with a clear message, when it is opened.
  return facts.isFile()
    ? { type: "file", sizeBytes: facts.size }
    : { type: "device", isFolder: facts.isDirectory() };
}

function isSystemError(error: unknown): error is Error {
  return isError(error) && "syscall" in error;
}

/** The path of a URL, if it has one. */
function pathOf(url: string): string {
  return devicePath(url) ?? url;
}
