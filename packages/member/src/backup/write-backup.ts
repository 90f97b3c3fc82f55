/* Writes a whole volume as one stream (docs/internals/formats/replication-stream.md). The last frame is written only if everything before it was read whole. */
import {
  cancellable,
  checkFunction,
  checkSignal,
  copyBytes,
  hexId,
  HoldfastError,
  type Logger,
  MIB,
  type OptionChecks,
  optionsOf,
} from "@holdfast/environment/internal";
import type { DatasetInfo } from "@holdfast/item-store";
import type { KeptObject } from "@holdfast/object-store";
import {
  changesOf,
  FrameType,
  FrameWriter,
  GONE,
  isUnfinished,
  ITEM_HEADER_BYTES,
  type ItemSource,
  ObjectDescription,
  ObjectsBegin,
  sendItems,
  streamPreamble,
  tokenEpochProperties,
} from "@holdfast/volume-endpoint/internal";
import { BackupBegin, BackupFrame, SavedDataset, SavedStore, wholeStep } from "./backup-format.ts";
import type { BackupMember, BackupParts } from "./backup-parts.ts";
import { BackupError, type BackupInfo, type BackupOptions } from "./backup-types.ts";
import { withSoundObjects } from "./sound-objects.ts";
import { type VolumeContent, VolumeMoment } from "./volume-moment.ts";

const FRAME_BYTES = 256 * 1024;

/** A restore packs data differently, so the data of a full volume may need a larger one. */
const HEADROOM = 1.25;

/** The approximate overhead of an object's frames, excluding its name and its data. */
const OBJECT_OVERHEAD_BYTES = 96;

/** The checks of the options of a backup. */
export const BACKUP_OPTIONS: OptionChecks<BackupOptions> = {
  onBegin: checkFunction,
  onProgress: checkFunction,
  onDamage: checkFunction,
  signal: checkSignal,
};

/** The volume from which a backup is written. */
export interface BackupSource {
  readonly member: Pick<BackupMember, "fsid" | "label" | "objectStores" | "status">;
  readonly log: Logger;
  readonly moment: Pick<VolumeMoment, "take" | "release">;
  readonly tokenEpoch: (signal: AbortSignal | undefined) => Promise<bigint>;
  /** Called after the last frame of a backup that has left nothing out. */
  readonly onWhole?: (signal: AbortSignal | undefined) => Promise<void>;
  /** The size of the volume, and the part of it that a restored one does not need. */
  readonly measure: (
    signal: AbortSignal | undefined,
  ) => Promise<Readonly<Record<"sizeBytes" | "unusedBytes", number>>>;
}

/** The datasets and object stores in a backup. */
export interface BackupContent extends Pick<VolumeContent, "keep"> {
  /** Parents first. */
  readonly datasets: readonly {
    readonly dataset: ItemSource;
    readonly info: DatasetInfo;
    readonly snapshot: { readonly name: string; readonly guid: string };
  }[];
  readonly stores: readonly { readonly state: SavedStore; readonly objects: readonly KeptObject[] }[];
  readonly tokenEpoch: bigint;
}

/** The size for a restored volume, given the size and the unused space of the original. */
export function restoreBytesOf({
  sizeBytes,
  unusedBytes,
}: Readonly<Record<"sizeBytes" | "unusedBytes", number>>): number {
  return Math.max(sizeBytes, Math.ceil((HEADROOM * (sizeBytes - unusedBytes)) / MIB) * MIB);
}

/** See `Member.backup`. */
export function writeBackup(
  parts: BackupParts,
  options: BackupOptions | undefined,
): AsyncGenerator<Uint8Array, void, void> {
  const { member, log } = parts;
  const measure: BackupSource["measure"] = async (signal) => {
    const { sizeBytes } = await (await member.endpoint()).volume.describe();
    const { availableBlocks, blockBytes } = await member.statfs({ signal });
    return { sizeBytes, unusedBytes: Number(availableBlocks) * blockBytes };
  };
  const tokenEpoch: BackupSource["tokenEpoch"] = (signal) => member.receiving.tokenEpoch({ signal });
  // The backup is complete even if recording its time fails.
  const onWhole: BackupSource["onWhole"] = (signal) =>
    member.monitoring.backedUp(signal).catch((error: unknown) => {
      log.warn({ event: "backup.not-recorded", err: error }, "the status does not show this backup");
    });
  return writeMoment({ member, log, moment: new VolumeMoment(parts), tokenEpoch, measure, onWhole }, options);
}

