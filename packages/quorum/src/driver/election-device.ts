/*
 * Formats, opens and renews a device that holds only an election.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  type Clock,
  type OptionChecks,
  type Random,
  blockOffset,
} from "@holdfast/environment";
import { checkBoolean, checkBytes, checkOptions, copyBytes, objectWith } from "@holdfast/environment/stable";
import { BlockHeader, BlockType } from "@holdfast/wire-format";
import { BLOCK_MAGIC } from "@holdfast/wire-format/stable";
import { checkRecordFits } from "../commit-record.ts";
import {
  ELECTION_HEADER_BLOCKS,
  type ElectionHeader,
  type FoundElection,
  electionRegion,
  newElectionHeader,
  readElectionHeader,
  sealElectionHeader,
  termsFor,
} from "../election-header.ts";
import { ElectionDeviceError } from "../errors.ts";
import { formatQuorum } from "../format.ts";
import type { QuorumRegion } from "../region.ts";
import type { IoPorts } from "./block-io.ts";
import { pause, type SoleWork, workAlone } from "./device-lock.ts";
import { HintChanges } from "./hint-changes.ts";
import { readRecordToRenew, renewQuorum } from "./renew-quorum.ts";
import { writeBlocks } from "./write-blocks.ts";

const checkDevice = objectWith("read", "write", "flush");

/** The ports of `formatElection`, and its one option. */
export interface FormatElectionPorts {
  readonly device: BlockDevice;
  readonly random: Pick<Random, "u64">;
  /** Paces the wait while another process formats the device. Without it, that wait keeps reading the device. */
  readonly clock?: Clock;
  /** If false, a device that holds other data is refused. Default true. */
  readonly overwrite?: boolean;
}

const FORMAT_OPTIONS: OptionChecks<FormatElectionPorts> = {
  device: checkDevice,
  random: objectWith("u64"),
  clock: objectWith("now", "at"),
  overwrite: checkBoolean,
};

/** The blocks that are read in one step. */
const STEP_BLOCKS = 256;

/**
 * Before the term slots are renewed, the heartbeats on the device are watched for this many polling intervals, to
 * detect running processes. That is ten heartbeats at default times.
 */
const RENEWAL_POLLS = 10;

const ELECTION_TYPES: ReadonlySet<number> = new Set(
  (["election", "hint", "pristine", "splitterX", "splitterY", "record"] as const).map(
    (name) => BlockType[name],
  ),
);

/**
 * Formats a device for an election. A device that already holds one is refused. Of several calls at once, one formats the device, and the
 * others are refused when it has finished.
 *
 * @param state - The first leader's `state`, at most `RECORD_PAYLOAD_BYTES_MAX` bytes. Default: empty.
 * @throws ElectionDeviceError `ERR_HOLDFAST_ELECTION_EXISTS`, `ERR_HOLDFAST_ELECTION_TOO_SMALL`, `ERR_HOLDFAST_ELECTION_OCCUPIED`.
 */
export async function formatElection(
  ports: FormatElectionPorts,
  state: Uint8Array = new Uint8Array(0),
): Promise<void> {
  checkOptions<FormatElectionPorts>("ports", ports, FORMAT_OPTIONS);
  for (const port of ["device", "random"] as const) FORMAT_OPTIONS[port](port, ports[port]);
  const { device, overwrite = true } = ports;
  checkBytes("state", state);
  checkRecordFits({ address: "", payload: state });
  // Both copies of the first record must be equal, even if the caller changes its array meanwhile.
  const firstState = copyBytes(state);
  const terms = termsFor(device.sizeBytes);
  if (terms < 2)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_ELECTION_TOO_SMALL",
      `an election needs at least 120 KiB, ${device.url} has ${device.sizeBytes} bytes`,
      device.url,
    );
  const header = newElectionHeader(terms);
  const isNeeded = async (): Promise<boolean> => (await readHeader(device)) === undefined;
  if (!overwrite && (await isNeeded())) await refuseData(device, electionRegion(0n, header));
  const run: SoleWork["run"] = async (locked, fsid) => {
    await writeBlocks(formatQuorum(electionRegion(fsid, header), firstState), locked);
    await writeHeader(locked, fsid, header);
  };
  if (await workAlone(ports, { isNeeded, run })) return;
  throw new ElectionDeviceError(
    "ERR_HOLDFAST_ELECTION_EXISTS",
    `${device.url} already holds an election; to make a new one, use another file, or stop its processes and zero its first 8 KiB`,
    device.url,
  );
}

/**
 * Refuses a device with foreign data in any block that would be overwritten. Blocks of an election are accepted, so that
 * an interrupted format can be repeated.
 */
async function refuseData(device: BlockDevice, region: QuorumRegion): Promise<void> {
  const end = Number(region.recordsCopyBlock) + 2 * region.termsMax;
  for (let start = 0; start < end; start += STEP_BLOCKS) {
    const bytes = new Uint8Array(Math.min(STEP_BLOCKS, end - start) * BLOCK_BYTES);
    await device.read(blockOffset(BigInt(start)), bytes);
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const [block, own] = [bytes.subarray(at, at + BLOCK_BYTES), BigInt(start + at / BLOCK_BYTES)];
      if (isBlankOrOwn(block, own)) continue;
      // The block looks like foreign data, but the read may have been torn by another process that is formatting the
      // device. So it is read once more.
      await device.read(blockOffset(own), block);
      if (isBlankOrOwn(block, own)) continue;
      throw new ElectionDeviceError(
        "ERR_HOLDFAST_ELECTION_OCCUPIED",
        `${device.url} holds other data (in block ${own}): check the path, or pass overwrite: true to destroy it`,
        device.url,
      );
    }
  }
}

