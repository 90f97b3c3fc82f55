/*
 * The super block: the settings that mkfs chose. Only a renewal of the term slots and an upgrade of the format change it.
 *
 * It is stored twice, at block 16 and in the last block, so one damaged copy does no harm. The format hash precedes every field that a
 * change of format could move, and is not itself hashed.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  DeviceError,
  hexId,
  HoldfastError,
  isError,
  isRangeError,
} from "@holdfast/environment/internal";
import {
  BlockError,
  type BlockErrorCode,
  BlockType,
  bytes,
  equalBytes,
  type Field,
  flag,
  openBlock,
  sealBlock,
  type StructCodec,
  struct,
  text,
  u16,
  u32,
  u64,
} from "@holdfast/wire-format/internal";
import { layoutFor, SUPER_BLOCK, VolumeTooSmallError } from "./layout.ts";
import {
  EARLIER_FORMAT_HASHES,
  FIRST_RELEASE,
  FORMAT_VERSION,
  otherBuild,
  RELEASE,
  RELEASE_BYTES_MAX,
} from "./format-version.ts";
import { ProcessRecord } from "./process-record.ts";
import { renewCommand } from "./remedies.ts";

/** The static facts of a volume. */
export interface SuperBlock extends FirstSuperBlock {
  /** The release that created or last upgraded the volume. No older release can open the volume. */
  readonly release: string;
}

/** The fields that the super block has in every format version. */
export interface FirstSuperBlock {
  /** {@link FORMAT_VERSION}, or an older one before the upgrade. */
  readonly formatVersion: number;
  /** Hash over all formats on a volume of this version. */
  readonly formatHash: bigint;
  /** Identity of the volume, random. */
  readonly fsid: bigint;
  /** Size at mkfs, in blocks; a device with fewer is truncated. */
  readonly blockCount: bigint;
  /** Term slots. */
  readonly termsMax: number;
  /** The term before the term of the first slot; 0 after mkfs. */
  readonly termBase: bigint;
  /** How often the slots were renewed. */
  readonly generation: number;
  /** True while the slots are being renewed. Only another renewal can open the volume then. */
  readonly isRenewing: boolean;
  /** The number of voters that must agree before one of them campaigns, as set by mkfs. The newest record has the current number. */
  readonly votes: number;
  /** The shared secret. Members must prove that they know it. */
  readonly key: Uint8Array;
  /** Display name. */
  readonly label: string;
  /** The random rid of the current or latest renewal; 0 if there was none. */
  readonly renewer: bigint;
  /** The process of that renewal. */
  readonly renewerProcess: ProcessRecord;
}

const FIRST_LAYOUT: { readonly [K in keyof FirstSuperBlock]: Field<FirstSuperBlock[K]> } = {
  formatVersion: u32,
  formatHash: u64,
  fsid: u64,
  blockCount: u64,
  termsMax: u32,
  termBase: u64,
  generation: u32,
  isRenewing: flag,
  votes: u16,
  key: bytes(32),
  label: text(64),
  renewer: u64,
  renewerProcess: ProcessRecord,
};

/** Layout of the super block's payload on volumes of format 1. */
export const FirstSuperBlock: StructCodec<FirstSuperBlock> = struct("SuperBlock", FIRST_LAYOUT);

/** Layout of the super block's payload. */
export const SuperBlock: StructCodec<SuperBlock> = struct("SuperBlock", {
  ...FIRST_LAYOUT,
  release: text(RELEASE_BYTES_MAX),
});

/** Codes of {@link VolumeError}. */
export type VolumeErrorCode =
  | "ERR_HOLDFAST_NOT_A_VOLUME"
  | "ERR_HOLDFAST_FORMAT_VERSION"
  | "ERR_HOLDFAST_FORMAT_HASH"
  | "ERR_HOLDFAST_VOLUME_TRUNCATED"
  | "ERR_HOLDFAST_VOLUME_FSID"
  | "ERR_HOLDFAST_VOLUME_EXISTS"
  | "ERR_HOLDFAST_RENEWAL_UNFINISHED"
  | "ERR_HOLDFAST_SUPER_CORRUPT";

/** The device cannot be opened as the expected volume. */
export class VolumeError extends HoldfastError<VolumeErrorCode, { readonly device: string }> {
  static override readonly name: string = "VolumeError";

  constructor(code: VolumeErrorCode, message: string, device: string, options?: ErrorOptions) {
    super(code, code === "ERR_HOLDFAST_SUPER_CORRUPT" ? "corruption" : "usage", message, { device }, options);
  }
}

/** Errors that mean that the block never was a super block. Any other error means a damaged one. */
const NOT_OURS: ReadonlySet<BlockErrorCode> = new Set([
  "ERR_HOLDFAST_BLOCK_SIZE",
  "ERR_HOLDFAST_BLOCK_MAGIC",
]);

/** The label of a volume that was made for a folder. It distinguishes such a volume from one of `mkfs` with the same name. */
export const FOLDER_LABEL = "holdfast:folder";

