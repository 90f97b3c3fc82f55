/*
 * The requests that are retried after a self-growing volume has grown. Items use a different mechanism, because their blocks are reserved
 * in advance.
 */
import { ObjectCommand } from "@holdfast/object-store/internal";
import { DatasetCommand, ReceiveCommand, SnapshotCommand } from "@holdfast/volume/internal";

/**
 * Runs an attempt to store about `sizeBytes`. If space is short, it grows the volume and retries. Rejects with the refusal if the volume
 * cannot grow.
 */
export type WithRoom = <T>(sizeBytes: number, attempt: () => Promise<T>, signal?: AbortSignal) => Promise<T>;

/** The operations that add records. They are safe to retry, because a refused one has changed nothing. */
export const RECORDING_COMMANDS: ReadonlySet<number> = new Set([
  DatasetCommand.create,
  DatasetCommand.setProperties,
  SnapshotCommand.take,
  SnapshotCommand.bookmark,
  SnapshotCommand.hold,
  ReceiveCommand.beginStream,
  ReceiveCommand.stage,
  ReceiveCommand.accept,
  ObjectCommand.putStore,
  ObjectCommand.record,
  ObjectCommand.publish,
]);
