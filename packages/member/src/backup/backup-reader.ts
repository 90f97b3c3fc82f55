/* Reads a backup (docs/internals/formats/replication-stream.md). It passes on verified frames only, and succeeds only after the last frame. */
import { copyBytes, defer } from "@holdfast/environment/internal";
import { MessageError } from "@holdfast/wire-format";
import {
  foreignStream,
  FrameReader,
  FrameType,
  ItemsBegin,
  type NextBytes,
  nextItems,
  receiveObjects,
  type SentObject,
  VolumeEndpointError,
} from "@holdfast/volume-endpoint/internal";
import { BackupBegin, BackupFrame, SavedDataset, SavedStore } from "./backup-format.ts";
import { BackupError, type BackupInfo } from "./backup-types.ts";

/** Takes the parts of a backup, in this order. Each call reads its part to the end. */
export interface BackupSink {
  store(store: SavedStore): Promise<void>;
  object(object: SentObject, next: NextBytes): Promise<void>;
  dataset(dataset: SavedDataset, items: FrameReader): Promise<void>;
}

const DISCARDING: BackupSink = {
  store: async () => {},
  async object({ size }, next) {
    for await (const _ of next(size));
  },
  async dataset(_, items) {
    ItemsBegin.decode(await items.expect(FrameType.itemsBegin));
    while ((await nextItems(items)) !== undefined);
  },
};

/** A backup whose beginning has been read. */
export interface OpenBackup {
  readonly info: BackupInfo;
  readonly signal: AbortSignal | undefined;
  /** Reads the rest, once. Without a sink it only verifies. */
  read(sink?: BackupSink): Promise<void>;
}

/** Runs `use` with a backup, and closes its source. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_DAMAGED` */
export async function readBackup(
  bytes: AsyncIterable<Uint8Array>,
  signal: AbortSignal | undefined,
  use: (backup: OpenBackup) => Promise<unknown>,
): Promise<BackupInfo> {
  const frames = new FrameReader(bytes, signal);
  using _ = defer(() => frames.close());
  try {
    const info = BackupBegin.decode(await frames.expect(BackupFrame.begin));
    await use({ info, signal, read: (sink = DISCARDING) => readParts(frames, { info, signal }, sink) });
    return info;
  } catch (cause) {
    if (!(cause instanceof VolumeEndpointError || cause instanceof MessageError)) throw cause;
    const isDamaged = cause instanceof VolumeEndpointError && cause.code === "ERR_HOLDFAST_REPLICA_DAMAGED";
    const verdict = isDamaged
      ? "the backup is cut off or damaged"
      : "this is not a backup that this release can read";
    throw new BackupError("ERR_HOLDFAST_BACKUP_DAMAGED", `${verdict}: ${cause.message}`, { cause });
  }
}

async function readParts(
  frames: FrameReader,
  { info, signal }: Omit<OpenBackup, "read">,
  sink: BackupSink,
): Promise<void> {
  for (let count = 0; count < info.storesCount; count += 1)
    await sink.store(SavedStore.decode(copyBytes(await frames.expect(BackupFrame.store))));
  await receiveObjects(
    new FrameReader(nested(frames), signal),
    (_sender, object, next) => sink.object(object, next),
    signal,
  );
  for (let count = 0; count < info.datasetsCount; count += 1)
    await sink.dataset(
      SavedDataset.decode(await frames.expect(BackupFrame.dataset)),
      new FrameReader(nested(frames), signal),
    );
  if ((await frames.untilEnd(BackupFrame.dataset)) !== undefined)
    throw foreignStream("has more datasets than it announces");
}

async function* nested(frames: FrameReader): AsyncGenerator<Uint8Array> {
  for (;;) {
    const body = await frames.expect(FrameType.data);
    if (body.length === 0) return;
    yield body;
  }
}
