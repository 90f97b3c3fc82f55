/*
 * Renews the term slots in the order that `term-renewal.ts` describes. The caller must ensure two things. Every other process that may ever have
 * bid for a term is confirmed dead. The super block durably records that a renewal is in progress.
 */
import { BLOCK_BYTES, type BlockDevice, blockOffset, DeviceError } from "@holdfast/environment";
import type { CommitRecord } from "../commit-record.ts";
import { CorruptionError } from "../errors.ts";
import { firstRecordHalf } from "../format.ts";
import { firstTerm, generationOf, type QuorumRegion, recordBlock, useOf } from "../region.ts";
import { limitsBy } from "../term-limits.ts";
import { closedExtents, nextGeneration, renewalBlocks } from "../term-renewal.ts";
import { readSlot } from "../term-slot.ts";
import { type IoPorts, performRead } from "./block-io.ts";
import { readNewestRecord } from "./newest-record.ts";
import { SCAN_BLOCKS, searchForRenewal } from "./renewal-search.ts";
import { writeBlocks } from "./write-blocks.ts";

/**
 * The record from which a renewal would continue. Call it before anything is written: a volume whose newest record is damaged must not be
 * renewed.
 *
 * @throws CorruptionError `ERR_HOLDFAST_RECORD_CORRUPT`.
 * @throws DeviceError `ERR_HOLDFAST_DEVICE_READ`: no record can be read from the device.
 */
export async function readRecordToRenew(region: QuorumRegion, ports: IoPorts): Promise<CommitRecord> {
  const finding = await searchForRenewal(region, ports);
  switch (finding.type) {
    case "found":
      return finding.record;
    case "corrupt":
      throw corrupt(finding.term, "both copies of a record are damaged");
    case "blind":
      throw new DeviceError(
        "ERR_HOLDFAST_DEVICE_READ",
        `device ${ports.device.url} cannot read any record of term ${finding.term}, which the renewal needs`,
        {
          device: ports.device.url,
          offsetBytes: blockOffset(recordBlock(useOf(finding.region, finding.term), finding.term, 0)),
          lengthBytes: BLOCK_BYTES,
        },
      );
    case "late":
      throw corrupt(finding.term, "the slots are of a later lap");
    case "none":
      throw corrupt(firstTerm(region), "no record is left");
  }
}

/** The region in its newest lap. A renewal begins the next lap. */
export async function newestLap(region: QuorumRegion, ports: IoPorts): Promise<QuorumRegion> {
  const record = await readNewestRecord(region, ports);
  const { preparer, prepared } = limitsBy(region, record);
  // A server that prepares slots may be further than its record says.
  const generation = generationOf(region, preparer === 0n ? prepared : prepared + 1n);
  const laps = BigInt(generation - region.generation);
  return { ...region, generation, termBase: region.termBase + laps * BigInt(region.termsMax) };
}

/**
 * Renews the term slots of `region` to `nextGeneration(region)`. `renewed` converts the newest record's payload into that of the new
 * generation's first record. After an interruption, run it again with the same `region`. If the earlier run had finished and the next
 * generation is in use, this run changes nothing: only the completion mark was lost.
 *
 * @param isEndless - True: the slots are used lap after lap from then on.
 * @returns The record from which the volume continues.
 * @throws CorruptionError `ERR_HOLDFAST_RECORD_CORRUPT`: the newest record is damaged; no record was touched.
 * @throws DeviceError A write failed, or a read that tells whether the next generation is in use. Run it again.
 */
export async function renewQuorum(
  region: QuorumRegion,
  ports: IoPorts,
  renewed: (payload: Uint8Array, record: CommitRecord) => Promise<Uint8Array> = (payload) =>
    Promise.resolve(payload),
  isEndless = false,
): Promise<CommitRecord> {
  const next = nextGeneration(region);
  if (await isInUse(region, next, ports)) return readRecordToRenew(await newestLap(next, ports), ports);
  await writeBlocks(renewalBlocks(next, "announce", new Uint8Array(0)), ports.device);
  const begun = await readFirstRecord(next, ports);
  const last = begun ?? (await readLastRecord(region, ports));
  const payload = begun?.payload ?? (await renewed(last.payload, last));
  for (const step of ["record", "record-copy", "rest"] as const)
    await writeBlocks(renewalBlocks(next, step, payload, isEndless), ports.device);
  const record = await readFirstRecord(next, ports);
  if (record === undefined) throw corrupt(firstTerm(next), "the record that the renewal wrote is missing");
  return record;
}

