/* Checks that a backup does not overwrite anything that must stay. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { DeviceError } from "@holdfast/environment";
import { isSameFile } from "@holdfast/host/internal";
import { FileError } from "@holdfast/text";
import { VolumeError } from "@holdfast/volume";
import { superOf } from "./super-of.ts";
import { factsOfPath } from "./file-facts.ts";

/** Where a backup of a volume goes. */
export interface BackupTarget {
  readonly path: string;
  readonly url: string;
  /** True: another file of that name is replaced. */
  readonly isForced: boolean;
}

/** True if the backup's path and the volume are the same file. */
export function isTheVolume({ path, url }: Pick<BackupTarget, "path" | "url">): boolean {
  const [file, volume] = [path, devicePath(url) ?? ""].map((name) =>
    statSync(name, { bigint: true, throwIfNoEntry: false }),
  );
  return file !== undefined && volume !== undefined && isSameFile(file, volume);
}

/**
 * Says whether the path is that of a file, or of something else such as a pipe.
 *
 * @param howToForce - The advice on how to replace a file.
 * @throws {@link FileError} for a disk, a volume, or a file that is not to be replaced.
 */
export async function checkBackupTarget(target: BackupTarget, howToForce: string): Promise<"file" | "other"> {
  const { path, isForced } = target;
  const found = factsOfPath(path);
  if (found === undefined) return "file";
  if (found.isBlockDevice()) throw new FileError("write", path, "it is a disk: name a file");
  if (!found.isFile()) return "other";
  if (isTheVolume(target) || (await isVolume(path)))
    throw new FileError(
      "write",
      path,
      'it is a volume: give the name of a new file; "holdfast replicate" copies into a volume',
    );
  if (!isForced)
    throw new FileError(
      "write",
      path,
      `it already exists: give the name of a new file, or ${howToForce} to replace it`,
    );
  return "file";
}

/** True if the file is a volume. If a volume were replaced, its members would continue to write to an unlinked file. */
function isVolume(path: string): Promise<boolean> {
  return superOf(resolve(path)).then(
    () => true,
    (error: unknown) => {
      if (error instanceof VolumeError) return error.code !== "ERR_HOLDFAST_NOT_A_VOLUME";
      if (error instanceof DeviceError) return false;
      throw error;
    },
  );
}
