/* The backup that a restore reads: a file, or one moment of a continuous backup. */
import type { MomentChoice } from "@holdfast/backup";
import { MIB } from "@holdfast/environment/internal";
import type { ObjectProgress } from "@holdfast/object-store";
import type { MomentOutline } from "@holdfast/volume-node";
import { byteCounter, type ProgressStyle } from "../output/byte-progress.ts";
import { openFileInput } from "./file-input.ts";

/** The backup that the user has named. */
export interface BackupSource extends ProgressStyle {
  readonly path: string;
  /** Present if `path` is the address of a continuous backup. */
  readonly moment?: MomentChoice | undefined;
}

/** A backup as the bytes of a file. */
export interface BackupBytes {
  readonly chunks: (
    report: (progress: ObjectProgress) => void,
    onOutline?: (outline: MomentOutline) => void,
  ) => AsyncIterable<Uint8Array>;
  readonly senderState?: string;
}

/** An open backup. */
export interface BackupInput {
  readonly isRepeatable: boolean;
  /** `use` runs again if it has met a damaged file that other files can replace. */
  read<T extends object>(signal: AbortSignal, use: (backup: BackupBytes) => Promise<T>): Promise<T>;
}

/** Opens a file at once, and a bucket for each read. */
export async function openBackupInput({ path, moment, isJson }: BackupSource): Promise<BackupInput> {
  if (moment === undefined) {
    const file = await openFileInput(path, MIB);
    return {
      isRepeatable: file.isRepeatable,
      read: (signal, use) => use({ chunks: (report) => file.chunks(signal, report) }),
    };
  }
  const { withMoment } = await import("@holdfast/backup");
  const { backupWarnings, noBackupIn, withBucket } = await import("../reach/with-bucket.ts");
  const read: BackupInput["read"] = (signal, use) =>
    withBucket({ address: path }, async (bucket) => {
      let count: ((sizeBytes: number) => void) | undefined;
      const access = {
        bucket,
        signal,
        log: backupWarnings(isJson),
        onBytes: (sizeBytes: number) => count?.(sizeBytes),
      };
      const result = await withMoment(access, moment, (found) =>
        use({
          senderState: found.senderState,
          chunks(report, onOutline) {
            count = byteCounter(report);
            return found.read(onOutline);
          },
        }),
      );
      if (result === undefined) throw noBackupIn(bucket);
      return result;
    });
  return { isRepeatable: true, read };
}