function isBlankOrOwn(block: Uint8Array, own: bigint): boolean {
  const { magic, type, address } = BlockHeader.decode(block.subarray(0, BlockHeader.sizeBytes));
  if (magic !== BLOCK_MAGIC) return block.every((byte) => byte === 0);
  return address === own && ELECTION_TYPES.has(type);
}

/**
 * Reads the region of a device's election.
 *
 * @throws ElectionDeviceError `ERR_HOLDFAST_ELECTION_MISSING`, `ERR_HOLDFAST_RENEWAL_INTERRUPTED`, and
 *   `ERR_HOLDFAST_ELECTION_TOO_SMALL` when the device has become smaller.
 */
export async function openElection(device: BlockDevice): Promise<QuorumRegion> {
  checkDevice("device", device);
  const { fsid, header } = await findElection(device);
  if (header.isRenewing)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_RENEWAL_INTERRUPTED",
      `a renewal of ${device.url} was interrupted; nothing is lost, run renewElection again`,
      device.url,
    );
  return electionRegion(fsid, header);
}

/**
 * Renews the terms of a device; tokens keep increasing. Every process that ever took part must be stopped and have no write in flight. One
 * that sends a heartbeat within a second is noticed. Of several calls at once, one renews the terms, and the others wait for it. After an
 * interruption, run it again; nothing is lost.
 *
 * @throws CorruptionError `ERR_HOLDFAST_RECORD_CORRUPT`: nothing was written.
 * @throws ElectionDeviceError `ERR_HOLDFAST_ELECTION_MISSING`, `ERR_HOLDFAST_ELECTION_TOO_SMALL`, `ERR_HOLDFAST_ELECTION_IN_USE`.
 */
export async function renewElection(
  ports: IoPorts & { readonly random?: Pick<Random, "u64"> },
): Promise<void> {
  objectWith()("ports", ports);
  // `random` only supplies the id under which this process locks the device. That id need only differ between
  // processes, so the clock's nanoseconds serve as the default.
  const { device, clock, random = { u64: () => BigInt(Math.round(clock.now() * 1e6)) } } = ports;
  checkDevice("device", device);
  FORMAT_OPTIONS.random("random", random);
  const { fsid, header } = await findElection(device);
  const region = electionRegion(fsid, header);
  if (!header.isRenewing) {
    await refuseRunning(region, ports);
    await readRecordToRenew(region, ports).catch(async (error: unknown) => {
      // The error is ignored if another process has begun to renew the term slots meanwhile, because that may have
      // replaced the commit records.
      const { isRenewing, generation } = (await findElection(device)).header;
      if (!isRenewing && generation === header.generation) throw error;
    });
  }
  const isNeeded = async (): Promise<boolean> =>
    (await findElection(device)).header.generation === header.generation;
  const run: SoleWork["run"] = async (locked) => {
    await writeHeader(locked, fsid, { ...header, isRenewing: true });
    await renewQuorum(region, { device: locked, clock });
    await writeHeader(locked, fsid, { ...header, generation: header.generation + 1, isRenewing: false });
  };
  await workAlone({ device, clock, random }, { isNeeded, run });
}

/** Throws if a leader or a candidate is still running, which shows as a change of the heartbeats on the device. */
async function refuseRunning(region: QuorumRegion, ports: IoPorts): Promise<void> {
  const hints = new HintChanges(region, ports.device);
  await hints.read();
  for (let count = 0; count < RENEWAL_POLLS; count += 1) await pause(ports);
  const [news] = await hints.read();
  if (news === undefined) return;
  throw new ElectionDeviceError(
    "ERR_HOLDFAST_ELECTION_IN_USE",
    `"${news.address}" takes part in the election on ${ports.device.url}: stop all such processes before a renewal`,
    ports.device.url,
  );
}

async function findElection(device: BlockDevice): Promise<FoundElection> {
  const found = await readHeader(device);
  if (found === undefined)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_ELECTION_MISSING",
      `${device.url} holds no election; make one with formatElection`,
      device.url,
    );
  const { termsMax } = found.header;
  // Terms beyond the end of the device would look damaged, and a candidate would use up one after another.
  if (termsFor(device.sizeBytes) < termsMax)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_ELECTION_TOO_SMALL",
      `${device.url} has ${device.sizeBytes} bytes, too few for its election of ${termsMax} terms: it was truncated`,
      device.url,
    );
  return found;
}

async function readHeader(device: BlockDevice): Promise<FoundElection | undefined> {
  const bytes = new Uint8Array(ELECTION_HEADER_BLOCKS * BLOCK_BYTES);
  await device.read(0n, bytes);
  return readElectionHeader(
    Array.from({ length: ELECTION_HEADER_BLOCKS }, (_, index) =>
      bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES),
    ),
  );
}

async function writeHeader(device: BlockDevice, fsid: bigint, header: ElectionHeader): Promise<void> {
  for (const { address, block } of sealElectionHeader(fsid, header))
    await device.write(blockOffset(address), block, { isDurable: true });
}
