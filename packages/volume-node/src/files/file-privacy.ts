/*
 * A copy never has wider permissions than its source.
 *
 * A copy gets the group of the user who makes it, and no access list of its source. So group permissions are not copied: a copy has the
 * mode of its source if every user may read the source, and is private to its owner otherwise.
 *
 * On a system without modes, a copy inherits the access list of its folder.
 */
import { realpathSync, statSync } from "node:fs";
import { chmod, stat } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { isError, modeText, OWNER_MODE } from "@holdfast/environment/internal";
import { processWarnings } from "@holdfast/platform-node";
import { currentHost } from "@holdfast/host";

const READ_BY_ALL = 0o044;
const ENTERED_BY_ALL = 0o011;

/** The mode to create `target` with. A source that is not a file of this host (undefined) counts as private. */
export function modeOfCopy({
  source,
  target,
}: {
  readonly source: string | undefined;
  readonly target: string;
}): number {
  if (source === undefined || !currentHost().files.hasModes) return OWNER_MODE;
  try {
    const path = realpathSync(source);
    const file = statSync(path);
    if (!file.isFile() || (file.mode & READ_BY_ALL) !== READ_BY_ALL) return OWNER_MODE;
    const place = join(realpathSync(dirname(target)), sep);
    // Stop at the common ancestor: a restricted folder above both files protects both.
    for (let folder = dirname(path); !place.startsWith(join(folder, sep)); folder = dirname(folder))
      if ((statSync(folder).mode & ENTERED_BY_ALL) !== ENTERED_BY_ALL) return OWNER_MODE;
    return (file.mode & 0o666) | OWNER_MODE;
  } catch (error) {
    // A source that cannot be examined counts as private. Opening the two files reports their errors.
    if (isError(error) && "syscall" in error) return OWNER_MODE;
    throw error;
  }
}

/**
 * Removes the permissions beyond `mode` from the group and others. Warns if only the owner could do so, or the file system has no
 * modes.
 */
export async function narrowMode(path: string, mode: number): Promise<void> {
  if (!currentHost().files.hasModes) return;
  const former = (await stat(path)).mode & 0o777;
  const narrow = former & (mode | 0o700);
  if (narrow === former) return;
  await chmod(path, narrow).catch((err: unknown) =>
    processWarnings.warn(
      { event: "volume.mode-kept", path, mode: modeText(former), err },
      "the volume stays open to other users, because its mode cannot be changed",
    ),
  );
}
