/* Makes a volume from a backup. */
import { LONG_VALUE_BYTES_MAX } from "@holdfast/item-store/internal";
import type { FormatOptions, SuperBlock } from "@holdfast/volume/internal";
import type { PlainStore } from "@holdfast/object-store/internal";
import { foreignStream, type FrameReader, receiveItems } from "@holdfast/volume-endpoint/internal";
import type { Member } from "../wiring/member.ts";
import type { OpenMemberOptions } from "../wiring/member-options.ts";
import { type SavedDataset, type SavedStore, wholeStep } from "../backup/backup-format.ts";
import type { BackupParts } from "../backup/backup-parts.ts";
import type { OpenBackup } from "../backup/backup-reader.ts";
import { type Continuation, objectIds, reservedIds } from "./continuation.ts";
import { formatFilled } from "./format-filled.ts";

/**
 * The name of the snapshot that a received stream creates. The snapshot is destroyed at once, or it would keep every value that is
 * overwritten later.
 */
const SNAPSHOT = "restored";

/** The moment of a continuous backup that a restored volume holds in the end. */
export interface RestoreEnd extends Pick<RestoredBackup, "senderState" | "continuation"> {
  readonly createdMs: number;
}

/** A backup to restore. */
export interface RestoredBackup extends OpenBackup {
  /** When restoring a continuous backup: the sender's state, with which the new volume continues that backup. */
  readonly senderState?: string | undefined;
  /** If this is undefined, the new volume's continuous backup begins with a full copy. */
  readonly continuation?: Continuation | undefined;
  /** Called when the volume is filled. It may add later writes, and may change the claim and the ids. */
  readonly finish?: ((member: Member) => Promise<RestoreEnd>) | undefined;
}

/** Formats `ports.device` and fills it. Everything on it is lost. */
export async function restoreBackup(
  backup: RestoredBackup,
  format: FormatOptions,
  ports: OpenMemberOptions,
): Promise<SuperBlock> {
  // The restored volume's tokens of named locks start from the backup's creation time. They must keep rising, although
  // this host's clock may be behind that of the original's host (K11).
  const tokenEpoch = BigInt(backup.info.createdMs);
  // A volume that has grown has higher limits than a new one of its size. So lift the limit on values: only a lack of space may fail a
  // restore.
  const storeLimits = { valueBytesMax: LONG_VALUE_BYTES_MAX, ...ports.storeLimits };
  return await formatFilled(
    { ...format, tokenEpoch },
    { ...ports, storeLimits },
    {
      fill: async (member) => await fill(await member.backupParts(), backup, ports.clock.wallMs()),
      signal: backup.signal,
    },
  );
}

async function fill(parts: BackupParts<Member>, backup: RestoredBackup, wallMs: number): Promise<void> {
  const [{ objects, continuous }, { signal, continuation }] = [parts, backup];
  if (continuation !== undefined)
    await continuous.reserve({ ...continuation, entries: reservedIds(continuation, wallMs) }, signal);
  const ids = continuation && objectIds(continuation);
  const saved: SavedStore[] = [];
  let stores: Promise<ReadonlyMap<string, PlainStore>> | undefined;
  await backup.read({
    async store(store) {
      saved.push(store);
      // The object store is created without its size limit, because it may hold more than a limit that was lowered
      // later.
      await objects.putStore(store.name, { ...store.settings, limitBytes: undefined }, { signal });
    },
    async object({ store: storeName, name, offset, ...attributes }, next) {
      stores ??= objects.plainStores({ signal });
      const store = (await stores).get(storeName);
      if (store === undefined || offset !== 0)
        throw foreignStream("has an object without its store or its beginning");
      const reservedDraft = ids?.get(storeName)?.get(name);
      await store.put(name, next(attributes.size), {
        attributes,
        reservedDraft,
        size: attributes.size,
        signal,
      });
    },
    dataset: (dataset, items) => restoreDataset(parts, { ...dataset, items }, backup),
  });
  for (const { name, settings } of saved) await objects.putStore(name, settings, { signal });
  const later = await backup.finish?.(parts.member);
  if (later?.continuation !== undefined) {
    const infos = new Map((await parts.member.datasetInfos({ signal })).map((info) => [info.id, info]));
    const entries = reservedIds(later.continuation, wallMs).flatMap(({ dataset }) => {
      const {
        isReadOnly = false,
        isPlaceholder = false,
        isReceiving = false,
      } = infos.get(dataset?.id ?? 0n) ?? {};
      return dataset === undefined ? [] : { dataset: { ...dataset, isReadOnly, isPlaceholder, isReceiving } };
    });
    await continuous.reserve({ ...later.continuation, entries }, signal);
  }
  const { senderState: state, continuation: end, createdMs } = later ?? { ...backup, ...backup.info };
  if (state === undefined) return;
  if (end === undefined) await continuous.reset(state, signal);
  else await continuous.resume({ ...end, state, createdMs }, signal);
}

async function restoreDataset(
  { member, directory }: BackupParts<Member>,
  {
    name,
    guid,
    isReadOnly,
    isPlaceholder,
    isReceiving,
    items,
  }: SavedDataset & { readonly items: FrameReader },
  { signal, continuation }: RestoredBackup,
): Promise<void> {
  await receiveItems(member, items, {
    dataset: name,
    step: wholeStep({ name: SNAPSHOT, guid }),
    checkReady: () => {},
    isNewVolume: true,
    signal,
  });
  const dataset = await member.dataset(name, { signal });
  await dataset.destroySnapshot(SNAPSHOT, { signal });
  const { id, user } = await dataset.info({ signal });
  // Promoting the restored dataset skips the ids that the original may have allocated since the backup (X8). A restore
  // that continues a continuous backup has skipped them already.
  if (!isReceiving || isPlaceholder)
    await directory.promote({ id, name, keepsIds: continuation !== undefined }, signal);
  // Promoting a restored placeholder has removed the user property that marks an unfinished replication run, so its
  // user properties are set again.
  if (isReadOnly || isPlaceholder)
    await dataset.setProperties(
      { readOnly: isReadOnly, placeholder: isPlaceholder, user: isPlaceholder ? user : {} },
      { signal },
    );
}