/** The name of the volume in the folder of a database. */
export const VOLUME_NAME = "volume.hf";

/** A super block, and which of its copies were damaged. */
export interface SuperReading {
  readonly superBlock: SuperBlock;
  /** The blocks whose copy of the super block was unusable. The other copy was used. */
  readonly damagedCopies: readonly bigint[];
}

/** Both copies, sealed, ready to be written. */
export function sealSuper(
  superBlock: SuperBlock,
): readonly { readonly address: bigint; readonly block: Uint8Array }[] {
  return [SUPER_BLOCK, superBlock.blockCount - 1n].map((address) => ({
    address,
    block: sealSuperAt(superBlock, address),
  }));
}

/** One copy. In the last block of a grown volume it is a signpost: only its `blockCount` is used, so it is never out of date. */
export function sealSuperAt(superBlock: SuperBlock, address: bigint): Uint8Array {
  return sealBlock(
    { fsid: superBlock.fsid, address, term: 0n, writer: 0n, seq: 1n, type: BlockType.super },
    encodeSuper(superBlock),
  );
}

/**
 * Reads both copies of the super block and checks that this code can open the volume.
 *
 * @throws {@link VolumeError} when the device is not a volume, has another format, is truncated or half renewed, or is not `expectedFsid`.
 * @throws {@link DeviceError} when neither copy is usable and one of them could not be read.
 */
export async function readSuper(
  device: BlockDevice,
  formatHash: bigint,
  expectedFsid?: bigint,
): Promise<SuperReading> {
  const reading = await readSuperToRenew(device, formatHash, expectedFsid);
  if (!reading.superBlock.isRenewing) return reading;
  throw new VolumeError(
    "ERR_HOLDFAST_RENEWAL_UNFINISHED",
    `the renewal of ${device.url} was interrupted: run "${renewCommand(device.url, [])}" once more`,
    device.url,
  );
}

/**
 * Like {@link readSuper}, but accepts a volume whose renewal is unfinished.
 *
 * @throws as {@link readSuper}, but for `ERR_HOLDFAST_RENEWAL_UNFINISHED`.
 */
export async function readSuperToRenew(
  device: BlockDevice,
  formatHash: bigint,
  expectedFsid?: bigint,
): Promise<SuperReading> {
  const first = await readCopy(device, SUPER_BLOCK);
  const lastBlock = device.sizeBytes / BigInt(BLOCK_BYTES) - 1n;
  // The last block holds the second copy, or a signpost to it if the volume has grown.
  const guide = isError(first) ? await readCopy(device, lastBlock) : first;
  const copyBlock = isError(guide) ? lastBlock : guide.blockCount - 1n;
  const second = await readCopy(device, copyBlock);
  const superBlock = isError(first) ? second : first;
  if (isError(superBlock)) throw unusable(device, [first, second]);
  check(superBlock, device, formatHash, expectedFsid);
  const damagedCopies: bigint[] = [];
  if (isError(first)) damagedCopies.push(SUPER_BLOCK);
  if (isError(second) || !isSame(superBlock, second)) damagedCopies.push(copyBlock);
  return { superBlock, damagedCopies };
}

/** Reads one copy; returns the error if it is unusable. */
async function readCopy(device: BlockDevice, address: bigint): Promise<SuperBlock | Error> {
  try {
    return await openCopy(device, address);
  } catch (error) {
    if (error instanceof BlockError || error instanceof DeviceError || error instanceof VolumeError)
      return error;
    throw error;
  }
}

async function openCopy(device: BlockDevice, address: bigint): Promise<SuperBlock> {
  const block = new Uint8Array(BLOCK_BYTES);
  if (blockOffset(address + 1n) > device.sizeBytes || address < 0n) {
    throw new BlockError("ERR_HOLDFAST_BLOCK_SIZE", `block ${address} lies beyond the device`, {
      block: address,
    });
  }
  await device.read(blockOffset(address), block);
  // The volume's identity is not known yet, so the block's own is used.
  const fsid = new DataView(block.buffer).getBigUint64(8, true);
  const { payload, header } = openBlock(block, { fsid, address, types: [BlockType.super] });
  const formatVersion = versionOf(payload);
  if (formatVersion > FORMAT_VERSION)
    throw newerFormatError({ formatVersion, release: releaseOf(payload) }, device.url);
  const superBlock = decodeSuper(payload, address);
  if (superBlock.fsid !== header.fsid) {
    throw new BlockError("ERR_HOLDFAST_BLOCK_CONTENT", `block ${address} names two volumes`, {
      block: address,
    });
  }
  return superBlock;
}

function versionOf(payload: Uint8Array): number {
  return payload.length < 4 ? 0 : new DataView(payload.buffer, payload.byteOffset).getUint32(0, true);
}

/** Later versions only append to the super block, so the release keeps its offset. */
function releaseOf(payload: Uint8Array): string {
  try {
    return SuperBlock.decode(payload.subarray(0, SuperBlock.sizeBytes)).release;
  } catch (error) {
    if (isRangeError(error)) return "";
    throw error;
  }
}

