/*
 * Replays the journals of dead members as a server would, but into memory. The segments lie beyond the end of a virtual device that only
 * this process sees, so readers of items and snapshots need no other source.
 */
import type { ManifestView } from "@holdfast/compaction";
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  type Clock,
  deviceWith,
  invariant,
} from "@holdfast/environment/internal";
import { type ItemStoreSpace, type replayJournal, writeSegments } from "@holdfast/item-store";
import { type MemberRecord, segmentsOfReplay } from "@holdfast/volume/internal";

/** A device and a manifest of it. */
export interface StoredItems {
  readonly device: BlockDevice;
  readonly view: ManifestView;
}

/** The journals to replay. */
export interface MemoryReplay extends StoredItems {
  readonly fsid: bigint;
  readonly clock: Clock;
  readonly members: ReadonlyMap<bigint, MemberRecord>;
  /** Reads one journal. */
  readonly read: typeof replayJournal;
}

/** No two journals have unrecorded writes to one key (G2), so their order does not matter. @throws {@link JournalDamagedError} */
export async function replayInMemory({
  device: stored,
  view: recorded,
  fsid,
  clock,
  members,
  read,
}: MemoryReplay): Promise<StoredItems> {
  if (members.size === 0) return { device: stored, view: recorded };
  const { device, space } = withMemoryBehind(stored);
  let view = recorded;
  for (const [rid, { number, journal, journalEpoch }] of members) {
    const { table } = await read({ device, fsid, rid, region: journal, sinceEpoch: journalEpoch });
    let id = segmentsOfReplay(number);
    const nextSegmentId = (): bigint => (id += 1n);
    for (const ref of await writeSegments(table, {
      device,
      fsid,
      rid,
      clock,
      space,
      term: () => 0n,
      nextSegmentId,
    })) {
      const order = (view.level(0).get(0)?.order ?? 0n) + 1n;
      view = view.changed({ removed: [], added: [{ ...ref, order }] });
    }
  }
  return { device, view };
}

function withMemoryBehind(stored: BlockDevice): {
  readonly device: BlockDevice;
  readonly space: ItemStoreSpace;
} {
  const first = stored.sizeBytes / BigInt(BLOCK_BYTES);
  const blocks = new Map<bigint, Uint8Array>();
  let next = first;
  const device = deviceWith(stored, {
    async read(offsetBytes, into) {
      if (offsetBytes < blockOffset(first)) return await stored.read(offsetBytes, into);
      for (let at = 0; at < into.length; at += BLOCK_BYTES) {
        const block = blocks.get(offsetBytes + BigInt(at));
        invariant(block !== undefined, "only the blocks of replayed segments are read");
        into.set(block, at);
      }
    },
    async write(offsetBytes, bytes) {
      for (let at = 0; at < bytes.length; at += BLOCK_BYTES)
        blocks.set(offsetBytes + BigInt(at), bytes.slice(at, at + BLOCK_BYTES));
    },
    flush: () => Promise.resolve(),
  });
  const take: ItemStoreSpace["take"] = async (lengthBlocks) => {
    const start = next;
    next += BigInt(lengthBlocks);
    return { start, lengthBlocks };
  };
  return { device, space: { take, put: () => {} } };
}
