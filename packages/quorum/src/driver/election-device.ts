/*
 * Formats, opens and renews a device that holds only an election.
 */
import { BLOCK_BYTES, type BlockDevice, type Random, blockOffset } from "@holdfast/environment";
import { checkBytes, copyBytes, objectWith } from "@holdfast/environment/stable";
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
import { readRecordToRenew, renewQuorum } from "./renew-quorum.ts";
import { writeBlocks } from "./write-blocks.ts";

const checkDevice = objectWith("read", "write", "flush");

/** The ports of `formatElection`. */
export interface FormatElectionPorts {
  readonly device: BlockDevice;
  readonly random: Pick<Random, "u64">;
}

/**
 * Formats a device for an election. Its content is lost, but a device that already holds an election is refused. Call it once, from one
 * process.
 *
 * @param state - The first leader's `state`, at most `RECORD_PAYLOAD_BYTES_MAX` bytes. Default: empty.
 * @throws ElectionDeviceError `ERR_HOLDFAST_ELECTION_EXISTS`, `ERR_HOLDFAST_ELECTION_TOO_SMALL`.
 */
export async function formatElection(
  ports: FormatElectionPorts,
  state: Uint8Array = new Uint8Array(0),
): Promise<void> {
  objectWith()("ports", ports);
  const { device, random } = ports;
  checkDevice("device", device);
  objectWith("u64")("random", random);
  checkBytes("state", state);
  // Both copies of the first record must be equal, even if the caller changes its array meanwhile.
  const firstState = copyBytes(state);
  const terms = termsFor(device.sizeBytes);
  if (terms < 2)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_ELECTION_TOO_SMALL",
      `an election needs at least 120 KiB, ${device.url} has ${device.sizeBytes} bytes`,
      device.url,
    );
  if ((await readHeader(device)) !== undefined)
    throw new ElectionDeviceError(
      "ERR_HOLDFAST_ELECTION_EXISTS",
      `${device.url} already holds an election; to make a new one, use another file or zero its first 8 KiB`,
      device.url,
    );
  const header = newElectionHeader(terms);
  const fsid = random.u64();
  await writeBlocks(formatQuorum(electionRegion(fsid, header), firstState), device);
  await writeHeader(device, fsid, header);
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
 * Renews the terms of a device; tokens keep increasing. Every process that ever took part must be stopped and have no write in flight. This is
 * not checked. After an interruption, run it again; nothing is lost.
 *
 * @throws CorruptionError `ERR_HOLDFAST_RECORD_CORRUPT`: nothing was written.
 * @throws ElectionDeviceError `ERR_HOLDFAST_ELECTION_MISSING`, `ERR_HOLDFAST_ELECTION_TOO_SMALL`.
 */
export async function renewElection(ports: IoPorts): Promise<void> {
  objectWith()("ports", ports);
  const { device } = ports;
  checkDevice("device", device);
  const { fsid, header } = await findElection(device);
  const region = electionRegion(fsid, header);
  if (!header.isRenewing) await readRecordToRenew(region, ports);
  await writeHeader(device, fsid, { ...header, isRenewing: true });
  await renewQuorum(region, ports);
  await writeHeader(device, fsid, { ...header, generation: header.generation + 1, isRenewing: false });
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
