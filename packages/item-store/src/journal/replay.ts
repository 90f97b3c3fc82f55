/*
 * Recovers the acknowledged writes of a dead member: all items of its unrecorded epochs.
 *
 * These may include a group that was written but not acknowledged, which is harmless. A torn last entry is left out, and reported:
 * it may as well be an acknowledged one that is damaged. A missing epoch or
 * entry whose existence later ones prove is an error: treating it as the end of the journal would silently lose acknowledged writes.
 *
 * A loss of power may also leave a gap among entries that were not flushed. The replay ends there, and reports the entries behind it (W23).
 */
import { BLOCK_BYTES, type BlockDevice, DeviceError, invariant } from "@holdfast/environment";
import { STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { readBrokenEntry } from "./broken-entry.ts";
import { JournalDamagedError } from "../errors/store-errors.ts";
import { ItemTable } from "../memtable/item-table.ts";
import { readJournalHalf, unreadableEntryAt } from "./journal-half-image.ts";
import { halfOfEpoch } from "./journal.ts";
import type { JournalHalf, JournalRegion } from "../types/journal-region.ts";
import {
  cutsOfEntry,
  type ParsedJournalHalf,
  parseJournalHalf,
  plausibleKeysOf,
  visitItems,
} from "./journal-format.ts";

/** The journal to replay, and the epoch to start after. */
export interface JournalReplay {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** The dead member. */
  readonly rid: bigint;
  readonly region: JournalRegion;
  /** Last epoch that the committed state has; only later ones are replayed. */
  readonly sinceEpoch: bigint;
}

/** The unrecorded contents of a journal. */
export interface ReplayedJournal {
  /** The newest epoch found; `sinceEpoch` if none is newer. Record the segments under it. */
  readonly lastEpoch: bigint;
  /** The replayed entries of `lastEpoch`; undefined for a damaged journal. */
  readonly entryCount?: number | undefined;
  /** The items, newest version of each key in each cut, ready to be written as segments in key order. */
  readonly table: ItemTable;
  /** The discarded entry after the last valid one, if there is a trace of it: its first block, and the keys that are still readable. */
  readonly cutOff?: { readonly block: bigint; readonly keys: readonly Key[] } | undefined;
  /** Where the member would write if it went on; undefined for a damaged journal. */
  readonly nextEntries?: readonly NextEntry[] | undefined;
}

/** The place of an entry that is not written yet. */
export interface NextEntry {
  readonly epoch: bigint;
  readonly index: number;
  /** From the start of the epoch's half. */
  readonly offsetBlocks: number;
}

/** The position after the last valid entry of an epoch. */
interface EpochEnd {
  readonly half: JournalHalf;
  readonly bytes: Uint8Array;
  readonly epoch: bigint;
  readonly endBlock: number;
  readonly parsed?: Pick<ParsedJournalHalf, "stranded">;
}

/**
 * Reads a journal. Changes nothing, so it can be repeated.
 *
 * @throws {@link JournalDamagedError} `ERR_HOLDFAST_JOURNAL_DAMAGED` when an acknowledged entry is missing.
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_READ` when a block that may hold such an entry cannot be read.
 */
export async function replayJournal(replay: JournalReplay): Promise<ReplayedJournal> {
  const { unrecorded, others } = await openHalves(replay);
  const lastEpoch = unrecorded.at(-1)?.parsed.epoch ?? replay.sinceEpoch;
  invariant(lastEpoch - replay.sinceEpoch === BigInt(unrecorded.length), "a replay skips no epoch");
  const epoch = lastEpoch + 1n;
  const next = others.filter(({ half }) => half === halfOfEpoch(replay.region, epoch));
  const ends = [...unrecorded.slice(-1).map(endOf), ...next.map((half) => ({ ...half, epoch, endBlock: 0 }))];
  const entryCount = unrecorded.at(-1)?.parsed.entries.length ?? 0;
  const nextEntries = [unrecorded[0], unrecorded[1]].map((half, at) => ({
    epoch: replay.sinceEpoch + BigInt(at + 1),
    index: half?.parsed.entries.length ?? 0,
    offsetBlocks: half?.parsed.usedBlocks ?? 0,
  }));
  return { lastEpoch, entryCount, nextEntries, table: tableOf(unrecorded), cutOff: cutOffIn(replay, ends) };
}

/** Reads a journal, and builds no table. @throws as {@link replayJournal}. */
export async function verifyJournal(replay: JournalReplay): Promise<void> {
  await openHalves(replay);
}

/** True if a bad sector has stopped a replay. That stays an error of the device, because the block may become readable again. */
export function isUnreadableJournal(
  error: unknown,
): error is DeviceError & { readonly cause: JournalDamagedError } {
  return error instanceof DeviceError && error.cause instanceof JournalDamagedError;
}

/** The first of these ends that has a broken entry, or entries behind a gap. */
export function cutOffIn({ fsid, rid }: JournalReplay, ends: readonly EpochEnd[]): ReplayedJournal["cutOff"] {
  for (const { half, bytes, epoch, endBlock, parsed } of ends) {
    const entry = readBrokenEntry(bytes.subarray(endBlock * BLOCK_BYTES), { fsid, rid, epoch });
    const stranded = parsed?.stranded ?? [];
    if (entry === undefined && stranded.length === 0) continue;
    const keys = [...(entry?.keys ?? []), ...stranded.flatMap((found) => plausibleKeysOf(bytes, found))];
    return { block: half.start + BigInt(endBlock), keys };
  }
  return undefined;
}

async function openHalves(
  replay: JournalReplay,
): Promise<Readonly<Record<"unrecorded" | "others", readonly OpenedHalf[]>>> {
  const { region, sinceEpoch } = replay;
  const halves = await Promise.all([openHalf(replay, region.first), openHalf(replay, region.second)]);
  const unrecorded = halves
    .filter(({ parsed }) => parsed.epoch > sinceEpoch)
    .sort((a, b) => (a.parsed.epoch < b.parsed.epoch ? -1 : 1));
  let lastEpoch = sinceEpoch;
  for (const { half, parsed } of unrecorded) {
    if (parsed.epoch !== lastEpoch + 1n)
      throw new JournalDamagedError(
        `epoch ${lastEpoch + 1n} is missing`,
        parsed.epoch,
        half.start,
        replay.device.url,
      );
    lastEpoch = parsed.epoch;
  }
  for (const { half, parsed } of halves) {
    const epoch = parsed.stranded?.[0]?.header.epoch ?? 0n;
    if (epoch > lastEpoch + 1n)
      throw new JournalDamagedError(
        `epoch ${lastEpoch + 1n} is missing`,
        epoch,
        half.start,
        replay.device.url,
      );
  }
  const [older, newer] = unrecorded;
  if (older !== undefined && newer !== undefined && cutOffIn(replay, [endOf(older)]) !== undefined) {
    // The first read may have raced the write of that entry. A second read cannot, because the next epoch has already
    // begun.
    const again = await openHalf(replay, older.half);
    const { epoch } = older.parsed;
    const block = again.parsed.epoch === epoch ? cutOffIn(replay, [endOf(again)])?.block : undefined;
    const what = `the last entry of epoch ${epoch} is not valid, but the next epoch has begun`;
    if (block !== undefined) throw new JournalDamagedError(what, epoch, block, replay.device.url);
    if (again.parsed.epoch === epoch) unrecorded[0] = again;
  }
  return { unrecorded, others: halves.filter(({ parsed }) => parsed.epoch <= sinceEpoch) };
}

function endOf({ half, bytes, parsed }: OpenedHalf): EpochEnd {
  return { half, bytes, parsed, epoch: parsed.epoch, endBlock: parsed.usedBlocks };
}

function tableOf(halves: readonly OpenedHalf[]): ItemTable {
  const table = new ItemTable(STORED_VALUE_BYTES_MAX);
  const entries = halves.flatMap(({ bytes, parsed }) =>
    parsed.entries.map((entry) => ({ bytes, entry, ...cutsOfEntry(entry) })),
  );
  entries.forEach(({ bytes, entry, cut }, index) => {
    // An entry's final cut is decided by the check after its write, and is recorded in the next entry (U2).
    table.enterCut(Math.max(table.cut, cut, entries[index + 1]?.previousCut ?? 0));
    visitItems(bytes, entry, (key, seq, value) => putNewest(table, key, seq, value));
  });
  return table;
}

interface OpenedHalf {
  readonly half: JournalHalf;
  readonly bytes: Uint8Array;
  readonly parsed: ParsedJournalHalf;
}

async function openHalf(replay: JournalReplay, half: JournalHalf): Promise<OpenedHalf> {
  const image = await readJournalHalf(replay.device, half);
  const { bytes } = image;
  const parsed = parseJournalHalf(bytes, replay, replay.sinceEpoch);
  const isRecorded = parsed.entries.length > 0 && parsed.epoch <= replay.sinceEpoch;
  const failure = isRecorded ? undefined : unreadableEntryAt(image, parsed.usedBlocks, replay);
  if (failure !== undefined) {
    const block = failure.facts.offsetBytes / BigInt(BLOCK_BYTES);
    const cause = new JournalDamagedError(failure.message, parsed.epoch, block, replay.device.url);
    throw new DeviceError(failure.code, cause.message, failure.facts, { cause });
  }
  if (parsed.strayBlock !== undefined) {
    throw new JournalDamagedError(
      `an entry at block ${parsed.usedBlocks} of a half is not valid, but a later one is`,
      parsed.epoch,
      half.start + BigInt(parsed.usedBlocks),
      replay.device.url,
    );
  }
  return { half, bytes, parsed };
}

/**
 * Applies a replayed item. The highest `seq` wins, and on a tie (the same lock grant) the later item. Rows with cuts
 * are ordered only by their position in the journal.
 */
export function putNewest(table: ItemTable, key: Key, seq: bigint, value: Uint8Array | undefined): void {
  const row = table.find(key);
  if (row < 0 || table.cut > 0 || table.seqAt(row) <= seq) table.put(key, seq, value);
}
