/* The requests for which a volume that grows by itself makes room. Items have their own way, because their blocks are taken in advance. */
import { ObjectCommand } from "@holdfast/object-store/internal";
import { DatasetCommand, ReceiveCommand, SnapshotCommand } from "@holdfast/volume/internal";

/** Repeats a refused attempt to store about `sizeBytes` on a larger volume. Rejects with the refusal if the volume cannot grow. */
export type WithRoom = <T>(sizeBytes: number, attempt: () => Promise<T>, signal?: AbortSignal) => Promise<T>;

/** Operations that add records. A refusal of one has changed nothing. */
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