function decodeSuper(payload: Uint8Array, address: bigint): SuperBlock {
  try {
    if (payload.length === FirstSuperBlock.sizeBytes)
      return { ...FirstSuperBlock.decode(payload), release: FIRST_RELEASE };
    return SuperBlock.decode(payload);
  } catch (cause) {
    throw new BlockError(
      "ERR_HOLDFAST_BLOCK_CONTENT",
      `block ${address} holds no super block`,
      { block: address },
      { cause },
    );
  }
}

function encodeSuper(superBlock: SuperBlock): Uint8Array {
  return superBlock.formatVersion === 1 ? FirstSuperBlock.encode(superBlock) : SuperBlock.encode(superBlock);
}

/** A volume that a later release has made or upgraded. */
export function newerFormatError(
  { formatVersion, release }: { readonly formatVersion: number; readonly release: string },
  url: string,
): VolumeError {
  const newer = release === "" ? "a later release" : otherBuild(release);
  return new VolumeError(
    "ERR_HOLDFAST_FORMAT_VERSION",
    `${url} has format version ${formatVersion}, made by ${newer}; this is Holdfast ${RELEASE}, which reads versions up to ${FORMAT_VERSION}: install ${newer}`,
    url,
  );
}

/** The copies may differ in their version: an upgrade was interrupted between them, and the next server ends it. */
function isSame(first: SuperBlock, second: SuperBlock): boolean {
  const { formatVersion, formatHash, release } = first;
  return equalBytes(encodeSuper(first), encodeSuper({ ...second, formatVersion, formatHash, release }));
}

/** Why no copy serves: the device if it failed, else another version, else damage, else there never was a volume. */
function unusable(device: BlockDevice, reasons: readonly (SuperBlock | Error)[]): Error {
  const errors = reasons.filter((reason) => isError(reason));
  const plain = errors.find((error) => error instanceof VolumeError || error instanceof DeviceError);
  if (plain !== undefined) return plain;
  const damage = errors.find((error) => error instanceof BlockError && !NOT_OURS.has(error.code));
  if (damage !== undefined) {
    return new VolumeError(
      "ERR_HOLDFAST_SUPER_CORRUPT",
      `both super blocks of ${device.url} are damaged: restore block ${SUPER_BLOCK} or the last block from a copy`,
      device.url,
      { cause: damage },
    );
  }
  return new VolumeError(
    "ERR_HOLDFAST_NOT_A_VOLUME",
    `${device.url} is not a Holdfast volume: format it with "holdfast mkfs", or check the path`,
    device.url,
    { cause: errors[0] },
  );
}

function check(superBlock: SuperBlock, device: BlockDevice, formatHash: bigint, expectedFsid?: bigint): void {
  const { formatVersion } = superBlock;
  const expectedHash = EARLIER_FORMAT_HASHES.get(formatVersion) ?? formatHash;
  if (superBlock.formatHash !== expectedHash) {
    throw new VolumeError(
      "ERR_HOLDFAST_FORMAT_HASH",
      `${device.url} was made by a build that is not a release (format version ${formatVersion}, hash ${hexId(superBlock.formatHash)}, ours ${hexId(expectedHash)}): use that build, or copy the data out with it`,
      device.url,
    );
  }
  if (expectedFsid !== undefined && superBlock.fsid !== expectedFsid) {
    throw new VolumeError(
      "ERR_HOLDFAST_VOLUME_FSID",
      `${device.url} is volume ${hexId(superBlock.fsid)}, but ${hexId(expectedFsid)} was expected`,
      device.url,
    );
  }
  if (blockOffset(superBlock.blockCount) > device.sizeBytes)
    throw truncatedError(device, superBlock.blockCount);
  checkGeometry(superBlock, device);
}

/** The error for a device that is shorter than its volume. */
export function truncatedError(device: BlockDevice, blockCount: bigint): VolumeError {
  const advice =
    device.isAttached === true
      ? "if the disk was enlarged, rescan it on this host, or on the server of an export; otherwise the volume was cut off"
      : "it was cut off; restore the rest";
  return new VolumeError(
    "ERR_HOLDFAST_VOLUME_TRUNCATED",
    `${device.url} has ${device.sizeBytes} bytes, the volume on it ${blockOffset(blockCount)}: ${advice}`,
    device.url,
  );
}

/** A valid checksum does not prove that the writer was correct. @throws {@link VolumeError} */
function checkGeometry({ blockCount, termsMax, votes }: SuperBlock, device: BlockDevice): void {
  try {
    layoutFor(blockOffset(blockCount), termsMax);
    if (votes > 0) return;
  } catch (error) {
    if (!(error instanceof VolumeTooSmallError || isRangeError(error))) throw error;
  }
  throw new VolumeError(
    "ERR_HOLDFAST_SUPER_CORRUPT",
    `the super block of ${device.url} describes an impossible volume: ${blockCount} blocks, ${termsMax} terms, ${votes} votes; restore block ${SUPER_BLOCK} and the volume's last block from a copy`,
    device.url,
  );
}