/** Announces and then reads in the extents too. A server that still runs in an extent does not check the first slots. */
async function readLastRecord(region: QuorumRegion, ports: IoPorts): Promise<CommitRecord> {
  for (let closedCount = 0; ;) {
    const record = await readRecordToRenew(region, ports);
    const extents = record.terms?.extents.slice(closedCount) ?? [];
    if (extents.length === 0) return record;
    await writeBlocks(closedExtents(region, extents), ports.device);
    closedCount += extents.length;
  }
}

/**
 * True if a term after the first of the next generation has a record. Such a term can begin only after the renewal is complete.
 *
 * An acknowledged record is in both copies, so one readable copy is enough to decide.
 *
 * @throws DeviceError `ERR_HOLDFAST_DEVICE_READ`: too little is readable to decide.
 */
async function isInUse(former: QuorumRegion, next: QuorumRegion, ports: IoPorts): Promise<boolean> {
  const blocksCount = 2 * (next.termsMax - 1);
  let unknown: bigint | undefined;
  for (let start = 0; start < blocksCount; start += SCAN_BLOCKS) {
    const count = Math.min(SCAN_BLOCKS, blocksCount - start);
    const ranges = ([0, 1] as const).map((copy) => ({
      address: recordBlock(next, firstTerm(next) + 1n, copy) + BigInt(start),
      count,
    }));
    const { blocks } = await performRead({ type: "read-blocks", id: 1, ranges, attempt: 1 }, ports);
    for (let index = 0; index < count; index += 1) {
      const copies = ranges.map(({ address }, copy) => {
        return { address: address + BigInt(index), block: blocks[copy * count + index] };
      });
      const slots = copies.map(({ address, block }) => readSlot(next, address, block));
      const states = new Set(slots.map(({ state }) => state));
      const isLaterLap = slots.some((slot) => slot.state === "unreadable" && slot.lap === "later");
      if (states.has("record") || states.has("misplaced") || isLaterLap) return true;
      const refused = copies.find(({ block }) => block === undefined);
      if (refused === undefined || states.has("pristine") || copies.some((copy) => isOf(former, copy)))
        continue;
      unknown ??= refused.address;
    }
  }
  if (unknown !== undefined) throw unreadable(unknown, ports.device);
  return false;
}

/** True if a block is sound and of that generation. */
function isOf(
  region: QuorumRegion,
  { address, block }: { readonly address: bigint; readonly block: Uint8Array | undefined },
): boolean {
  return readSlot(region, address, block).state !== "unreadable";
}

/** The first record of a generation, if either copy of it is whole. */
async function readFirstRecord(region: QuorumRegion, ports: IoPorts): Promise<CommitRecord | undefined> {
  const half = BigInt(firstRecordHalf(region));
  const ranges = ([0, 1] as const).map((copy) => ({
    address: recordBlock(region, firstTerm(region), copy) + half,
    count: 1,
  }));
  const { blocks } = await performRead({ type: "read-blocks", id: 1, ranges, attempt: 1 }, ports);
  for (const [index, { address }] of ranges.entries()) {
    const slot = readSlot(region, address, blocks[index]);
    if (slot.state === "record") return slot.record;
  }
  return undefined;
}

function corrupt(term: bigint, what: string): CorruptionError {
  const message = `${what} in term ${term}; a renewal now could restore an older state`;
  return new CorruptionError("ERR_HOLDFAST_RECORD_CORRUPT", message, term);
}

function unreadable(block: bigint, { url }: BlockDevice): DeviceError {
  return new DeviceError(
    "ERR_HOLDFAST_DEVICE_READ",
    `device ${url} cannot read block ${block}, and no copy shows whether the renewed terms are already in use: a renewal now ` +
      "could restore an older state; copy the device to a working one, then run the renewal there",
    { device: url, offsetBytes: blockOffset(block), lengthBytes: BLOCK_BYTES },
  );
}
