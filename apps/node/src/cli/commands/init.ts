/* `holdfast init`. */
import { findVolume, isPlainPath } from "@holdfast/database";
import { UsageError } from "@holdfast/text";
import { FIRST_SIZE_BYTES, statOf } from "@holdfast/volume-node";
import { interruptible } from "../ending.ts";
import { print } from "../output/output.ts";

/** Creates a database as `open` does. An existing one stays as it is. */
export async function runInit(folder: string, { isJson }: { readonly isJson: boolean }): Promise<void> {
  if (!isPlainPath(folder) || (await statOf(folder))?.isDirectory() === false)
    throw new UsageError(
      'init takes the path of a folder; "holdfast mkfs" makes a volume on a file or a disk',
    );
  const { isNew } = await interruptible((signal) =>
    findVolume(folder, { create: true, sizeBytes: FIRST_SIZE_BYTES, signal }),
  );
  await print(isJson, { folder, isNew }, [
    isNew ? `created a database in ${folder}` : `${folder} has a database already`,
  ]);
}
