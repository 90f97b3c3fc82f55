/*
 * Makes a volume from a backup. I9: its super blocks stay in memory until the backup has been read to its end and the restoring member has
 * left. Until then the device is no volume to any other process, whenever this one dies.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  copyBytes,
  deviceWith,
} from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/item-store/internal";
import {
  type FormatOptions,
  formatVolume,
  layoutFor,
  SUPER_BLOCK,
  type SuperBlock,
} from "@holdfast/volume/internal";
import { foreignStream } from "../endpoint/endpoint-error.ts";
import { receiveItems } from "../endpoint/item-stream.ts";
import type { FrameReader } from "../endpoint/stream-frames.ts";
import { type Member, openMember } from "../wiring/member.ts";
import type { OpenMemberOptions } from "../wiring/member-options.ts";
import type { PlainStore } from "../objects/plain-store.ts";
import { type SavedDataset, type SavedStore, wholeStep } from "../backup/backup-format.ts";
import type { BackupParts } from "../backup/backup-parts.ts";
import type { OpenBackup } from "../backup/backup-reader.ts";

/** A received stream brings a snapshot. It is destroyed at once, or it would keep every value that is overwritten later. */
const SNAPSHOT = "restored";

/** Formats `ports.device` and fills it. Everything on it is lost. */
export async function restoreBackup(
  backup: OpenBackup,
  format: FormatOptions,
  ports: OpenMemberOptions,
): Promise<SuperBlock> {
  const supers = new Map<bigint, Uint8Array>();
  const device = withholding(ports.device, supers);
  // K11: this host's clock may be behind the one that the original's tokens came from.
  const tokenEpoch = BigInt(backup.info.createdMs);
  const superBlock = await formatVolume(device, { ...format, tokenEpoch }, ports.random);
  // A volume that has grown has higher limits than a new one of its size. Only the space may refuse what it has held.
  const storeLimits = { valueBytesMax: LONG_VALUE_BYTES_MAX, ...ports.storeLimits };
  const member = await openMember({ ...ports, device, votes: 1, storeLimits });
  try {
    await fill(await member.backupParts(), backup);
  } catch (error) {
    await member.abandon();
    throw error;
  }
  await member.close({ signal: backup.signal });
  await ports.device.flush();
  for (const [offsetBytes, block] of supers)
    await ports.device.write(offsetBytes, block, { isDurable: true });
  return superBlock;
}

/** Writes zeros in place of the super blocks, which are always read and written alone. */
function withholding(device: BlockDevice, supers: Map<bigint, Uint8Array>): BlockDevice {
  const offsets = new Set([
    blockOffset(SUPER_BLOCK),
    blockOffset(layoutFor(device.sizeBytes).superCopyBlock),
  ]);
  return deviceWith(device, {
    async read(offsetBytes, into) {
      const block = supers.get(offsetBytes);
      if (block === undefined) await device.read(offsetBytes, into);
      else into.set(block);
    },
    write(offsetBytes, bytes, options) {
      if (!offsets.has(offsetBytes)) return device.write(offsetBytes, bytes, options);
      supers.set(offsetBytes, copyBytes(bytes));
      return device.write(offsetBytes, new Uint8Array(BLOCK_BYTES), options);
    },
  });
}

async function fill({ member, objects }: BackupParts<Member>, backup: OpenBackup): Promise<void> {
  const { signal } = backup;
  const saved: SavedStore[] = [];
  let stores: Promise<ReadonlyMap<string, PlainStore>> | undefined;
  await backup.read({
    async store(store) {
      saved.push(store);
      // A store may hold more than a limit that was lowered later.
      await objects.putStore(store.name, { ...store.settings, limitBytes: undefined }, { signal });
    },
    async object({ store: storeName, name, offset, ...attributes }, next) {
      stores ??= objects.plainStores({ signal });
      const store = (await stores).get(storeName);
      if (store === undefined || offset !== 0)
        throw foreignStream("has an object without its store or its beginning");
      await store.put(name, next(attributes.size), { attributes, size: attributes.size, signal });
    },
    dataset: (dataset, items) => restoreDataset(member, { ...dataset, items }, signal),
  });
  for (const { name, settings } of saved) await objects.putStore(name, settings, { signal });
}

async function restoreDataset(
  member: Member,
  {
    name,
    guid,
    isReadOnly,
    isPlaceholder,
    isReceiving,
    items,
  }: SavedDataset & { readonly items: FrameReader },
  signal: AbortSignal | undefined,
): Promise<void> {
  await receiveItems(member, items, {
    dataset: name,
    step: wholeStep({ name: SNAPSHOT, guid }),
    checkReady: () => {},
    signal,
  });
  const dataset = await member.dataset(name, signal);
  await dataset.destroySnapshot(SNAPSHOT, { signal });
  // X8: this skips the ids that the original has given since the backup.
  if (!isReceiving || isPlaceholder) await dataset.promote({ signal });
  if (isReadOnly || isPlaceholder) await dataset.setProperties({ isReadOnly, isPlaceholder }, { signal });
}