/** Takes the moment of a source, writes it, and releases it. */
export async function* writeMoment(
  parts: BackupSource,
  options: BackupOptions | undefined,
): AsyncGenerator<Uint8Array, void, void> {
  const { onBegin, onProgress, onDamage: tellDamage, signal } = optionsOf(options, BACKUP_OPTIONS);
  const skipped = { count: 0 };
  const onDamage: BackupOptions["onDamage"] =
    tellDamage &&
    ((damage) => {
      skipped.count += 1;
      tellDamage(damage);
    });
  const { moment } = parts;
  const taking = moment.take(signal);
  try {
    const whole = withoutUnfinished(await cancellable(taking, signal, "the backup"));
    const content = await withSoundObjects(whole, { onDamage, signal });
    const info = await infoOf(parts, content, signal);
    const tokenEpoch = await parts.tokenEpoch(signal);
    onBegin?.(info);
    const totalBytes = onProgress === undefined ? 0 : await estimatedBytes(content, { onDamage, signal });
    let doneBytes = 0;
    for await (const piece of backupFrames(info, { ...content, tokenEpoch }, { onDamage, signal })) {
      doneBytes += piece.length;
      onProgress?.({ doneBytes, totalBytes: Math.max(totalBytes, doneBytes) });
      yield copyBytes(piece);
    }
    if (skipped.count === 0) await parts.onWhole?.(signal);
  } catch (cause) {
    if (!(cause instanceof HoldfastError) || ![...GONE, "ERR_HOLDFAST_OBJECT_GONE"].includes(cause.code))
      throw cause;
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_DISTURBED",
      `the backup cannot be completed; run it again: ${cause.message}`,
      { cause },
    );
  } finally {
    // A failed release does not change the backup's outcome. The server cleans up when this member leaves.
    const releasing = Promise.allSettled([taking])
      .then(() => moment.release())
      .catch((error: unknown) => {
        parts.log.warn(
          { event: "backup.not-tidied", err: error },
          "the snapshots of a backup stay until this member leaves",
        );
      });
    await Promise.allSettled([cancellable(releasing, signal, "the backup")]);
  }
}

function withoutUnfinished(content: VolumeContent): VolumeContent {
  const stores = content.stores.map(({ state, objects }) => ({
    state,
    objects: objects.filter((object) => !isUnfinished(object)),
  }));
  return { ...content, stores };
}

async function infoOf(
  { member, measure }: BackupSource,
  { datasets, stores }: VolumeContent,
  signal: AbortSignal | undefined,
): Promise<BackupInfo> {
  const { sizeBytes, unusedBytes } = await measure(signal);
  const caches = (await member.objectStores({ signal })).filter(({ isCache }) => isCache);
  const spareBytes = caches.reduce((sum, { usedBytes }) => sum + usedBytes, unusedBytes);
  return {
    createdMs: datasets[0]?.snapshot.createdMs ?? 0,
    fsid: member.fsid,
    label: member.label,
    sizeBytes,
    restoreBytes: restoreBytesOf({ sizeBytes, unusedBytes: spareBytes }),
    votes: (await member.status({ signal })).votes,
    datasetsCount: datasets.length,
    storesCount: stores.length,
    objectsCount: stores.reduce((sum, { objects }) => sum + objects.length, 0),
  };
}

async function estimatedBytes(
  { datasets, stores }: VolumeContent,
  { onDamage, signal }: BackupOptions,
): Promise<number> {
  let bytes = 0;
  for (const { objects } of stores)
    for (const { name, head } of objects) bytes += name.length + head.attributes.size + OBJECT_OVERHEAD_BYTES;
  for (const { dataset, snapshot } of datasets) {
    const { itemCount, sizeBytes } = await dataset.estimateChanges({
      ...changesOf(wholeStep(snapshot), signal),
      onDamage: onDamage && (() => {}),
    });
    bytes += sizeBytes + itemCount * ITEM_HEADER_BYTES;
  }
  return bytes;
}

/** The bytes of a backup. A piece is valid until the next one is requested. Objects come first, because their keep does not outlast a change of the server. */
export async function* backupFrames(
  info: BackupInfo,
  content: BackupContent,
  { onDamage, signal }: BackupOptions,
): AsyncGenerator<Uint8Array> {
  const frames = new FrameWriter();
  yield streamPreamble();
  yield frames.add(BackupBegin.encode(info)).seal(BackupFrame.begin);
  for (const { state } of content.stores) yield frames.add(SavedStore.encode(state)).seal(BackupFrame.store);
  yield* nested(frames, objectStream(info, content, signal));
  await cancellable(content.keep.end(), signal, "the backup");
  for (const { dataset, info: properties, snapshot } of content.datasets) {
    yield frames.add(SavedDataset.encode({ ...properties, guid: snapshot.guid })).seal(BackupFrame.dataset);
    yield* nested(
      frames,
      sendItems(dataset, wholeStep(snapshot), {
        frameBytes: FRAME_BYTES,
        info: properties,
        epoch: tokenEpochProperties(content.tokenEpoch, info.createdMs),
        signal,
        onDamage: onDamage && ((items) => onDamage({ dataset: properties.name, items })),
      }),
    );
  }
  yield frames.seal(FrameType.end);
}

async function* objectStream(
  { fsid }: BackupInfo,
  { stores, keep }: BackupContent,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  const frames = new FrameWriter();
  let chunk = new Uint8Array(0);
  const allocate = (length: number): Uint8Array =>
    (chunk = chunk.length < length ? new Uint8Array(length) : chunk);
  yield streamPreamble();
  yield frames.add(ObjectsBegin.encode({ sender: hexId(fsid) })).seal(FrameType.objectsBegin);
  for (const { state, objects } of stores)
    for (const object of objects) {
      const description = { ...object.head.attributes, store: state.name, name: object.name, offset: 0 };
      yield frames.add(ObjectDescription.encode(description)).seal(FrameType.object);
      for await (const bytes of keep.stream(state.name, object, { allocate, signal }))
        yield frames.add(bytes).seal(FrameType.data);
    }
  yield frames.seal(FrameType.end);
}

/** Packs a stream into data frames. An empty one ends it. */
async function* nested(frames: FrameWriter, pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces)
    if (frames.add(piece).bodyBytes >= FRAME_BYTES) yield frames.seal(FrameType.data);
  if (frames.bodyBytes > 0) yield frames.seal(FrameType.data);
  yield frames.seal(FrameType.data);
}
